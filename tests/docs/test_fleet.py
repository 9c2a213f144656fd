# SPDX-License-Identifier: BSD-3-Clause
"""The examples and claims of docs/how-to/fleet.md, on the broker of Production with the page's ACL."""

import json
import shlex

import manual
import mqtt
import pytest
from fleet import (
    ALL_CONDITIONS,
    CAMPAIGN,
    CANCEL,
    CONTROL,
    FILTER,
    PUBLISH,
    ROWS,
    SYNC,
    UP_TO_THE_AUDIENCE,
    ZONE,
    ZONE_AND_PERCENTAGE,
    Fleet,
    names,
)
from production import arrived

RETAIN_HANDLING_1 = 0x10


@pytest.fixture
def fleet():
    return Fleet()


def test_a_campaign_comes_at_each_wake_up_while_it_fits_and_until_it_expires(fleet):
    assert fleet.wake() == []
    fleet.run(PUBLISH)
    fleet.publish('down/globex/fw/18', CAMPAIGN)
    fleet.restart()
    assert fleet.wake(FILTER.replace('m1', 'm3')) == fleet.wake(FILTER.replace('20901', '21000')) == []
    assert fleet.wake(FILTER, RETAIN_HANDLING_1) == []
    assert fleet.wake() == fleet.wake() == ['17']
    assert fleet.wake(FILTER.replace('acme', 'globex')) == []
    fleet.broker.pass_time(1000 * (int(PUBLISH.split()[-1]) + 1))
    assert fleet.wake() == []


def test_a_deletion_reaches_every_connected_device_and_a_sleeping_one_gets_nothing(fleet):
    fleet.wake()
    other_model = fleet.device(FILTER.replace('m1', 'm3'), name='d2')
    fleet.run(PUBLISH + CANCEL)
    assert (names(arrived(other_model)), fleet.wake()) == (['17 deleted'], [])


def test_a_crash_brings_a_cancelled_campaign_back(fleet):
    fleet.run(PUBLISH)
    fleet.restart()
    fleet.run(CANCEL)
    fleet.broker.kill()
    fleet.start()
    assert fleet.wake() == ['17']
    fleet.run(CANCEL)
    assert fleet.wake() == []


def test_bypass_sends_a_device_the_campaigns_of_other_models(fleet):
    fleet.run(PUBLISH)
    fleet.settings.write_text('{"enabled": "bypass"}')
    fleet.reload()
    assert fleet.wake(FILTER.replace('m1', 'm3')) == ['17']


def test_a_slow_device_gets_2000_campaigns_before_its_own_message(fleet):
    """It reads nothing until it has sent everything, so the campaigns fill its socket."""
    payload = CAMPAIGN.ljust(1000).encode()
    campaigns = (mqtt.publication(f'down/acme/fw/{number}', payload, retain=True) for number in range(2000))
    fleet.connect('backend').ping(b''.join(campaigns))
    device = fleet.device(SYNC)
    device.socket.sendall(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([FILTER])) + mqtt.publication(SYNC, b'.'))
    arrived(fleet.connect('monitor'))
    topics = [message.topic for message in arrived(device)]
    assert (len(topics), topics[-1]) == (2001, SYNC)


def test_the_audiences(fleet):
    others = [  # for each row: further messages that fit, and messages that do not
        ([], ['"models":["m2"]', '']),
        ([], ['"min":21000,"max":29999', '"min":"2.9.0","max":29999']),
        ([], ['"box":[{"s":52,"n":53,"w":0,"e":1},{"s":0,"n":1,"w":4,"e":6}]']),
        (['"salt":17,"pct":55'], ['"salt":17,"pct":54']),
    ]
    for (example, condition), (fitting, unfitting) in zip(ROWS, others, strict=True):
        device = fleet.device(UP_TO_THE_AUDIENCE + condition)
        for name, messages in ('fits', [example, *fitting]), ('unfit', unfitting):
            for fields in messages:
                fleet.publish(f'down/acme/fw/{name}', '{' + fields + '}', retain=False)
        assert names(arrived(device)) == ['fits'] * (1 + len(fitting)), condition
        device.disconnect()


