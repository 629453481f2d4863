"""The life cycle of calls and ports: one list of behaviors, run on every port with every client that speaks to it.

Usage: lifecycle_test.py BIN [unittest arguments]. If PAWL_RESULTS names a file, the checks that pass are appended to
it, one per line. ci/compat compares these with the last release's.
"""

import concurrent.futures
import contextlib
import math
import re
import socket
import struct
import time
import unittest

from fixture import wait_for
from lifecycle_fixture import Lifecycle
from protocols import EtcdGrpc, EtcdJson, Grpc, Monitoring, Redis, Rest, field
from raw_calls import TIMEOUT_S, NodeClient, Request

GRPC = [(protocol, library) for protocol in (Grpc, EtcdGrpc) for library in ("grpcio", "grpc-js")]
JSON = [(protocol, library) for protocol in (Rest, EtcdJson) for library in ("http1", "http2")]
PROBES = [(Monitoring, "http1"), (Monitoring, "http2")]
REDIS = [(Redis, "resp")]
DATA = GRPC + JSON + REDIS
HTTP2 = [it for it in GRPC + JSON if it[1] != "http1"]
# Timeouts that the slow clients outlast several times.
SHORT = {"http_seconds": 2, "unread_seconds": 2, "half_sent_seconds": 2}
# nghttp2 ends a connection after about 1,000 resets, unless it is told otherwise.
MANY, BATCH = 1500, 150


class Cancel(Lifecycle):
    def test_a_canceled_waiter_leaves_the_queue(self):
        def check(user):
            self.hold_lock(user)
            call = user.start(user.protocol.lock(user.key))
            self.wait_for_waiters(user, 1)
            call.cancel()
            self.wait_for_waiters(user, 0)

        self.serve()
        self.each(self.users(DATA), check)

    def test_many_cancellations_keep_the_connection(self):
        def check(user):
            kept = user.watch()
            for _ in range(0, MANY, BATCH):
                calls = [user.start(user.protocol.watch(b"other")) for _ in range(BATCH)]
                self.assertTrue(all(call.read() for call in calls))
                for call in calls:
                    call.cancel()
            self.assert_watch_goes_on(user, kept)
            self.assertEqual(user.link.connection_count, 1)

        self.serve()
        self.each(self.users(HTTP2), check)

    def test_a_flood_of_resets_is_slowed_down(self):
        def frame(kind, flags, stream, payload=b""):
            return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload

        def check(user):
            # 5,000 more than a connection may cancel at once take two seconds, less what one read holds.
            flood = b"".join(frame(1, 4, stream, b"\x83\x86\x84") + frame(3, 0, stream, b"\0\0\0\x08")
                             for stream in range(1, 30_000, 2))
            began = time.monotonic()
            address = self.addresses[user.protocol.port].split(":")
            with socket.create_connection(address, TIMEOUT_S) as connection, connection.makefile("rb") as reader:
                connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0) + flood
                                   + frame(6, 0, 0, b"the last"))
                self.assert_serves(user)
                while (head := reader.read(9)) and reader.read(int.from_bytes(head[:3], "big")) != b"the last":
                    self.assertNotEqual(head[3], 7, "GOAWAY")
                self.assertTrue(head, "the connection was closed")
            self.assertGreater(time.monotonic() - began, 1)

        self.serve()
        self.each(self.users([(Grpc, "grpcio"), (EtcdGrpc, "grpcio"), (Rest, "http2")]), check)


