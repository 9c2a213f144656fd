# SPDX-License-Identifier: BSD-3-Clause
"""A newcomer who pastes the advice of a refusal or note gets the wanted messages.

data/first-tries.jsonl has filters in the style of other languages. They and their wanted messages are model-labelled.
"""

import json
import re
from pathlib import Path

import pytest
from plugin_broker import CONTROL, PluginBroker

FIRST_TRIES = Path(__file__).parents[2] / 'data/first-tries.jsonl'
TOPIC = 'plant/data'
TIP = re.compile(r'\w+ is a User Property; if you mean a field')  # right filters get it too
WHOLE = re.compile(r'; (?:for a list, )?write (?!a |as in|sql: )(.{3,})$')
# Advice that names a part of the filter, and its replacement.
PARTS = [
    r'no User Property (.+); its payload has (\S+)$',
    r'^(\S+\.\S+) is a User Property; if you mean .*? write (\S+)$',
    r'^(.+) is read as a User Property; a (?:text|number) is written (.+)$',
]


class Attempt:
    def __init__(self, broker: PluginBroker, name: str, subscription: str):
        self.broker = broker
        self.client = broker.add_client(name, f'$SYS/broker/subscription-filter/+/{name}', expiry_s=0)
        self.told: list[str] = []
        self.is_refused = False
        try:
            self.client.subscribe(subscription, 1)
        except ConnectionError:
            self.is_refused = True

    def count_messages(self) -> int:
        messages = self.client.messages()
        reports = [json.loads(m.payload)['text'] for m in messages if m.topic.startswith('$SYS/')]
        self.told += [text for text in reports if not TIP.match(text)]
        return len(messages) - len(reports)

    def gets(self, message: dict) -> bool:
        properties = list(message.get('properties', {}).items())
        self.broker.publisher.publish(TOPIC, message.get('payload', '21').encode(), properties=properties)
        return self.count_messages() > 0

    def is_right(self, case: dict) -> bool:
        return [m for m in case['wanted'] + case['unwanted'] if self.gets(m)] == case['wanted'] and not self.is_refused

    def advice(self) -> list[str]:
        """From $SYS and the log. Only the log has the notes that need a message."""
        self.broker.wait(2)
        self.count_messages()
        line = f"client {self.client.name}: .*?'{TOPIC}.*?'(?: refused \\(.*?\\))?: (.*)"
        return self.told + re.findall(line, self.broker.new_log())


def follow(text: str, advice: list[str]) -> str:
    for line in advice:
        if whole := WHOLE.search(line):
            return whole[1]
    if re.search('sql: before the|sql: in front|only sql: ', ' '.join(advice)):
        return 'sql:' + text
    for old, new in {m[1]: m[2] for line in advice for part in PARTS if (m := re.search(part, line))}.items():
        text = re.sub(rf'(?<![.\w]){re.escape(old)}', new, text)
    return text


def judge(broker: PluginBroker, case: dict) -> str:
    broker.wait(3600)  # the log takes only a few notes at a time
    first = Attempt(broker, case['id'], f'{TOPIC}?{case["filter"]}')
    is_right = first.is_right(case)
    for _ in range(0 if is_right or first.is_refused else 15):  # some notes need traffic
        first.is_right(case)
        broker.pass_time(100)
    better = follow(case['filter'], first.advice())
    first.client.leave()
    if is_right or better == case['filter']:
        return 'right' if is_right else 'no replacement'
    second = Attempt(broker, case['id'] + '-again', f'{TOPIC}?{better}')
    is_right = second.is_right(case) and case['wanted']
    second.client.leave()
    return 'right' if is_right else f'misled to {better}'


def test_three_of_four_are_right_by_the_second_try() -> None:
    broker = PluginBroker()
    cases = [json.loads(line) for line in FIRST_TRIES.read_text().splitlines()]
    wrong = {case['filter']: verdict for case in cases if (verdict := judge(broker, case)) != 'right'}
    print(f'{len(cases) - len(wrong)} of {len(cases)} are right; the others: {wrong}')
    assert not [text for text, verdict in wrong.items() if verdict.startswith('misled')]
    assert len(wrong) <= len(cases) / 4


