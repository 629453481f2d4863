"""Scripts as transactions on a cluster, through every front end."""

import hashlib
import select
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from api_fixture import ApiTest, b64, next_event
from fixture import BIN
from resp_client import Client

CALL = "return redis.call(unpack(ARGV))"
ADD = "local n for _, k in ipairs(KEYS) do n = (redis.call('get', k) or 0) + 1 redis.call('set', k, n) end return n"


class Scripts(ApiTest):
    def connect(self, index=0):
        return self.enterContext(Client(self.cluster.nodes[index % 3].resp))

    def setUp(self):
        self.client = self.connect()
        self.client.ask("DEL", "a", "b", "s")

    def call(self, command):
        return self.client.ask("EVAL", CALL, 0, *command.split())

    def run_over_rest(self, source, status=200, node=None, **fields):
        return self.rest("POST /v1/scripts:run", {"source": source, **fields}, status=status, node=node)

    def test_commands(self):
        commands = ("SEQ.NEXT s CREATE INITIAL 10", "SEQ.BATCH 1 s 2", "MSETNX a 1 s 1", "MSETNX a 1 b 2", "MGET a b s")
        self.assertEqual(list(map(self.call, commands)), [11, [13], 0, 1, [b"1", b"2", b"13"]])
        self.assertEqual(len(self.call("TIME")), 2)
        for command in ("LOCK.ACQUIRE l 1000", "EVAL x 0", "MULTI", "KEYS *", "HSET a b c", "GET", "SET a 1 KEY k"):
            self.assertRegex(self.call(command), "^-ERR ")
        self.assertRegex(self.client.ask("EVAL_RO", CALL, 0, "DEL", "a"), "read-only")
        self.assertEqual(self.client.ask("EVAL_RO", CALL, 0, "GET", "a"), b"1")

    def test_an_error_rolls_back_and_takes_no_number(self):
        for failure in ("error('no')", "return redis.error_reply('NO way')", "redis.call('incr', 'a')",
                        "redis.pcall('mset', 'b', 1, 's', 1)", "redis.call('set', 'b', 1, 'guard', 'lock', 9)"):
            reply = self.client.ask("EVAL", f"redis.call('incr', 's') redis.call('set', 'a', 'x') {failure}", 0)
            self.assertRegex(reply, "^-")
            self.assertEqual(self.client.ask("EXISTS", "a", "b", "s"), 0)

    def test_pipelines_and_multi(self):
        add = ["EVAL", ADD, 1, "a"]
        self.assertEqual(self.client.pipeline("SET a 1", add, "GET a", add, "INCR a"), ["+OK", 2, b"2", 3, 4])
        self.assertEqual(self.client.pipeline("WATCH b", "MULTI", "INCR a", add, "PING", "GET a", "EXEC")[-1],
                         [5, 6, "+PONG", b"6"])
        self.assertIsNone(self.client.pipeline("WATCH b", "SET b 1", "MULTI", add, "EXEC")[-1])
        self.assertRegex(self.client.pipeline("MULTI", "INCR a", "EVAL error() 0", "EXEC")[-1], "^-EXECABORT")
        for _ in range(2):
            self.assertEqual(self.client.pipeline("MULTI", "INCR s KEY once", add, "EXEC")[-1], [1, 7])

    def test_the_cache_drops_the_least_recently_used(self):
        used, unused = (self.client.ask("SCRIPT", "LOAD", f"return {n}") for n in (1, 2))
        self.assertEqual(used.decode(), hashlib.sha1(b"return 1").hexdigest())
        for n in range(23):
            self.client.ask("SCRIPT", "LOAD", f"--{n}" + "x" * 1_500_000)
            self.assertEqual(self.client.ask("EVALSHA_RO", used.upper(), 0), 1)
        self.assertEqual(self.client.ask("SCRIPT", "EXISTS", used, unused), [1, 0])
        self.assertRegex(self.client.pipeline("SCRIPT FLUSH", ["EVALSHA", used, 0])[1], "^-NOSCRIPT")
        self.assertRegex(self.client.ask("SCRIPT", "LOAD", "not Lua"), "^-ERR Error compiling")

    def test_competing_scripts_all_commit_and_see_consistent_values(self):
        source = "assert(redis.call('get', 'a') == redis.call('get', 'b')) " + ADD
        with ThreadPoolExecutor(12) as pool:
            replies = pool.map(lambda n: self.connect(n).pipeline(*[["EVAL", source, 2, "a", "b"]] * 5), range(12))
        self.assertCountEqual(sum(replies, []), range(1, 61))

    def test_a_crowd_on_one_key_does_not_time_out(self):
        clients = [self.connect(n) for n in range(100)]
        for client in clients:
            client.send([["EVAL", ADD, 1, "a"]] * 2)
        self.assertCountEqual([client.read() for client in clients * 2], range(1, 201))

    def test_scripts_that_wait_for_one_key_keep_their_own_results_and_events(self):
        source = ("local n = redis.call('incr', KEYS[1]) "
                  "if ARGV[1] == 'write' then redis.call('set', 'a', n) end "
                  "if ARGV[1] == 'fail' then redis.call('set', 'b', n) error('no') end "
                  "if ARGV[1] == 'refused' then redis.call('set', KEYS[2], n) end return n")
        self.client.ask("INCR", "other-sequence")
        first = int(self.rest("PUT /v1/keys/a", b"0")["revision"])
        kinds = ["count", "write", "count", "fail", "count", "refused"] * 10
        clients = [self.connect() for _ in kinds]
        for client, kind in zip(clients, kinds):
            client.send([["EVAL", source, 2, "s", "other-sequence", kind]])
        replies = [client.read() for client in clients]
        self.assertEqual([isinstance(it, int) for it in replies], [it in ("count", "write") for it in kinds], replies)
        self.assertEqual(sorted(it for it in replies if isinstance(it, int)), list(range(1, 41)))
        self.assertEqual(self.client.ask("MGET", "s", "b"), [b"40", None])
        watch, values = self.stream("GET /v1/watch", key="a", from_revision=first + 1, encoding="text"), []
        while len(values) < 10:
            values += [int(it["entry"]["value"]) for it in next_event(watch)["data"]["events"]]
        self.assertEqual(values, sorted(it for it, kind in zip(replies, kinds) if kind == "write"))

    def test_an_endless_script_does_not_hold_up_its_key(self):
        endless = self.connect()
        endless.send([["EVAL", "redis.call('get', KEYS[1]) while true do string.rep('x', 1e5) end", 1, "a"]])
        while self.client.ask("EVAL", ADD, 1, "a") < 3 or self.client.ask("SCRIPT", "KILL") != "+OK":
            self.assertEqual(select.select([endless.socket], [], [], 0)[0], [], "it has run to its limit")
        self.assertIn("SCRIPT KILL", endless.read())

    def test_a_script_finishes_against_constant_increments(self):
        done, numbers = threading.Event(), []

        def increment(client):
            while not done.is_set():
                numbers.append(client.ask("INCR", "s"))

        slow = "local n = redis.call('incr', 's') for i = 1, 20 do redis.call('get', '{s}' .. i) end return n"
        with ThreadPoolExecutor(3) as pool:
            rivals = pool.map(increment, map(self.connect, range(3)))
            try:
                numbers.extend(self.client.pipeline(*[["EVAL", slow, 0]] * 5))
            finally:
                done.set()
            list(rivals)
        self.assertCountEqual(numbers, range(1, len(numbers) + 1))

    def test_rest_values(self):
        reply = self.run_over_rest("return {1, KEYS[1] .. ARGV[1], false, {ok = 'y'}}", keys=[b64(b"a")],
                                   args=[b64(b"\xff")])
        self.assertEqual(reply["value"]["list"]["values"],
                         [{"integer": "1"}, {"text": b64(b"a\xff")}, {}, {"status": "y"}])
        self.assertEqual(self.run_over_rest(r"error('\255')", 422)["code"], "SCRIPT_FAILED")
        self.run_over_rest(r"local t = {ok = '\255'} for i = 1, 20 do t = {t} end return t")
        self.run_over_rest("local t = 1 for i = 1, 21 do t = {t} end return t", 422)

    def test_a_repetition_returns_the_first_outcome(self):
        once = "assert(not redis.call('get', 's')) return redis.call('incr', 's')"
        replies = [self.run_over_rest(once, node=node, idempotency_key="first") for node in self.cluster.nodes]
        self.assertEqual([it.body for it in replies], [replies[0].body] * 3)
        self.assertEqual(self.run_over_rest("return 1", 422, idempotency_key="first")["code"], "KEY_REUSED")
        for value in (b"1", None):
            self.assertEqual(self.run_over_rest(once, 422, idempotency_key="second")["code"], "SCRIPT_FAILED")
            self.assertEqual(self.client.ask("GETDEL", "s"), value)

    def test_pawl_run(self):
        command = [BIN / "pawl", "--endpoints", self.node.grpc, "run", "-", "INCRBY", "s", "7"]
        self.assertEqual(subprocess.check_output(command, input=CALL, text=True, timeout=60).strip(), "7")


if __name__ == "__main__":
    unittest.main()
