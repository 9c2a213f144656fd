#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
#
# Runs the commands that stand at the top of examples/lines.c and examples/consumer.c, but for the last one of the consumer,
# which needs a broker. The folders that they name are where scripts/setup has them.
#
#     tests/examples.sh SOURCE BUILD MOSQUITTO
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/.deps"
ln -s "$1/examples" "$work/examples"
ln -s "$2" "$work/build"
ln -s "$3" "$work/.deps/mosquitto"
cd "$work"

sed -n 's/^ \*     //p' examples/lines.c > commands
test "$(sh -eu commands)" = '{"temp":26.5}'
sed '$d' commands > options
echo "./lines 'changed&.temp>25' 2>&1 | grep sf_compile_delivery" >> options
sh -eu options

sed -n 's/^ \*     //p' examples/consumer.c | sed '$d' > commands
echo './consumer 2>&1 | grep "^usage: consumer "' >> commands
sh -eux commands
