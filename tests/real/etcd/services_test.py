"""What the differential test cannot draw: waiting, expiry, large data, cluster services and malformed requests."""

import concurrent.futures
import contextlib
import json
import time
import unittest

from etcd_client import METHODS, ROOT, Gateway, Grpc, Refused, campaign, etcd, prefix
from etcd_fixture import BIN, EtcdTest, pawl_only

NO_LEASE = "etcdserver: requested lease not found"
SERVED = {"Status", "MemberList", "Authenticate", "Alarm", "Defragment", "Snapshot"} | {
    name for name, method in METHODS.items()
    if method.path.split("/")[1].split(".")[1] in ("KV", "Watch", "Lease", "Lock", "Election")}


class OnThreeNodes(EtcdTest):
    """`grpc` and `gateway` are connected to the two followers."""

    @classmethod
    def setUpClass(cls):
        cls.servers = cls.enterClassContext(etcd.running(BIN, 3))
        cls.leader = cls.servers.leader()

    def setUp(self):
        self.grpc = self.enterContext(Grpc(self.servers.addresses[self.leader - 1]))
        self.gateway = self.enterContext(Gateway(self.servers.addresses[self.leader - 2]))
        self.clients = [self.grpc, self.gateway]
        self.key = self._testMethodName.encode()
        self.below = prefix(self.key + b"/")

    def lease(self, ttl=600):
        return self.grpc.LeaseGrant(TTL=ttl).ID

    def wait_for_keys(self, count):
        campaign.wait_for(lambda: self.grpc.Range(**self.below).count == count, f"there were not {count} keys", 20)

    def fill(self, count, value, batch=128, lease=0):
        keys = [b"%s/%05d" % (self.key, i) for i in range(count)]
        for first in range(0, count, batch):
            self.grpc.Txn(success=[{"request_put": {"key": key, "value": value, "lease": lease}}
                                   for key in keys[first:first + batch]])
        return keys


