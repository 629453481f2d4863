"""Backoff, the choice of a node, and what the application learns of an outage."""

import contextlib
import time

from case import Case
from drivers import REST_LANGUAGES, TIMEOUT_MS, wait_for
from proxy import Proxy


def tried_each(proxy, known, times):
    """Whether each node has had that many connections, after the proxy's first `known`."""
    targets = [target for _, target in proxy.accepted[known:]]
    return all(targets.count(it) >= times for it in proxy.targets)


class Outages(Case):
    def test_outage_backs_off(self):
        proxy, client = self.proxied()
        name, key = self.sequence(), self.name + "key"
        before = self.client("set", key=key, value="")["revision"]
        watches = [client.watch(key, before) for _ in range(10)]

        def reaches_every_watch(value):
            self.client("set", key=key, value=value)
            for watch in watches:
                wait_for(lambda: value in (it["value"] for it in watch.events) or watch.done() and watch.result(),
                         f"a watch missed the value {value!r}")

        reaches_every_watch("before")
        proxy.reject()
        known = len(proxy.accepted)
        calls = [client.start("next", name=name) for _ in range(10)]
        # The backoff counts from the client's first round of failures, which a busy machine delays.
        wait_for(lambda: tried_each(proxy, known, times=2), "the client did not try every node")
        began = time.monotonic()
        time.sleep(10)
        tried = [target for at, target in proxy.accepted[known:] if 5 < at - began < 10]
        proxy.heal()
        reaches_every_watch("after")
        self.assertCountEqual([int(it.result()["value"]) for it in calls], range(1, 11))
        # Each pause is at least an eighth of the outage so far. So six rounds fit, and the end of an earlier one.
        self.assertLessEqual(max(tried.count(it) for it in proxy.targets), 7)

    def test_first_retries_are_fast(self):
        proxy, client = self.proxied()

        def retries_fast():
            proxy.reject()
            known, end = len(proxy.accepted), time.monotonic() + 2
            call = client.start("get", key=self.name)
            while not (is_fast := tried_each(proxy, known, times=4)) and time.monotonic() < end:
                time.sleep(0.05)
            proxy.heal()
            call.result()
            return is_fast

        # A busy machine can slow down one outage, but it cannot make a slow client look fast.
        wait_for(retries_fast, "the first retries were slow")

    def test_clients_spread_over_the_endpoints(self):
        def first_choice(**options):
            with contextlib.closing(Proxy(self.servers.network, self.endpoints)) as proxy:
                self.connect(proxy.endpoints, **options)("get", key=self.name)
                return proxy.accepted[0][1]

        self.assertEqual({first_choice() for _ in range(4)}, {self.endpoints[0]})
        self.assertTrue(any(first_choice(ordered=False) != self.endpoints[0] for _ in range(20)))

    def test_calls_share_connections(self):
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        before = self.client("set", key=self.name, value="")["revision"]
        watches = [client.watch(self.name, before) for _ in range(5)]
        for _ in range(15):
            for call in [client.start("increment", key=self.name + "n", delta="1") for _ in range(10)]:
                call.result()
        wait_for(lambda: all(len(it.events) == 150 for it in watches), "missing event")
        if self.driver.language in REST_LANGUAGES:
            # HTTP/1.1 needs one for each watch and running call, and net/http may dial more than it then uses.
            self.assertLess(len(proxy.accepted), 40)
        else:
            self.assertEqual(len(proxy.accepted), 1)

    def test_connection_state_is_reported(self):
        proxy, client = self.proxied(self.endpoints[:1], attempt_timeout_ms=30_000)
        [endpoint], states = proxy.endpoints, client.connect_call.events
        proxy.reject()
        call = client.start("get", key=self.name)
        wait_for(lambda: len(proxy.accepted) > 5, "the client did not retry")
        proxy.heal()
        call.result()
        wait_for(lambda: len(states) >= 3, "the recovery was not reported")
        self.assertEqual([(it["connected"], endpoint in it["endpoint"]) for it in states],
                         [(True, True), (False, True), (True, True)])

        def logged():
            return [it["level"] for it in self.driver.log if endpoint in it["message"]]
        wait_for(lambda: len(logged()) >= 3, "the recovery was not logged")
        self.assertEqual(logged(), ["info", "warning", "info"])
