"""A store that is filled through the API can be emptied through it, and serves sequences and locks meanwhile."""

import os
import shutil
import signal
import subprocess
import sys

import support
from backup_test import MIB, BackupTest
from restore_procedure_test import etcd, serve_etcd
from support import ask, wait_for, write

VALUE = os.urandom(MIB // 2).hex()


def checkpoint_bytes(node):
    try:
        return sum(it.stat().st_size for it in (node.data / "rows").iterdir())
    except FileNotFoundError:
        return checkpoint_bytes(node)


class QuotaTest(BackupTest):
    def fill(self, nodes, count_max):
        """Returns the number of values that fitted."""
        for count in range(count_max):
            replies = []
            command = f"SET blob/{count} {VALUE}"
            wait_for(lambda: replies.append(ask(nodes[count % len(nodes)], command)) or replies[-1] != "-OVERLOADED",
                     "a write")
            if replies[-1] != "OK":
                self.assertEqual(replies[-1], "-QUOTAEXCEEDED")
                return count
        self.fail("no write was refused")

    def check_way_out(self, nodes):
        for number, node in enumerate(nodes, 1):
            self.assertEqual(write(node, "SEQ.NEXT orders CREATE"), number)
            self.assertGreater(write(node, f"LOCK.ACQUIRE job-{number} 1000"), 0)
        self.pawl(nodes[0], "backup", self.file)
        self.assertRegex(self.pawl(nodes[0], "delete-range", "blob/"), "^deleted [1-9]")
        for node in nodes:
            wait_for(lambda: ask(node, "SET after 1") == "OK", "room for a write")


class Quick(QuotaTest):
    def test_signals_and_reload(self):
        config = self.directory() / "pawld.conf"
        config.write_text("disk_quota_mb: 2")
        node = self.started(1, "--config", str(config), "--groups", "2").nodes[0]
        serve_etcd(node)
        self.assertNotIn("alarms", etcd(node, "maintenance/alarm"))
        self.assertEqual(self.fill([node], 9), 2)
        self.assertEqual(ask(node, "MSET a 1 b 2"), "-QUOTAEXCEEDED")
        self.assertIn("space exceeded", etcd(node, "kv/put", key="YQ==")["message"])
        self.assertEqual(etcd(node, "maintenance/alarm")["alarms"], [{"memberID": "1", "alarm": "NOSPACE"}])
        self.assertIn("NOSPACE", etcd(node, "maintenance/status")["errors"][0])
        self.assertIn("warning: node 1 refuses writes to keys: the disk quota", self.pawl(node, "health"))
        self.assertRegex(self.pawl(node, "status"), r"\d+ MiB on disk and \d+ MiB free; its data takes 2 of 2 MiB")
        self.pawl(node, "set", "presence", "up", "--ephemeral")
        config.write_text("disk_quota_mb: 3")
        node.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "alarms" not in etcd(node, "maintenance/alarm"), "the larger quota")
        self.assertEqual(ask(node, f"SET blob/more {VALUE}"), "OK")
        self.assertEqual(ask(node, "SET small 1"), "-QUOTAEXCEEDED")
        self.check_way_out([node])


class SmallVolumes(QuotaTest):
    def on_small_volumes(self, storage=None, sharded=False):
        cluster = self.cluster(3).shard() if sharded else self.cluster(3)
        cluster.use_storage(storage)
        for node in cluster.nodes:
            node.data.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=512m", "tmpfs", node.data], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", node.data], check=True)
        cluster.start()
        return cluster

    def leave_free(self, node, mib):
        with (node.data / "other-files").open("ab") as file:
            os.posix_fallocate(file.fileno(), file.tell(), shutil.disk_usage(node.data).free - mib * MIB)

    def test_a_tight_disk_hands_over_and_full_disks_serve_reads(self):
        cluster = self.on_small_volumes(sharded=True)
        first, second, _ = cluster.nodes
        for count in range(40):
            self.assertEqual(ask(first, f"SET blob/{count} {VALUE}"), "OK")
        # A file in the data directory would count as room for data, so the volume shrinks instead.
        size = shutil.disk_usage(second.data).used + 150 * MIB
        subprocess.run(["mount", "-o", f"remount,size={size}", second.data], check=True)
        wait_for(lambda: "disk quota reached" in second.log_path.read_text(), "the quota")
        wait_for(lambda: set(cluster.group_leaders()) == {1, 3}, "the others to lead")
        self.assertEqual({ask(second, f"SET setting-{number} on") for number in range(40)}, {"OK"})
        for node in cluster.nodes:
            self.leave_free(node, 16)
        wait_for(lambda: all("disk full" in node.log_path.read_text() for node in cluster.nodes), "full disks")
        self.assertEqual(len(self.pawl(first, "scan", "setting-").splitlines()), 40)
        self.assertEqual(ask(first, "MGET setting-1 setting-2"), ["on", "on"])
        self.pawl(first, "backup", self.file)

    def fill_and_empty(self, storage):
        cluster = self.on_small_volumes(storage)
        self.assertGreater(self.fill(cluster.nodes, 512), 64)
        self.check_way_out(cluster.nodes)
        # The history keeps about 20 MiB of the 80.
        for node in cluster.nodes:
            wait_for(lambda: checkpoint_bytes(node) < 72 * MIB, "the checkpoint to shrink", 150)
        self.assertGreater(self.fill(cluster.nodes, 512), 64)
        self.assertFalse(any("disk full" in node.log_path.read_text() for node in cluster.nodes))

    def test_old_history_leaves_an_idle_node(self):
        node = self.started(1, "--history-seconds", "30").nodes[0]
        for count in range(48):
            self.assertEqual(ask(node, f"SET blob/{count} {VALUE}"), "OK")
        self.pawl(node, "delete-range", "blob/", "--yes")
        wait_for(lambda: checkpoint_bytes(node) < MIB, "the checkpoint to shrink", 200)

    def test_rocksdb(self):
        self.fill_and_empty("rocksdb")

    def test_sqlite(self):
        self.fill_and_empty("sqlite")


if __name__ == "__main__":
    if "SmallVolumes" in " ".join(sys.argv[2:]) and "PAWL_OWN_MOUNTS" not in os.environ:
        isolate = ["unshare", "--map-root-user", "--mount"]
        if subprocess.run([*isolate, "true"]).returncode != 0:
            print("skipped: mounting a tmpfs needs a user namespace")
            sys.exit(77)
        os.execvpe("unshare", [*isolate, sys.executable, *sys.argv], os.environ | {"PAWL_OWN_MOUNTS": "1"})
    support.main()