@pytest.mark.parametrize('spelling', ['{topic}?{}', '?{}/{topic}', '$share/?{}/{topic}', '$share/g/?{}/{topic}'])
def test_the_log_the_client_and_the_api_get_one_correction(spelling: str) -> None:
    broker = PluginBroker(CONTROL)
    slash = '/' if spelling.startswith('{topic}') else '%2F'
    case = {'wanted': [{'payload': '{"u":"m/s+"}'}], 'unwanted': [{'payload': '{"u":"m"}'}]}
    for name, mistake in ('refused', f'.u === "m{slash}s%2B"'), ('noted', f'payload.u == "m{slash}s%2B"'):
        subscription = spelling.format(mistake, topic=TOPIC)
        first = Attempt(broker, name, subscription)
        first.advice()
        [told] = first.told
        assert told in broker.log()
        assert broker.control('testFilter', subscription=subscription)['correction'] == "sql:.u = 'm/s%2B'"
        first.client.leave()
        second = Attempt(broker, 'again', spelling.format(follow(mistake, [told]), topic=TOPIC))
        assert second.is_right(case) and not second.advice()
        second.client.leave()


def test_the_api_does_not_correct_a_part() -> None:
    broker = PluginBroker(CONTROL)
    for text in '?.b=1 or .p=a/b or .c=1/t', "?.b='x'&.p=a/b&.c=1/t":
        assert 'correction' not in broker.control('testFilter', subscription=text)


def test_no_time_goes_into_corrections_that_the_client_is_not_told() -> None:
    broker = PluginBroker(CONTROL)
    client = broker.add_client('c')
    for n in range(8):
        with pytest.raises(ConnectionError):
            client.subscribe(f't?.a={n} or .b=1', 1)
    assert str(broker.control('listRefused')).count('; write sql:') == broker.log().count('; write sql:') == 5


def test_a_repeated_refusal_keeps_its_correction() -> None:
    broker = PluginBroker(CONTROL)
    client = broker.add_client('c')
    for _ in range(8):
        with pytest.raises(ConnectionError):
            client.subscribe('t?.power=>500', 1)
    texts = [refusal['text'] for refusal in broker.control('listRefused')['refused']]
    assert texts == ['a second operator; write .power>=500'] * 8


def test_only_the_refused_client_corrects_its_refusal() -> None:
    broker = PluginBroker(CONTROL)
    refused, other = (broker.add_client('c' * 300 + end) for end in 'ab')
    with pytest.raises(ConnectionError):
        refused.subscribe('t?.power=>500', 1)
    for client in other, refused:
        client.subscribe('t?.power>=500', 1)
        assert ('corrected' in broker.control('listRefused')['refused'][0]) == (client is refused)


def listed_reason(broker: PluginBroker, subscription: str) -> str:
    """The same client is refused each time, so the sixth refusal is not logged."""
    with pytest.raises(ConnectionError):
        broker.publisher.subscribe(subscription, 1)
    return str(broker.control('listRefused')['refused'][0]['text'])


def test_a_repeated_refusal_names_the_limit_that_is_in_force() -> None:
    broker = PluginBroker(CONTROL, config={})
    for limit in [10] * 5 + [12]:
        broker.write_config({'max_expression_bytes': limit})
        broker.reload_files()
        assert f'at most {limit} bytes' in listed_reason(broker, 't?.temperature>25')


def test_a_long_subscription_keeps_its_own_reason() -> None:
    broker = PluginBroker(CONTROL)
    for n in range(6):
        assert f'unexpected b{n};' in listed_reason(broker, 't' * 5000 + f'?sql:a b{n}')


def test_a_looping_client_does_not_push_others_out_of_the_list() -> None:
    broker = PluginBroker(CONTROL)

    def refuse(name: str, subscription: str) -> None:
        with pytest.raises(ConnectionError):
            broker.add_client(name, subscription)

    for n in range(90):
        refuse(f'device{n}', f'site/{n}?.a=>1')
    refuse('first', 't?.b=>1')
    for _ in range(100):
        refuse('loop', 't?.b=>1')
    refuse('last', 'u?.b=>1')
    rows = broker.control('listRefused')['refused']
    assert {row['client'] for row in rows} == {f'device{n}' for n in range(90)} | {'first', 'loop', 'last'}
    assert sum(row['count'] for row in rows) == 192
    for n in range(100):
        refuse('other', f'other/{n}?.a=>1')
    assert {row['client'] for row in broker.control('listRefused')['refused']} == {'other'}
