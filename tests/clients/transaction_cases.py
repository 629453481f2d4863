"""What interactive transactions send: round trips, batches, delayed writes and tokens."""

import collections
import re
import zlib

from case import Case
from drivers import REST_LANGUAGES, TIMEOUT_MS
from proxy import Fault


class Transactions(Case):
    def setUp(self):
        super().setUp()
        self.prefix = f"{zlib.crc32(self.name.encode()):08x}."

    def short_counter(self, suffix):
        self.client("set", key=self.prefix + suffix, value="0")
        return self.prefix + suffix

    def round_trips(self, proxy, call):
        """Returns the call's result, and how many requests it made."""
        responses = []
        proxy.faults = iter(lambda: responses.append(None), "never")
        result = call()
        is_rest = self.driver.language in REST_LANGUAGES
        return result, proxy.requests.count(b"POST /v1/transactions") if is_rest else len(responses)

    def updates(self, count):
        """Steps that read each key, write it and read the previous one again, and the values that they read."""
        keys = [f"{self.prefix}{count}.{it:03}" for it in range(count)]
        steps = [step for at, key in enumerate(keys)
                 for step in ({"key": key}, {"key": key, "value": key * 5}, {"key": keys[max(at - 1, 0)]})]
        return steps, [value for at in range(count) for value in (None, keys[max(at - 1, 0)] * 5)]

    def test_transfer_takes_three_round_trips(self):
        source, target = self.short_counter("a"), self.short_counter("b")
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        result, count = self.round_trips(proxy, lambda: client.transfer(source, target).result())
        self.assertEqual(result["value"], "1")
        self.assertIn(count, (2, 3))
        self.assertEqual([self.client("get", key=it)["value"] for it in (source, target)], ["-1", "1"])

    def test_transaction_costs_its_size(self):
        # In a cluster the CLI would go to the leaders directly, past the proxy.
        targets = self.driver.endpoints(self.servers.second_site.old) if self.driver.language == "cli" else None
        costs = []
        for count in 20, 80:
            proxy, client = self.proxied(targets, attempt_timeout_ms=TIMEOUT_MS)
            steps, values = self.updates(count)
            self.assertEqual(client("steps", steps=steps)["values"], values)
            self.assertGreater(len(proxy.requests), sum(len(it.get("value", "")) for it in steps))
            costs.append({"bytes sent": len(proxy.requests), "bytes received": proxy.response_bytes})
        for what, small in costs[0].items():
            self.assertLess(costs[1][what], 5 * small, what)

    def test_large_transaction_goes_on_at_other_nodes(self):
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        proxy.faults = iter(([None] * 9 + [Fault.CUT]) * 4)
        steps, values = self.updates(25)
        self.assertEqual(client("steps", steps=steps)["values"], values)
        self.assertEqual(proxy.dropped, 4)
        written = [[it["key"], it["value"]] for it in steps if "value" in it]
        self.assertEqual(self.client("scan", prefix=self.prefix, page=100)["items"], written)

    def test_steps_are_batched(self):
        keys = [self.short_counter(str(it)) for it in range(20)]
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        steps = [{"key": keys[0], "value": "new"}] + [{"key": key} for key in keys]
        result, count = self.round_trips(proxy, lambda: client("steps", steps=steps, batch=True))
        self.assertEqual(result["values"], ["new"] + ["0"] * 19)
        self.assertEqual(self.client("get", key=keys[0])["value"], "new")
        self.assertEqual(count, 2, "one execute and one commit")

    def test_blind_writes_are_batched(self):
        items = [[f"{self.name}{it:03}", f"{it:03}" + "." * 997] for it in range(250)]
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        steps = [{"key": key, "value": value} for key, value in items]
        steps.insert(100, {"key": items[99][0]})
        self.assertEqual(client("steps", steps=steps)["values"], [items[99][1]])
        self.assertLess(len(proxy.requests), 2_000_000)
        self.assertEqual(self.client("scan", prefix=self.name, page=1000)["items"], items)

    def test_invalid_delayed_write_fails_the_transaction(self):
        steps = [{"key": self.name, "value": "1"}, {"key": "k" * 5000, "value": "1"}]
        self.assert_fails(self.client.start("steps", steps=steps), "INVALID_ARGUMENT")
        self.assertIsNone(self.client("get", key=self.name)["value"])

    def test_rerun_passes_the_last_token(self):
        source, target = self.short_counter("a"), self.short_counter("b")
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        reruns = 0
        for _ in range(10):
            calls = [client.transfer(source, target, pause_ms=200) for _ in range(4)]
            reruns += sum(int(it.result()["runs"]) - 1 for it in calls)
            if reruns >= 3:
                break
        self.assertGreaterEqual(reruns, 3)
        # The token of a request that ended in a conflict is sent once more, in the next begin.
        self.assertGreaterEqual(sum(count > 1 for count in tokens_sent(proxy).values()), reruns)


def tokens_sent(proxy):
    return collections.Counter(re.findall(rb"(?:t\d\.\w{8}\.[\w-]+~?)+", bytes(proxy.requests)))
