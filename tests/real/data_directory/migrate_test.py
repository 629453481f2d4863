"""Migrated data directories give the replies that their own release gave (make_fixtures.py)."""

import os
import shutil
import signal
import unittest

import archive
import support
from support import ask, contents, flag


class Migration(support.Test):
    def check_replies(self, node, replies):
        for command, expected in replies:
            reply = ask(node, command)
            if isinstance(expected, list) and isinstance(expected[0], str):
                # A later release may add fields.
                expected, fields = support.fields(expected), support.fields(reply)
                reply = {name: fields.get(name) for name in expected}
            self.assertEqual(reply, expected, command)


class InPlace(Migration):
    def unpacked(self, fixture):
        cluster = self.cluster(int(fixture.split("-")[1]))
        return cluster, archive.unpack(fixture, cluster.folder)

    def test_a_cluster_that_was_never_finalized_keeps_its_data_and_idempotency_keys(self):
        for fixture in "format7-1-stopped", "format7-3-killed", "format10-1-stopped", "format10-3-killed":
            with self.subTest(fixture):
                cluster, replies = self.unpacked(fixture)
                directories = [node.data for node in cluster.nodes]
                before = contents(cluster.folder)
                self.assertIn("migrated from feature level", self.pawld("migrate", *directories))
                changed = [path for path, data in contents(cluster.folder).items() if before.get(path) != data]
                self.assertCountEqual(changed, [it / name for it in directories for name in ("identity", "marks")])
                self.assertIn("needs no migration", self.pawld("migrate", *directories))
                cluster.start()
                self.check_replies(cluster.nodes[0], replies)
                self.assertEqual(ask(cluster.nodes[-1], "SET new-key v"), "OK")
                support.wait_for(lambda it=cluster.nodes[0]: "feature_level=6" in it.log_path.read_text(), "the level")
                cluster.kill()
                self.assertIn("feature level: 6", self.pawld("inspect", directories[0]))
            self.doCleanups()

    def test_the_first_leader_serves_keys_and_backups_while_a_member_is_missing(self):
        cluster, _ = self.unpacked("format7-3-killed")
        self.pawld("migrate", *(node.data for node in cluster.nodes))
        for node in cluster.nodes[:2]:
            support.set_flag(node, "--confirm", "never")
            node.start()
        self.assertEqual(ask(cluster.nodes[0], "MSET a 1 b 2"), "OK")
        support.wait_for(lambda: "feature_level=6" in cluster.nodes[0].log_path.read_text(), "the level")
        done = cluster.ask("backup", str(cluster.folder / "pawl.backup"))
        self.assertEqual(done.returncode, 0, done)

    def test_wrong_arguments_change_nothing(self):
        cluster, _ = self.unpacked("format7-3-killed")
        first, running = self.directory(), self.cluster(1).nodes[0]
        archive.unpack("format1-1-killed", first)
        running.start()
        ask(running, "GET k")
        old, before = cluster.nodes[0].data, contents(cluster.folder)
        for status, message, words in (
            (64, "no data directory", ()), (64, "require --into", ("--alone", old)),
            (64, "requires a value", ("--into", "", old)), (65, "given twice", (old, old)),
            (65, "no identity file", (old, cluster.folder)), (65, "migrate --into", (old, first / "node-1")),
            (65, "migrated in place", ("--into", first / "new", "--alone", old)),
            (75, "another process", (old, running.data)),
        ):
            with self.subTest(message):
                self.assertIn(message, self.pawld("migrate", *words, status=status))
                self.assertEqual(contents(cluster.folder), before)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_the_files_keep_their_owner(self):
        cluster, _ = self.unpacked("format7-3-killed")
        cluster.folder.chmod(0o755)
        owners = dict(zip((node.data for node in cluster.nodes), (4001, 4002, 0)))
        for directory, owner in owners.items():
            for path in directory, *directory.rglob("*"):
                os.chown(path, owner, owner)
        self.pawld("migrate", *owners)
        self.assertEqual([(it / "identity").stat().st_uid for it in owners], list(owners.values()))

    @unittest.skipUnless(support.FAILING_CALLS.exists(), "needs failing_calls.so")
    def test_it_survives_a_kill_or_an_error_at_every_call(self):
        def migrate(fault, status):
            cluster, replies = self.unpacked("format10-1-stopped")
            node, calls = cluster.nodes[0], self.directory() / "calls"
            self.pawld("migrate", node.data, status=status, env=support.traced(node.data, calls, fault))
            return node, replies, calls.read_text().splitlines()

        calls = migrate("", 0)[2]
        self.assertGreaterEqual(len(calls), 4, calls)
        for at, call in enumerate(calls):
            # The marks can do without the end of the journal, and without synced times.
            is_optional = call.endswith((".segment", "IDENTITY"))
            for fault, status in ("kill", -signal.SIGKILL), ("eio", 0 if is_optional else 73):
                with self.subTest(call=call, fault=fault):
                    node, replies, _ = migrate(f"{fault} {calls[:at + 1].count(call)} {call}", status)
                    self.pawld("migrate", node.data)
                    node.start()
                    self.check_replies(node, replies)
                self.doCleanups()


class Format1(Migration):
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