class Quick(OnThreeNodes):
    def test_lock_is_granted_in_order(self):
        for client in self.clients:
            leases = [self.lease() for _ in range(4)]
            calls = []
            for lease in leases:
                calls.append(client.open("Lock", name=self.key, lease=lease))
                self.wait_for_keys(len(calls))
            held = calls[0].read()
            self.assertEqual(held.key, b"%s/%x" % (self.key, leases[0]))
            self.assertEqual(client.Lock(name=self.key, lease=leases[0]).key, held.key)
            calls[1].close()
            self.wait_for_keys(3)
            released = client.Unlock(key=held.key).header.revision
            self.assertGreaterEqual(calls[2].read().header.revision, released)
            released = client.LeaseRevoke(ID=leases[2]).header.revision
            held = calls[3].read()
            self.assertGreaterEqual(held.header.revision, released)
            client.Unlock(key=held.key)
            self.refused("UNKNOWN", NO_LEASE, client.Lock, name=self.key, lease=leases[2])

    def test_lock_excludes(self):
        def increment(client):
            lease = self.lease()
            for _ in range(5):
                held = client.Lock(name=self.key, lease=lease)
                client.Put(key=self.key, value=client.Range(key=self.key).kvs[0].value + b"x")
                client.Unlock(key=held.key)

        self.grpc.Put(key=self.key)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(increment, self.clients * 2))
        self.assertEqual(self.grpc.Range(key=self.key).kvs[0].value, b"x" * 20)

    def test_lock_without_a_lease_gets_one(self):
        held = self.grpc.Lock(name=self.key)
        self.assertEqual(self.grpc.LeaseTimeToLive(ID=self.grpc.Range(key=held.key).kvs[0].lease).grantedTTL, 60)

    @pawl_only
    def test_waiter_that_lost_its_lease_fails(self):
        for method in "Lock", "Campaign":
            first, second = self.lease(), self.lease()
            self.grpc.open(method, name=self.key, lease=first).read()
            waiter = self.grpc.open(method, name=self.key, lease=second)
            self.wait_for_keys(2)
            self.grpc.LeaseRevoke(ID=second)
            self.grpc.LeaseRevoke(ID=first)
            self.refused("UNKNOWN", None, waiter.read)

    def test_election(self):
        for client in self.clients:
            self.refused("UNKNOWN", "election: no leader", client.Leader, name=self.key)
            observer = client.open("Observe", name=self.key)
            lease = self.lease()
            ann = client.Campaign(name=self.key, lease=lease, value=b"ann").leader
            kv = observer.read().kv
            self.assertEqual((ann.name, ann.key, ann.rev, ann.lease, b"ann"),
                             (self.key, kv.key, kv.create_revision, lease, kv.value))
            rival = client.open("Campaign", name=self.key, lease=self.lease(), value=b"bob")
            self.wait_for_keys(2)
            client.Proclaim(leader=ann, value=b"second")
            self.assertEqual(client.Campaign(name=self.key, lease=lease, value=b"third").leader, ann)
            self.assertEqual([observer.read().kv.value for _ in range(2)], [b"second", b"third"])
            client.Resign(leader={"name": ann.name, "key": ann.key, "rev": ann.rev + 1, "lease": lease})
            self.assertEqual(client.Leader(name=self.key).kv.value, b"third")
            client.Resign(leader=ann)
            bob = rival.read().leader
            self.assertEqual(observer.read().kv.key, bob.key)
            self.refused("UNKNOWN", "election: not leader", client.Proclaim, leader=ann, value=b"late")
            for call in client.Proclaim, client.Resign:
                self.refused("UNKNOWN", '"leader" field must be provided', call)
            client.Resign(leader=bob)

    def test_lease_expires_unless_kept_alive(self):
        kept = self.lease(2)
        started = time.monotonic()
        dropped = self.lease(2)
        self.grpc.Put(key=self.key, lease=kept)
        keys = self.fill(3, b"v", lease=dropped)
        watch = self.watch(self.gateway, prev_kv=True, filters=["NOPUT"], **self.below)
        keeper = self.grpc.open("LeaseKeepAlive", ID=kept)
        while self.grpc.Range(**self.below).count:
            self.assertEqual(keeper.read().TTL, 2)
            time.sleep(0.1)
            keeper.send(ID=kept)
        self.assertGreaterEqual(time.monotonic() - started, 2)
        self.assertEqual([(event.kv.key, event.prev_kv.lease) for event in watch.read().events],
                         [(key, dropped) for key in keys])
        self.assertEqual(self.grpc.LeaseTimeToLive(ID=kept, keys=True).keys, [self.key])
        self.assertEqual((self.grpc.LeaseTimeToLive(ID=dropped).TTL, self.grpc.LeaseKeepAlive(ID=dropped).TTL), (-1, 0))
        self.refused("NOT_FOUND", NO_LEASE, self.grpc.Put, key=self.key, lease=dropped)
        self.grpc.LeaseRevoke(ID=kept)

    def test_short_ttls_are_raised(self):
        self.assertEqual([self.grpc.LeaseGrant(TTL=ttl).TTL for ttl in (-1, 0, 1)], [2, 2, 2])

    def test_many_keys(self):
        lease = self.lease()
        keys = self.fill(10_500, b"v", lease=lease)
        first = self.grpc.Range(limit=10_001, **self.below)
        self.assertEqual((len(first.kvs), first.count, first.more), (10_001, len(keys), True))
        self.assertEqual(self.grpc.Range(limit=1, sort_order="DESCEND", **self.below).kvs[0].key, keys[-1])
        self.assertEqual(self.grpc.Range(min_mod_revision=first.header.revision, **self.below).kvs[-1].key, keys[-1])
        self.assertEqual(len(self.grpc.LeaseTimeToLive(ID=lease, keys=True).keys), len(keys))
        watch = self.watch(self.grpc, **self.below)
        self.grpc.LeaseRevoke(ID=lease)
        self.assertTrue([event.kv.key for event in watch.read().events] == keys)
        rest = self.grpc.Range(**self.below | {"key": first.kvs[-1].key + b"\0"}, revision=first.header.revision)
        self.assertTrue([kv.key for kv in (*first.kvs, *rest.kvs)] == keys)

    def test_large_responses(self):
        value = bytes(range(256)) * 4000
        expected = [(key, value) for key in self.fill(5, value, batch=1)]
        whole, fragmented = (self.watch(self.grpc, prev_kv=True, fragment=on, **self.below) for on in (False, True))
        txn = self.grpc.Txn(success=[{"request_range": self.below}, {"request_put": {"key": self.key}}])
        results = [txn.responses[0].response_range.kvs, *(client.Range(**self.below).kvs for client in self.clients),
                   self.grpc.DeleteRange(prev_kv=True, **self.below).prev_kvs,
                   [event.prev_kv for event in whole.read().events]]
        fragments = [fragmented.read()]
        while fragments[-1].fragment:
            fragments.append(fragmented.read())
        self.assertLess(max(fragment.ByteSize() for fragment in fragments), 2**21)
        results.append([event.prev_kv for fragment in fragments for event in fragment.events])
        self.assertEqual([[(kv.key, kv.value) for kv in kvs] == expected for kvs in results], [True] * 6)

    def test_concurrent_txns_are_atomic(self):
        def add(client):
            """A nested comparison and ignore_value both depend on the stored key."""
            added = 0
            for _ in range(15):
                client.Put(key=self.key, ignore_value=True)
                seen = client.Range(key=self.key).kvs[0].value
                swap = {"compare": [{"key": self.key, "target": "VALUE", "value": seen}],
                        "success": [{"request_put": {"key": self.key, "value": seen + b"x", "ignore_lease": True}}]}
                added += client.Txn(success=[{"request_txn": swap}]).responses[0].response_txn.succeeded
            return added

        self.grpc.Put(key=self.key)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            added = sum(pool.map(add, self.clients * 2))
        kv = self.grpc.Range(key=self.key).kvs[0]
        self.assertEqual((len(kv.value), kv.version), (added, 61 + added))

    @pawl_only
    def test_deletion_at_the_compaction_revision_is_delivered(self):
        self.grpc.Put(key=self.key)
        revision = self.grpc.DeleteRange(key=self.key).header.revision
        self.grpc.Compact(revision=revision, physical=True)
        event, = self.watch(self.grpc, key=self.key, start_revision=revision).read().events
        self.assertEqual((event.type, event.kv.mod_revision), (event.DELETE, revision))

    @pawl_only
    def test_progress_follows_the_events(self):
        start = self.grpc.Put(key=self.key).header.revision
        self.fill(1500, b"v")
        watch = self.grpc.open("Watch", create_request=self.below | {"start_revision": start})
        watch.send(progress_request={})
        count = 0
        while (response := watch.read()).watch_id != -1:
            count += len(response.events)
        self.assertEqual(count, 1500)

    @pawl_only
    def test_no_progress_before_the_start_revision(self):
        for ahead in 1, 3:
            start = self.grpc.Put(key=self.key).header.revision + ahead
            watch = self.watch(self.grpc, key=self.key, start_revision=start)
            watch.send(progress_request={})
            # Requests are handled in order, so this response comes after any to the last one.
            watch.send(create_request={"key": b"a", "range_end": b"a"})
            self.assertTrue(watch.read().created)
            for _ in range(ahead):
                self.grpc.Put(key=self.key)
            self.assertEqual([event.kv.mod_revision for event in watch.read().events], [start])

    def test_half_close(self):
        watch, keeper = self.watch(self.grpc, key=self.key), self.grpc.open("LeaseKeepAlive", ID=self.lease())
        watch.half_close()
        keeper.half_close()
        self.assertEqual([response.TTL for response in keeper.responses], [600])
        self.grpc.Put(key=self.key)
        self.assertEqual(len(watch.read().events), 1)

    def test_status_and_members(self):
        revision = self.grpc.Put(key=self.key).header.revision
        self.servers.wait_until_serving()
        clients = [self.enterContext(Grpc(address)) for address in self.servers.addresses]
        headers = [client.Status().header for client in clients]
        for client in self.clients:
            campaign.wait_for(lambda: client.Status().leader == headers[self.servers.leader()].member_id,
                              "Status did not name the leader", 10)
            status, members = client.Status(), client.MemberList().members
            self.assertEqual({header.cluster_id for header in headers}, {status.header.cluster_id})
            self.assertEqual((status.header.revision, status.errors, status.isLearner), (revision, [], False))
            self.assertTrue(status.dbSize and status.raftIndex and status.raftTerm and status.raftAppliedIndex, status)
            self.assertEqual({member.ID: member.clientURLs for member in members},
                             {header.member_id: [f"http://{address}"]
                              for header, address in zip(headers, self.servers.addresses)})
            self.assertTrue(all(member.name and member.peerURLs for member in members), members)
            self.assertFalse(client.Alarm().alarms)
        self.assertEqual(json.loads(self.gateway.raw("GET", "/version")[1])["etcdserver"], status.version)
        self.assertEqual(json.loads(self.gateway.raw("GET", "/health")[1])["health"], "true")

    def test_authenticate_without_access_control(self):
        for client in self.clients:
            self.refused("FAILED_PRECONDITION", "etcdserver: authentication is not enabled",
                         client.Authenticate, name="root", password="password")

    @pawl_only
    def test_other_methods_are_unimplemented(self):
        for method in METHODS.keys() - SERVED:
            for client in self.clients:
                with self.subTest(method=method, client=type(client)):
                    self.refused("UNIMPLEMENTED", None, getattr(client, method))
        for path in "/etcdserverpb.KV/RangeStream", "/pawl.v1.Sequencer/List":
            self.refused("UNIMPLEMENTED", None, self.grpc.raw, path, b"")
        self.refused("UNIMPLEMENTED", None, self.grpc.Alarm, action="ACTIVATE", alarm="NOSPACE")

    @pawl_only
    def test_manual_names_the_unimplemented_methods(self):
        page = (ROOT / "docs/reference/etcd.md").read_text()
        self.assertEqual([], [name for name in METHODS.keys() - SERVED if f"`{name}`" not in page])

    def test_bad_requests_change_nothing(self):
        before = self.grpc.Put(key=self.key).header.revision
        for client in self.clients:
            self.refused("INVALID_ARGUMENT", "etcdserver: request is too large",
                         client.Put, key=self.key, value=bytes(1536 * 1024 + 1))
        self.refused("RESOURCE_EXHAUSTED", None, self.grpc.Put, key=self.key, value=bytes(5 << 20))
        for name in SERVED:
            with self.subTest(name), self.assertRaisesRegex(Refused, "INTERNAL|INVALID_ARGUMENT"):
                self.grpc.raw(METHODS[name].path, b"\x0a\x7fshort")
        for body in (b"", b"{", b"[]", b"\xff", b'{"key": "!"}', b'{"key": 1}', b'{"key": "YQ==", "lease": "x"}',
                     b'{"key": "YQ==", "lease": 99999999999999999999}', b'{"key":' + b"[" * 100_000):
            with self.subTest(body[:50]):
                status, text = self.gateway.raw("POST", "/v3/kv/put", body)
                self.assertEqual((status, json.loads(text)["code"]), (400, 3))
        nested = b'{"success": [{"request_txn":' * 200 + b"{}" + b"}]}" * 200
        self.assertEqual(self.gateway.raw("POST", "/v3/kv/txn", nested)[0], 400)
        self.assertEqual(self.gateway.raw("POST", "/v3/nothing", b"{}")[0], 404)
        self.assertEqual(self.gateway.raw("GET", "/v3/kv/put")[0], 405)
        self.assertEqual(self.grpc.Range(key=self.key).header.revision, before)

    @pawl_only
    def test_requests_that_crash_etcd(self):
        self.refused("INVALID_ARGUMENT", "etcdserver: invalid sort option", self.grpc.Range, key=b"a", sort_target=9)
        self.grpc.Put(key=b"\xff")
        with contextlib.suppress(Refused):
            self.grpc.Txn(success=[{"request_delete_range": {"key": b"\xff", "range_end": b"\0"}},
                                   {"request_put": {"key": b"\xff", "ignore_value": True}}])
        self.assertEqual(self.grpc.Range(key=b"\xff").count, 1)

    def test_gateway_spellings(self):
        self.grpc.Put(key=b"a", value=b"v")
        body = b'{"key": "YQ==", "keysOnly": true, "limit": 1, "sort_order": 2, "range_end": null, "other": {}}'
        for version in "v3", "v3beta":
            kv, = json.loads(self.gateway.raw("POST", f"/{version}/kv/range", body)[1])["kvs"]
            self.assertEqual((kv["key"], kv.get("value")), ("YQ==", None))
        body = b'{"ID": %d}' % self.lease()
        self.assertEqual(self.gateway.raw("POST", "/v3/lease/keepalive", body + b"\n" + body)[1].count(b'"600"'), 2)
        for route in "timetolive", "leases", "revoke":
            self.assertEqual(self.gateway.raw("POST", f"/v3/kv/lease/{route}", body)[0], 200)


