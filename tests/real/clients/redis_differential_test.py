"""Seeded random pipelines get the same replies from pawl and Redis 7.0. PAWL_REDIS_SEEDS sets the number of seeds.

If PAWL_REDIS_8 names a redis-server of version 8.4 or later, the commands of that version are compared with it too.
"""

import os
import random
import shutil
import socket
import subprocess
import time
import unittest

from fixture import ClusterTest, nodes, wait_for
from resp_client import Client

KEYS = ["a", "b", "{a}c", "d/e", b"\x00\xff\r\n", "long" * 500]
VALUES = ["", "0", "7", "-3", "007", " 1", "1.5", "text", "context", "ttxxeet", b"a\x00\r\n", 2**63 - 1, -2**63]
NUMBERS = [0, 1, 2, 5, -1, -2, -100, 100, "x", "", "1.0", 2**63]
# Times to live are this far apart, so that neither server's clock decides a reply.
STEP_S = 1000
TOLERANCE = {"TTL": 60, "PTTL": 60_000, "EXPIRETIME": 60, "PEXPIRETIME": 60_000}


def has_redis_7_0():
    return shutil.which("redis-server") and b"v=7.0." in subprocess.check_output(["redis-server", "--version"])


def is_listening(address):
    with socket.socket() as probe:
        return probe.connect_ex(address) == 0


def start_redis(test, program="redis-server"):
    address = (nodes.LOOPBACK, *nodes.free_ports(1))
    server = test.enterContext(nodes.start(
        [program, "--bind", address[0], "--port", str(address[1]), "--save", ""],
        cwd=test.directory(), stdout=subprocess.DEVNULL))
    test.addCleanup(server.kill)
    wait_for(lambda: is_listening(address), "redis-server does not start")
    return address