class Deadline(Lifecycle):
    def test_a_waiter_that_is_cut_off_leaves_the_queue_at_its_deadline(self):
        def check(user):
            self.hold_lock(user)
            user.link.up.hold_after(user.key)
            call = user.start(user.protocol.lock(user.key), timeout=4)
            self.wait_for_waiters(user, 1)
            self.assertEqual(call.result(), "DEADLINE_EXCEEDED")
            self.wait_for_waiters(user, 0)

        self.serve()
        self.each(self.users(GRPC), check)

    def test_a_watch_ends_at_its_deadline_and_not_before(self):
        def check(user):
            # Neither library sends a deadline without enforcing it, so this one is a plain HTTP/2 client.
            def watch(timeout):
                request = user.protocol.watch(user.key)
                return client.start(Request(request.path, struct.pack(">BI", 0, len(request.body)) + request.body,
                                            headers={"content-type": "application/grpc", "grpc-timeout": timeout}))

            with contextlib.closing(NodeClient(self.driver, "http2", user.link.address)) as client:
                long, began = watch("48H"), time.monotonic()
                self.assertTrue(long.read())
                for timeout, seconds in ("200m", 0.2), ("2S", 2):
                    self.assertEqual(watch(timeout).result(), "200")
                    self.assertGreater(time.monotonic() - began, seconds)
                self.assert_watch_goes_on(user, long)

        self.serve()
        self.each(self.users([(Grpc, "grpcio"), (EtcdGrpc, "grpcio")]), check)

    def test_many_expired_deadlines_keep_the_connection(self):
        def check(user):
            kept = user.watch()
            for _ in range(0, MANY, 2 * BATCH):
                calls = [user.start(user.protocol.watch(b"other"), timeout=0.5) for _ in range(2 * BATCH)]
                self.assertEqual({call.result() for call in calls}, {"DEADLINE_EXCEEDED"})
            self.assert_watch_goes_on(user, kept)
            self.assertEqual(user.link.connection_count, 1)

        self.serve()
        self.each(self.users(GRPC), check)


class HalfClose(Lifecycle):
    def test_a_half_closed_call_gets_its_response(self):
        def check(user):
            call = user.start(user.protocol.put(user.key, b"abc"), keep_open=True)
            call.end()
            self.assertEqual(call.result(), user.protocol.ok)

        self.serve()
        # On the etcd port, an HTTP/1 client that closes its side cancels its call, as it does on etcd.
        self.each(self.users(it for it in DATA + PROBES if it != (EtcdJson, "http1")), check)

    def test_a_half_closed_watch_goes_on(self):
        def check(user):
            watch = user.start(user.protocol.watch(user.key), keep_open=True)
            watch.end()
            self.assertTrue(watch.read())
            self.assert_watch_goes_on(user, watch)

        self.serve()
        self.each(self.users(HTTP2), check)


class SlowClients(Lifecycle):
    def test_a_slow_sender_is_served(self):
        def check(user):
            user.link.up.bytes_per_second = 100_000
            calls = [user.start_put(bytes(120_000), b"%d" % i) for i in range(4)]
            self.assertEqual([call.result() for call in calls], [user.protocol.ok] * 4)

        self.serve(**SHORT)
        self.each(self.users(DATA), check)

    def test_a_sender_that_stops_is_told(self):
        def check(user):
            self.assert_serves(user)
            is_probe = user.protocol.port == "http"
            user.link.up.allow(12 if is_probe else 20_000)
            call = user.start_put(b"x" * (100 if is_probe else 50_000))
            expected = "DEADLINE_EXCEEDED" if user.is_grpc else "ERR" if user.library == "resp" else "408"
            self.assertEqual(call.result(), expected)
            self.assertRegex(call.text, "--http-seconds|timed out waiting for the rest")

        self.serve(**SHORT)
        self.each(self.users(DATA + PROBES[:1]), check)

    def test_a_slow_reader_is_served(self):
        def check(user):
            self.assertEqual(user.put(bytes(900_000)), user.protocol.ok)
            user.link.down.bytes_per_second = 800_000
            calls = [user.start(user.protocol.get(user.key)) for _ in range(4)]
            with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
                self.assertEqual(list(pool.map(lambda call: call.result(), calls)), [user.protocol.ok] * 4)
            self.assertGreaterEqual(min(len(call.text) for call in calls), 900_000)

        self.serve(unread_seconds=3)
        self.each(self.users(DATA), check)

    def expect_end_of_unread(self, user, call):
        def is_freed():
            return re.search(rb'used{limit="client_response_bytes"} \d{1,4}\n', self.http("http", "GET /metrics")[1])

        time.sleep(SHORT["unread_seconds"] + 1)
        wait_for(lambda: time.sleep(0.2) or is_freed(), "the response is still buffered", 20)
        user.link.down.allow(math.inf)
        expected = {"http2": "reset 8", "http1": "closed", "resp": "closed"}
        # etcd's client resumes its watches after UNAVAILABLE.
        self.assertEqual(call.result(), expected.get(user.library, "UNAVAILABLE" if user.is_etcd else "CANCELLED"))
        self.assert_serves(user)

    def test_an_unread_response_is_dropped(self):
        def check(user):
            self.assertEqual(user.put(bytes(1_400_000)), user.protocol.ok)
            user.link.down.allow(0)
            self.expect_end_of_unread(user, user.start(user.protocol.get(user.key)))

        self.serve(**SHORT)
        self.each(self.users(DATA), check)

    def test_an_unread_watch_is_ended(self):
        def check(user):
            watch = user.watch()
            user.link.down.allow(0)
            self.assertEqual(writers[user.name].put(bytes(1_400_000)), user.protocol.ok)
            self.expect_end_of_unread(user, watch)

        self.serve(**SHORT)
        writers = {user.name: user for user in self.users(GRPC + JSON, direct=True)}
        self.each(self.users(GRPC + JSON), check)


