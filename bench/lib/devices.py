# SPDX-License-Identifier: BSD-3-Clause
"""Made-up payloads in the shapes of real ones. Their values are random, so that the processor cannot predict them."""

import base64
import json
import struct
from random import Random

from sparkplug import NOW_MS, field

WORDS = 'Температура подачи, котельная 二号锅炉房供水温度'
ZIGBEE_FIELDS = (
    'battery_low brightness child_lock color_mode color_temp contact current device_temperature energy humidity '
    'illuminance occupancy power power_on_behavior power_outage_count pressure state tamper temperature voltage'
).split()


def encode(value: object, indent: int | None = None) -> bytes:
    return json.dumps(value, indent=indent, separators=None if indent else (',', ':'), ensure_ascii=False).encode()


def real(r: Random, digits: int = 2) -> float:
    return round(r.uniform(0, 100), digits)


def timestamp(r: Random) -> str:
    return f'2026-03-14T12:{r.randrange(60):02}:{r.uniform(0, 59):012.9f}Z'


def zigbee(r: Random) -> bytes:
    """Zigbee2MQTT, with twelve kinds of device."""
    state: dict[str, object] = {
        'battery': r.randrange(101),
        'last_seen': timestamp(r),
        'linkquality': r.randrange(256),
        'update': {'installed_version': 587765297, 'latest_version': 587765297, 'state': 'idle'},
    }
    for name in Random(r.randrange(12)).sample(ZIGBEE_FIELDS, 8):
        state[name] = [real(r), r.randrange(3000), r.random() < 0.5, r.choice(['ON', 'OFF'])][len(name) % 4]
    return encode(dict(sorted(state.items())))


def ttn(r: Random) -> bytes:
    """An uplink of The Things Network, which up to four gateways have heard."""

    def eui() -> str:
        return r.randbytes(8).hex().upper()

    def token(size: int) -> str:
        return base64.b64encode(r.randbytes(size)).decode()

    # fmt: off
    gateways = [{
        'gateway_ids': {'gateway_id': f'gw-{r.randrange(20)}', 'eui': eui()},
        'time': timestamp(r), 'timestamp': r.randrange(2**32),
        'rssi': -r.randint(60, 120), 'channel_rssi': -r.randint(60, 120), 'snr': r.randint(-90, 120) / 10,
        'location': {'latitude': r.uniform(40, 60), 'longitude': r.uniform(0, 20), 'source': 'SOURCE_REGISTRY'},
        'uplink_token': token(66), 'received_at': timestamp(r),
    } for _ in range(r.randint(1, 4))]
    return encode({
        'end_device_ids': {
            'device_id': f'tank-{r.randrange(50)}', 'application_ids': {'application_id': 'farm'},
            'dev_eui': eui(), 'join_eui': eui(), 'dev_addr': eui()[:8],
        },
        'correlation_ids': ['gs:uplink:' + token(18)], 'received_at': timestamp(r),
        'uplink_message': {
            'session_key_id': token(16), 'f_port': 2, 'f_cnt': r.randrange(99999), 'frm_payload': token(11),
            'decoded_payload': {'battery': real(r), 'humidity': real(r), 'temperature': real(r)},
            'rx_metadata': gateways,
            'settings': {
                'data_rate': {'lora': {'bandwidth': 125000, 'spreading_factor': r.randint(7, 12), 'coding_rate': '4/5'}},
                'frequency': '868100000', 'timestamp': r.randrange(2**32),
            },
            'received_at': timestamp(r), 'consumed_airtime': '0.061696s',
            'network_ids': {'net_id': '000013', 'tenant_id': 'ttn', 'cluster_address': 'eu1.cloud.example.org'},
        },
    })
    # fmt: on


def frigate(r: Random) -> bytes:
    """An event of a camera."""

    def box() -> list[int]:
        return [r.randrange(1900) for _ in range(4)]

    def now() -> float:
        return round(r.uniform(1.8e9, 1.81e9), 6)

    def state() -> object:
        zones = r.sample(['porch', 'drive', 'lawn', 'street', 'gate'], r.randrange(3))
        # fmt: off
        return {
            'id': f'{now()}-{r.randbytes(3).hex()}', 'camera': r.choice(['front_door', 'garden']), 'frame_time': now(),
            'snapshot': {'frame_time': now(), 'box': box(), 'region': box(), 'score': r.random(), 'attributes': []},
            'label': r.choice(['person', 'car', 'cat']), 'sub_label': None, 'top_score': r.random(),
            'false_positive': False, 'start_time': now(), 'end_time': None, 'score': r.random(), 'box': box(),
            'area': r.randrange(99999), 'ratio': r.random(), 'region': box(), 'active': True, 'stationary': False,
            'motionless_count': r.randrange(9), 'position_changes': r.randrange(9), 'current_zones': zones,
            'entered_zones': zones, 'has_clip': True, 'has_snapshot': True, 'attributes': {}, 'current_attributes': [],
            'pending_loitering': False, 'max_severity': 'alert', 'current_estimated_speed': 0,
            'average_estimated_speed': 0, 'velocity_angle': 0, 'recognized_license_plate': None,
            'path_data': [[[round(r.random(), 4), round(r.random(), 4)], now()] for _ in range(r.randint(8, 16))],
        }
        # fmt: on

    return json.dumps({'before': state(), 'after': state(), 'type': r.choice(['new', 'update', 'end'])}).encode()


