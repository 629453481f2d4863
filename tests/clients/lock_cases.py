"""The scoped lock: renewal, fencing, loss and the wait queue."""

import itertools
import queue

from case import Case
from drivers import TIMEOUT_MS, wait_for
from proxy import Fault

LEASE_MS = 3000


def token_of(lock):
    return int(lock.result()["token"])


class Locks(Case):
    def held(self, client, **fields):
        lock = client.lock(self.name, **fields)
        lock.result()
        return lock

    def break_lock(self, lock):
        self.servers.cluster.ask("unlock", self.name, "--token", str(token_of(lock))).check_returncode()

    def test_lock_renews_itself(self):
        lock = self.held(self.client, lease_ms=LEASE_MS)
        self.assert_fails(self.client.lock(self.name, wait_ms=0), "LOCK_HELD")
        self.assert_fails(self.client.lock(self.name, wait_ms=2 * LEASE_MS), "LOCK_HELD")
        self.client("set", key=self.name + "data", value="1", guard=lock.request["handle"])
        self.assertEqual(lock.events, [])
        self.client.unlock(lock)
        self.assertGreater(token_of(self.client.lock(self.name)), token_of(lock))

    def test_in_memory_lock_is_separate_and_renews_itself(self):
        lock = self.held(self.client, lease_ms=LEASE_MS, in_memory=True)
        self.held(self.client, wait_ms=0)
        self.assert_fails(self.client.lock(self.name, LEASE_MS, wait_ms=2 * LEASE_MS, in_memory=True), "LOCK_HELD")
        self.assertEqual(lock.events, [])
        self.client.unlock(lock)
        self.assertGreater(token_of(self.client.lock(self.name, LEASE_MS, wait_ms=0, in_memory=True)), token_of(lock))

    def test_loss_is_signalled_before_the_next_grant(self):
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        lock = self.held(client, lease_ms=LEASE_MS)
        successor = self.client.lock(self.name)
        events_at_grant = queue.Queue()
        successor.add_done_callback(lambda _: events_at_grant.put(list(lock.events)))
        proxy.silence_all()
        self.assertGreater(token_of(successor), token_of(lock))
        self.assertEqual(events_at_grant.get(), [{"lost": True}])

    def test_broken_lock_is_lost_and_fenced(self):
        key = self.counter("data")
        lock = self.held(self.client, lease_ms=2 * LEASE_MS)
        self.break_lock(lock)
        self.assert_fails(self.client.start("set", key=key, value="1", guard=lock.request["handle"]), "FENCED")
        wait_for(lambda: lock.events, "the loss was not signalled")
        self.assertEqual(self.client.number("get", key=key), 0)

    def test_renewal_leaves_a_silent_node(self):
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        lock = self.held(client, lease_ms=2 * LEASE_MS)
        proxy.drop(Fault.SILENCE)
        self.assert_fails(self.client.lock(self.name, wait_ms=2 * LEASE_MS), "LOCK_HELD")
        self.assertEqual((lock.events, proxy.dropped), ([], 1))

    def test_applied_write_is_not_fenced_on_retry(self):
        key = self.counter("data")
        proxy, client = self.proxied()
        lock = self.held(client)
        proxy.faults = itertools.repeat(Fault.CUT)
        write = client.start("set", key=key, value="1", guard=lock.request["handle"])
        wait_for(lambda: self.client.number("get", key=key) == 1, "the write was not applied")
        self.break_lock(lock)
        proxy.heal()
        self.assertEqual(write.result()["revision"], self.client("get", key=key)["revision"])

    def test_election_is_followed(self):
        proxy, client = self.proxied()
        observer = client.start("observe", name=self.name, timeout_ms=None)
        expected = []

        def sees(owner, lock):
            expected.append({"owner": owner, "token": lock and lock.result()["token"]})
            wait_for(lambda: len(observer.events) >= len(expected) or observer.done() and observer.result(),
                     f"the leader {owner} was not reported")

        sees(None, None)
        first = self.held(self.client, owner="a")
        sees("a", first)
        proxy.drop(Fault.CUT)
        self.client("proclaim", handle=first.request["handle"], owner="a:8080")
        sees("a:8080", first)
        second = self.client.lock(self.name, owner="b")
        self.wait_for_waiters(1)
        self.client.unlock(first)
        sees("b", second)
        self.client.unlock(second)
        sees(None, None)
        self.assertEqual((observer.events, proxy.dropped), (expected, 1))
        client.cancel(observer)
        wait_for(observer.done, "the cancelled observer did not end")

    def test_lock_owns_keys(self):
        lock, key = self.client.lock(self.name + "/lock"), self.name + "/member"
        lock.result()
        self.client("set", key=key, value="1", session=lock.request["handle"])
        self.assertEqual(self.client.number("get", key=key), 1)
        self.client.unlock(lock)
        self.assertIsNone(self.client("get", key=key)["value"])

    def test_lock_survives_lost_responses(self):
        proxy, client = self.proxied()
        for wait_ms in 0, TIMEOUT_MS, 0:
            proxy.drop(Fault.CUT)
            lock = self.held(client, wait_ms=wait_ms)
            proxy.drop(Fault.CUT)
            client.unlock(lock)
        self.assertEqual(proxy.dropped, 6)

    def test_cancelled_waiter_leaves_the_queue(self):
        lock = self.held(self.client)
        waiter = self.client.lock(self.name, wait_ms=5 * TIMEOUT_MS, timeout_ms=5 * TIMEOUT_MS)
        self.wait_for_waiters(1)
        self.client.cancel(waiter)
        self.error_of(waiter)
        self.client.unlock(lock)
        self.held(self.client)

    def test_cancelled_acquire_releases_an_unseen_grant(self):
        proxy, client = self.proxied()
        proxy.drop(Fault.SILENCE)
        lock = client.lock(self.name)
        wait_for(lambda: proxy.dropped, "the node did not respond")
        client.cancel(lock)
        # On a slow machine, the retry can overtake the cancellation.
        if lock.exception(TIMEOUT_MS / 1000) is None:
            client.unlock(lock)
        self.held(self.client)

    def test_release_outlasts_an_outage(self):
        proxy, client = self.proxied(attempt_timeout_ms=TIMEOUT_MS)
        proxy.drop(Fault.SILENCE)
        lock = client.lock(self.name)
        wait_for(lambda: proxy.dropped, "the node did not respond")
        proxy.silence_all()
        client.cancel(lock)
        self.error_of(lock)
        proxy.heal()
        lock = self.held(client)
        # Only C++ releases in a destructor, which can neither wait for long nor report a failure.
        if self.driver.language == "cpp":
            proxy.reject()
            client.unlock(lock)
            proxy.heal()
            self.held(self.client)
