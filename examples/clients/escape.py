# SPDX-License-Identifier: BSD-3-Clause
"""Puts text from a user into a key-value filter and into an SQL filter, so that the text cannot change them."""

import re
import unicodedata
from urllib.parse import quote


def is_forbidden(character: str) -> bool:
    """The broker closes the connection for a control character, a surrogate or a noncharacter."""
    code = ord(character)
    return unicodedata.category(character) in ('Cc', 'Cs') or 0xFDD0 <= code <= 0xFDEF or code & 0xFFFE == 0xFFFE


def sql_string(text: str) -> str:
    """For topic?filter. In a prefix or a share name, also replace / with %2F in the result."""
    allowed = ''.join(' ' if is_forbidden(character) else character for character in text)
    return "'" + re.sub('[%#+]', lambda match: quote(match[0]), allowed.replace("'", "''")) + "'"


room = "Baker's 1st & #2"
print('sensor/+/temperature?room=' + quote(room, safe=''))
print('sensor/+/temperature?sql:room = ' + sql_string(room))
