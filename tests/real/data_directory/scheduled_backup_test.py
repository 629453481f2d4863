"""Backups without an operator: rotation, the metric of the last one, and faults during them."""

import concurrent.futures
import json
import os
import random
import signal
import threading
import time

import support
from backup_test import BackupTest
from support import ask, metric, wait_for

LAST_BACKUP = "pawl_last_backup_timestamp_seconds"


class Quick(BackupTest):
    def test_keep_deletes_only_the_oldest_backups(self):
        node, directory = self.started(1).nodes[0], self.directory()
        old = [f"pawl-{year}0101T000000Z.backup" for year in (2001, 2002, 9998, 9999)]
        others = ["notes.txt", "pawl-2000.backup", "pawl.backup"]
        for name in old + others:
            (directory / name).touch()
        for target, count in (directory, 0), (directory, "x"), (directory / "none", 1), ("-", 1):
            self.pawl(node, "backup", target, "--keep", count, status=64)
        saved = json.loads(self.pawl(node, "--format", "json", "backup", directory, "--keep", 4))["file"]
        # Dates in the future count as oldest.
        kept = {*others, *old[:2], old[3], saved.split("/")[-1]}
        self.assertEqual({it.name for it in directory.iterdir()}, kept)
        # The new one stays although others are dated later.
        saved = json.loads(self.pawl(node, "--format", "json", "backup", directory, "--keep", 1))["file"]
        self.pawl(node, "verify-backup", saved)
        node.kill()
        self.pawl(node, "backup", directory, "--keep", 1, status=69, timeout_s=0.2)
        self.assertEqual({it.name for it in directory.iterdir()}, {*others, saved.split("/")[-1]})

    def test_keep_spares_other_clusters_and_removes_dead_runs(self):
        directory = self.directory()
        self.pawl(self.started(1).nodes[0], "backup", directory / "pawl-20010101T000000Z.backup")
        (directory / "pawl-20020101T000000Z.backup").write_text("unreadable")
        (directory / "pawl-20030101T000000Z.backup.partial-living").write_text("x")
        kept = {it.name for it in directory.iterdir()}
        dead = directory / "pawl-20040101T000000Z.backup.partial-123456"
        dead.write_text("x")
        os.utime(dead, (time.time() - 3600,) * 2)
        node = self.started(1).nodes[0]
        self.pawl(node, "backup", directory / "pawl-20050101T000000Z.backup")
        saved = json.loads(self.pawl(node, "--format", "json", "backup", directory, "--keep", 1))["file"]
        self.assertEqual({it.name for it in directory.iterdir()}, {*kept, saved.split("/")[-1]})

    def test_every_node_reports_the_last_stored_backup(self):
        cluster = self.cluster(3)
        for node in cluster.nodes:
            support.serve_metrics(node)
        cluster.start()
        first = cluster.nodes[0]
        wait_for(lambda: cluster.ask("health").returncode == 0, "a healthy cluster")
        self.pawl(first, "backup", self.file / "missing", status=73)
        self.assertEqual([metric(node, LAST_BACKUP) for node in cluster.nodes], [0] * 3)
        before = int(time.time())
        self.pawl(first, "backup", self.file)
        support.stop(first)
        first.start()
        ask(first, "SEQ.LIST")
        for node in cluster.nodes:
            self.assertTrue(before <= metric(node, LAST_BACKUP) <= time.time())


class Long(BackupTest):
    def test_backups_outlast_kills_and_pauses(self):
        cluster, done = self.started(3), threading.Event()
        for number in range(200):
            ask(cluster.nodes[0], f"SET key-{number} {'x' * 50_000}")

        def disturb():
            while not done.wait(random.uniform(0.5, 2)):
                node = random.choice(cluster.nodes)
                if random.random() < 0.5:
                    node.kill()
                    done.wait(1)
                    node.start()
                else:
                    node.process.send_signal(signal.SIGSTOP)
                    done.wait(random.choice((1, 12)))
                    node.process.send_signal(signal.SIGCONT)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            faults = pool.submit(disturb)
            try:
                results = [cluster.ask("backup", self.file) for _ in range(40)]
            finally:
                done.set()
            faults.result()
        self.assertEqual([it.stdout + it.stderr for it in results if it.returncode != 0], [])


if __name__ == "__main__":
    support.main()
