"""Ordinary mistakes lose nothing: a time in seconds, a key without its encoding, deleting a used sequence."""

import itertools
import time
import unittest

import grpc
from google.protobuf import json_format

from api_fixture import b64, error_in, protos, request
from fixture import wait_for
from large_deletion_test import QUESTION, Deletion
from resp_client import Client

KEY = b64(b"k")


class Mistakes(Deletion):
    def setUp(self):
        self.begin()
        self.cli("set k kept")

    def rest(self, route, body=None, headers=None, **query):
        return request(self.node, route, body, headers, **query)


def steps_with(time_):
    """Each request that takes an absolute time, as a step, with its method and its route."""
    return [({"set": {"key": KEY, "expire_at_ms": time_}}, "Set", "PUT /v1/keys/k"),
            ({"extend": {"key": KEY, "expire_at_ms": time_}}, "Extend", "POST /v1/keys/k:extend"),
            ({"get": {"key": KEY, "as_of": time_}}, "Get", "GET /v1/keys/k"),
            ({"scan": {"as_of": time_}}, "Scan", "GET /v1/keys"),
            ({"list_ranges": {"space": "ranged:a", "as_of": time_}}, "ListRanges", "GET /v1/ranges")]


class EmptyStore(Deletion):
    def test_its_first_transaction_reads_and_commits(self):
        self.begin()
        self.cli("scan --as-of 1")
        self.cli("export k --as-of 1")
        self.cli("transact if key k unchanged-since 1 then get k")
        self.cli("", b"begin\nscan\nset k first\ncommit\n")
        self.assertEqual(self.cli("get k"), b"first")


class Seconds(Mistakes):
    def over_rest(self, *arguments, **query):
        response = self.rest(*arguments, **query)
        return response["detail"] if response.status == 400 else ""

    def over_grpc(self, method, message):
        with grpc.insecure_channel(self.node.grpc, [("grpc.enable_http_proxy", 0)]) as channel:
            try:
                channel.unary_unary(f"/pawl.v1.Store/{method}")(message.SerializeToString(), timeout=60)
            except grpc.RpcError as call:
                return error_in(call)[0].detail
        return ""

    def over_exchange(self, step):
        api = protos()[0]
        batch = api.ExchangeRequest(calls=[api.Call(id=1, store=step.SerializeToString())])
        with grpc.insecure_channel(self.node.grpc, [("grpc.enable_http_proxy", 0)]) as channel:
            exchange = channel.stream_stream("/pawl.v1.Sequencer/Exchange")
            [reply] = exchange(iter([batch.SerializeToString()]), timeout=60)
        return api.ExchangeReply.FromString(reply).answers[0].error.detail

    def refusals(self, time_):
        """For each way to send the time, the detail of the error."""
        token = self.rest("POST /v1/transactions:begin")["transaction"]
        condition = {"key": {"key": KEY, "target": "UNCHANGED_SINCE", "number": time_}}
        read = [{"get": {"key": KEY}}]
        yield "condition", self.over_rest("POST /v1/transactions", {"conditions": [condition], "steps": read})
        for step, method, route in steps_with(time_):
            [(kind, fields)] = step.items()
            message = json_format.ParseDict(step, protos()[1].Step())
            yield f"{kind} over REST", self.over_rest(route, **{it: fields[it] for it in fields if it != "key"})
            yield f"{kind} over gRPC", self.over_grpc(method, getattr(message, kind))
            yield f"{kind} over Exchange", self.over_exchange(message)
            yield f"{kind} as a step", self.over_rest("POST /v1/transactions", {"steps": [step]})
            yield f"{kind} in else", self.over_rest("POST /v1/transactions", {"else_branch": {"steps": [step]}})
            yield f"{kind} interactively", self.over_rest("POST /v1/transactions:execute",
                                                          {"transaction": token, "steps": [step]})

    def test_the_ports_refuse_seconds(self):
        for time_ in 2, 3600, int(time.time()) + 3600, 10**10 - 1:
            for way, detail in self.refusals(time_):
                self.assertIn("looks like seconds", detail, way)
        self.assertEqual(self.cli("get k"), b"kept")
        for way, detail in self.refusals(10**10):
            self.assertNotIn("looks like seconds", detail, way)

    def test_the_timestamp_of_an_empty_store_is_no_expiry(self):
        for way, detail in self.refusals(1):
            self.assertEqual("looks like seconds" in detail, way.startswith(("set", "extend")), way)

    def test_the_cli_refuses_seconds(self):
        for line in ("set k v --expire-at {}", "extend k --expire-at {}", "get k --as-of {}", "scan --as-of {}",
                     "range list ranged:a --as-of {}", "export k --as-of {}", "transact set k v --expire-at {}",
                     "transact if key k unchanged-since {} then delete k"):
            for time_ in 3600, int(time.time()) + 3600:
                self.assertIn(b"not seconds", self.run_pawl(line.format(time_), code=64).stderr, line)
        self.cli(f"extend k --expire-at {int(time.time()) + 3600}000")
        self.assertEqual(self.cli("get k"), b"kept")

    def test_redis_keeps_its_meaning_also_in_replay(self):
        now = int(time.time())
        commands = [("PEXPIREAT", "a", 3600), ("SET", "b", "v", "PXAT", now), ("GETEX", "c", "PXAT", now),
                    ("EVAL", "return redis.call('pexpireat', KEYS[1], ARGV[1])", 1, "d", now)]
        for command, key in zip(commands, "abcd"):
            self.redis.ask("SET", key, "v")
            self.redis.ask(*command)
        self.node.kill()
        self.node.start()
        wait_for(self.is_serving, "the node did not restart", 60)
        with Client(self.node.resp) as redis:
            self.assertEqual([redis.ask("EXISTS", key) for key in "abcdk"], [0, 0, 0, 0, 1])

    def is_serving(self):
        try:
            return self.rest("GET /v1/keys").status == 200
        except OSError:
            return False


