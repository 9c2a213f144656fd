// SPDX-License-Identifier: BSD-3-Clause
//
// A parsed payload (fields.js). A comment in JavaScript cannot define a type that contains itself.

/** A string is a value as it was written, such as `25.0` or `"ON"`. */
type Json = string | Json[] | Map<string, Json>;