def quote(r: Random) -> bytes:
    """A message of a market-data feed."""
    cents = r.randrange(1000, 50000)
    ask = cents + r.randint(1, 9)
    return encode({'id': r.getrandbits(64), 'bid': cents / 100, 'ask': ask / 100, 'size': r.randrange(5000)})


def samples(r: Random, least: int = -2000) -> bytes:
    """3,000 readings of a vibration sensor."""
    return encode({'load': real(r), 'samples': [r.randint(least, 2000) for _ in range(3000)]})


def track(r: Random) -> bytes:
    """800 positions of a vehicle, as in GeoJSON."""
    points = [[round(r.uniform(-74.1, -73.9), 6), round(r.uniform(40.6, 40.9), 6)] for _ in range(800)]
    return encode({'load': real(r), 'type': 'LineString', 'coordinates': points})


def rows(r: Random) -> bytes:
    """A table whose rows only begin with numbers."""
    return encode({'load': real(r), 'rows': [[NOW_MS + i, real(r), r.choice(['ok', None])] for i in range(400)]})


def batch(
    r: Random,
    n: int = 150,
    indent: int | None = None,
    digits: int = 2,
    quality: str = 'good',
    has_numeric_keys: bool = False,
    is_object: bool = False,
) -> bytes:
    """A gateway's readings, with the names of SenML. 150 of them have 10 KB."""
    readings = [
        {
            'n': i if has_numeric_keys else f'sensor-{i}',
            'v': real(r, digits),
            'u': ['Cel', '%RH', 'kWh'][i % 3],
            't': NOW_MS + r.randrange(10**6),
            'q': quality,
        }
        for i in range(n)
    ]
    container = dict(enumerate(readings)) if is_object else readings
    return encode({'gateway': 'gw-7', 'ts': timestamp(r), 'readings': container, 'load': r.randrange(101)}, indent)


def escaped_batch(r: Random) -> bytes:
    """As Python writes it by default, with escapes for all that is not ASCII."""
    return json.dumps(json.loads(batch(r, 36, quality=WORDS))).encode()


def mixed_batch(r: Random) -> bytes:
    """Neighbouring readings have different members."""
    readings = []
    for i in range(315):
        kinds: list[dict[str, object]] = [{'u': 'Cel', 'v': real(r)}, {'vb': True}, {'v': i, 't': 5}, {'vs': 'ok'}]
        readings.append(dict[str, object](n=f'sensor-{i}') | kinds[i % 4])
    return encode({'readings': readings, 'load': r.randrange(101)})


def nested_batch(r: Random, n: int = 25, indent: int | None = None) -> bytes:
    """Each reading has objects and lists inside. 25 of them have 10 KB."""

    def channel(name: str) -> object:
        return {'name': name, 'range': {'min': 0, 'max': 100}, 'last': [real(r) for _ in range(3)]}

    readings = [
        {
            'n': f'sensor-{i}',
            'device': {'model': 'TH-20', 'firmware': {'version': '2.4.1', 'built': timestamp(r)}},
            'channels': [channel(name) for name in ('supply', 'return', 'room')],
            'v': real(r),
            'status': {'code': 0, 'since': timestamp(r)},
        }
        for i in range(n)
    ]
    return encode({'gateway': 'gw-7', 'readings': readings, 'load': r.randrange(101)}, indent)


def metrics(r: Random, n: int = 100, is_double: bool = False, is_birth: bool = False) -> bytes:
    """Sparkplug B. Floats have two decimals. Doubles are unrounded, as after scaling a raw reading."""
    payload = field(1, NOW_MS)
    for alias in range(n):
        definition = field(1, f'M{alias}'.encode()) + field(4, 10 if is_double else 9) if is_birth else b''
        value = struct.pack('<Bd', 13 << 3 | 1, r.uniform(0, 100)) if is_double else field(12, real(r))
        payload += field(2, definition + field(2, alias) + field(3, NOW_MS) + value)
    return payload + field(3, 0 if is_birth else 1)


def room_state(number: int) -> dict[str, object]:
    """About 190 bytes of JSON, as from Zigbee2MQTT."""
    return {
        'battery': number * 7 % 100,
        'humidity': 40 + number % 30,
        'linkquality': 80,
        'pressure': 1002.5,
        'temperature': 20 + number % 50 / 10,
        'last_seen': '2026-01-05T17:08:01+01:00',
        'update': {'state': 'idle', 'installed_version': 587765297},
        'room': f'r{number % 100}',
    }
