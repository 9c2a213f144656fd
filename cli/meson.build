# SPDX-License-Identifier: BSD-3-Clause

cli_sources = files(
    'commands.c',
    'grep.c',
    'grep_notes.c',
    'help.c',
    'jsonl.c',
    'lines.c',
    'log_clock.c',
    'log_csv.c',
    'log_edit.c',
    'log_message.c',
    'log_prefix.c',
    'log_record.c',
    'log_time.c',
    'misspelt.c',
    'replay.c',
    'rules.c',
    'subject.c',
    'text.c',
)
cli_exe = executable('mosquitto_filter', 'mosquitto_filter.c', cli_sources,
    dependencies: [config_dep, dryrun_dep],
    install: true,
)
