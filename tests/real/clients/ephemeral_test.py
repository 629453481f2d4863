"""Ephemeral keys and locks on real nodes, through REST, gRPC and the CLI."""

import http.client
import concurrent.futures
import json
import time
import unittest
import uuid

from api_fixture import ApiTest, b64, next_event, request
from fixture import nodes, wait_for

EPHEMERAL = {"ephemeral": "true"}


class EphemeralTest(ApiTest):
    @classmethod
    def prepare(cls, cluster):
        cls.http_ports = nodes.free_ports(len(cluster.nodes))
        for node, port in zip(cluster.nodes, cls.http_ports):
            node.command += ["--http", f"{nodes.LOOPBACK}:{port}"]

    def metrics(self, *prefixes):
        connection = http.client.HTTPConnection(nodes.LOOPBACK, self.http_ports[-1], timeout=30)
        self.addCleanup(connection.close)
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
        return [int(line.split()[-1]) for line in lines if line.startswith(prefixes)]

    def pawl(self, command, code=0):
        done = self.cluster.ask("--timeout", "40", *command.split())
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def put(self, key, value=b"v", **options):
        return self.rest(f"PUT /v1/keys/{key}", value, **EPHEMERAL, **options)

    def exists(self, key):
        return self.rpc("Store/Exists", key=key.encode(), ephemeral=True).result().exists


class OneNode(EphemeralTest):
    node_count = 1
    flags = ["--groups", "4", "--ephemeral-mb", "1"]

    def test_writes_add_nothing_to_the_log(self):
        counters = "pawl_group_applied_index", "pawl_requests_applied_total"
        self.put("quiet")
        before = self.metrics(*counters)
        [writes] = self.metrics("pawl_log_write_seconds_count")
        for _ in range(20):
            self.put("quiet", idempotency_key=str(uuid.uuid4()))
            token = json.loads(self.pawl("lock quiet --in-memory"))["token"]
            self.pawl(f"extend-lock quiet 5s --token {token} --in-memory")
            self.pawl(f"unlock quiet --token {token} --in-memory")
        self.put("quiet", ttl_ms=20)
        wait_for(lambda: not self.exists("quiet"), "the key did not expire")
        self.assertEqual(self.metrics(*counters), before)
        # Each group may still write a checkpoint of earlier entries.
        self.assertLessEqual(self.metrics("pawl_log_write_seconds_count")[0], writes + 8)
        self.rest("PUT /v1/keys/quiet", b"v")
        self.assertNotEqual(self.metrics(*counters), before)

    def test_operations_leave_the_persistent_key_alone(self):
        self.pawl("set k durable")
        revision = self.put("k", b"1", if_absent="true")["revision"]
        self.pawl(f"set k 4 --if-revision {revision} --ephemeral")
        self.pawl(f"set k 5 --if-revision {revision} --ephemeral", 1)
        self.pawl("append k 0 --ephemeral")
        self.assertEqual(*(self.pawl("increment k 2 --idempotency-key once --ephemeral") for _ in range(2)))
        self.pawl("extend k --ttl 1h --ephemeral")
        entry = self.rpc("Store/Get", key=b"k", ephemeral=True).result().entry
        self.assertEqual((entry.value, entry.ttl_ms > 0), (b"42", True))
        self.pawl("delete k --ephemeral")
        self.pawl("get k --ephemeral", 1)
        self.assertIn("durable", self.pawl("get k"))

    def test_scan_pages_over_all_groups(self):
        keys = [f"page{{{tag}}}{i:03}" for tag in "abcd" for i in range(260)]
        for at in range(0, len(keys), 260):
            steps = [{"set": {"key": key.encode(), "ephemeral": True}} for key in keys[at:at + 260]]
            self.rpc("Store/Txn", steps=steps).result()
        self.assertEqual([json.loads(it)["key"] for it in self.pawl("scan page --ephemeral").splitlines()], keys)
        self.assertEqual(self.pawl("scan page"), "")
        self.assertGreaterEqual(int(self.rest("GET /v1/space", **EPHEMERAL)["keys"]), len(keys))
        self.assertGreaterEqual(self.metrics("pawl_ephemeral_keys")[0], len(keys))
        for tag in "abcd":
            self.pawl(f"delete-range page{{{tag}}} --ephemeral")
        self.assertEqual(self.pawl("scan page --ephemeral"), "")

    def test_concurrent_scripts_limit_a_rate(self):
        source = """local count = tonumber(redis.call('get', KEYS[1]) or 0)
                    if count >= 30 then return 0 end
                    if redis.call('incr', KEYS[1]) == 1 then redis.call('expire', KEYS[1], 600) end
                    return 1"""
        for space in "", "limits":
            def attempt(_):
                body = {"source": source, "keys": [b64(b"rate")], "space": space, "ephemeral": True}
                return int(self.rest("POST /v1/scripts:run", body)["value"]["integer"])

            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                self.assertEqual(sum(pool.map(attempt, range(50))), 30)
            entry = self.rpc("Store/Get", key=b"rate", space=space, ephemeral=True).result().entry
            self.assertEqual((entry.value, entry.ttl_ms > 0), (b"30", True))
            self.assertFalse(self.rpc("Store/Exists", key=b"rate", space=space).result().exists)
        self.assertEqual(self.rpc("Store/Delete", key=b"rate", ephemeral=True).result().applied, True)

    def test_failed_transaction_changes_nothing(self):
        self.pawl("transact set t x --space s --ephemeral and increment t 1 --space s --ephemeral", 1)
        once = "transact if key t missing --space s --ephemeral then set t 1 --space s --ephemeral"
        self.pawl(once)
        self.pawl(once, 1)

    def test_memory_is_limited_and_freed(self):
        used = 'pawl_limit_used{limit="ephemeral_bytes"}'
        before = self.metrics(used)
        self.put("big", bytes(600_000), space="a")
        refused = request(self.node, "PUT /v1/keys/big", bytes(600_000), space="b", **EPHEMERAL)
        self.assertEqual(refused["code"], "QUOTA_EXCEEDED")
        self.pawl("extend big --ttl 50ms --space a --ephemeral")
        wait_for(lambda: self.metrics(used) == before, "the key and its space were not freed")

    def test_unsupported_requests_are_refused(self):
        for command, reason in {"get no --revision 2": "historical", "scan --as-of 2020-01-01T00:00:00Z": "historical",
                                "set no v --session no/lock": "session", "delete-range no": "one partition key",
                                "set no v --guard other:1": "one partition key",
                                "transact set no v and set no v": "cannot mix",
                                "transact if key no missing then set no v": "cannot mix",
                                "transact set no v --ephemeral and set other v": "one partition key",
                                "next-sequence no": "no option"}.items():
            done = self.cluster.ask(*command.split(), "--ephemeral")
            self.assertNotEqual(done.returncode, 0, command)
            self.assertIn(reason, done.stdout + done.stderr, command)
        self.assertIn("100 to 10000", self.pawl("lock no 11s --in-memory", 1))
        self.assertIn("session", self.pawl("lock no/a 1s --in-memory --guard no/b:1", 1))
        body = {"transaction": self.rest("POST /v1/transactions:begin", {})["transaction"],
                "steps": [{"set": {"key": b64(b"no"), "ephemeral": True}}]}
        self.assertIn(b"interactive", self.rest("POST /v1/transactions:execute", body, status=400).body)
        self.assertFalse(self.exists("no"))
        self.pawl("get no", 1)