class Limits(Lifecycle):
    def expect_refusal(self, user, call, expected):
        self.assertEqual(call.result(), expected, call.text[:200])
        self.assert_serves(user)
        if user.library not in ("http1", "resp"):
            self.assertEqual(user.link.connection_count, 1)

    def test_headers(self):
        def check(user):
            call = user.start_put(padding="x" * 62_000)
            self.expect_refusal(user, call, "RESOURCE_EXHAUSTED" if user.is_grpc else "431")

        self.serve()
        self.each(self.users(GRPC + JSON + PROBES), check)

    def test_request_size(self):
        def check(user):
            expected = "RESOURCE_EXHAUSTED" if user.is_grpc else "ERR" if user.library == "resp" else "413"
            self.expect_refusal(user, user.start_put(bytes(4_500_000)), expected)

        self.serve()
        self.each(self.users(DATA), check)

    def test_streams_above_the_limit_wait(self):
        def check(user):
            watches = [user.watch() for _ in range(4)]
            waiting = user.start_put()
            watches[0].cancel()
            self.assertEqual(waiting.result(), "OK")

        self.serve(grpc_streams=4)
        self.each(self.users(GRPC[:2]), check)

    def test_long_errors_keep_their_status(self):
        def check(user):
            for text in "x" * 5000, "%" * 1000, "失敗" * 500, r"\200" * 1000:
                call = user.start(Request("/pawl.v1.Scripts/Run", field(1, f"error('{text}')".encode())))
                self.expect_refusal(user, call, "FAILED_PRECONDITION")
                self.assertRegex(call.text, "^script-failed: ")

        self.serve()
        self.each(self.users(GRPC[:2]), check)


class Proxies(Lifecycle):
    def test_origin_is_served_only_over_grpc(self):
        self.serve()
        self.each(self.users(GRPC + JSON), lambda user: self.assertEqual(user.put(origin="https://shop.example"),
                                                                         "OK" if user.is_grpc else "403"))

    def test_expect_continue(self):
        self.serve(**SHORT)
        self.each(self.users(JSON), lambda user: self.assertEqual(user.put(expect="100-continue"), "200"))

    def test_probes_answer_options(self):
        def check(user):
            for path in "/", "/readyz", "/livez", *(["/health"] if user.is_etcd else []):
                self.assertEqual(user.start(Request(path, method="OPTIONS")).result(), "200", path)

        self.serve()
        self.each(self.users(JSON + PROBES), check)

    def test_old_connections_are_replaced_and_their_streams_go_on(self):
        def check(user):
            watch = None if user.protocol.port == "http" else user.watch()
            self.assert_serves(user)
            before = user.link.connection_count
            # Node's HTTP/2 client does not repeat a request that it had not sent when the GOAWAY came.
            wait_for(lambda: time.sleep(0.1) or self.assertIn(user.put(), (user.protocol.ok, "reset 7"))
                     or user.link.connection_count > before + 1, "the connection is not replaced", 20)
            if watch:
                self.assert_watch_goes_on(user, watch)

        self.serve(connection_age_seconds=1)
        self.each(self.users(GRPC + JSON + PROBES), check)


