"""A node with all its ports, and checks that run for several clients at once (lifecycle_test.py)."""

import concurrent.futures
import contextlib
import dataclasses
import functools
import http.client
import json
import os
import time

from api_fixture import b64
from fixture import BIN, ClusterTest, nodes, wait_for
from link import Link
from protocols import LEASE_MS, Grpc
from raw_calls import TIMEOUT_S, GrpcioClient, Http1Call, NodeClient, NodeDriver, RedisCall, SocketClient

CHECK_TIMEOUT_S = 90


class User:
    """One client of one port, behind a link of its own unless it is `direct`."""

    def __init__(self, test, protocol, library, direct):
        self.protocol, self.library = protocol(), library
        self.name = f"{protocol.__name__}-{library}"
        self.key = self.name.encode()
        self.is_grpc, self.is_etcd = isinstance(self.protocol, Grpc), protocol.port == "etcd"
        address = test.addresses[protocol.port]
        if not direct:
            self.link = test.enterContext(contextlib.closing(Link(address)))
            address = self.link.address
        make = {"grpcio": GrpcioClient, "http1": functools.partial(SocketClient, Http1Call),
                "resp": functools.partial(SocketClient, RedisCall)}
        self.client = make.get(library, functools.partial(NodeClient, test.driver, library))(address)
        self.start = self.client.start
        test.addCleanup(self.client.close)

    def start_put(self, value=b"abc", suffix=b"", **headers):
        return self.start(dataclasses.replace(self.protocol.put(self.key + suffix, value), headers=headers))

    def put(self, *arguments, **headers):
        return self.start_put(*arguments, **headers).result()

    def watch(self, **options):
        call = self.start(self.protocol.watch(self.key), **options)
        assert call.read(), call.result()
        return call


class Lifecycle(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.driver = cls.enterClassContext(contextlib.closing(NodeDriver()))

    def serve(self, **settings):
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory(), 1)
        self.addCleanup(cluster.kill)
        self.node, = cluster.nodes
        more = {name: f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}" for name in ("rest", "etcd", "http")}
        self.addresses = {"grpc": self.node.grpc, "resp": "%s:%d" % self.node.resp, **more}
        self.node.command += [f"--{name.replace('_', '-')}={value}" for name, value in (more | settings).items()]
        self.node.start()

        def is_ready():
            cluster.check_alive()
            with contextlib.suppress(ConnectionError):
                return self.http("http", "GET /readyz")[0] == 200

        wait_for(is_ready, "the node is not ready")

    def http(self, port, route, body=None):
        with contextlib.closing(http.client.HTTPConnection(self.addresses[port], timeout=TIMEOUT_S)) as connection:
            connection.request(*route.split(), body and json.dumps(body))
            response = connection.getresponse()
            return response.status, response.read()

    def users(self, kinds, direct=False):
        return [User(self, *kind, direct) for kind in kinds]

    def each(self, users, check):
        """Runs the check for all users at once, and reports each."""
        with concurrent.futures.ThreadPoolExecutor(len(users)) as pool:
            results = [pool.submit(check, user) for user in users]
            # This ends the calls that would otherwise never return.
            if concurrent.futures.wait(results, CHECK_TIMEOUT_S).not_done:
                self.node.kill()
        for user, result in zip(users, results):
            with self.subTest(user.name):
                result.result()
                self.record(user.name)

    def record(self, name):
        if path := os.environ.get("PAWL_RESULTS"):
            with open(path, "a") as results:
                print(self.id().rpartition(".")[2], name, file=results)

    def assert_serves(self, user):
        call = user.start_put()
        self.assertEqual(call.result(), user.protocol.ok, call.text)

    def assert_watch_goes_on(self, user, watch):
        self.assertEqual(user.put(b"marker"), user.protocol.ok)
        self.assertTrue(watch.read_until(user.protocol.in_event(b"marker")), watch.outcome)

    def hold_lock(self, user):
        status, _ = (self.http("etcd", "POST /v3/lock/lock", {"name": b64(user.key)}) if user.is_etcd else
                     self.http("rest", f"POST /v1/locks/{user.name}:acquire?lease_ms={LEASE_MS}"))
        self.assertEqual(status, 200)

    def wait_for_waiters(self, user, count):
        def claims():
            if not user.is_etcd:
                return len(json.loads(self.http("rest", f"GET /v1/locks?prefix={user.name}")[1])["claims"])
            keys = {"key": b64(user.key + b"/"), "range_end": b64(user.key + b"0")}
            return int(json.loads(self.http("etcd", "POST /v3/kv/range", keys)[1])["count"])

        wait_for(lambda: time.sleep(0.1) or claims() == 1 + count, f"the lock does not have {count} waiters", 20)
