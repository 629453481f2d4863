"""The store as an operator sees it: feature levels, limits, metrics, large values and offline recovery."""

import importlib
import json
import os
import queue
import shutil
import subprocess
import sys
import unittest

import grpc

from fixture import BIN, ROOT, ClusterTest, wait_for

sys.path.insert(0, str(ROOT / "tests/campaigns"))
from operated import NAMES, Operated, log_of  # noqa: E402

MIB = 1 << 20
VALUE_MAX = 3 * MIB // 2
RETRYABLE = {"NOT_LEADER", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT"}
CHANNEL = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1),
           ("grpc.initial_reconnect_backoff_ms", 100), ("grpc.use_local_subchannel_pool", 1)]


class StoreTest(ClusterTest):
    def setUp(self):
        if "core.wire.store_pb2" not in sys.modules:
            out = self.directory()
            protos = [it.relative_to(ROOT) for it in (ROOT / "core/wire").rglob("*.proto")]
            subprocess.run(["protoc", "-I.", f"--python_out={out}", *protos], cwd=ROOT, check=True)
            sys.path.insert(0, str(out))
        self.api, self.store, self.errors = (importlib.import_module(f"core.wire.{it}_pb2")
                                             for it in ("pawl", "store", "error"))

    def cluster(self, count, *flags):
        return self.enterContext(Operated(BIN, self.directory(), count, *flags))

    def step(self, operation, **fields):
        return {"store": self.store.Step(**{operation: fields}).SerializeToString()}

    def result_of(self, answer):
        if answer.HasField("error"):
            return self.errors.ErrorCode.Name(answer.error.code)
        if not answer.HasField("store"):
            return answer.transact
        result = self.store.StepResult.FromString(answer.store)
        return getattr(result, result.WhichOneof("result"))

    def exchange(self, node, calls, per_message=1):
        """Pipelines the calls. Returns the reply or the error name of each."""
        calls = [self.api.Call(id=number, **it) for number, it in enumerate(calls)]
        messages = (self.api.ExchangeRequest(calls=calls[at:at + per_message])
                    for at in range(0, len(calls), per_message))
        with grpc.insecure_channel(node.grpc, CHANNEL) as channel:
            method = channel.stream_stream("/pawl.v1.Sequencer/Exchange", self.api.ExchangeRequest.SerializeToString,
                                           self.api.ExchangeReply.FromString)
            results = {it.id: self.result_of(it) for reply in method(messages, timeout=120, wait_for_ready=True)
                       for it in reply.answers}
        return [results[number] for number in range(len(calls))]

    def ask(self, node, operation, **fields):
        """Retries until the result is final."""
        results = []

        def is_final():
            try:
                results[:] = self.exchange(node, [self.step(operation, **fields)])
            except grpc.RpcError as error:
                if "still starting" not in error.details():
                    raise
                return False
            return not isinstance(results[0], str) or results[0] not in RETRYABLE

        wait_for(is_final, f"{operation} got no final result")
        return results[0]

    def set_in_all_groups(self, value, suffix=""):
        return {"transact": {"calls": [self.step("set", key=f"{it}/{suffix}".encode(), value=value) for it in NAMES]}}

    def assert_no_errors(self, results):
        self.assertEqual([it for it in results if isinstance(it, str)], [])

    def offline(self, *words):
        return subprocess.run([BIN / "pawld", *words], check=True, stdout=subprocess.PIPE, text=True, timeout=60).stdout

    def inspect(self, directory, field):
        view = json.loads(self.offline("inspect", "--format", "json", directory))
        return sum(it[field] for it in view.get("groups", [view]))

    def recover(self, source, *flags):
        cluster = self.cluster(1)
        self.offline("recover", "--into", cluster.nodes[0].data, *flags, source)
        self.assertEqual(self.inspect(cluster.nodes[0].data, "holds"), 0)
        cluster.start()
        return cluster.nodes[0]