class Shutdown(Lifecycle):
    def is_listening(self, port):
        with contextlib.suppress(OSError), socket.create_connection(self.addresses[port].split(":"), TIMEOUT_S):
            return True
        return False

    def test_the_node_serves_but_is_not_ready_during_the_drain_delay(self):
        def check(user):
            self.assert_serves(user)
            if user.protocol.port == "grpc":
                health = user.start(Request("/grpc.health.v1.Health/Check"))
                self.assertEqual(health.read(), field(1, 2), "NOT_SERVING")
            elif user.library.startswith("http"):
                self.assertEqual(user.start(Request("/", method="OPTIONS")).result(), "503")

        self.serve(drain_seconds=3600)
        self.node.process.terminate()
        wait_for(lambda: self.http("http", "GET /readyz")[0] == 503, "the node stays ready")
        self.each(self.users(DATA + PROBES), check)
        self.node.process.terminate()
        self.assertEqual(self.node.process.wait(TIMEOUT_S), 0)

    def test_requests_on_their_way_are_served(self):
        """They have one second, which a busy machine can miss. So each client needs one of three attempts."""
        served = set()
        for _ in range(3):
            self.serve()
            users = self.users(DATA)
            for user in users:
                self.assert_serves(user)
                user.link.up.allow(0)
                user.link.down.allow(0)
            calls = [user.start_put() for user in users]
            time.sleep(0.3)
            self.node.process.terminate()
            wait_for(lambda: not self.is_listening("grpc"), "the port stays open")
            time.sleep(0.1)
            for user in users:
                user.link.down.allow(math.inf)
                user.link.up.allow(math.inf)
            served |= {user.name for user, call in zip(users, calls) if call.result() == user.protocol.ok}
            self.assertEqual(self.node.process.wait(TIMEOUT_S), 0)
            if len(served) == len(users):
                break
        self.each(users, lambda user: self.assertIn(user.name, served))

    def test_streams_end_with_a_status(self):
        def check(user):
            call = watches[user.name]
            self.assertEqual(call.result(), "UNAVAILABLE" if user.is_grpc else "200")
            self.assertRegex(call.text, "shutting.down|server stopped")

        self.serve()
        users = self.users(GRPC + JSON)
        watches = {user.name: user.watch() for user in users}
        self.node.process.terminate()
        self.each(users, check)
        self.assertEqual(self.node.process.wait(TIMEOUT_S), 0)

    def test_a_connection_is_served_or_refused(self):
        def check(user):
            outcomes = []
            with self.assertRaises(ConnectionRefusedError):
                for count in range(100_000):
                    if count == 20:
                        ready.add(user.name)
                        if len(ready) == len(users):
                            self.node.process.terminate()
                    with contextlib.suppress(ConnectionResetError):
                        outcomes.append(user.put(connection="close"))
                        user.client.connections.pop().close()
            # The last connection can arrive just as the socket closes.
            self.assertEqual(set(outcomes[:-1]), {"200"})

        self.serve()
        ready, users = set(), self.users([(Rest, "http1"), (EtcdJson, "http1")], direct=True)
        self.each(users, check)
        self.assertEqual(self.node.process.wait(TIMEOUT_S), 0)


if __name__ == "__main__":
    unittest.main()