class Faults(OnThreeNodes):
    def setUp(self):
        self.leader = self.servers.leader()
        super().setUp()

    def restart(self, *members):
        for member in members:
            self.servers.start(member)
        self.servers.wait_until_serving()

    def test_waiters_and_leases_survive_a_failover(self):
        self.grpc.Lock(name=self.key, lease=self.lease(4))
        lease = self.lease()
        waiter = self.gateway.open("Lock", name=self.key, lease=lease)
        self.wait_for_keys(2)
        watch = self.watch(self.grpc, **self.below)
        self.servers.kill(self.leader)
        self.addCleanup(self.restart, self.leader)
        self.assertEqual([event.type for event in watch.read().events], [1])
        self.assertEqual([waiter.read().key], self.grpc.LeaseTimeToLive(ID=lease, keys=True).keys)

    def test_streams_that_require_a_leader_end_without_one(self):
        self.grpc.metadata = [("hasleader", "true")]
        watch = self.watch(self.grpc, key=self.key)
        self.grpc.metadata = []
        patient = self.watch(self.grpc, key=self.key)
        others = self.leader, (self.leader - 2) % 3
        for member in others:
            self.servers.kill(member)
        try:
            self.refused("UNAVAILABLE", "etcdserver: no leader", watch.read)
            with Gateway(self.servers.addresses[self.leader - 1]) as survivor:
                self.assertEqual(survivor.raw("GET", "/health")[0], 503)
        finally:
            self.restart(*others)
        revision = self.grpc.Put(key=self.key).header.revision
        self.assertEqual(patient.read().events[0].kv.mod_revision, revision)

    def test_restart_keeps_history_and_leases(self):
        lease = self.lease()
        revisions = [self.grpc.Put(key=self.key, lease=lease).header.revision for _ in range(3)]
        self.grpc.Compact(revision=revisions[1])
        for member in range(3):
            self.servers.kill(member)
        self.restart(0, 1, 2)
        self.refused("OUT_OF_RANGE", None, self.gateway.Range, key=self.key, revision=revisions[0])
        self.assertEqual(self.gateway.Range(key=self.key, revision=revisions[1]).kvs[0].version, 2)
        found = self.gateway.LeaseTimeToLive(ID=lease, keys=True)
        self.assertEqual((found.grantedTTL, found.keys), (600, [self.key]))


if __name__ == "__main__":
    unittest.main()