def bodies_with(key):
    """Each place for a key in a body."""
    read = [{"get": {"key": KEY}}]
    return [("POST /v1/transactions", {"steps": [{"set": {"key": key}}]}),
            ("POST /v1/transactions", {"steps": read, "else_branch": {"steps": [{"delete": {"key": key}}]}}),
            ("POST /v1/transactions", {"conditions": [{"key": {"key": key, "target": "VERSION"}}], "steps": read,
                                       "else_branch": {}}),
            ("POST /v1/scripts:run", {"source": "return 1", "keys": [KEY, key]}),
            *(("DELETE /v1/keys", {"space": "other", field: key}) for field in ("prefix", "start", "end"))]


class Encoding(Mistakes):
    def test_a_binary_key_needs_an_encoding(self):
        # What curl, fetch() and Python's requests send.
        tools = [{"Accept": "*/*", "Content-Type": "application/x-www-form-urlencoded"}, {"Accept": "*/*"},
                 {"Accept": "application/json", "Content-Type": "application/json"}]
        for (route, body), headers in itertools.product(bodies_with("app/mode") + bodies_with("ABCD"), tools):
            refused = self.rest(route, body, headers)
            self.assertEqual(refused.status, 400, (body, headers))
            self.assertRegex(refused["detail"], "encoding=text.*encoding=base64")
        self.assertEqual(len(self.rest("GET /v1/keys")["entries"]), 1)

    def test_what_is_meant_is_accepted(self):
        ways = [("app/mode", {}, {"encoding": "text"}), ("app/mode", {}, {"encoding": "base64"}),
                ("app/mode", {"Accept": "application/json"}, {}), (b64("caf\u00e9 1".encode()), {}, {})]
        for key, headers, query in ways:
            for route, body in bodies_with(key):
                self.assertEqual(self.rest(route, body, headers, **query).status, 200, (body, headers, query))
        for body in ({"set": {"key": KEY, "value": b64(b"\xff\0")}},
                     {"scan": {"space": "a", "start": b64(b"k\0"), "end": b64(b"k\xff")}}):
            self.assertEqual(self.rest("POST /v1/transactions", {"steps": [body]}).status, 200, body)
        self.assertEqual(self.rest("PUT /v1/keys/%FF", "v").status, 200)


class Sequences(Mistakes):
    def test_a_terminal_is_asked_before_a_used_sequence_is_deleted(self):
        used = ["next-sequence s"]
        # The preparation, the command, what is typed, whether it asks, and whether the sequence remains.
        for lines, command, typed, asks, remains in [
            (used, "delete-sequence s", b"n\n", True, True),
            (used, "delete-sequence s", b"\x04", True, True),
            (used, "delete-sequence s --idempotency-key once", b"\n", True, True),
            (used, "--delete-sequence s", b"\n", True, True),
            (used + ["alter-sequence s --increment 2"], "delete-sequence s", b"\n", True, True),
            (used, "delete-sequence s", b"y\n", True, False),
            (used, "delete-sequence s --yes", b"", False, False),
            ([], "delete-sequence s", b"", False, False),
        ]:
            with self.subTest(command=command, lines=lines, typed=typed):
                for line in "create-sequence s", *lines:
                    self.cli(line)
                code, shown = self.on_terminal(command, typed)
                self.assertEqual((code, QUESTION in shown), (int(remains), asks), shown)
                self.cli("get-sequence s", code=int(not remains))
                if remains:
                    self.cli("delete-sequence s")


if __name__ == "__main__":
    unittest.main()