class Generator(random.Random):
    def some(self, words, most=2):
        return self.choices(words, k=self.randint(0, most))

    def time(self, form, invalid=0.2):
        if self.random() < invalid:
            return self.choice([0, -5, "x", "01"])
        seconds = self.randint(1, 1_000_000) * STEP_S
        if form.endswith("AT"):
            seconds = int(time.time()) + seconds if self.random() < 0.9 else 1
        return seconds * 1000 if form.startswith("P") else seconds

    def options(self, flags, invalid=0.2):
        words = []
        for option in self.some(flags + ["EX", "PX", "EXAT", "PXAT"], 3):
            words += [option] if option in flags else [option, self.time(option, invalid)]
        return words

    def infallible(self):
        key, value, keys = self.choice(KEYS), self.choice(VALUES), self.choices(KEYS, k=self.randint(1, 3))
        return self.choice([
            [self.choice(["GET", "GET", "GETDEL", "STRLEN", "TYPE", "PERSIST"]), key],
            [self.choice(["SET", "SETNX", "GETSET", "APPEND"]), key, value],
            [self.choice(["MGET", "EXISTS", "TOUCH", "DEL", "UNLINK"]), *keys],
            ["MSET", key, value, keys[0], self.choice(VALUES)],
        ])

    def commands(self):
        key, other, value, number = self.choice(KEYS), self.choice(KEYS), self.choice(VALUES), self.choice(NUMBERS)
        expire = self.choice(["EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT"])
        setex = self.choice(["SETEX", "PSETEX"])
        multi = [["MULTI"], *(self.infallible() for _ in range(self.randint(0, 3))), ["EXEC"]]
        return self.choice([
            [self.infallible(), self.infallible()],
            [["SET", key, value, *self.options(["NX", "xx", "GET", "KEEPTTL", "PERSIST"])], ["GET", key]],
            [["GETEX", key, *self.options(["PERSIST", "NX"], invalid=0)], ["PTTL", key]],
            [[setex, key, self.time(setex), value]],
            [[expire, key, self.time(expire), *self.some(["NX", "XX", "GT", "lt", "no"])], ["TTL", key]],
            [[self.choice(list(TOLERANCE)), key]],
            [[self.choice(["GETRANGE", "SUBSTR"]), key, number, self.choice(NUMBERS)]],
            [["SETRANGE", key, number, value]],
            [["MSETNX", key, value, *self.some([other])]],
            [["LCS", key, other, *sum(self.some([["LEN"], ["IDX"], ["WITHMATCHLEN"], ["MINMATCHLEN", 2]], 3), [])]],
            # INCR of a new name would create a sequence.
            [["SETNX", key, 1], self.choice([["INCR", key], ["INCRBY", key, number]]), ["GET", key]],
            [self.choice([["DECR", key], ["DECRBY", key, number], ["DECRBY", key, -2**63]])],
            # These are exact in Redis's binary floating point.
            [["SET", key, self.choice([3, "1.5", "2e2", "x", ""]), "KEEPTTL"],
             ["INCRBYFLOAT", key, self.choice(["0.25", "-1.5", "5.0e3", "+1", "x", ""])]],
            [[self.choice(["GET", "SETNX", "GETDEL", "APPEND", "STRLEN", "MSET", "DECR"]), *self.some(KEYS, 3)]],
            [["KEYS", self.choice(["*", "?", "{a}*", "*[ce]"])]],
            multi,
            [["WATCH", key, other], self.infallible(), self.infallible(), *multi],
        ])

    def in_databases(self):
        key = self.choice(KEYS)
        if self.random() < 0.6:
            return self.commands()
        return self.choice([
            [["SELECT", self.choice([1, 2, 15, 16, "x"])]],
            [[self.choice(["INCR", "DECR"]), key], ["INCRBY", key, self.choice(NUMBERS)]],
            [["DBSIZE"]],
            [["WATCH", key], self.choice([["FLUSHDB"], ["SELECT", 2]]), self.infallible(),
             ["MULTI"], ["GET", key], ["EXEC"]],
        ])

    def of_redis_8(self):
        keys, (value, old) = self.choices(KEYS[:3], k=self.randint(1, 3)), self.choices(["", "1", "key"], k=2)
        test = [self.choice(["IFEQ", "ifne"]), old]
        pairs = [len(keys), *(word for key in keys for word in (key, value))]
        valid = self.choice([["SET", keys[0], value, *test, *self.some(["GET", "KEEPTTL"])], ["DELEX", keys[0], *test],
                             ["DELEX", keys[0]], ["MSETEX", *pairs, *self.some(["NX", "XX"], 1)]])
        return self.choice([
            [valid], [["MULTI"], self.infallible(), valid, ["EXEC"]],
            [["EVAL", "return redis.call(unpack(ARGV))", 0, *valid]],
            [["SET", keys[0], value, *test, *self.options(["GET", "KEEPTTL"])]],
            [["MSETEX", *pairs, *self.options(["NX", "XX", "KEEPTTL", "GET"])]],
        ]) + [["MGET", *keys], ["TTL", keys[0]]]


@unittest.skipUnless(has_redis_7_0(), "redis-server 7.0 is not installed")
class Differential(ClusterTest):
    def compare(self, node_count):
        pawl = self.enterContext(Client(self.start(node_count).nodes[-1].resp))
        redis = start_redis(self)
        self.compare_with(pawl, redis, node_count, Generator.commands, 0)
        self.compare_with(pawl, redis, node_count, Generator.in_databases, 1)
        if program := os.environ.get("PAWL_REDIS_8"):
            for database in 0, 3:
                self.compare_with(pawl, start_redis(self, program), node_count, Generator.of_redis_8, database)

    def compare_with(self, pawl, address, node_count, generate, database):
        redis = self.enterContext(Client(address))
        for seed in range(int(os.environ.get("PAWL_REDIS_SEEDS", 4))):
            generator = Generator(f"{node_count}/{seed}")
            commands = [command for _ in range(120) for command in generate(generator)]
            for client in (pawl, redis):
                client.pipeline(["HELLO", 2 + seed % 2], ["SELECT", database], ["DEL", *KEYS])
            for at, (got, expected) in enumerate(zip(pawl.pipeline(*commands), redis.pipeline(*commands))):
                name, context = commands[at][0], f"seed {seed}: {commands[max(0, at - 8):at + 1]}"
                if name in TOLERANCE and expected > 0:
                    self.assertAlmostEqual(got, expected, delta=TOLERANCE[name], msg=context)
                else:
                    self.assertEqual(got, sorted(expected) if name == "KEYS" else expected, context)

    def test_one_node(self):
        self.compare(1)

    def test_three_nodes(self):
        self.compare(3)


if __name__ == "__main__":
    unittest.main()
