"""What interactive transactions send: batches, delayed writes and the token of a retry."""

import collections
import re
import zlib

from case import Case
from drivers import TIMEOUT_MS


class Transactions(Case):
    def setUp(self):
        super().setUp()
        self.prefix = f"{zlib.crc32(self.name.encode()):08x}."

    def short_counter(self, suffix):
        self.client("set", key=self.prefix + suffix, value="0")
        return self.prefix + suffix

    def test_steps_are_batched(self):
        keys = [self.short_counter(str(it)) for it in range(20)]
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        steps = [{"key": keys[0], "value": "new"}] + [{"key": key} for key in keys]
        self.assertEqual(client("steps", steps=steps, batch=True)["values"], ["new"] + ["0"] * 19)
        self.assertEqual(self.client("get", key=keys[0])["value"], "new")
        self.assertEqual(sum(tokens_sent(proxy).values()), 2, "one execute and one commit")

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
    """With short keys and values, only a token is such a long run of URL-safe base64."""
    return collections.Counter(re.findall(rb"[\w-]{60,}", bytes(proxy.requests)))
