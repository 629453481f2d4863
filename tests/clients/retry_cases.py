"""Retries, certainty, deadlines and cancellation."""

import itertools
import uuid

from case import INCREMENT_SCRIPT, MAY_HAVE_HAPPENED, SHORT_MS, Case
from drivers import TIMEOUT_MS, wait_for
from proxy import Fault


class Retries(Case):
    def unreachable(self):
        proxy = self.proxy(self.endpoints[:2])
        proxy.close()
        return proxy.endpoints

    def assert_resolves(self, error):
        """The call took effect once, and its key recovers the result."""
        self.assertEqual(uuid.UUID(error.key).version, 7)
        self.assertEqual(self.client.number("next", name=self.name), 2)
        self.assertEqual(self.client.number("next", name=self.name, idempotency_key=error.key), 1)

    def test_fails_over_from_unreachable_nodes(self):
        client = self.connect(self.unreachable() + self.endpoints[2:])
        self.assertEqual(client.number("next", name=self.sequence()), 1)

    def test_fails_over_from_a_silent_node(self):
        proxy, client = self.proxied(attempt_timeout_ms=1000)
        proxy.drop(Fault.SILENCE)
        self.assertEqual((client.number("next", name=self.sequence()), proxy.dropped), (1, 1))

    def test_unreachable_did_not_happen(self):
        self.assert_fails(self.connect(self.unreachable()).start("next", name=self.name, timeout_ms=500))

    def test_lost_response_has_one_effect(self):
        key = self.counter("a")
        proxy, client = self.proxied()
        for op, fields, expected in [
            ("next", {"name": self.sequence()}, {"value": "1"}),
            ("reserve", {"name": self.name, "count": 2}, {"first": "2", "last": "3"}),
            ("increment", {"key": key, "delta": "1"}, {"value": "1"}),
            ("swap", {"key": key, "expected": "1", "value": "2"}, {"swapped": True}),
            ("script", {"source": INCREMENT_SCRIPT, "keys": [key], "args": []}, {"value": "3"}),
            ("allocate", {"name": self.name, "block": 10, "count": 1}, {"values": ["4"]}),
        ]:
            proxy.dropped = 0
            proxy.drop(Fault.CUT)
            self.assertEqual((client(op, **fields), proxy.dropped), (expected, 1), op)

    def test_transaction_survives_each_lost_response(self):
        source, target = self.counter("a"), self.counter("b")
        proxy, client = self.proxied()
        for passed in itertools.count():
            proxy.drop(Fault.CUT, after=passed)
            self.assertEqual(int(client.transfer(source, target).result()["value"]), passed + 1)
            if proxy.dropped == passed:
                break
        self.assertGreaterEqual(proxy.dropped, 3, "begin, execute and commit must each have lost a response")

    def test_lost_large_response_happened(self):
        key = self.counter("a")
        proxy, client = self.proxied()
        proxy.drop(Fault.CUT)
        source = "redis.call('append', KEYS[1], '1') return string.rep('x', 100000)"
        self.assert_fails(client.start("script", source=source, keys=[key], args=[]), "ALREADY_DONE", "HAPPENED")
        self.assertEqual(self.client("get", key=key)["value"], "01")

    def test_refused_retry_stays_uncertain(self):
        proxy, client = self.proxied(self.endpoints[:1])
        proxy.drop(Fault.SHUT_DOWN)
        call = client.start("next", name=self.sequence(), timeout_ms=SHORT_MS)
        self.assert_resolves(self.assert_fails(call, certainty=MAY_HAVE_HAPPENED))

    def test_deadline_is_uncertain(self):
        proxy, client = self.proxied(self.endpoints[:1], attempt_timeout_ms=2 * TIMEOUT_MS)
        proxy.drop(Fault.SILENCE)
        call = client.start("next", name=self.sequence(), timeout_ms=SHORT_MS)
        self.assert_resolves(self.assert_fails(call, "TIMED_OUT", MAY_HAVE_HAPPENED))

    def test_cancellation_is_uncertain(self):
        proxy, client = self.proxied(self.endpoints[:1], attempt_timeout_ms=2 * TIMEOUT_MS)
        proxy.drop(Fault.SILENCE)
        call = client.start("next", name=self.sequence(), timeout_ms=2 * TIMEOUT_MS, cancellable=True)
        wait_for(lambda: proxy.dropped, "the node did not respond")
        client.cancel(call)
        self.assertIn(self.error_of(call).certainty, (MAY_HAVE_HAPPENED, None))
