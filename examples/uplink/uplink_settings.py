# SPDX-License-Identifier: BSD-3-Clause
"""Reads and checks uplink.ini."""

import configparser
import re
import ssl
import sys

DEFAULTS = {
    'host': '',
    'port': '',
    'client_id': '',
    'username': '',
    'password': '',
    'subscribe': '',
    'tls': 'true',
    'cafile': '',
    'certfile': '',
    'keyfile': '',
    'mqtt3': 'false',
    'retain': 'true',
    'rate': 'inf',
    'keepalive': '60',
}


class Settings:
    """One section of the file. Raises ValueError for a wrong setting."""

    def __init__(self, section: configparser.SectionProxy) -> None:
        self.name = section.name
        for key, text in section.items():
            self.require(key in DEFAULTS, key, f'is unknown. The settings are {", ".join(DEFAULTS)}')
            if key != 'subscribe':
                self.require('\n' not in text, key, 'has a second line. Do not indent the line after it')
        self.texts = DEFAULTS | {key: text for key, text in section.items() if text}
        self.host = self.required('host')
        self.port = self.whole_number('port')
        self.client_id = self.required('client_id')
        self.username = self.texts['username']
        self.password = self.texts['password']
        self.topics = self.topic_filters('subscribe')
        self.tls = self.tls_context() if self.boolean('tls') else None
        self.mqtt3 = self.boolean('mqtt3')
        self.retain = self.boolean('retain')
        self.rate = self.positive_number('rate')
        self.keepalive = self.whole_number('keepalive')

    def require(self, condition: object, key: str, complaint: str) -> None:
        if not condition:
            raise ValueError(f'[{self.name}] {key} {complaint}')

    def required(self, key: str) -> str:
        self.require(self.texts[key], key, 'is missing')
        return self.texts[key]

    def whole_number(self, key: str) -> int:
        text = self.required(key)
        self.require(text.isdecimal() and 0 < int(text) < 65536, key, 'must be a number from 1 to 65535')
        return int(text)

    def positive_number(self, key: str) -> float:
        text = self.texts[key]
        self.require(re.fullmatch(r'inf|\d*\.?\d+', text) and float(text) > 0, key, 'must be a number above 0')
        return float(text)

    def boolean(self, key: str) -> bool:
        words = configparser.ConfigParser.BOOLEAN_STATES
        self.require(self.texts[key].lower() in words, key, 'must be true or false')
        return words[self.texts[key].lower()]

    def topic_filters(self, key: str) -> list[str]:
        text = self.required(key) if self.name == 'edge' else self.texts[key]
        topics = [line for line in text.splitlines() if line]
        self.require(
            not any(re.search(r'[^/][+#]|\+[^/]|#.', topic) for topic in topics),
            key,
            'has a misplaced wildcard. Directly before the ? and after it, write %23 for # and %2B for +',
        )
        return topics

    def tls_context(self) -> ssl.SSLContext:
        context, key = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), 'cafile'
        try:
            if self.texts['cafile']:
                context.load_verify_locations(self.texts['cafile'])
            else:
                context.load_default_certs()
            key = 'certfile or keyfile'
            if self.texts['certfile'] or self.texts['keyfile']:
                context.load_cert_chain(self.texts['certfile'], self.texts['keyfile'] or None, password='')
        except OSError as error:
            self.require(False, key, f'cannot be read: {error.strerror}')
        return context


def read_settings(path: str) -> list[Settings]:
    """Those of the edge and of the cloud. Ends the program if one is wrong."""
    parser = configparser.ConfigParser(interpolation=None)
    try:
        with open(path, encoding='utf-8-sig') as file:
            parser.read_file(file)
        if sorted(parser.sections()) != ['cloud', 'edge']:
            raise ValueError(f'the sections must be [edge] and [cloud], but are {parser.sections()}')
        return [Settings(parser['edge']), Settings(parser['cloud'])]
    except configparser.ParsingError as error:  # the error's own text could show a password
        line = getattr(error, 'lineno', None) or error.errors[0][0]
        sys.exit(f'{path}: line {line} must be "name = value", below [edge] or [cloud]')
    except (OSError, ValueError, configparser.Error) as error:
        sys.exit(f'{path}: {getattr(error, "strerror", error)}')
