"""Lua values convert as in Redis.

The redis-server on the PATH gets the same scripts, and so does the one that PAWL_REDIS_8 names. Redis 7.0 writes 17
digits of a fraction, so only later versions get the numbers.
"""

import os
import random
import shutil
import socket
import tempfile
import unittest

from api_fixture import ApiTest, b64
from redis_differential_test import start_redis
from resp_client import Client

# What a script returns, and the reply in RESP2 and in RESP3.
REPLIES = [
    ("{double=3.5}", "$3|3.5|", ",3.5|"),
    ("{double=-1/0}", "$4|-inf|", ",-inf|"),
    ("{double='3.5'}", "*0|", "*0|"),
    ("{big_number='1234567890123456789012'}", "$22|1234567890123456789012|", "(1234567890123456789012|"),
    (r"{big_number='1\r\n2'}", "$4|1  2|", "(1  2|"),
    ("{big_number=5}", "*0|", "*0|"),
    ("{map={a=1}}", "*2|$1|a|:1|", "%1|$1|a|:1|"),
    ("{map={}}", "*0|", "%0|"),
    ("{map={{double=1}, false}}", "*4|:1|$1|1|:2|$-1|", "%2|:1|,1|:2|_|"),
    ("{set={a=false}}", "*1|$1|a|", "~1|$1|a|"),
    ("{set={'a', 'b'}}", "*2|:1|:2|", "~2|:1|:2|"),
    ("{1, {map={k={set={v=1}}}}}", "*2|:1|*2|$1|k|*1|$1|v|", "*2|:1|%1|$1|k|~1|$1|v|"),
    ("{7, map={a=1}, set={b=1}}", "*2|$1|a|:1|", "%1|$1|a|:1|"),
    ("{ok='fine', double=1}", "+fine|", "+fine|"),
    ("{verbatim_string={format='txt', string='hi'}}", "$2|hi|", "=6|txt:hi|"),
    ("{verbatim_string={format='m', string='hi'}}", "$2|hi|", "=6|m  :hi|"),
    ("{verbatim_string={string='hi'}, 1}", "*1|:1|", "*1|:1|"),
    ("{3.99, -3.99, true, false}", "*4|:3|:-3|:1|$-1|", "*4|:3|:-3|:1|_|"),
]
# A number, and its text as an argument of a command and as a double.
NUMBERS = {
    "0.1": "0.1", "-1/3": "-0.3333333333333333", "1e17": "100000000000000000", "2^62": "4611686018427387904",
    "2^63": "9223372036854776000", "1e19": "1e+19", "1e-6": "0.000001", "1.5e-7": "1.5e-7", "5e-324": "5e-324",
    "0.00001234567": "1.234567e-5", "0.001234567891": "0.001234567891", "1234567.125": "1234567.125", "1/0": "inf",
}
BOTH_FORMS = "local n = {} return {{redis.call('echo', n), {{double=n}}}}"


def raw_reply(address, protocol, source):
    with socket.create_connection(address, timeout=60) as connection:
        connection.sendall(f"HELLO {protocol}\r\nECHO start\r\n*3\r\n$4\r\nEVAL\r\n${len(source)}\r\n{source}\r\n"
                           "$1\r\n0\r\nQUIT\r\n".encode())
        replies = connection.makefile("rb").read().decode()
    return replies.partition("start\r\n")[2].removesuffix("+OK\r\n").replace("\r\n", "|")


class Replies(ApiTest):
    node_count = 1

    def setUp(self):
        programs = filter(None, [shutil.which("redis-server"), os.environ.get("PAWL_REDIS_8")])
        self.peers = [start_redis(self, it) for it in programs]

    def directory(self):
        return self.enterContext(tempfile.TemporaryDirectory())

    def later_peers(self):
        clients = [self.enterContext(Client(it)) for it in self.peers]
        return [it for it in clients if b"redis_version:7.0." not in it.ask("INFO", "server")]

    def test_tables(self):
        for value, *replies in REPLIES:
            for address in self.node.resp, *self.peers:
                with self.subTest(value, is_pawl=address == self.node.resp):
                    self.assertEqual([raw_reply(address, it, f"return {value}") for it in (2, 3)], replies)

    def test_numbers(self):
        for client in self.enterContext(Client(self.node.resp)), *self.later_peers():
            for number, text in NUMBERS.items():
                self.assertEqual(client.ask("EVAL", BOTH_FORMS.format(number), 0), [text.encode()] * 2)

    def test_random_numbers_keep_their_value(self):
        rng = random.Random(1)
        numbers = [f"{rng.randrange(1, 10 ** rng.randint(1, 9))}e{rng.randint(-20, 6)}" for _ in range(500)]
        scripts = [["EVAL", BOTH_FORMS.format(it), 0] for it in numbers]
        replies = self.enterContext(Client(self.node.resp)).pipeline(*scripts)
        self.assertEqual([[float(text) for text in it] for it in replies], [[float(it)] * 2 for it in numbers])
        for peer in self.later_peers():
            # Redis does not always find the shortest digits.
            differences = [(ours, its) for ours, its in zip(replies, peer.pipeline(*scripts))
                           if ours != its and len(its[0]) < 17]
            self.assertEqual(differences, [])

    def test_a_map_that_contains_itself_is_an_error(self):
        for source in "local t = {} t.map = {t} return t", "local t = {} t.set = {[t]=1} return t":
            self.assertRegex(raw_reply(self.node.resp, 3, source), "^-.*nested too deeply")

    def test_rest_gets_the_forms_of_resp2(self):
        reply = self.rest("POST /v1/scripts:run", {"source": "return {map={a={double=0.5}}}"})
        self.assertEqual(reply["value"], {"list": {"values": [{"text": b64(b"a")}, {"text": b64(b"0.5")}]}})


if __name__ == "__main__":
    unittest.main()
