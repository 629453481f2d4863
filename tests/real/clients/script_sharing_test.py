"""Scripts share commits and Lua states, and behave as if each ran alone and in order."""

import itertools
import random
import re
import unittest

from access_fixture import AccessTest
from api_fixture import ApiTest, next_event
from fixture import ClusterTest
from redis_differential_test import has_redis_7_0, start_redis
from resp_client import Client

LIMIT = "local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('expire', KEYS[1], 600) end return n"
ADD = "local n = (redis.call('get', KEYS[1]) or 0) + 1 redis.call('set', KEYS[1], n) return n"
# Each takes two keys as its arguments, and declares some of them or none. None fails after a write, which Redis keeps.
SOURCES = (
    "local n = (redis.call('get', ARGV[1]) or 0) + 1 redis.call('set', ARGV[1], n) return n",
    "return redis.call('set', ARGV[1], redis.call('get', ARGV[2]) or 0)",
    "return redis.call('mget', ARGV[1], ARGV[2])",
    "return redis.call('del', ARGV[1])",
    "if redis.call('exists', ARGV[1]) == 1 then return redis.error_reply('TAKEN') end "
    "return redis.call('set', ARGV[2], 7)",
    "local a, b = redis.call('get', ARGV[1]), redis.call('get', ARGV[2]) "
    "redis.call('mset', ARGV[1], b or 1, ARGV[2], a or 2) return {a, b}",
)


def random_command(rng, keys):
    pair = rng.sample(keys, 2)
    if rng.random() < 0.1:
        return rng.choice([["GET", pair[0]], ["SET", pair[0], 100], ["DEL", *pair], ["PING"]])
    declared = pair[:rng.randint(0, 2)]
    return ["EVAL", rng.choice(SOURCES), len(declared), *declared, *pair]


def comparable(value, name, sequence):
    """Leaves only the code of an error, and tells of a revision only whether the sequence now has it."""
    if isinstance(value, str):
        return value.split()[0]
    if not isinstance(value, list):
        return b"@" if value == name.encode() else value
    stored = dict(zip(sequence[::2], sequence[1::2])) if isinstance(sequence, list) else {}
    return [it == stored.get(label) if label in (b"revision", b"incarnation") else comparable(it, name, sequence)
            for label, it in zip([None, *value], value)]


class Order(ClusterTest):
    @unittest.skipUnless(has_redis_7_0(), "redis-server 7.0 is not installed")
    def test_pipelines_give_the_replies_of_redis(self):
        redis = self.enterContext(Client(start_redis(self)))
        shapes = {"one group": [f"{{t}}{it}" for it in range(4)], "across groups": [f"k{it}" for it in range(6)],
                  "few repeats": [f"k{it}" for it in range(300)]}
        for count in 1, 3:
            timeouts = ["--election-ms", "1500", "--forward-ms", "10000"]
            pawl = self.enterContext(Client(self.start(count, lambda _: timeouts).nodes[-1].resp))
            for seed, (shape, keys) in enumerate(shapes.items()):
                with self.subTest(shape, nodes=count):
                    rng = random.Random(seed)
                    commands = [["SELECT", seed % 2], ["DEL", *keys], *(random_command(rng, keys) for _ in range(300))]
                    replies = [it.pipeline(*commands, ["MGET", *keys])[2:] for it in (pawl, redis)]
                    # pawl adds a word to the errors of scripts.
                    self.assertEqual(*([re.sub(".*TAKEN.*", "TAKEN", it) if isinstance(it, str) else it for it in each]
                                       for each in replies))


