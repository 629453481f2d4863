"""What a script can use, its limits, and how its results compare with those of Redis."""

import random
import select
import unittest

from fixture import ClusterTest
from redis_differential_test import has_redis_7_0, start_redis
from resp_client import Client

SPIN = "function() while true do end end"
ENDLESS = [
    f"while true do pcall({SPIN}) end",
    f"while true do xpcall({SPIN}, {SPIN}) end",
    "string.rep('a', 60):find(string.rep('a*', 30) .. 'b')",
    "string.rep('a', 1e5):gsub('.-.-b', '')",
    "local s, t = string.rep('\\0', 1e6), {} for i = 1, 1e4 do t[i] = s end table.sort(t)",
    "local s = string.rep('a', 1e6) while true do s:upper() end",
]
DOUBLED = "local t = string.rep('x', 999) for i = 1, 19 do t = {t, t} end "
REFUSED = {
    "pcall(function() local s = 'x' while true do s = s .. s end end)": "MiB of memory",
    "while true do pcall(redis.pcall, 'ping') end": "10000 commands",
    "local t = {} t[1] = t return t": "nested too deeply",
    DOUBLED + "return t": "too large",
    DOUBLED + "cjson.encode(t)": "too large",
    "cjson.decode(string.rep(' ', 1e6))": "too large",
    "cjson.decode(string.rep('[', 1e4))": "nested",
    "unpack({}, -2^31, 2^31 - 1)": "too many results",
    "table.insert({}, -2^31, 1)": "out of bounds",
    "string.find('a', string.rep('a?', 1e5))": "too long",
    "local function f() f() end f()": "stack overflow",
    "local function f() string.gsub('a', '.', f) end f()": "stack overflow",
    "string.dump(function() end)": "nil value",
    **{f"return {name}": "nonexistent global" for name in
       "io os debug package require dofile loadfile load loadstring print newproxy coroutine".split()},
}
EXPRESSIONS = [
    "1, -2.9, 'a', true, false, {{}}, nil, 7", "{ok = 'a\\r\\nb'}, {err = 'MY error'}, redis.error_reply('x')",
    "redis.sha1hex(''), redis.status_reply('y')", "redis.call('echo', 2^53), redis.call('echo', 0.375)",
    "redis.call('set', 'k', 'x'), redis.call('mget', 'k', 'none'), pcall(redis.call, 'incr', 'k')",
    "cjson.encode({1, {a = cjson.null}}), cjson.decode('[1, \"x\"]'), (pcall(cjson.decode, '['))",
    "bit.tohex(bit.bxor(255, 1), -4)", "xpcall(function() error('x', 0) end, string.upper)",
    "xpcall(function() return 1, 2 end, error)", "string.gsub('a b c', '%w', {a = 1, b = false}, 2)",
]
MATCH = """local s, p, at = unpack(ARGV)
local all = {}
for a, b in s:gmatch(p) do all[#all + 1] = {a, b} end
return {{s:find(p, at)}, {s:find(p, at, true)}, {s:match(p, at)}, all,
        {s:gsub(p, '<%0%%%1>')}, {s:gsub(p, string.len)}}"""


def random_pattern(rng):
    def part():
        if rng.random() < 0.15:
            return rng.choice(["%b()", "%baa", "%f[%w]", "%f[%z]", "()"])
        return rng.choice("a b . %a %D %s %( [a-c] [^a%d] []a-]".split()) + rng.choice(["", "", *"*+-?"])

    form = rng.choice(["{}", "{}{}{}", "({}){}", "({}{})%1", "({}({})){}"])
    return rng.choice(["", "", "^"]) + form.format(part(), part(), part()) + rng.choice(["", "", "$"])


class Sandbox(ClusterTest):
    def setUp(self):
        self.node = self.start(1).nodes[0]
        self.client = self.enterContext(Client(self.node.resp))

    def begin(self, source):
        client = self.enterContext(Client(self.node.resp))
        client.send([["EVAL", "redis.call('set', 'k', 1) " + source, 0]])
        return client

    def test_limits(self):
        for source, error in {**REFUSED, ENDLESS[0]: "exceeded its limit"}.items():
            self.assertRegex(self.begin(source).read(), f"^-ERR .*{error}", source)
        self.assertIsNone(self.client.ask("GET", "k"))
        self.assertRegex(self.client.ask("EVAL", b"\x1bLuaQ", 0), "bytecode")
        self.assertEqual(self.begin("return string.rep('', 2^31 - 1) .. bit.tohex(1, -2^31)").read(), b"00000001")
        self.assertEqual(self.begin("return #string.rep('a', 2048):match(string.rep('a?', 2048))").read(), 2048)

    def test_every_endless_script_can_be_stopped(self):
        for source in ENDLESS:
            self.assertRegex(self.client.ask("SCRIPT", "KILL"), "^-NOTBUSY")
            endless = self.begin(source)
            while not select.select([endless.socket], [], [], 0.01)[0]:
                self.client.ask("SCRIPT", "KILL")
            self.assertRegex(endless.read(), "SCRIPT KILL|exceeded its limit", source)
        self.assertIsNone(self.client.ask("GET", "k"))

    def test_endless_scripts_do_not_hold_up_others(self):
        endless = [self.begin(ENDLESS[-1]) for _ in range(5)]
        select.select([it.socket for it in endless], [], [], 60)
        self.assertEqual(self.client.ask("EVAL", "return redis.call('incr', 'k')", 0), 1)
        self.assertEqual(self.client.ask("SCRIPT", "KILL"), "+OK")
        self.assertCountEqual([it.read().split()[0] for it in endless], ["-OVERLOADED"] + ["-ERR"] * 4)

    def test_shutdown_ends_scripts(self):
        endless = [self.begin(ENDLESS[-1]) for _ in range(5)]
        select.select([it.socket for it in endless], [], [], 60)
        self.node.process.terminate()
        self.assertEqual({it.read().split()[0] for it in endless}, {"-OVERLOADED", "-SHUTTINGDOWN"})
        self.assertEqual(self.node.process.wait(60), 0)

    def test_scripts_share_nothing(self):
        source = """local seen = {rawget(_G, 'x') or 0, string.x or 0, math.random(2^52)}
                    x, string.x = 1, 1 math.randomseed(1) return seen"""
        replies = self.client.pipeline(*[["EVAL", source, 0]] * 3)
        self.assertEqual([it[:2] for it in replies], [[0, 0]] * 3)
        self.assertNotEqual(replies[1], replies[2])

    @unittest.skipUnless(has_redis_7_0(), "redis-server 7.0 is not installed")
    def test_conversions_and_patterns_match_redis(self):
        redis, rng = self.enterContext(Client(start_redis(self))), random.Random(1)
        commands = [["EVAL", f"return {{{it}}}", 0] for it in EXPRESSIONS]
        commands += [["EVAL", "return 1", count] for count in (-1, 1, "x")]
        for _ in range(1000):
            subject = "".join(rng.choices("aaabb1 ()-]^\0", k=rng.randint(0, 10)))
            commands.append(["EVAL", MATCH, 0, subject, random_pattern(rng), rng.randint(-4, 4)])
        for command in commands:
            self.assertEqual(self.client.ask(*command), redis.ask(*command), command)


if __name__ == "__main__":
    unittest.main()
