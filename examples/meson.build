# SPDX-License-Identifier: BSD-3-Clause

consumer_exe = executable('consumer', 'consumer.c', include_directories: subfilter_inc, dependencies: [subfilter_dep, libmosquitto_dep])
executable('lines', 'lines.c', include_directories: subfilter_inc, dependencies: subfilter_dep)