class Commits(ApiTest):
    node_count = 1
    flags = ["--groups", "1"]

    def entries(self, client):
        return int(re.search(rb"applied:(\d+)", client.ask("INFO"))[1])

    def test_scripts_of_one_connection_share_entries(self):
        client = self.enterContext(Client(self.node.resp))
        for database, source, keys in (0, LIMIT, 400), (1, LIMIT, 400), (0, ADD, 1), (1, ADD, 1), (1, LIMIT, 1):
            with self.subTest(database=database, source=source, keys=keys):
                client.ask("SELECT", database)
                before = self.entries(client)
                replies = client.pipeline(*(["EVAL", source, 1, f"{before}/{it % keys}"] for it in range(400)))
                self.assertEqual(replies, [it // keys + 1 for it in range(400)])
                self.assertLess(self.entries(client) - before, 100)

    def test_a_refused_script_costs_a_few_commits(self):
        client = self.enterContext(Client(self.node.resp))
        client.ask("INCR", "sequence")
        source = "redis.call('set', KEYS[1], 1) return redis.call('incr', KEYS[2])"
        for refused in [0], [1], [150], [199], [20, 21, 170], range(200):
            with self.subTest(refused=refused):
                before = self.entries(client)
                replies = client.pipeline(*(["EVAL", source, 2, "sequence" if it in refused else f"k{it}", f"n{before}"]
                                            for it in range(200)))
                self.assertEqual([at for at, it in enumerate(replies) if "WRONGTYPE" in str(it)], list(refused))
                self.assertEqual([it for it in replies if isinstance(it, int)], list(range(1, 201 - len(refused))))
                self.assertLess(self.entries(client) - before, min(20 + 12 * len(refused), 420))

    def test_a_result_does_not_depend_on_the_batch(self):
        client = self.enterContext(Client(self.node.resp))
        commands = ["INCR @", "SET @ 5", "GET @", "DEL @", "PEXPIRE @ 0", "MSET @/other 1 @ 1", "SEQ.CREATE @",
                    "SEQ.RESERVE @ 2", "SEQ.GET @", "SEQ.ALTER @ INCREMENT 2"]
        source = "local reply = redis.pcall(unpack(ARGV)) redis.call('set', KEYS[2], 1) return {reply}"
        for at, (exists, *pair) in enumerate(itertools.product((False, True), commands, commands)):
            results = []
            for name, run in (f"a{at}", lambda *all: [client.ask(*it) for it in all]), (f"b{at}", client.pipeline):
                if exists:
                    client.ask("INCR", name)
                replies = run(*(["EVAL", source, 2, name, f"{name}/{step}", *it.replace("@", name).split()]
                                for step, it in enumerate(pair)))
                stored = client.ask("MGET", name, f"{name}/0", f"{name}/1")
                results.append(comparable([replies[1], stored], name, client.ask("SEQ.GET", name)))
            self.assertEqual(*results, (exists, pair))

    def test_each_script_on_a_key_has_its_own_revision(self):
        stream = self.stream("GET /v1/watch", key="hot")
        next_event(stream)
        clients = [self.enterContext(Client(self.node.resp)) for _ in range(20)]
        for client in clients:
            client.send([["EVAL", ADD, 1, "hot"]] * 10)
        self.assertEqual(sorted(client.read() for client in clients for _ in range(10)), list(range(1, 201)))
        entries = []
        while len(entries) < 200:
            entries += [it["entry"] for it in next_event(stream)["data"]["events"]]
        self.assertEqual([int(it["version"]) for it in entries], list(range(1, 201)))
        revisions = [int(it["revision"]) for it in entries]
        self.assertEqual(revisions, sorted(set(revisions)))


# What one script does, and an expression that is true in a state that nobody has touched.
TRACES = {
    "rawset(_G, 'x', 1)": "rawget(_G, 'x') == nil",
    "string.x = 1": "string.x == nil",
    "table.insert = nil": "table.insert ~= nil",
    "string.upper = string.lower": "('a'):upper() == 'A'",
    "redis.call = function() return 1 end": "redis.call('echo', 'a') == 'a'",
    "getmetatable('').__index = {}": "('a').upper ~= nil",
    "getmetatable('').x = 1": "getmetatable('').x == nil",
    "setmetatable(math, {__index = function() return 1 end})": "math.x == nil",
    "setmetatable(_G, nil)": "not pcall(function() return missing end)",
    "KEYS[5], ARGV[5] = 1, 1": "KEYS[5] == nil and ARGV[5] == nil",
    "cjson.encode_number_precision(1)": "cjson.encode(123) == '123'",
    "math.randomseed(1)":
        "(function() local a = math.random(2^40) math.randomseed(1) return a ~= math.random(2^40) end)()",
}


class States(AccessTest):
    node_count = 1

    def test_nothing_passes_to_the_next_run_or_user(self):
        first, second = (self.redis(self.add_user(name, "read,write", "")) for name in ("first", "second"))
        for change, is_untouched in TRACES.items():
            # The same source runs in both roles, so that a cached function is reused too.
            source = f"if ARGV[1] == 'look' then return {is_untouched} end pcall(function() {change} end)"
            with self.subTest(change):
                for _ in range(3):
                    replies = first.pipeline(*(["EVAL", source, 0, it] for it in ("change", "look") * 4))
                    self.assertEqual(replies[1::2], [1] * 4)
                    first.ask("EVAL", source, 0, "change")
                    self.assertEqual(second.ask("EVAL", source, 0, "look"), 1)

    def test_a_script_may_add_to_the_libraries(self):
        source = """function string.shout(text) return text:upper() .. '!' end
                    function table.last(list) return list[#list] end
                    return table.last(ARGV):shout()"""
        client = self.redis(self.add_user("author", "read"))
        self.assertEqual(client.pipeline(*[["EVAL", source, 0, "a", "b"]] * 5), [b"B!"] * 5)

    def test_scripts_on_one_key_keep_their_own_rights(self):
        writer, reader = self.redis(self.add_user("writer", "read,write")), self.redis(self.add_user("reader", "read"))
        for client in writer, reader:
            client.send([["EVAL", ADD, 1, "app/hot"]] * 50)
        self.assertEqual([writer.read() for _ in range(50)], list(range(1, 51)))
        for _ in range(50):
            self.assertRegex(reader.read(), "^-.*no write right")


if __name__ == "__main__":
    unittest.main()