def test_all_conditions_together_take_the_campaign_but_none_with_a_misspelt_field(fleet):
    device = fleet.device(ALL_CONDITIONS)
    fleet.run(PUBLISH)
    for field in 'models', 'min', 'max', 'box', 'salt', 'pct':
        fleet.publish(f'down/acme/fw/{field}', CAMPAIGN.replace(field, field.title()))
    assert names(arrived(device)) == ['17']


def test_a_dry_run_for_a_sleeping_device_needs_its_session():
    fleet = Fleet('plugin_opt_control true\nplugin_opt_control_users *')
    device = fleet.connect('acme', 'd1', clean_start=True)
    for subscription in SYNC, ALL_CONDITIONS:
        device.subscribe(subscription)
    device.disconnect()
    fleet.run(f'mosquitto_sub -V 311 -u acme -P PASSWORD -i d3 -t {shlex.quote(FILTER)} -E')
    command = json.loads(manual.example('fleet-dry-run'))
    mistake = command | {'payload': command['payload'].replace('20000', '"2.0.0"')}
    commands = [command, mistake, command | {'clientid': 'd3'}]
    operator = fleet.subscriber('monitor', CONTROL + '/response')
    operator.ping(mqtt.publication(CONTROL, json.dumps({'commands': commands}).encode()))
    [answer] = arrived(operator)
    right, wrong, without_session = json.loads(answer.payload)['responses']
    assert (right['data']['result'], wrong['data']['result']) == ('delivered', 'unknown')
    assert 'error' in without_session
    fleet.restart()
    assert not fleet.connect('acme', 'd1').is_resumed


def test_an_audience_in_user_properties(fleet):
    devices = [fleet.device(ZONE.replace('north', zone), name=zone) for zone in ('north', 'south', 'west')]
    fleet.publish('down/acme/price/1', '21', [('zone', 'north'), ('zone', 'south')])
    fleet.run(manual.example('fleet-cancel-zones'))
    fleet.publish('down/acme/price/1', '21', [('zone', 'north')])
    assert [names(arrived(device)) for device in devices] == [['1', '1 deleted', '1'], ['1', '1 deleted'], []]


def test_a_percentage_in_user_properties_finds_each_zone_and_needs_no_properties_in_a_deletion(fleet):
    filters = [ZONE_AND_PERCENTAGE.replace('north', zone) for zone in ('north', 'south', 'west')]
    filters.append(ZONE_AND_PERCENTAGE.replace('37', '40'))
    devices = [fleet.device(each, name=f'd{number}') for number, each in enumerate(filters)]
    fleet.publish('down/acme/price/1', '21', [('zone', 'north'), ('zone', 'south'), ('salt', '70'), ('pct', '10')])
    fleet.publish('down/acme/price/2', '21', [('zone', 'north'), ('salt', '70'), ('Pct', '10')])
    fleet.publish('down/acme/price/1', '')
    assert [names(arrived(device)) for device in devices] == [['1', '1 deleted']] * 2 + [['1 deleted']] * 2


def test_a_queue_has_what_the_old_filter_wanted(fleet):
    fleet.wake(options=1)
    fleet.device(FILTER.replace('$payload_bytes = 0 OR ', ''), 1, 'd2').disconnect()
    fleet.run(PUBLISH + CANCEL)
    for name, retain in ('missed', False), ('retained', True):
        fleet.publish(f'down/acme/fw/{name}', CAMPAIGN.replace('"m1",', ''), retain=retain)
    assert fleet.wake(FILTER.replace('m1', 'm2'), 1) == ['17', '17 deleted', 'retained']
    assert names(arrived(fleet.connect('acme', 'd2'))) == ['17']
