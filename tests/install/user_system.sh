# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # the variables of cases.sh
#
# A minimal Debian in $system, where a user with sudo has a clone of this repository. Only long runs as root have it.
. "$root/scripts/lib/systems.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'
unshare --mount true 2> /dev/null || skip_all 'it needs root, and namespaces'

use_system "$work/system"
