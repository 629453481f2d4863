"""Watches over gRPC and server-sent events."""

import collections
import unittest

import grpc

from api_fixture import ApiTest, b64, error_in, next_event, request
from fixture import wait_for


def take(watch, count):
    """Reads responses until there are `count` events. Returns them and the last cursor."""
    events = []
    while len(events) < count:
        reply = next(watch)
        events += reply.events
    return events, reply.cursor


def values_by_key(pairs):
    values = collections.defaultdict(list)
    for key, value in pairs:
        values[key].append(value)
    return values


class WatchTest(ApiTest):
    def watch(self, node=None, **fields):
        watch = self.rpc("Store/Watch", node, **fields)
        self.assertFalse(next(watch).events)
        return watch

    def put_all(self, prefix, numbers, padding=0):
        """Writes each number exactly once, to keys in several groups."""
        pairs = [(b"%s%d" % (prefix, number % 7), b"%d" % number + b" " * padding) for number in numbers]
        for number, (key, value) in zip(numbers, pairs):
            put = (f"PUT /v1/keys/{key.decode()}", value, {"Idempotency-Key": str(number)})
            wait_for(lambda: request(self.node, *put).status == 200, "the write fails")
        return pairs

    def assert_events(self, events, pairs):
        self.assertTrue(values_by_key((event.entry.key, event.entry.value) for event in events) == values_by_key(pairs),
                        [(event.entry.key, event.entry.value[:4]) for event in events])


class Watches(WatchTest):
    def test_selections(self):
        self.rest("PUT /v1/keys/sel/b", "earlier")
        cases = [({"key": b"sel/b"}, [b"sel/b"]), ({"prefix": b"sel/b"}, [b"sel/b", b"sel/bb"]),
                 ({"start": b"sel/a", "end": b"sel/bb"}, [b"sel/a", b"sel/b"]), ({"prefix": b"x{sel}"}, [b"x{sel}1"])]
        watches = [self.watch(**selection) for selection, _ in cases]
        steps = [{"set": {"key": key}} for key in (b"sel/a", b"sel/b", b"sel/bb", b"sel/c", b"x{sel}1")]
        revision = self.rpc("Store/Txn", steps=steps).result().results[0].write.revision
        for live, (selection, keys) in zip(watches, cases):
            for watch in (live, self.watch(**selection, from_revision=revision)):
                events, _ = take(watch, 1)
                self.assertEqual([event.entry.key for event in events], keys)
                self.assertFalse(any(event.HasField("previous") for event in events))

    def test_read_then_watch_misses_nothing(self):
        self.put_all(b"gap", range(7))
        revision = int(self.rest("GET /v1/keys?prefix=gap")["revision"])
        pairs = self.put_all(b"gap", range(7, 20))
        watch = self.watch(prefix=b"gap", from_revision=revision + 1)
        pairs += self.put_all(b"gap", range(20, 40))
        self.assert_events(take(watch, len(pairs))[0], pairs)

    def test_last_event_id_resumes_on_another_node(self):
        route = "GET /v1/watch?space=sse&from_revision=1&with_previous"
        self.rest("PUT /v1/keys/k?space=sse", "v")
        stream = self.stream(route)
        self.assertEqual(next_event(stream)["data"]["events"], [])
        cursor = next_event(stream)["id"]
        self.rest("DELETE /v1/keys/k?space=sse")
        stream = self.stream(route, headers={"Last-Event-ID": cursor}, node=self.cluster.nodes[0])
        self.assertEqual(next_event(stream)["id"], cursor)
        (event,) = next_event(stream)["data"]["events"]
        self.assertEqual((event["deleted"], event["previous"]["value"]), (True, b64(b"v")))
        self.rest("GET /v1/watch", space="other", cursor=cursor, status=400)
        for damaged in (cursor[:-1], cursor + "0", cursor[0] + "9" + cursor[2:]):
            self.rest("GET /v1/watch", space="sse", cursor=damaged, status=400)

    def test_compacted_and_future_starts(self):
        future = self.watch(space="old", from_revision=4)
        for method in ("PUT", "PUT", "DELETE"):
            self.rest(f"{method} /v1/keys/k?space=old")
        self.assertTrue(take(future, 1)[0][0].deleted)
        self.rest("POST /v1/space:compact?space=old&revision=4")
        self.rest("GET /v1/watch?space=old&from_revision=3", status=410, code="COMPACTED")
        error, code = error_in(self.rpc("Store/Watch", space="old", from_revision=3))
        self.assertEqual((code, error.revision), ("COMPACTED", 4))
        self.assertTrue(take(self.watch(space="old", from_revision=4), 1)[0][0].deleted)

    def test_a_slow_watcher_delays_nobody_and_catches_up(self):
        slow, quick = self.watch(prefix=b"slow"), self.watch(prefix=b"slow")
        pairs = self.put_all(b"slow", range(40), padding=300_000)
        for watch in (quick, slow):
            self.assert_events(take(watch, len(pairs))[0], pairs)

    def test_many_watchers_replay_large_values_through_a_follower(self):
        leader = self.cluster.leader_of("large", 60)
        follower = next(node for node in self.cluster.nodes if node is not leader)
        value = b"v" * 1_500_000
        self.rest("PUT /v1/keys/k?space=large", value)
        for watch in [self.rpc("Store/Watch", follower, space="large", from_revision=1) for _ in range(50)]:
            self.assert_events(take(watch, 1)[0], [(b"k", value)])


class StalledWatcher(WatchTest):
    node_count = 1
    flags = ["--unread-seconds", "1"]

    def test_it_is_disconnected(self):
        stalled = self.watch(prefix=b"k")
        self.put_all(b"k", range(8), padding=1_000_000)
        # An idle watcher's progress report takes longer than the timeout.
        self.assertFalse(next(self.watch(key=b"idle")).events)
        self.assertRaises(grpc.RpcError, take, stalled, 8)
        self.assertEqual(self.cluster.stop(), [])


class Failover(WatchTest):
    def test_leader_kill_and_shutdown(self):
        leader = self.cluster.leader_of("k0", 60)
        self.node, other = (node for node in self.cluster.nodes if node is not leader)
        surviving, interrupted = self.watch(prefix=b"k"), self.watch(leader, prefix=b"k")
        pairs = self.put_all(b"k", range(30))
        before, cursor = take(interrupted, 10)
        leader.kill()
        pairs += self.put_all(b"k", range(30, 60))
        resumed = self.watch(other, prefix=b"k", cursor=cursor)
        pairs += self.put_all(b"k", range(60, 70))
        self.assert_events(take(surviving, len(pairs))[0], pairs)
        self.assert_events(before + take(resumed, len(pairs) - len(before))[0], pairs)

        stream = self.stream("GET /v1/watch", node=other)
        self.stream("GET /v1/elections/boss:observe", node=other)
        other.process.terminate()
        self.assertRaises(grpc.RpcError, take, resumed, 1)
        self.assertEqual(error_in(resumed)[1], "SHUTTING_DOWN")
        self.assertIn(b'event: error\ndata: {"code":"SHUTTING_DOWN"', stream.read())
        self.assertEqual(other.process.wait(60), 0)

        # The last node has no quorum.
        self.assertRaises(grpc.RpcError, take, surviving, 1)
        self.assertEqual(error_in(surviving)[1], "NOT_LEADER")


if __name__ == "__main__":
    unittest.main()
