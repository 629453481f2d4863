"""`pawl run` against a mock server: the request that it sends, its output and its retries."""

import concurrent.futures
import json
import unittest

import grpc

from api_fixture import protos
from fixture import ClusterTest, nodes


class RunCommand(ClusterTest):
    def setUp(self):
        self.api = protos("transactions")[0]
        self.requests, self.value, self.lost_responses = [], {}, 0
        self.address, self.unused = (f"{nodes.LOOPBACK}:{port}" for port in nodes.free_ports(2))
        handlers = {"Run": grpc.unary_unary_rpc_method_handler(self.serve, self.api.RunScriptRequest.FromString)}
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(1),
                             [grpc.method_handlers_generic_handler("pawl.v1.Scripts", handlers)])
        server.add_insecure_port(self.address)
        server.start()
        self.addCleanup(server.stop, None)
        self.file = self.directory() / "script.lua"
        self.file.write_text("return 1")

    def serve(self, request, context):
        self.requests.append(request)
        if len(self.requests) <= self.lost_responses:
            context.abort(grpc.StatusCode.UNAVAILABLE, "connection reset")
        return self.api.RunScriptReply(value=self.value, timestamp=7).SerializeToString()

    def test_request(self):
        self.pawl(self.address, "run", "-", "--script-key", "a", "-1", "--script-key=b", "--guard", "lock:3",
                  "--idempotency-key", "once", "--", "--key", script=b"return 2")
        self.assertEqual(self.requests, [self.api.RunScriptRequest(
            source="return 2", keys=[b"a", b"b"], args=[b"-1", b"--key"], idempotency_key="once",
            options={"guard": {"lock": "lock", "token": 3}})])

    def test_output(self):
        inner = {"list": {"values": [{"text": b"a"}, {"text": b"\xff"}]}}
        self.value = {"list": {"values": [{"integer": -1}, {}, {"status": "OK"}, inner]}}
        self.assertEqual(self.pawl(self.address, "run", self.file), "-1\n(nil)\nOK\na\n\\xff\n")
        self.assertEqual(json.loads(self.pawl(self.address, "--format", "json", "run", self.file)),
                         {"value": [-1, None, {"status": "OK"}, ["a", {"base64": "/w=="}]], "timestamp": 7})

    def test_retries_keep_the_idempotency_key(self):
        self.lost_responses = 1
        self.pawl(f"{self.unused},{self.address}", "run", self.file)
        self.assertTrue(self.requests[0].idempotency_key)
        self.assertEqual(self.requests, self.requests[:1] * 2)

    def test_exit_code_says_whether_the_script_may_have_run(self):
        self.pawl(self.unused, "run", self.file, code=69, timeout_s=0.2)
        self.lost_responses = 1000
        error = self.pawl(f"{self.address},{self.unused}", "run", self.file, code=2, timeout_s=2)
        self.assertIn(self.requests[0].idempotency_key, error)

    def test_usage_errors(self):
        binary = self.file.with_name("binary")
        binary.write_bytes(b"\x1bLua\xff")
        for words in ([], [binary], [self.file.with_name("missing")], [self.file.parent],
                      [self.file, "--script-key"], [self.file, "--key", "a"], [self.file, "--guard", "lock"]):
            self.pawl(self.address, "run", *words, code=64)
        self.assertEqual(self.requests, [])


if __name__ == "__main__":
    unittest.main()