class Failover(EphemeralTest):
    flags = ["--groups", "1"]

    def test_keys_are_lost_while_locks_and_revisions_continue(self):
        token = self.rpc("Locks/Acquire", name="job", lease_ms=600_000).result().lock.token
        create = f"set k v --if-absent --guard job:{token} --ephemeral"
        revisions = [json.loads(self.pawl(create))["revision"]]
        self.cluster.leader_of("k", 60).kill()
        revisions.append(json.loads(self.pawl(create))["revision"])
        self.cluster.kill()
        self.cluster.start()
        revisions.append(json.loads(self.pawl(create))["revision"])
        self.assertEqual(revisions, sorted(set(revisions)))
        self.pawl("lock job", 1)
        self.pawl(f"unlock job --token {token}")
        self.assertIn("not held", self.pawl(create, 1))
        self.assertGreater(json.loads(self.pawl("lock job"))["token"], token)
        self.assertIn("lock has no option --ephemeral", self.pawl("lock other --ephemeral", 64))


class LeaderLoss(EphemeralTest):
    flags = ["--groups", "1"]

    def test_watch_reports_the_loss_and_lock_waits_for_its_holder(self):
        leader = self.cluster.leader_of("k", 60)
        follower = next(it for it in self.cluster.nodes if it is not leader)
        watch = self.stream("GET /v1/watch", node=follower, key="k", **EPHEMERAL)

        def next_change():
            while not (events := next_event(watch)["data"].get("events")):
                pass
            return events[0]

        next_event(watch)
        self.put("k")
        self.assertEqual(next_change()["entry"]["value"], b64(b"v"))
        asked = time.monotonic()
        first = json.loads(self.pawl("lock job --in-memory"))["token"]
        self.pawl("get-lock job", 1)
        leader.kill()
        self.assertTrue(next_change()["lost"])
        self.pawl(f"extend-lock job 5s --token {first} --in-memory", 1)
        second = json.loads(self.pawl("lock job --in-memory --wait 60s"))["token"]
        self.assertGreater(second, first)
        self.assertGreater(time.monotonic() - asked, 10)


class Balancing(EphemeralTest):
    flags = ["--groups", "7"]

    def test_only_groups_without_keys_return_to_a_restarted_node(self):
        cluster = self.cluster
        wait_for(lambda: sorted(cluster.group_leaders()[1:]) == [1, 1, 2, 2, 3, 3], "leaders were not balanced")
        owner = cluster.leader_of("k", 60)
        owner.kill()
        # The election's winner may hand the group on while it is still empty, which can lose a first key.
        wait_for(lambda: '"existed":true' in self.pawl("set k v --ephemeral"), "the key did not stay")
        owner.start()
        wait_for(lambda: owner.id in cluster.group_leaders()[1:], "the other group did not return")
        self.pawl("delete k --ephemeral")
        wait_for(lambda: cluster.leader_of("k", 60) is owner, "the emptied group did not return")


if __name__ == "__main__":
    unittest.main()
