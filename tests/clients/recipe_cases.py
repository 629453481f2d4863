"""The leader loop and the mirror of a prefix."""

import json
import time

from case import Case
from drivers import TIMEOUT_MS, wait_for
from secured_cases import ChangingToken

LEASE_MS = 3000


def wait_for_event(call, condition, otherwise):
    wait_for(lambda: call.events and condition(call.events[-1]) or call.done() and call.result(), otherwise)


class Recipes(Case):
    def lead(self, client, **fields):
        return client.start("lead", **{"name": self.name, "lease_ms": LEASE_MS, "timeout_ms": None, **fields})

    def next_term(self, loop, after=0):
        wait_for_event(loop, lambda it: int(it.get("leading", 0)) > after, "the loop did not lead")
        return max(int(it.get("leading", 0)) for it in loop.events)

    def is_free(self):
        return self.servers.cluster.ask("get-lock", self.name).returncode == 1

    def test_leader_campaigns_again_after_each_loss(self):
        proxy, client = self.proxied()
        loop = self.lead(client)
        first = self.next_term(loop)
        self.servers.cluster.ask("unlock", self.name, "--token", str(first))
        second = self.next_term(loop, first)
        proxy.reject()
        wait_for_event(loop, lambda it: "stopped" in it, "the work was not stopped")
        rival = self.client.lock(self.name)
        rival.result()
        proxy.heal()
        self.wait_for_waiters(1)
        self.client.unlock(rival)
        self.next_term(loop, second)
        client.cancel(loop)
        wait_for(loop.done, "the cancelled loop did not end")
        tokens = [it["leading"] for it in loop.events[::2]]
        self.assertEqual(loop.events, [{kind: it} for it in tokens for kind in ("leading", "stopped")])

    def test_leader_repeats_work_that_ended_unprotected(self):
        """No renewal is due, so only the release finds the lock broken."""
        loop = self.lead(self.client, lease_ms=5 * TIMEOUT_MS, until=self.name)
        first = self.next_term(loop)
        self.servers.cluster.ask("unlock", self.name, "--token", str(first)).check_returncode()
        self.client("set", key=self.name, value="done")
        loop.result()
        self.assertEqual([next(iter(it)) for it in loop.events], ["leading", "stopped"] * 2)
        self.assertTrue(self.is_free())

    def test_leader_loop_ends_at_a_lasting_error(self):
        self.assert_fails(self.lead(self.client, name="n" * 5000), "INVALID_ARGUMENT")
        node = self.servers.secured
        stranger = self.connect(self.driver.endpoints(node.cluster), ca=node.files["ca"], token="outdated",
                                attempt_timeout_ms=TIMEOUT_MS)
        self.assert_fails(self.lead(stranger), "UNAUTHENTICATED")
        self.assert_fails(stranger.start("mirror", prefix="app/", timeout_ms=None), "UNAUTHENTICATED")

    def test_standby_and_mirror_outlast_a_change_of_credentials(self):
        node, name = self.servers.secured, "app/" + self.name
        secret = ChangingToken(node, self.name)
        client = self.connect(self.driver.endpoints(node.cluster), **secret.login)
        token = str(json.loads(node.cluster.ask("lock", name, "1h").stdout)["token"])
        loop, mirror = self.lead(client, name=name), client.start("mirror", prefix=name, timeout_ms=None)
        wait_for_event(mirror, lambda it: it["items"] == [], "the mirror did not start")
        wait_for(lambda: len(node.cluster.ask("list-locks", name).stdout.splitlines()) > 1, "no waiter", interval=0.2)
        secret.revoke()
        for message in "campaign failed", "mirror interrupted":
            wait_for(lambda: any(message in it["message"] and name in it["message"] for it in self.driver.log),
                     f"the log lacks {message!r}")
        node.cluster.ask("set", name, "new").check_returncode()
        node.cluster.ask("unlock", name, "--token", token).check_returncode()
        secret.update_file()
        self.next_term(loop)
        wait_for_event(mirror, lambda it: it["items"] == [[name, "new"]], "the mirror missed the change")
        for call in loop, mirror:
            client.cancel(call)

    def test_mirror_lists_again_after_compaction(self):
        self.follow_through_a_compaction(self.driver.language)

    def test_mirror_tells_its_changes(self):
        self.follow_through_a_compaction(self.driver.language + ".changes", changes=True)

    def follow_through_a_compaction(self, space, **options):
        def pawl(*words):
            self.servers.cluster.ask(*words).check_returncode()

        def shows(**values):
            items = [[f"in/{key}", value] for key, value in values.items()]
            wait_for_event(mirror, lambda it: it["items"] == items, f"the mirror did not come to show {values}")

        def write(*steps):
            pawl("transact", *" and ".join(f"{it} --space {space}" for it in steps).split())

        write("set in/a 1", "set in/b 1", "set out 1")
        proxy, client = self.proxied()
        mirror = client.start("mirror", prefix="in/", space=space, timeout_ms=None, **options)
        shows(a="1", b="1")
        write("delete in/a", "set in/c 1", "set out 2")
        shows(b="1", c="1")
        proxy.reject()
        write("delete in/b", "set in/c 2")
        write("set in/d 1")
        pawl("compact", space, "--revision", "5")
        proxy.heal()
        shows(c="2", d="1")
        write("delete in/d")
        shows(c="2")
        self.assertEqual(len(mirror.events), 4, "a snapshot showed a part of a transaction or listing")
        self.assertTrue(any("mirror interrupted" in it["message"] and "compacted" in it["message"].lower()
                            for it in self.driver.log))
        client.cancel(mirror)
        wait_for(mirror.done, "the cancelled mirror did not end")

    def test_mirror_lists_again_in_another_cluster(self):
        """The second cluster's history has the cursor's position, but other changes."""
        def fill(cluster, *keys):
            for key in keys:
                # The second cluster's clock would refuse a dated idempotency key.
                cluster.ask("set", key, "1", "--space", self.driver.language + ".moved", "--idempotency-key",
                            self.name + key).check_returncode()

        def shows(*keys):
            wait_for_event(mirror, lambda it: it["items"] == [[key, "1"] for key in keys], f"the mirror lacks {keys}")

        [first], [second] = (self.driver.endpoints(it) for it in (self.servers.single, self.servers.behind))
        proxy, client = self.proxied([first, second])
        mirror = client.start("mirror", prefix="", space=self.driver.language + ".moved", timeout_ms=None)
        fill(self.servers.single, "old")
        shows("old")
        fill(self.servers.behind, "new-a", "new-b")
        proxy.silent = {first}
        shows("new-a", "new-b")
        client.cancel(mirror)

    def test_mirror_misses_no_write_during_its_listing(self):
        """The listing has two pages, and the keys are spread over all groups."""
        keys = [f"{self.name}{it:04}" for it in range(1100)]
        for part in keys[:550], keys[550:]:
            self.client("steps", steps=[{"key": key, "value": "0"} for key in part])
        mirror = self.client.start("mirror", prefix=self.name, timeout_ms=None)
        values = dict.fromkeys(keys, "0")
        for key in keys[::220]:
            values[key] = self.client("increment", key=key, delta="1")["value"]
            time.sleep(0.01)
        wait_for_event(mirror, lambda it: dict(it["items"]) == values, "the mirror missed a key or a write")
        self.client.cancel(mirror)
