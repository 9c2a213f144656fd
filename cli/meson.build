# SPDX-License-Identifier: BSD-3-Clause

cli_exe = executable('mosquitto_filter',
    'mosquitto_filter.c',
    'commands.c',
    'grep.c',
    'jsonl.c',
    'lines.c',
    'log_record.c',
    'replay.c',
    'rules.c',
    'subject.c',
    'text.c',
    dependencies: [config_dep, dryrun_dep],
    install: true,
)
