#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The seeds of a fuzz target are one file, with a line for each and %HH for bytes that are not printable. libFuzzer wants
a folder.

    seeds.py unpack tests/fuzz/seeds/json.txt FOLDER
    seeds.py pack FILE… >> tests/fuzz/seeds/json.txt"""

import string
import sys
from pathlib import Path
from urllib.parse import quote, unquote_to_bytes

if sys.argv[1:2] == ['pack']:
    for seed in sorted(Path(file).read_bytes() for file in sys.argv[2:]):
        print(quote(seed, safe=string.punctuation.replace('%', ' ')))
elif sys.argv[1:2] == ['unpack'] and len(sys.argv) == 4:
    Path(sys.argv[3]).mkdir(parents=True, exist_ok=True)
    for number, line in enumerate(Path(sys.argv[2]).read_bytes().splitlines(), 1):
        Path(sys.argv[3], str(number)).write_bytes(unquote_to_bytes(line))
else:
    sys.exit(__doc__)
