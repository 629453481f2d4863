"""What surrounds a client: the end of its process, proxy variables and a wrong clock."""

import contextlib
import json
import os
import subprocess
import time
import uuid

from case import Case
from drivers import HERE, CallError, Client, Driver, wait_for, wait_until_healthy
from proxy import HttpProxy

DAY_S = 86400
# The shortest that a node allows.
RETENTION_S = 120


def start_shifted(cluster, seconds):
    """Starts one node whose wall clock differs from that of the clients."""
    library, [node] = cluster.folder / "shift_clock.so", cluster.nodes
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, HERE / "shift_clock.c"], check=True)
    node.command += ["--remembered-seconds", str(RETENTION_S)]
    node.start(env=os.environ | {"LD_PRELOAD": str(library), "PAWL_CLOCK_SHIFT_SECONDS": str(seconds),
                                 "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
    wait_until_healthy(cluster)
    return cluster


def key_dated(unix_seconds):
    return str(uuid.UUID(int=int(unix_seconds * 1000) << 80 | 7 << 76 | 2 << 62 | uuid.uuid4().int >> 68))


class Processes(Case):
    def new_process(self, **variables):
        return self.enterContext(contextlib.closing(Driver(self.driver.language, self.driver.programs, variables)))

    def test_dead_waiter_loses_its_place(self):
        self.client.lock(self.name).result()
        process = self.new_process()
        Client(process, self.endpoints).lock(self.name, wait_ms=DAY_S * 1000, timeout_ms=DAY_S * 1000)
        self.wait_for_waiters(1)
        process.close()
        self.wait_for_waiters(0)

    def test_live_waiter_keeps_its_place(self):
        holder = self.client.lock(self.name)
        holder.result()
        waiter = self.client.lock(self.name)
        self.wait_for_waiters(1)
        place = json.loads(self.servers.cluster.ask("list-locks", self.name).stdout.splitlines()[1])
        time.sleep(8)
        self.client.unlock(holder)
        self.assertEqual(int(waiter.result()["token"]), int(place["token"]))

    def test_locks_have_no_threads_of_their_own(self):
        process, count = self.new_process(), 30
        client, threads = Client(process, self.endpoints), f"/proc/{process.process.pid}/task"
        client.lock(self.name, unobserved=True).result()
        before = len(os.listdir(threads))
        for number in range(count):
            client.lock(f"{self.name}{number}", unobserved=True).result()
        self.assertLess(len(os.listdir(threads)) - before, count // 2)

    def test_proxy_variables_are_ignored(self):
        proxy = self.enterContext(contextlib.closing(HttpProxy(self.servers.network, self.endpoints)))
        variables = dict.fromkeys(["http_proxy", "https_proxy", "grpc_proxy", "HTTP_PROXY", "ALL_PROXY"], proxy.url)
        process = self.new_process(**variables, no_proxy="", no_grpc_proxy="", NO_PROXY="")
        self.assertEqual(Client(process, self.endpoints).number("next", name=self.sequence()), 1)
        self.assertEqual(proxy.requested, [])

    def test_proxy_is_used_on_request(self):
        proxy = self.enterContext(contextlib.closing(HttpProxy(self.servers.network, self.endpoints)))
        self.assertEqual(self.connect(self.endpoints, proxy=proxy.url).number("next", name=self.sequence()), 1)
        self.assertEqual(proxy.requested[:1], self.endpoints[:1])

    def check_writes(self, cluster, name):
        """Each kind of write is the first of its client."""
        def client():
            return self.connect(self.driver.endpoints(cluster))

        self.assertEqual(client().number("next", name=name), 1)
        self.assertEqual(client()("allocate", name=name, block=10, count=1)["values"], ["2"])
        self.assertEqual(client().transfer(name + "a", name + "b").result()["value"], "1")
        client().lock(name + "lock").result()

    def test_clock_ahead_does_not_stop_writes(self):
        cluster = self.servers.behind
        client = self.connect(self.driver.endpoints(cluster))
        client("create", name=self.name)
        self.assert_fails(client.start("next", name=self.name, idempotency_key=key_dated(time.time())),
                          "KEY_FROM_FUTURE")
        self.check_writes(cluster, self.name)

    def test_clock_behind_does_not_stop_writes(self):
        cluster, name, key = self.servers.ahead, "{" + self.name + "}", key_dated(time.time() + DAY_S)
        client = self.connect(self.driver.endpoints(cluster))
        client("create", name=name)

        def has_expired():
            """From then on, the node refuses all earlier keys."""
            try:
                client("next", name=name + "missing", idempotency_key=key)
            except CallError as error:
                return error.code == "KEY_EXPIRED"

        self.assertFalse(has_expired())
        time.sleep(RETENTION_S)
        wait_for(has_expired, "the node kept an old idempotency key", interval=1)
        self.check_writes(cluster, name)
