"""What has no counterpart in etcd: internal retries, long leases, memory limits and shutdown."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest

import grpc

from etcd_client import EVERYTHING, METHODS, Gateway, Grpc, Refused, campaign, etcd, prefix
from etcd_fixture import BIN, EtcdTest

MEGABYTE = bytes(1_000_000)


class WithFlags(EtcdTest):
    def start(self, flags="", count=1):
        """Connects to a follower, if there is one."""
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-etcd-"))
        self.servers = etcd.Pawl(pathlib.Path(directory), count, BIN)
        self.addCleanup(self.servers.cluster.kill)
        for member, node in enumerate(self.servers.cluster.nodes):
            node.command += flags.split()
            self.servers.start(member)
        self.servers.wait_until_serving()
        self.address = self.servers.addresses[self.servers.leader() - 1]
        self.grpc, self.gateway = (self.enterContext(client(self.address)) for client in (Grpc, Gateway))


class OneNode(WithFlags):
    def pawl(self, *words):
        done = self.servers.cluster.ask(*words)
        self.assertEqual(done.returncode, 0, done)
        return json.loads(done.stdout)

    def connect(self):
        host, port = self.address.split(":")
        return self.enterContext(socket.create_connection((host, int(port)), timeout=30))

    def test_a_txn_that_only_reads_is_not_logged(self):
        self.start()
        revision = self.grpc.Put(key=b"a", value=b"1").header.revision
        reads = [{"request_range": {"key": key}} for key in (b"a", b"b")]
        shapes = [{"success": reads}, {}, {"compare": [{"key": b"a", "version": 7}], "failure": reads}]
        before = self.grpc.Status().raftIndex
        for shape in shapes * 50:
            self.assertEqual(self.grpc.Txn(**shape).header.revision, revision)
        self.assertLess(self.grpc.Status().raftIndex - before, 20)

    def test_txn_on_a_busy_key_commits(self):
        self.start()
        stop = threading.Event()

        def write():
            with Grpc(self.address) as client:
                while not stop.is_set():
                    client.Put(key=b"busy", value=b"v")

        self.grpc.Put(key=b"busy", value=b"v")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            writers = [pool.submit(write) for _ in range(8)]
            try:
                for _ in range(20):
                    done = self.grpc.Txn(compare=[{"key": b"busy", "target": "CREATE", "create_revision": 0}],
                                         failure=[{"request_put": {"key": b"busy", "value": b"txn",
                                                                   "ignore_lease": True}}])
                    entry = self.grpc.Range(key=b"busy", revision=done.header.revision).kvs[0]
                    self.assertEqual((entry.value, entry.mod_revision), (b"txn", done.header.revision))
            finally:
                stop.set()
        for writer in writers:
            writer.result()

    def test_large_prefix_is_deleted_in_parts(self):
        self.start("--max-txn-ops 2000")
        for first in range(0, 102_000, 2000):
            self.grpc.Txn(success=[{"request_put": {"key": b"events/%06d" % it}} for it in range(first, first + 2000)])
        before = self.grpc.Put(key=b"other").header.revision
        done = self.grpc.DeleteRange(key=b"events/", range_end=b"events0")
        self.assertEqual(done.deleted, 102_000)
        self.assertGreater(done.header.revision, before + 1)
        self.assertEqual(self.grpc.Range(key=b"a", range_end=b"z", count_only=True).count, 1)

    def test_long_lease_is_extended_to_its_timer(self):
        self.start()
        # A lease of two days whose lock has a minute left, and the timer of a lease that is gone.
        lock = f"etcd/{1:016x}"
        token = self.pawl("lock", lock, "60s", "--owner", "172800 ")["token"]
        for timer in token, 999:
            self.pawl("set", f"timers/{timer}", lock, "--space", "etcd.meta", "--ttl", "2h")
        self.servers.kill(0)
        self.servers.start(0)
        self.servers.wait_until_serving()
        campaign.wait_for(lambda: 7_000_000 < int(self.pawl("get-lock", lock)["lease_ms"]) <= 7_200_000,
                          "the lock was not extended", 10)
        campaign.wait_for(lambda: self.servers.cluster.ask("get", "timers/999", "--space", "etcd.meta").returncode,
                          "the unused timer was not deleted", 10)
        self.assertAlmostEqual(self.gateway.LeaseTimeToLive(ID=1).TTL, 7200, delta=100)
        self.gateway.LeaseKeepAlive(ID=1)
        self.assertAlmostEqual(self.gateway.LeaseTimeToLive(ID=1).TTL, 172800, delta=100)

    def test_compaction_frees_a_full_quota(self):
        self.start("--quota-mb 3")
        revisions = [self.grpc.Put(key=b"k", value=MEGABYTE).header.revision for _ in range(3)]
        self.refused("RESOURCE_EXHAUSTED", "etcdserver: mvcc: database space exceeded",
                     self.grpc.Put, key=b"k", value=MEGABYTE)
        self.assertEqual(self.grpc.Range(key=b"k", revision=revisions[0]).count, 1)
        self.grpc.Compact(revision=self.grpc.DeleteRange(key=b"k").header.revision)
        self.grpc.Put(key=b"k", value=MEGABYTE)

    def test_slow_watcher_misses_nothing(self):
        self.start()
        watches = [self.watch(client, key=b"k") for client in (self.grpc, self.gateway)]
        revisions = [self.grpc.Put(key=b"k", value=MEGABYTE).header.revision for _ in range(20)]
        for watch in watches:
            seen = []
            while len(seen) < len(revisions):
                seen += [event.kv.mod_revision for event in watch.read().events]
            self.assertEqual(seen, revisions)

    def test_client_that_does_not_read_is_dropped(self):
        self.start("--clients-mb 4")
        for i in range(16):
            self.grpc.Put(key=b"%d" % i, value=MEGABYTE)
        stalled = self.gateway.open("Range", **EVERYTHING).connection.getresponse()
        self.assertEqual(stalled.status, 200)
        self.grpc.Put(key=b"large", value=MEGABYTE)
        self.assertEqual(self.grpc.Range(key=b"0").count, 1)
        self.assertRaises((http.client.IncompleteRead, ConnectionError), stalled.read)

    def test_read_that_waits_too_long_can_be_retried(self):
        self.start("--clients-mb 4 --unread-seconds 2")
        for i in range(16):
            self.grpc.Put(key=b"%d" % i, value=MEGABYTE)
        slow = self.gateway.open("Range", **EVERYTHING).connection.getresponse()
        waiting = self.grpc.open("Range", key=b"0")
        while not waiting.responses.done():
            slow.read(100_000)
            time.sleep(0.05)
        self.refused("UNAVAILABLE", "pawl: this node's response buffers are full", waiting.read)

    def is_compacted(self, revision):
        try:
            self.grpc.Range(key=b"k", revision=revision)
        except Refused as error:
            return error.args[0] == "OUT_OF_RANGE"
        return False

    def test_automatic_compaction_by_revisions(self):
        self.start("--etcd-history-revisions 3")
        revisions = [self.grpc.Put(key=b"k").header.revision for _ in range(8)]
        campaign.wait_for(lambda: self.is_compacted(revisions[-5]), "the history was not compacted")
        self.assertFalse(self.is_compacted(revisions[-4]))

    def test_automatic_compaction_by_time(self):
        self.start("--etcd-history-seconds 2")
        first = self.grpc.Put(key=b"k").header.revision
        replaced_at = time.monotonic()
        second = self.grpc.Put(key=b"k").header.revision
        campaign.wait_for(lambda: self.is_compacted(first), "the history was not compacted")
        self.assertGreaterEqual(time.monotonic() - replaced_at, 2)
        self.assertFalse(self.is_compacted(second))

    def test_max_txn_ops(self):
        self.start("--max-txn-ops 10000")
        puts = [{"request_put": {"key": b"%d" % i}} for i in range(10_001)]
        self.refused("INVALID_ARGUMENT", "etcdserver: too many operations in txn request", self.grpc.Txn, success=puts)
        self.grpc.Txn(compare=[{"key": b"%d" % i} for i in range(10_000)], success=puts[1:])
        self.assertEqual(self.grpc.Range(**EVERYTHING, count_only=True).count, 10_000)

    def test_streams_of_one_connection_are_served_or_refused(self):
        self.start("--grpc-calls 1100")
        self.grpc.Put(key=b"office/1")
        method = METHODS["Observe"]
        observe = self.grpc.channel.unary_stream(method.path, method.request.SerializeToString)
        streams = []
        for _ in range(1100):
            streams.append(observe(method.request(name=b"office"), timeout=300))
            next(streams[-1])
        self.refused("RESOURCE_EXHAUSTED", "etcdserver: too many requests", self.grpc.Range, key=b"k")

    def test_defragment_frees_disk_space(self):
        """The data is too small for the node to compact it unasked."""
        self.start()

        def checkpoint_bytes():
            sizes = []
            for path in (self.servers.cluster.nodes[0].data / "rows").glob("*.sst"):
                with contextlib.suppress(FileNotFoundError):
                    sizes.append(path.stat().st_size)
            return sum(sizes)

        def is_after_defragment(check):
            self.grpc.Defragment()
            return check(checkpoint_bytes())

        for number in range(4):
            self.grpc.Put(key=b"large/%d" % number, value=os.urandom(1_000_000))
        campaign.wait_for(lambda: is_after_defragment(lambda size: size > 3_000_000), "no checkpoint was written")
        self.grpc.DeleteRange(**prefix(b"large/"))
        self.grpc.Compact(revision=self.grpc.Put(key=b"small", value=b"v").header.revision)
        # After a write of this size, changes reach the checkpoint at once instead of within a minute.
        self.grpc.Put(key=b"small", value=bytes(200_000))
        campaign.wait_for(lambda: is_after_defragment(lambda size: size < 500_000), "the checkpoint did not shrink")

    def test_operator_tools(self):
        self.start()

        def etcdctl(*words, endpoint=self.address):
            return subprocess.run(["etcdctl", "--endpoints", endpoint, "--command-timeout", "30s", *words], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60).stdout

        self.assertIn(", 3.5.24, ", etcdctl("endpoint", "status", endpoint=f"http://{self.address}"))
        self.assertIn(", 3.5.24, ", etcdctl("endpoint", "status", "--cluster"))
        self.assertIn("Finished defragmenting", etcdctl("defrag"))
        self.assertIn("use `pawl user`", etcdctl("user", "list"))
        self.assertIn("Snapshot saved", etcdctl("snapshot", "save", self.servers.directory / "snapshot"))
        self.assertIn(b"use `pawl role`", self.gateway.raw("POST", "/v3/auth/role/list")[1])
        # As etcd's Go client 3.5.0 does.
        options = [("grpc.enable_http_proxy", 0), ("grpc.default_authority", f"#initially=[{self.address}]")]
        with grpc.insecure_channel(self.address, options) as channel:
            self.assertTrue(channel.unary_unary(METHODS["Status"].path)(b"", timeout=30))
        campaign.wait_for(lambda: self.gateway.raw("GET", "/readyz?verbose") == (200, b"ready\n"), "it is not ready")
        self.assertEqual(self.gateway.raw("GET", "/livez"), (200, b"alive\n"))
        metrics = self.gateway.send("GET", "/metrics").getresponse()
        self.assertRegex(metrics.headers["Content-Type"], "^text/plain")
        self.assertIn(b'pawl_limit_used{limit="etcd_connections"}', metrics.read())

    def test_pipelined_and_incomplete_requests(self):
        self.start("--http-seconds 1")
        connection = self.connect()
        put = b'POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 14\r\n\r\n{"key":"YQ=="}'
        connection.sendall(put * 2 + put.replace(b"Host", b"Origin: null\r\nHost") + put[:-1])
        with connection.makefile("rb") as responses:
            statuses = [int(text[:3]) for text in responses.read().split(b"HTTP/1.1 ")[1:]]
        self.assertEqual(statuses, [200, 200, 403, 408])
        self.assertEqual(self.grpc.Range(key=b"a").kvs[0].version, 2)

    def test_shutdown_ends_streams_and_waiters(self):
        self.start()
        self.grpc.Lock(name=b"lock")
        calls = [call for client in (self.grpc, self.gateway)
                 for call in (self.watch(client, key=b"k"), client.open("Lock", name=b"lock"))]
        campaign.wait_for(lambda: self.grpc.Range(**prefix(b"lock/")).count == 3, "the waiters did not queue")
        self.connect()
        self.servers.processes[0].terminate()
        for call in calls:
            self.refused("UNAVAILABLE", "etcdserver: server stopped", call.read)
        self.assertEqual(self.servers.processes[0].wait(30), 0)


class NoQuorum(WithFlags):
    def test_serializable_reads_and_new_watches_use_the_replica(self):
        self.start("--groups 1", 3)
        revisions = [self.grpc.Put(key=b"k/%d" % i, value=MEGABYTE).header.revision for i in range(3)]
        expected = self.grpc.Range(**prefix(b"k/")).kvs
        campaign.wait_for(lambda: self.grpc.Status().raftAppliedIndex == self.applied_by_leader(), "the replica lags")
        for member, address in enumerate(self.servers.addresses):
            if address != self.address:
                self.servers.kill(member)
        for client in self.grpc, self.gateway:
            found = client.Range(serializable=True, **prefix(b"k/"))
            self.assertTrue(found.kvs == expected)
            self.assertEqual(found.header.revision, revisions[-1])
        self.assertEqual(self.grpc.Range(serializable=True, revision=revisions[0], **prefix(b"k/")).count, 1)
        self.assertEqual([self.gateway.raw("GET", path)[0] for path in ("/health", "/health?serializable=true")],
                         [503, 200])
        for client in self.grpc, self.gateway:
            watch = self.watch(client, key=b"k/1", start_revision=revisions[0])
            self.assertEqual([event.kv.mod_revision for event in watch.read().events], revisions[1:2])

    def applied_by_leader(self):
        with Grpc(self.servers.addresses[self.servers.leader()]) as leader:
            return leader.Status().raftAppliedIndex


class Retries(WithFlags):
    def test_retried_writes_apply_once_and_keep_their_responses(self):
        self.start("--groups 1 --election-ms 3000 --forward-ms 1000", 3)
        # Too large for the store to remember with the idempotency key.
        old = bytes(5000)
        before = max(self.grpc.Put(key=key, value=old).header.revision for key in (b"a", b"b", b"c"))
        leader = self.servers.processes[self.servers.leader()]
        leader.send_signal(signal.SIGSTOP)
        calls = [self.grpc.open("Put", key=b"a", prev_kv=True), self.grpc.open("DeleteRange", key=b"b", prev_kv=True),
                 self.grpc.open("Txn", compare=[{"key": b"c"}],
                                failure=[{"request_put": {"key": b"c", "value": b"new", "prev_kv": True}},
                                         {"request_range": {"key": b"c"}}])]
        # The first attempts time out, and are applied when the leader continues.
        time.sleep(1.5)
        leader.send_signal(signal.SIGCONT)
        put, deletion, txn = responses = [call.read() for call in calls]
        self.assertCountEqual([response.header.revision - before for response in responses], [1, 2, 3])
        previous = put.prev_kv, *deletion.prev_kvs, txn.responses[0].response_put.prev_kv
        self.assertEqual([(kv.version, kv.value) for kv in previous], [(1, old)] * 3)
        stored = self.grpc.Range(key=b"c")
        self.assertEqual((txn.succeeded, txn.responses[1].response_range.kvs), (False, stored.kvs))
        self.assertEqual(stored.header.revision, before + 3)


if __name__ == "__main__":
    unittest.main()
