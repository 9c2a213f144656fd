# SPDX-License-Identifier: BSD-3-Clause
"""Follows the advice of mosquitto_filter where the mistake was, and checks on messages that it does what was meant.

Advice that is a whole filter is crossed with delivery options, further clauses, default filters and rules. test_advice.c has the advice on
single names and words.
"""
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

TOOL = sys.argv[1]
Result = subprocess.CompletedProcess[str]
Case = tuple[str, list[Any], list[Any]]

# A mistake, the values that its author wants, and those that they do not. A value is that of .s, or with $topic the topic.
KEY_VALUE: list[Case] = [
    ('.s=ON|OFF', ['ON', 'OFF'], ['idle']),
    ('.s!=ON||OFF', ['idle'], ['ON', 'OFF']),
    ('.s=ON OR OFF OR x', ['ON', 'OFF', 'x'], ['idle']),
    (".s='ON'|'OFF'", ['ON', 'OFF'], ["'ON'"]),
    ('.s="ON|OFF"', ['ON', 'OFF'], ['idle']),
    (".s=it's|%2B49", ["it's", '+49'], [49]),
    ('.s=1|2|007', [1, 2.0, '1', '007'], [3, 7]),
    ('.s=a*|*z|m', ['ab', 'yz', 'm'], ['ba', 'mm']),
    ('.s!=a*|null', ['ba'], ['ab', None]),
    ('.s="ON"', ['ON'], ['OFF']),
    ('.s!=""', ['x'], ['']),
    (".s='a*'", ['ab'], ['ba']),
    ('.s=True', [True, 'True'], [False]),
    ('.s=True|on', [True, 'on'], [False]),
    ('.s!=FALSE', [True], [False]),
    ('.s=null', [None], ['x']),
    ('.s=*', ['x'], [None]),
    ('.s=*err*', ['an error'], ['fine']),
    ('.s[*]!=a|b', [['c'], []], [['c', 'a'], ['b']]),
    ('.s!=a*&.s!=*z', ['m'], ['ab', 'yz']),
    ('$topic!=ota/%23', ['home/a', 'otax/a'], ['ota/a', 'ota/a/b']),
    ('$topic!=z/%2B', ['z/lamp/set', 'y/lamp'], ['z/lamp']),
    ('$topic=h/%2B/set', ['h/a/set'], ['h/a/b/set', 'h/a/get']),
    ('$topic=%2B/%2B', ['a/b'], ['a', 'a/b/c']),
    ('$topic=a/%23|b/%2B', ['a/x/y', 'b/x'], ['b/x/y', 'c/x']),
    ('$topic=h/*/set', ['h/a/set'], ['h/a']),
]
SQL: list[Case] = [
    ("$topic NOT IN ('a/#', 'b/#', 'c')", ['d/a'], ['a/x', 'b/x/y', 'c']),
    ("$topic NOT LIKE 'a/+/secret'", ['a/x/open', 'a/x/y/secret'], ['a/x/secret']),
    ("$topic = 'home/%'", ['home/a'], ['a/home/a']),
    ("LOWER($topic) STARTSWITH 'ota/#'", ['OTA/a'], ['home/ota/']),
    (".s = '+49**'", ['+4930'], ['49']),
    (".s LIKE 'a*z'", ['abcz'], ['abc']),
    (".s LIKE 'a_c*'", ['abcd'], ['ac']),
    (".s LIKE '*23*x'", ['a23bx'], ['#bx']),
    (".s = 'a*' OR .s = 'True'", ['ab', True], ['ba']),
    ("NOT .s IN (1, 'a*')", [2], [1, 'ab']),
]
# Mistakes that only a message shows.
BY_MESSAGE: list[Case] = [
    ('$payload=0', ['0.000', '0'], ['1']),
    ('$payload!=0&$qos=0', ['0.5'], ['0.0', '0']),
    ('.p=0', ['{"p":"0.00"}', '{"p":0}'], ['{"p":"0.10"}']),
]
# These have no spelling that is right, so they get a reason and no filter.
WITHOUT_ADVICE = ['$topic=a/%2B/b/%23', "sql:$topic CONTAINS '/%2B/set'", '.s=(ON|OFF)', '.s=*50%',
                  '.s=|', '.s=' + '|'.join(['abc'] * 200)]


def run(*arguments: str, text: str = '') -> Result:
    return subprocess.run([TOOL, *arguments], input=text, capture_output=True, encoding='utf-8', check=False)


def advice_in(result: Result, before: str = '; write ') -> str:
    found: list[str] = re.findall(before + '(.*)', result.stdout + result.stderr)
    assert len(found) == 1, f'one advice is expected of {result.args[1:]}: {result.stdout}{result.stderr}'
    return found[0]


