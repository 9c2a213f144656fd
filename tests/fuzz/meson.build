# SPDX-License-Identifier: BSD-3-Clause
#
# The fuzzers. Their corpora run as ordinary tests; with -Dfuzz=true (and CC=clang) the libFuzzer targets are built too,
# sanitizers included:
#
#   CC=clang meson setup build-fuzz -Dfuzz=true -Dplugin=false -Dexamples=false && ninja -C build-fuzz
#   tests/fuzz/seeds.py unpack tests/fuzz/seeds/subscription.txt build-fuzz/corpus
#   build-fuzz/tests/fuzz/fuzz_subscription -max_total_time=300 -dict=tests/fuzz/filter.dict build-fuzz/corpus
#
# filter.dict is for subscriptions, options, rules, messages and logs, json.dict for JSON. What a fuzzer finds goes into the corpus once it is mended.

fuzz_wrap = '-Wl,--wrap=puts' # the answers of match --jsonl go to the target

fuzz_targets = {
    'subscription': [files('fuzz.c', 'fuzz_subscription.c'), []],
    'json': [files('fuzz.c', 'fuzz_json.c'), []],
    'rule': [files('fuzz.c', 'fuzz_rule.c'), []],
    'throttle': [files('fuzz.c', 'fuzz_throttle.c'), []],
    'sparkplug': [files('fuzz.c', 'fuzz_sparkplug.c'), []],
}
if get_option('cli')
    fuzz_targets += {
        'jsonl': [files('fuzz.c', 'fuzz_jsonl.c') + cli_sources, [fuzz_wrap]],
        'grep': [files('fuzz.c', 'fuzz_grep.c') + cli_sources, []],
    }
endif

foreach name, parts : fuzz_targets
    test('fuzz-' + name,
        executable('corpus_' + name, parts[0], 'corpus.c',
            link_args: parts[1],
            dependencies: [test_support_dep, reference_dep, config_dep, dryrun_dep],
        ),
        args: meson.current_source_dir() / 'seeds' / name + '.txt',
        suite: 'fuzz',
        protocol: 'tap',
        timeout: 120,
    )
endforeach

if get_option('fuzz')
    if cc.get_id() != 'clang'
        error('option fuzz needs clang: CC=clang meson setup ...')
    endif
    fuzz_flags = ['-fsanitize=fuzzer,address,undefined', '-fno-sanitize-recover=undefined']
    # The product is compiled again, with what tells the fuzzer where it has been.
    instrumented = static_library('instrumented',
        subfilter_sources, throttle_sources, util_sources, formats_sources, config_sources, dryrun_sources,
        reference_sources,
        c_args: fuzz_flags + ['-DSF_VERSION="fuzz"'],
        include_directories: root_inc,
        dependencies: jansson_dep,
    )
    foreach name, parts : fuzz_targets
        executable('fuzz_' + name, parts[0],
            c_args: fuzz_flags,
            link_args: fuzz_flags + parts[1],
            link_with: instrumented,
            include_directories: root_inc,
            dependencies: [jansson_dep, m_dep, threads_dep],
        )
    endforeach
endif