class Levels(StoreTest):
    def test_first_request_to_a_single_node_succeeds(self):
        node = self.cluster(1).nodes[0]
        node.start()
        self.assert_no_errors([self.ask(node, "set", key=b"k")])

    def test_requests_during_bootstrap_are_retryable(self):
        cluster = self.cluster(3)
        first = cluster.nodes[0]
        first.start()
        wait_for(lambda: "listens for gRPC" in first.log_tail(100), "the node is still starting")
        sequences = {"transact": {"calls": [{"create": {"name": it}} for it in NAMES]}}
        self.assertEqual(self.exchange(first, [self.step("set", key=b"k"), sequences]), ["NOT_LEADER"] * 2)
        cluster.start()
        self.assert_no_errors([self.ask(it, "set", key=b"k") for it in cluster.nodes])

    def test_the_level_survives_restart_and_recovery(self):
        node = self.cluster(1, "--bootstrap-level", "6").nodes[0]
        for level in "67":
            node.command[-1] = level
            node.start()
            self.assert_no_errors([self.ask(node, "set", key=b"k")])
            node.kill()
        recovered = self.recover(node.data, "--stale")
        self.assertEqual(self.ask(recovered, "get", key=b"k").entry.version, 2)
        for it in node, recovered:
            self.assertIn("\nformat 12\n", (it.data / "identity").read_text())

    def test_no_cluster_begins_at_a_level_that_is_not_served(self):
        for level in "5", "8":
            data = self.directory() / "data"
            done = subprocess.run([BIN / "pawld", "--data", data, "--bootstrap-level", level], capture_output=True,
                                  text=True, timeout=60)
            self.assertEqual((done.returncode, data.exists()), (64, False))
            self.assertRegex(done.stderr, "bootstrap-level.* 6 .* 7")


