"""After a restore on a clock that is ahead, errors and `pawl health` say until when keyed writes fail, and why."""

import datetime
import json
import os
import re
import shutil
import subprocess
import sys
import time

import support
from backup_test import BackupTest
from support import BIN, ask, flag, probe, uuid7, wait_for, write

AHEAD_S = 86400
CAUSE = "restored or recovered on a clock that was ahead"
REFUSED = 'pawl_writes_refused{cause="keys-expired"}'


class RestoreClock(BackupTest):
    def setUp(self):
        super().setUp()
        if not (BIN / "wrong_clock.so").exists():
            self.skipTest("needs wrong_clock.so")
        old = self.started(1, "--groups", "2").nodes[0]
        self.assertEqual(ask(old, "SET counter 0"), "OK")
        self.pawl(old, "backup", self.file)
        support.stop(old)
        self.sources = {"restore": [self.file],
                        "recover": ["--stale", shutil.copytree(old.data, self.directory() / "copy")]}
        old.start()
        self.lost_write = f"DECRBY counter 1 KEY {uuid7()}"
        self.assertEqual(ask(old, self.lost_write), -1)
        old.kill()

    def clock(self, ahead_s):
        """The environment of a process whose clock is that far ahead."""
        file = self.directory() / "clock"
        file.write_bytes(ahead_s.to_bytes(8, sys.byteorder))
        return dict(os.environ, LD_PRELOAD=str(BIN / "wrong_clock.so"), PAWL_CLOCK_AHEAD=str(file))

    def start(self, cluster, ahead_s):
        cluster.kill()
        for node in cluster.nodes:
            node.start(env=self.clock(ahead_s))
        wait_for(lambda: cluster.ask("health").returncode == 0, "a healthy cluster")

    def rebuilt(self, command, size, restore_ahead_s, nodes_ahead_s):
        cluster = self.cluster(size)
        for node in cluster.nodes:
            support.serve_metrics(node)
        first, began = cluster.nodes[0], time.time()
        self.pawld(command, "--into", first.data, "--members", flag(first, "--members"), *self.sources[command],
                   env=self.clock(restore_ahead_s))
        self.restored_between = began + restore_ahead_s, time.time() + restore_ahead_s + 1
        self.start(cluster, nodes_ahead_s)
        return cluster

    def warnings(self, node, ahead_s=0):
        wait_for(lambda: subprocess.run([BIN / "pawl", "--endpoints", node.grpc, "health"],
                                        capture_output=True).returncode == 0, "a healthy cluster")
        health = json.loads(self.pawl(node, "--format", "json", "health", env=self.clock(ahead_s)))
        return "\n".join(it for it in health["warnings"] if "idempotency" in it)

    def errors(self, node):
        """Of new keyed writes, on each path by which a key is checked."""
        def redis_error():
            try:
                return str(probe.ask_once(node.resp, "DECRBY", "counter", "1", "KEY", uuid7(), timeout_s=60))
            except probe.RespError as error:
                return str(error)

        wait_for(lambda: not ("-" + redis_error()).startswith(support.TRANSIENT), "a leader")
        across_groups = "transact set a 1 and set b 1".split()
        return [redis_error(), self.pawl(node, "set", "a", 1, status=1), self.pawl(node, *across_groups, status=1),
                self.pawl(node, "next-sequence", "suspended", "--create", status=1)]

    def assert_names_time_and_cause(self, text):
        self.assertIn(CAUSE, text)
        until = datetime.datetime.fromisoformat(re.search(r"fail until (\S+Z)", text)[1]).timestamp()
        self.assertTrue(self.restored_between[0] <= until <= self.restored_between[1], text)

    def test_keyed_writes_fail_until_the_named_time(self):
        for command, size, nodes_ahead_s in ("restore", 3, 0), ("recover", 1, 0), ("restore", 1, AHEAD_S):
            with self.subTest(command=command, size=size, nodes_ahead_s=nodes_ahead_s):
                cluster = self.rebuilt(command, size, AHEAD_S, nodes_ahead_s)
                node = cluster.nodes[-1]
                for text in *self.errors(node), self.warnings(node), self.pawl(node, "health"):
                    self.assert_names_time_and_cause(text)
                if nodes_ahead_s == 0:
                    self.assertEqual(support.metric(node, REFUSED), 1)
                    self.assertNotIn("use a new key", " ".join(self.errors(node)))
                    # On the machine with the wrong clock, only the voters' clocks show the problem.
                    self.assert_names_time_and_cause(self.warnings(node, AHEAD_S + 60))
                self.assertEqual(ask(node, self.lost_write), "-KEYEXPIRED")
                self.assertEqual(ask(node, "DECRBY counter 1 KEY free-form"), -1)

                self.start(cluster, AHEAD_S + 1)
                self.assertEqual(self.warnings(node, AHEAD_S + 1), "")
                self.assertEqual(support.metric(node, REFUSED), 0)
                self.assertEqual(ask(node, self.lost_write), "-KEYEXPIRED")
                self.assertEqual(ask(node, f"DECRBY counter 1 KEY {uuid7(AHEAD_S + 1)}"), -2)
                cluster.kill()

    def test_a_second_restore_runs_no_old_key(self):
        cluster = self.rebuilt("restore", 1, AHEAD_S, 0)
        cluster.kill()
        node = self.rebuilt("restore", 1, 0, 0).nodes[0]
        self.assertEqual(self.warnings(node), "")
        self.assertEqual(ask(node, self.lost_write), "-KEYEXPIRED")
        self.assertEqual(write(node, "DECRBY counter 1"), -1)


if __name__ == "__main__":
    support.main()
