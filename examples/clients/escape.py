# SPDX-License-Identifier: BSD-3-Clause
"""Puts text from a user into a key-value filter and into an SQL filter, so that the text cannot change them."""

import re
from urllib.parse import quote


def sql_string(text: str) -> str:
    """For topic?filter. In a prefix or a share name, also replace / with %2F in the result."""
    return "'" + re.sub('[%#+]', lambda match: quote(match[0]), text.replace("'", "''")) + "'"


room = "Baker's 1st & #2"
print('sensor/+/temperature?room=' + quote(room, safe=''))
print('sensor/+/temperature?sql:room = ' + sql_string(room))
