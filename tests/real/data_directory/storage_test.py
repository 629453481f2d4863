"""`--storage` on real nodes."""

import json
import os
import re

import support
from support import ask, ask_once, set_flag, stop, wait_for, write

BACK_ENDS = ("rocksdb", "sqlite", "memory")


def files_in(directory):
    return {it: (it.stat().st_size, it.stat().st_mtime_ns) for it in [directory, *directory.rglob("*")]}


def value_of(number):
    return f"{number:08}" * 8000


def fill(node, count=160):
    """The default count is enough for a checkpoint."""
    for number in range(count):
        assert ask(node, f"SET key-{number} {value_of(number)}") == "OK"


class StorageTest(support.Test):
    def started(self, *back_ends, flags=()):
        cluster = self.cluster(len(back_ends))
        for node, back_end in zip(cluster.nodes, back_ends):
            node.command += ["--storage", back_end, "--groups", "2", *flags]
        cluster.start()
        for node in cluster.nodes:
            ask(node, "GET key-0")
        return cluster

    def assert_filled(self, node, count=160):
        self.assertEqual([it for it in range(count) if ask(node, f"GET key-{it}") != value_of(it)], [])

    def wait_until_healthy(self, cluster):
        wait_for(lambda: cluster.ask("health").returncode == 0, "a healthy cluster")

    def converted(self, command, source, back_end, *flags):
        node = self.cluster(1).nodes[0]
        advice = self.pawld(command, "--into", node.data, *flags, source)
        self.assertEqual("--storage sqlite" in advice, back_end == "sqlite")
        set_flag(node, "--members", None)
        set_flag(node, "--storage", back_end)
        node.start()
        return node


class Quick(StorageTest):
    def test_wrong_back_end_changes_nothing(self):
        for own in "rocksdb", "sqlite":
            (node,) = self.started(own).nodes
            self.assertEqual(ask(node, "INCR n"), 1)
            node.kill()
            before = files_in(node.data)
            for other in set(BACK_ENDS) - {own}:
                set_flag(node, "--storage", other)
                self.assertIn(f"use --storage {own}", self.pawld(*node.command[1:], status=65))
            self.assertEqual(json.loads(self.pawld("inspect", "--format", "json", node.data))["storage"], own)
            self.assertEqual(files_in(node.data), before)
            stored_format = int(re.search(r"format (\d+)", (node.data / "identity").read_text())[1])
            self.assertEqual(stored_format > 1000, own == "sqlite")
            set_flag(node, "--storage", own)
            node.start()
            self.assertEqual(ask(node, "INCR n"), 2)

    def test_invalid_values(self):
        node = self.cluster(1).nodes[0]
        self.assertIn("rocksdb, sqlite or memory", self.pawld(*node.command[1:], "--storage", "tape", status=64))
        for value in ["memory"], ["tape"], []:
            self.assertIn("--storage must be", self.pawld("restore", "--into", node.data, "f", "--storage", *value,
                                                          status=64))

    def test_memory_writes_no_file(self):
        node = self.cluster(1).nodes[0]
        trace = self.directory() / "trace"
        set_flag(node, "--data", None)
        node.command = ["strace", "-Df", "--seccomp-bpf", "-o", trace, "-e", "%file,fsync,fdatasync", *node.command,
                        "--storage", "memory", "--scrub-seconds", "1"]
        # LeakSanitizer does not work under ptrace.
        node.start(cwd=trace.parent, env=dict(os.environ, LSAN_OPTIONS="detect_leaks=0"))
        fill(node)
        self.assert_filled(node)
        stop(node)
        calls = [it for it in trace.read_text().splitlines() if not re.search(r"\.profraw|/tsan\.rodata", it)]
        self.assertTrue(any("openat(" in it for it in calls))
        changes = re.compile(r"O_CREAT|O_WRONLY|O_RDWR|\b(creat|mkdir|mknod|rename|\w*link(?<!readlink)|f\w*sync)\w*\(")
        self.assertEqual(list(filter(changes.search, calls)), [])

    def test_backups_cross_back_ends(self):
        for source, target in ("rocksdb", "sqlite"), ("sqlite", "rocksdb"), ("memory", "sqlite"):
            cluster = self.started(source)
            fill(cluster.nodes[0])
            backup = cluster.folder / "backup"
            self.assertEqual(cluster.ask("backup", backup).returncode, 0)
            cluster.kill()
            self.assert_filled(self.converted("restore", backup, target, "--storage", target))


class Long(StorageTest):
    def test_recover_keeps_or_changes_the_back_end(self):
        (old,) = self.started("sqlite").nodes
        fill(old)
        self.assertEqual(ask(old, "INCR n"), 1)
        old.kill()
        for target in ["sqlite"], ["rocksdb", "--storage", "rocksdb"]:
            node = self.converted("recover", old.data, *target)
            self.assert_filled(node)
            self.assertEqual(ask(node, "INCR n"), 2)

    def test_memory_restarts(self):
        cluster = self.started("memory", "memory", "memory")
        fill(cluster.nodes[0])
        for number, node in enumerate(cluster.nodes, 1):
            node.kill()
            node.start()
            self.assertEqual(write(node, "SEQ.NEXT n") if number > 1 else ask(node, "INCR n"), number)
            self.wait_until_healthy(cluster)
        self.assert_filled(cluster.nodes[0])

        for action in support.nodes.Node.kill, support.nodes.Node.start:
            for node in cluster.nodes[:2]:
                action(node)
        for node in cluster.nodes * 2:
            self.assertIn(ask_once(node, "INCR n", 1), support.TRANSIENT)

        cluster.kill()
        cluster.start()
        self.assertIsNone(ask(cluster.nodes[0], "GET n"))
        self.assertFalse(any(node.data.exists() for node in cluster.nodes))

    def test_corrupt_sqlite_node_rebuilds_from_other_back_ends(self):
        cluster = self.started(*BACK_ENDS, flags=["--scrub-seconds", "1"])
        node = cluster.nodes[1]
        fill(node)
        database, wal = node.data / "rows/rows.sqlite", node.data / "rows/rows.sqlite-wal"
        wait_for(lambda: database.stat().st_size > 4 << 20 and wal.stat().st_size == 0, "a checkpoint")
        with open(database, "r+b") as file:
            file.seek(1 << 20)
            file.write(b"corruption")
        wait_for((node.data / "damaged/why").exists, "the scrubber")
        self.assertIn("page checksum mismatch", self.pawld("inspect", node.data / "damaged", status=74))
        ask(node, "GET key-0")
        self.wait_until_healthy(cluster)
        stop(node)
        groups = json.loads(self.pawld("inspect", "--format", "json", node.data))["groups"]
        self.assertEqual(sum(it["keys"] for it in groups), 160)


if __name__ == "__main__":
    support.main()
