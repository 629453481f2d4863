"""Every promise about a cluster that may lack writes, for both `pawld restore` and `pawld recover`."""

import json
import os
import shutil
import sys
import time

import support
from backup_test import BackupTest
from restore_procedure_test import etcd, serve_etcd
from support import ask, ask_once, flag, metric, wait_for, write

WRONG_CLOCK = support.BIN / "wrong_clock.so"
# What the old cluster did after the data was taken: the same command, the suspension that refuses it, and its error.
REPEATS = [
    ("next-sequence known", "sequences", "pawl resume sequence"),
    ("next-sequence unknown --create", "new-sequences", "new sequences are suspended"),
    ("set --space unknown k v", "new-spaces", "new spaces are suspended"),
    ("set jobs/j_ x --sequential", "sequential-keys", "sequential keys are suspended"),
    ("stream append events x", "streams", "appends are suspended"),
    ("lock unknown-lock 1s", "locks", "locks and leases are suspended"),
]


class DataLoss(BackupTest):
    def take_data(self, node):
        """Returns the arguments of both commands for the node's present data."""
        self.pawl(node, "backup", self.file)
        support.stop(node)
        copy = shutil.copytree(node.data, self.directory() / "copy")
        return {"restore": [self.file], "recover": ["--stale", copy]}

    def rebuilt(self, command, source, size=1):
        cluster = self.cluster(size)
        first = cluster.nodes[0]
        report = self.pawld(command, "--into", first.data, "--members", flag(first, "--members"), *source)
        support.serve_metrics(first)
        cluster.start()
        ask(first, "SEQ.LIST")
        return cluster, report

    def test_nothing_is_issued_twice(self):
        old = self.started(1, "--groups", "2").nodes[0]
        serve_etcd(old)
        etcd(old, "lease/grant", ID=5, TTL=3600)
        for line in ("next-sequence known --create", "set jobs/j_ x --sequential", "stream create events", "set k v"):
            self.pawl(old, *line.split())
        held = write(old, "LOCK.ACQUIRE held 3600000")
        retries = [[*line.split(), "--idempotency-key", support.uuid7()]
                   for line in ("set jobs/j_ x --sequential", "stream append events x", "next-sequence timed --create")]
        responses = [self.pawl(old, *it) for it in retries]
        self.assertEqual(ask(old, "EXPIRE timed 3600"), 1)
        sources = self.take_data(old)
        old.start()
        lost_key = support.uuid7()
        ask(old, f"SEQ.NEXT known KEY {lost_key}")
        lost_write = ["set", "--space", "lost", "k", "v", "--idempotency-key", support.uuid7()]
        self.pawl(old, *lost_write)
        revision = int(json.loads(self.pawl(old, "--format", "json", "set", "k", "lost"))["revision"])
        token = write(old, "LOCK.ACQUIRE later 1000")
        old.kill()
        for command, source in sources.items():
            with self.subTest(command):
                cluster, report = self.rebuilt(command, source, 3)
                node = cluster.nodes[0]
                self.assertIn("passwords and tokens are those of", report)
                wait_for(lambda: json.loads(cluster.ask("health").stdout).get("failures_tolerated") == 1, "all voters")
                self.assertEqual(ask(cluster.nodes[2], "GET k"), "v")
                self.assertEqual(ask(node, f"SEQ.NEXT known KEY {lost_key}"), "-KEYEXPIRED")
                self.assertEqual([self.pawl(node, *it) for it in retries], responses)
                self.assertIn("idempotency key has expired", cluster.ask(*lost_write).stdout)
                self.assertEqual(ask(node, f"LOCK.RENEW held {held} 1000"), "-FENCED")
                self.assertIn("COMPACTED", cluster.ask("get", "k", "--revision", str(revision)).stdout.upper())
                health = self.pawl(node, "health")
                for line, suspension, error in REPEATS:
                    self.assertIn(f"warning: {suspension} are suspended", health)
                    self.assertEqual(metric(node, f'pawl_suspended{{what="{suspension}"}}'), 1)
                    self.assertIn(error, cluster.ask("--timeout", "1", *line.split()).stdout, line)
                self.pawl(node, "resume", "sequences", "--skip", 10)
                self.assertEqual(self.pawl(node, "resume", *(it[1] for it in REPEATS[1:])), "suspended: none\n")
                for line, suspension, _ in REPEATS:
                    wait_for(lambda: metric(node, f'pawl_suspended{{what="{suspension}"}}') == 0, "the metric")
                    self.pawl(node, *line.split())
                self.assertEqual(write(node, "SEQ.NEXT known"), 13)
                self.assertGreater(ask(node, "TTL timed"), 0)
                self.assertEqual(write(node, "LOCK.ACQUIRE held 1000"), "-LOCKHELD")
                self.assertGreater(write(node, "LOCK.ACQUIRE later 1000"), token)
                self.assertGreater(int(json.loads(self.pawl(node, "--format", "json", "set", "k", "v"))["revision"]),
                                   revision)
                cluster.kill()

    def test_timestamps_do_not_repeat_after_a_clock_was_ahead(self):
        if not WRONG_CLOCK.exists():
            self.skipTest("needs wrong_clock.so")
        old = self.cluster(1).nodes[0]
        clock = self.directory() / "clock"
        clock.write_bytes((7200).to_bytes(8, sys.byteorder))
        old.start(env=dict(os.environ, LD_PRELOAD=str(WRONG_CLOCK), PAWL_CLOCK_AHEAD=str(clock)))
        self.assertGreater(ask(old, "TS.NEXT events"), (time.time() + 7000) * 1e6)
        with clock.open("r+b") as file:
            file.write(bytes(8))
        sources = self.take_data(old)
        old.start()
        last = max(ask(old, "TS.NEXT events") for _ in range(5))
        old.kill()
        for command, source in sources.items():
            with self.subTest(command):
                first = ask(self.rebuilt(command, source)[0].nodes[0], "TS.NEXT events")
                self.assertTrue(last < first <= last + 3600e6, (last, first))

    def test_the_new_cluster_yields_to_its_source(self):
        cluster = self.started(3, "--groups", "2")
        first, second, third = cluster.nodes
        ask(first, "SET owner old")
        sources = self.take_data(first)
        cluster.kill()
        for command, source in sources.items():
            with self.subTest(command):
                shutil.rmtree(first.data)
                self.pawld(command, "--into", first.data, "--members", flag(first, "--members"), *source)
                first.log_path.write_text("")
                first.start()
                self.assertEqual(ask(first, "SET owner new"), "OK")
                second.start()
                wait_for(lambda: "runs at a member's address peer=2" in first.log_path.read_text(), "the warning")
                self.assertEqual(ask(first, "GET owner"), "new")
                third.start()
                for _ in range(2):
                    wait_for(lambda: ask_once(first, "GET owner") == "-NOTLEADER"
                             and "still runs on nodes 2, 3" in self.pawl(first, "status"), "the new cluster to yield")
                    self.assertEqual(ask(second, "GET owner"), "old")
                    first.kill()
                    first.start()
                second.kill()
                third.kill()
                wait_for(lambda: ask_once(first, "GET owner") == "-NOTLEADER"
                         and "is silent now" in self.pawl(first, "status"), "the other cluster to fall silent")
                self.pawl(first, "init", "--force")
                self.assertEqual(ask(first, "GET owner"), "new")
                first.kill()

    def test_a_recovery_that_lost_nothing_suspends_nothing(self):
        old = self.started(1).nodes[0]
        write(old, "SEQ.NEXT known CREATE")
        write(old, "LOCK.ACQUIRE held 3600000")
        old.kill()
        cluster, report = self.rebuilt("recover", [old.data])
        self.assertNotIn("SUSPENDED", report)
        self.assertEqual(self.pawl(cluster.nodes[0], "resume"), "suspended: none\n")
        self.assertEqual(write(cluster.nodes[0], "SEQ.NEXT known"), 2)


if __name__ == "__main__":
    support.main()
