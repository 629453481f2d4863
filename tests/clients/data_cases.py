"""Sequences, the allocator, keys, transactions, scripts and watches."""

import itertools

from case import Case
from drivers import wait_for
from proxy import Fault

INT64_MAX = 2**63 - 1


class Sequences(Case):
    def test_sequence_is_exact_to_64_bits(self):
        name = self.sequence(initial=INT64_MAX - 4)
        self.assertEqual(self.client.number("next", name=name), INT64_MAX - 3)
        self.assertEqual(self.client("reserve", name=name, count=3),
                         {"first": str(INT64_MAX - 2), "last": str(INT64_MAX)})
        self.assertEqual(self.client.number("current", name=name), INT64_MAX)
        self.assert_fails(self.client.start("next", name=name), "EXHAUSTED")

    def test_refusals_are_typed(self):
        self.assert_fails(self.client.start("next", name=self.name), "NOT_FOUND")
        name = self.sequence()
        self.assert_fails(self.client.start("create", name=name, increment="2"), "ALREADY_EXISTS")
        self.assert_fails(self.client.start("set", key="k" * 5000, value=""), "INVALID_ARGUMENT")

    def test_own_idempotency_key(self):
        name = self.sequence()
        self.assertEqual([self.client.number("next", name=name, idempotency_key=name + it) for it in "aba"], [1, 2, 1])

    def test_allocator_is_shared(self):
        name = self.sequence(initial=-2**62, increment=-3)
        calls = [self.client.start("allocate", name=name, block=50, count=100) for _ in range(4)]
        taken = [[int(value) for value in call.result()["values"]] for call in calls]
        self.assertEqual(taken, [sorted(it, reverse=True) for it in taken])
        self.assertCountEqual(itertools.chain(*taken), [-2**62 - 3 * i for i in range(1, 401)])

    def test_allocator_prefetches(self):
        name = self.sequence()
        self.client("allocate", name=name, block=100, count=99)
        wait_for(lambda: self.client.number("current", name=name) == 200, "the second block was not reserved")

    def test_allocator_reaches_the_end(self):
        name = self.sequence(initial=INT64_MAX - 25)
        self.assertEqual(self.client("allocate", name=name, block=10, count=25)["values"],
                         [str(it) for it in range(INT64_MAX - 24, INT64_MAX + 1)])
        self.assert_fails(self.client.start("allocate", name=name, block=10, count=1), "EXHAUSTED")

    def test_allocator_recovers_from_an_error(self):
        self.assert_fails(self.client.start("allocate", name=self.name, block=10, count=1), "NOT_FOUND")
        self.assertEqual(self.client("allocate", name=self.sequence(), block=10, count=2)["values"], ["1", "2"])


class Keys(Case):
    def test_keys_keep_their_text(self):
        texts = ["", "/../a//b/.", ":exists", " +%2F?x=1&y#z", "\"\\\n", "gr\u00fc\u00df \U0001f512"]
        items = sorted([self.name + text, text] for text in texts)
        for key, value in items:
            revision = self.client("set", key=key, value=value)["revision"]
            self.assertEqual(self.client("get", key=key), {"value": value, "revision": revision})
        self.assertEqual(self.client("scan", prefix=self.name, page=1)["items"], items)
        for _ in range(2):
            self.client("delete", key=self.name)
            self.assertIsNone(self.client("get", key=self.name)["value"])

    def test_increment_is_exact_to_64_bits(self):
        self.assertEqual(self.client.number("increment", key=self.name, delta=str(-INT64_MAX)), -INT64_MAX)

    def test_scan_keeps_its_snapshot(self):
        keys = [self.counter(it) for it in "abc"]
        proxy, client = self.proxied()
        proxy.faults = itertools.chain([None] * 2, itertools.repeat(Fault.CUT))
        scan = client.start("scan", prefix=self.name, page=1)
        wait_for(lambda: proxy.dropped, "the scan did not request a last page")
        self.client("set", key=keys[-1], value="1")
        proxy.faults = iter(())
        self.assertEqual(scan.result()["items"], [[key, "0"] for key in keys])

    def test_transaction_branches(self):
        key = self.counter("a")
        self.assertEqual([self.client("swap", key=key, expected="0", value=it)["swapped"] for it in "12"],
                         [True, False])
        self.assertEqual(self.client.number("get", key=key), 1)

    def test_transaction_reruns_after_a_conflict(self):
        source, target = self.counter("a"), self.counter("b")
        results = []
        while all(int(it["runs"]) == 1 for it in results):
            self.assertLess(len(results), 30, "no transaction ran twice")
            calls = [self.client.transfer(source, target, pause_ms=200) for _ in range(3)]
            results += [call.result() for call in calls]
        self.assertCountEqual([int(it["value"]) for it in results], range(1, len(results) + 1))
        self.assertEqual(self.client.number("get", key=source), -len(results))

    def test_script_values_and_errors(self):
        key = self.counter("a")
        self.assertEqual(self.client("script", source="return {KEYS[1], {-7, ARGV[1]}, {}}", keys=[key], args=["x"]),
                         {"value": [key, ["-7", "x"], []]})
        self.assertIsNone(self.client("script", source="return nil", keys=[], args=[])["value"])
        failing = "redis.call('set', KEYS[1], 1) error('no')"
        self.assert_fails(self.client.start("script", source=failing, keys=[key], args=[]), "SCRIPT_FAILED")
        self.assertEqual(self.client.number("get", key=key), 0)

    def test_script_uses_the_keys_of_its_scope(self):
        key = self.counter("a")
        add = {"source": "return redis.call('incrby', KEYS[1], 5)", "keys": [key], "args": []}
        for scope in {"space": "scripted"}, {"ephemeral": True}, {"space": "scripted", "ephemeral": True}:
            self.assertEqual([self.client("script", **add, **scope)["value"] for _ in range(2)], ["5", "10"])
        self.assertEqual(self.client.number("get", key=key), 0)


class Watches(Case):
    def test_ephemeral_watch_reports_the_loss_of_earlier_keys(self):
        key = "{" + self.name + "}k"
        watch = self.client.start("watch", prefix=key, after="0", ephemeral=True, timeout_ms=None)
        self.client("set", key=key, value="persistent")
        self.client("script", source="redis.call('set', KEYS[1], 'v')", keys=[key], args=[], ephemeral=True)
        wait_for(lambda: any("value" in it for it in watch.events) or watch.done() and watch.result(), "missing event")
        # An election on a busy machine is another loss.
        *losses, written = watch.events
        self.assertEqual((losses, written["value"]), ([{"lost": True}] * max(len(losses), 1), "v"))

    def check_resumption(self, fault):
        proxy, client = self.proxied(attempt_timeout_ms=1000)
        watch = client.watch(self.name, self.client("set", key=self.name, value="before")["revision"])
        expected = []
        for value in "a", "", "c":
            revision = self.client("set", key=self.name, value=value)["revision"]
            expected.append({"key": self.name, "value": value, "revision": revision})
            wait_for(lambda: len(watch.events) >= len(expected) or watch.done() and watch.result(), "missing event")
            if not proxy.dropped:
                proxy.drop(fault)
        self.client("delete", key=self.name)
        wait_for(lambda: watch.events[-1]["value"] is None, "the deletion was not reported")
        self.assertEqual((watch.events[:-1], proxy.dropped), (expected, 1))
        client.cancel(watch)
        wait_for(watch.done, "the cancelled watch did not end")

    def test_watch_leaves_a_silent_node(self):
        self.check_resumption(Fault.SILENCE)

    def test_watch_resumes_after_a_cut(self):
        self.check_resumption(Fault.CUT)