class Limits(StoreTest):
    def test_history_quota_and_metrics(self):
        cluster = self.cluster(1, "--groups", "16", "--history-mb", "16", "--quota-mb", "3")
        cluster.start()
        node = cluster.nodes[0]
        revisions = [self.ask(node, "set", key=b"k", value=bytes(MIB)).revision for _ in range(20)]
        self.assertEqual(self.ask(node, "get", key=b"k", revision=revisions[0]), "COMPACTED")
        self.assertEqual(self.ask(node, "get", key=b"k", revision=revisions[9]).entry.version, 10)
        self.assert_no_errors(self.exchange(node, [self.set_in_all_groups(b"")]))
        self.assertTrue(self.ask(node, "set", key=b"big", value=bytes(VALUE_MAX), ttl_ms=10**6).applied)
        self.assertEqual(self.ask(node, "set", key=b"more", value=bytes(MIB)), "QUOTA_EXCEEDED")
        expected = {"pawl_keys": 18, "pawl_keys_expiring": 1, "pawl_cross_group_commits_total": 1,
                    "pawl_transaction_holds": 0, 'pawl_limit_max{limit="history_bytes"}': 16 * MIB,
                    'pawl_requests_total{kind="store_write"}': 22, 'pawl_requests_total{kind="store_read"}': 2}
        self.assertEqual({it: cluster.metric(node, it) for it in expected}, expected)
        self.assertEqual(cluster.metric(node, "pawl_key_bytes") // MIB, 2)
        self.assertEqual(cluster.metric(node, "pawl_history_bytes") // MIB, 15)
        self.assertTrue(self.ask(node, "delete", key=b"big").applied)
        self.assertTrue(self.ask(node, "set", key=b"more", value=bytes(MIB)).applied)

    def test_history_ages_out(self):
        node = self.cluster(1, "--history-seconds", "1").nodes[0]
        node.start()
        first = self.ask(node, "set", key=b"k").revision
        wait_for(lambda: self.ask(node, "set", key=b"k") and
                 self.ask(node, "get", key=b"k", revision=first) == "COMPACTED", "the history was not compacted")


class LargeValues(StoreTest):
    FLAGS = ("--log-mb", "16", "--history-mb", "16", "--election-ms", "1000", "--forward-ms", "30000")

    def test_snapshots_and_restarts(self):
        cluster = self.cluster(3, "--groups", "4", *self.FLAGS)
        lagging, first, second = cluster.nodes
        cluster.start()
        cluster.wait_until("health")
        lagging.kill()
        cluster.wait_until("health", 1)
        values = {it.encode().ljust(4096, b"\0"): os.urandom(VALUE_MAX) for it in NAMES}
        for node in (first, second):
            self.assert_no_errors(self.exchange(node, [self.step("set", key=k, value=v) for k, v in values.items()]))
        lagging.start()
        cluster.wait_until("health")
        self.assertIn("installed snapshot", log_of(lagging))
        cluster.kill()
        recovered = self.recover(lagging.data, "--stale")
        cluster.start()
        for node in (lagging, recovered):
            self.assertTrue(all(self.ask(node, "get", key=k).entry.value == v for k, v in values.items()))

    def test_forwarded_reads_exceed_the_peer_send_queue(self):
        cluster = self.cluster(3, "--groups", "1", "--follow-requests", "0", *self.FLAGS)
        cluster.start()
        self.ask(cluster.nodes[0], "set", key=b"k", value=bytes(VALUE_MAX))
        follower = next(it for it in cluster.nodes if not cluster.metric(it, "pawl_is_leader"))
        self.assert_no_errors(self.exchange(follower, [self.step("get", key=b"k")] * 100, per_message=100))


class Recovery(StoreTest):
    def test_stale_backup(self):
        node = self.cluster(1, "--groups", "16").nodes[0]
        spaces = ("", "named")
        node.start()
        for space in spaces:
            for key, value in ((b"k", b"old"), (b"k", b"kept"), (b"gone", b"")):
                self.ask(node, "set", space=space, key=key, value=value)
            self.ask(node, "delete", space=space, key=b"gone")
        node.kill()
        backup = shutil.copytree(node.data, self.directory() / "backup")
        self.assertEqual(self.inspect(backup, "keys"), 2)
        node.start()
        seen = {it: self.ask(node, "set", space=it, key=b"k", value=b"lost").revision for it in spaces}
        for flags in ((), (), ("--epoch", "100")):
            node.kill()
            node = self.recover(backup, "--stale", *flags)
            for space, revision in seen.items():
                self.assertEqual([it.value for it in self.ask(node, "scan", space=space).entries], [b"kept"])
                self.assertEqual(self.ask(node, "get", space=space, key=b"k", revision=revision), "COMPACTED")
                polls = [self.step("read_events", space=space, group=it, revision=revision + 1) for it in range(16)]
                self.assertEqual(self.exchange(node, polls), ["COMPACTED"] * 16)
                seen[space] = self.ask(node, "set", space=space, key=b"k", value=b"lost").revision
                self.assertGreater(seen[space], revision)

    def kill_during_transactions(self, node):
        """Transaction N sets the key N in every group. Returns the acknowledged numbers."""
        self.ask(node, "get_space")
        requests = queue.Queue()
        self.addCleanup(requests.put, None)
        for number in range(8):
            requests.put(number)
        messages = (self.api.ExchangeRequest(calls=[{"id": it, **self.set_in_all_groups(str(it).encode(), it)}])
                    for it in iter(requests.get, None))
        acknowledged = []
        with grpc.insecure_channel(node.grpc, CHANNEL) as channel:
            method = channel.stream_stream("/pawl.v1.Sequencer/Exchange", self.api.ExchangeRequest.SerializeToString,
                                           self.api.ExchangeReply.FromString)
            for answer in (it for reply in method(messages, timeout=60, wait_for_ready=True) for it in reply.answers):
                self.assertTrue(answer.HasField("transact"), answer)
                acknowledged.append(answer.id)
                if len(acknowledged) == 20:
                    break
                requests.put(answer.id + 8)
            node.kill()
        return acknowledged

    def test_open_transactions_are_settled(self):
        for _ in range(30):
            node = self.cluster(1, "--groups", "16").nodes[0]
            node.start()
            acknowledged = self.kill_during_transactions(node)
            if self.inspect(node.data, "holds"):
                break
        else:
            self.fail("no kill left a hold")
        for flags in ((), ("--stale",)):
            recovered = self.recover(node.data, *flags)
            numbers = [int(it.value) for it in self.ask(recovered, "scan", limit=10000).entries]
            self.assertEqual({numbers.count(it) for it in numbers + acknowledged}, {16})
            self.assert_no_errors(self.exchange(recovered, [self.set_in_all_groups(b"")]))


if __name__ == "__main__":
    unittest.main()