def grep(text: str, payloads: list[str], topics: list[str] | None = None, tags: list[str] | None = None) -> tuple[list[int], list[str]]:
    """The indexes of the messages that arrive, and what does. They are an hour apart."""
    log = [{'tst': 1767600000 + 3600 * i, 'topic': topics[i] if topics else 't', 'qos': 0, 'payload': payload,
            'properties': {'user-properties': [{'TAGS': tags[i]}] if tags else []}} for i, payload in enumerate(payloads)]
    result = run('grep', text, text=''.join(json.dumps(line) + '\n' for line in log))
    assert result.returncode in (0, 1) and not result.stderr, f'{text}: {result.stderr}'
    lines = [json.loads(line) for line in result.stdout.splitlines()]
    return [(line['tst'] - 1767600000) // 3600 for line in lines], [line['payload'] for line in lines]


def messages(mistake: str, values: list[Any]) -> tuple[list[str], list[str]]:
    """Each value once with ok 1, and then each with ok 0."""
    topics = [value if '$topic' in mistake else 't' for value in values] * 2
    return topics, [json.dumps({'s': value, 'ok': ok, 'id': f'{ok}-{i}'}) for ok in (1, 0) for i, value in enumerate(values)]


def check_filter(advice: str, mistake: str, wanted: list[Any], unwanted: list[Any]) -> None:
    topics, payloads = messages(mistake, wanted + unwanted)
    arrived, contents = grep(advice, payloads, topics, tags=wanted + unwanted + wanted + unwanted if 'tag:' in mistake else None)
    expected = list(range(len(wanted)))
    if '.ok' not in mistake:
        expected += [i + len(wanted + unwanted) for i in expected]
    assert arrived == expected, f'{mistake}: {advice} delivers {arrived}'
    assert ('get:' in mistake) == (contents[0] == '1-0'), f'{mistake}: {advice} delivers {contents[0]}'
    assert ('becomes' in mistake) == ('becomes' in advice) and not re.search('[#+]', advice), f'{mistake}: {advice}'


def crossed() -> Iterator[Case]:
    for text, wanted, unwanted in KEY_VALUE:
        for form in '{}', 'get:.id&.ok=1&{}', '{}&.ok>0&becomes&per:.id':
            yield form.format(text), wanted, unwanted
    for text, wanted, unwanted in SQL:
        for form in 'sql:{}', 'every:1s&get:.id&sql:({}) AND .ok = 1':
            yield form.format(text.replace('#', '%23').replace('+', '%2B')), wanted, unwanted
    for form in '{}', 'get:.id&{}':
        yield form.format('tag:a*||*b||c'), ['ax', 'xb', 'c'], ['xa', 'cc']


def test_subscriptions() -> None:
    for mistake, wanted, unwanted in crossed():
        check_filter(advice_in(run('check', mistake)), mistake, wanted, unwanted)


def rules(config: dict[str, Any], *arguments: str) -> Result:
    return run('rules', '/dev/stdin', *arguments, text=json.dumps(config))


def test_default_filters() -> None:
    for mistake, wanted, unwanted in list(crossed())[1::5]:
        entry = {'name': 'a', 'topic': 'z/#', 'filter': mistake}
        advice = advice_in(rules({'subscriptions': [entry]}))
        assert '; write' not in rules({'subscriptions': [entry | {'filter': advice}]}).stderr, advice
        check_filter(advice, mistake, wanted, unwanted)


def test_rules() -> None:
    for text, wanted, unwanted in SQL:
        rule = {'name': 'a', 'topic': '#', 'read': f"({text}) AND .ok = 1 AND $username = 'u'"}
        rule['read'] = advice_in(rules({'rules': [rule]}))
        for i, (topic, payload) in enumerate(zip(*messages(text, wanted + unwanted), strict=True)):
            result = rules({'rules': [rule]}, '--user', 'u', '--topic', topic, '--payload', payload)
            assert result.returncode == (0 if i < len(wanted) else 1), f'{rule} on {topic} {payload}: {result.stdout}{result.stderr}'


def test_rules_have_no_escapes_and_no_retain_handling() -> None:
    result = rules({'rules': [{'name': 'a', 'topic': 'a/#', 'write': ".s LIKE '%250%' AND NOT $retain"}]})
    assert result.returncode == 0 and not re.search('escape|Retain', result.stdout + result.stderr), result


def test_a_rule_that_lacks_the_dollar_sign() -> None:
    for field, message in ('.owner', ['--payload', '{"owner":"u"}']), ('owner', ['owner=u']):
        result = rules({'rules': [{'name': 'a', 'topic': 't', 'read': f'{field} = username'}]})
        assert "'username'" not in result.stderr, result.stderr
        rule = {'name': 'a', 'topic': 't', 'read': f'{field} = ' + advice_in(result, 'of the client is ')}
        assert [rules({'rules': [rule]}, '--topic', 't', '--user', user, *message).returncode for user in 'uv'] == [0, 1], rule
    assert 'as in' not in rules({'rules': [{'name': 'a', 'topic': 't', 'read': 'changed'}]}).stderr


def test_lists() -> None:
    for text, payload, advice in (('.z=a', '["a"]', '.z[*]'), ('.z>0', '[-1, 5]', '.z[*]'),
                                  ('.z>0', '[]', '.z[*], but filters cannot count them'),
                                  ('.z=a', '[ {"n":"a"}]', '.z[*], followed by a dot and the name of a member')):
        assert advice_in(run('match', text, '--payload', f'{{"z":{payload}}}'), 'elements write ') == advice, text


def test_numbers_that_are_compared_as_text() -> None:
    for text, wanted, unwanted in BY_MESSAGE:
        for mistake in text, 'every:1s&' + text:
            log = ''.join(f't {payload}\n' for payload in wanted + unwanted)
            advice = advice_in(run('grep', mistake, text=log))
            assert grep(advice, wanted + unwanted)[1] == wanted and ('every' in advice) == ('every' in mistake), f'{mistake}: {advice}'
    assert grep(advice_in(run('check', 'becomes&$payload=0')), ['5.5', '0.0', '0.00', '1.0', '0'])[0] == [1, 4]


def test_a_payload_in_quotes() -> None:
    for mistake, prefix in ('$payload=ON', ''), ("sql:$payload = 'ON'", 'sql:'):
        advice = advice_in(run('match', mistake, '--payload', '"ON"'), 'as in ')
        assert grep(prefix + advice, ['"ON"', '"OFF"'])[0] == [0], advice
    assert 'in quotes, so it is not a number' in run('match', '$payload>25', '--payload', '"30"').stderr


def test_options_with_an_operator() -> None:
    cases: list[Case] = [
        ('changed:.v>1000', [800, 1100, 1200, 850, 820, 1150], [1, 5]),
        ('get:.v&changed:.v=true', [True, False, True, True], [0, 2]),
        ('becomes:.v<20&.v>0', [10, 9, 50, -1, 5], [0, 4])]
    for mistake, payloads, expected in cases:
        new, old = re.findall(r'write (\S+) in place of (\w+:)', run('check', mistake).stderr)[0]
        assert grep(mistake.replace(old, new), [json.dumps({'v': v}) for v in payloads])[0] == expected, mistake


def test_examples_of_options_are_valid_and_have_the_option() -> None:
    options = ['every', 'changed', 'becomes', 'silent', 'by', 'refresh', 'unless', 'per', 'get', 'except', 'only', 'partial']
    mistakes = [(option, f'{option}=1') for option in options] + [
        ('by', 'changed:.t&by:>5'), ('every', 'every:.t>5'), ('every', 'every:1m.t>5'), ('silent', 'silent:.s=ok'), ('get', 'get:.t>5'),
        ('becomes:10m', 'becomes:5m,.t>5'), ('changed', 'sql:.t > 5 AND changed'), ('every', 'sql:.t > 5 AND every:1m'),
        ('every', 'sql:.t > 5&every:1m')]
    for option, mistake in mistakes:
        example = advice_in(run('check', mistake), 'as in ')
        result = run('check', example)
        assert option in example and (result.stdout, result.stderr) == ('valid\n', ''), f'{mistake}: {example}: {result.stderr}'


def test_what_has_no_right_spelling() -> None:
    for mistake in WITHOUT_ADVICE + ['every:1m&unless:.t>30']:
        result = run('check', mistake)
        assert result.stderr and '; write' not in result.stderr, f'{mistake}: {result.stderr}'


def test_what_filters_cannot_do() -> None:
    mean, clock = 'cannot calculate over several messages', 'do not know the time'
    for mistake, reason in (('every:1m&avg:.rate', mean), ('mean:.t>5', mean), ('avg(.t)>5', mean), ('sql:AVG(.t) > 5', mean),
                            ('sql:.tst > NOW() - 600', clock), ('sql:.tst > now - 600', clock), ('.tst>now()-600', clock),
                            ('.tst>$now', clock), ('sql:$time > 5', clock)):
        assert reason in run('check', mistake).stderr, mistake


def test_only_filters_that_skip_retained_messages_get_a_note() -> None:
    for text in '$retain=false', '$retain!=true', 'sql:NOT $retain', 'sql:.a > 1 AND $retain = FALSE':
        assert 'Retain Handling 2' in run('check', text).stderr, text
    for text in '$retain=true', 'sql:$retain', '.preset!=none', '.s!=NULL', '$payload>0', 'sql:$payload = 0', '.s=a%7Cb':
        assert run('check', text).stderr == '', text
    for text in '.errors!=[]', "sql:.errors <> ''", 'tag:a||*':
        result = run('match', text, '--payload', '{"errors":[]}')
        assert result.returncode in (0, 1) and result.stderr == '', text


def main() -> int:
    tests = [test for name, test in globals().items() if name.startswith('test_')]
    print(f'1..{len(tests)}')
    status = 0
    for number, test in enumerate(tests, 1):
        try:
            test()
            print(f'ok {number} - {test.__name__}')
        except AssertionError as error:
            print(f'not ok {number} - {test.__name__}\n# ' + str(error).replace('\n', '\n# '))
            status = 1
    return status


if __name__ == '__main__':
    sys.exit(main())
