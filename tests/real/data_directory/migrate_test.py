"""Data directories of both released formats give the replies that their own release gave (make_fixtures.py)."""

import shutil
import signal
import unittest

import archive
import support
from support import ask, flag


def contents(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class Migrate(support.Test):
    def check_replies(self, node, replies):
        for command, expected in replies:
            reply = ask(node, command)
            if isinstance(expected, list) and isinstance(expected[0], str):
                # A later release may add fields.
                expected, fields = support.fields(expected), support.fields(reply)
                reply = {name: fields.get(name) for name in expected}
            self.assertEqual(reply, expected, command)

    def migrated(self, size, ending, sources=None):
        cluster, old = self.cluster(size), self.directory()
        replies = archive.unpack(f"format1-{size}-{ending}", old)
        before = contents(old)
        members = ["--members", flag(cluster.nodes[0], "--members")] if size > 1 else ["--alone"]
        self.pawld("migrate", "--into", cluster.folder, *members,
                   *(old / f"node-{n}" for n in sources or range(1, size + 1)))
        self.assertEqual(contents(old), before)
        cluster.start()
        return cluster, replies

    def test_format_1_keeps_everything(self):
        for case in ((1, "stopped"), (1, "killed"), (3, "stopped"), (3, "killed"), (3, "killed", (3, 2)),
                     (3, "unequal"), (3, "unequal", (3, 2, 1))):
            with self.subTest(case=case):
                cluster, replies = self.migrated(*case)
                self.check_replies(cluster.nodes[0], replies)
                self.doCleanups()

    def test_a_migrated_cluster_replaces_a_disk(self):
        cluster, replies = self.migrated(3, "unequal")
        node = cluster.nodes[2]
        ask(node, "GET plain")
        node.kill()
        shutil.rmtree(node.data)
        node.start()
        support.wait_for(lambda: "installed snapshot" in node.log_path.read_text(), "the snapshot")
        self.check_replies(node, replies)

    def test_format_7_opens_without_migration(self):
        for size, ending in ((1, "stopped"), (3, "killed")):
            cluster = self.cluster(size)
            replies = archive.unpack(f"format7-{size}-{ending}", cluster.folder)
            self.check_refused(65, "needs no migration", "--alone", cluster.nodes[0].data)
            cluster.start()
            self.check_replies(cluster.nodes[0], replies)

    def test_a_start_on_format_1_names_the_command(self):
        cluster = self.cluster(1)
        archive.unpack("format1-1-killed", cluster.folder)
        before = contents(cluster.folder)
        self.assertIn("pawld migrate", self.pawld(*cluster.nodes[0].command[1:], status=65))
        self.assertEqual(contents(cluster.folder), before)

    def check_refused(self, status, message, *words):
        home = self.directory()
        self.assertIn(message, self.pawld("migrate", "--into", home / "new", *words, status=status))
        self.assertEqual(list(home.iterdir()), [])

    def test_wrong_arguments_change_nothing(self):
        old, other = self.directory(), self.directory()
        archive.unpack("format1-3-killed", old)
        archive.unpack("format1-3-stopped", other)
        before = contents(old)
        one, two = old / "node-1", old / "node-2"
        members = ("--members", "1=127.0.0.1:1,2=127.0.0.1:2,3=127.0.0.1:3")
        self.check_refused(64, "either --alone or --members", one)
        self.check_refused(64, "takes one", "--alone", one, two)
        self.check_refused(65, "at least 2 of the 3", *members, one)
        self.check_refused(65, "given twice", *members, one, one)
        self.check_refused(65, "given twice", *members, one, other / "node-1")
        self.check_refused(65, "different clusters", *members, one, other / "node-2")
        self.check_refused(65, "not in --members", "--members", "1=127.0.0.1:1", two)
        self.check_refused(65, "no identity file", "--alone", old)
        self.check_refused(65, "already exists", "--into", one, *members, one, two)
        self.assertEqual(contents(old), before)

    def test_corruption_is_reported(self):
        # Byte 5 of the write-ahead log is part of a record's length. None deletes the file.
        for pattern, at in (("*.log", 5), ("*.log", 500), ("*.log", None), ("*.sst", -2500), ("*.sst", None),
                            ("MANIFEST-*", 20), ("CURRENT", None)):
            with self.subTest(pattern=pattern, at=at):
                old = self.directory()
                archive.unpack("format1-1-killed", old)
                path = max(old.glob(f"node-1/db/{pattern}"))
                data = bytearray(path.read_bytes())
                path.unlink()
                if at is not None:
                    data[at] ^= 0x70
                    path.write_bytes(data)
                self.check_refused(74, "corrupt", "--alone", old / "node-1")

    @unittest.skipUnless(support.FAILING_CALLS.exists(), "needs failing_calls.so")
    def test_an_interrupted_migration_can_be_repeated(self):
        old, home, node = self.directory(), self.directory(), self.cluster(1).nodes[0]
        replies = archive.unpack("format1-1-killed", old)
        words = ("migrate", "--into", home / "new", "--alone", old / "node-1")
        self.pawld(*words, env=support.traced(home, old / "calls"))
        shutil.rmtree(home / "new")
        renames = {call for call in (old / "calls").read_text().splitlines() if call.startswith("rename")}
        self.assertGreater(len(renames), 4)
        for call in sorted(renames):
            self.pawld(*words, status=-signal.SIGKILL, env=support.traced(home, old / "calls", f"kill 1 {call}"))
            self.assertFalse((home / "new").exists(), call)
        self.pawld(*words)
        support.set_flag(node, "--data", home / "new/node-1")
        node.start()
        self.check_replies(node, replies)


if __name__ == "__main__":
    support.main()
