"""Each offline command is killed, and meets a full disk, at each kind of call with which it changes a file.

Afterwards its sources are unchanged, its target is complete or unusable, and running it again succeeds.
The scenarios in tests/system/sites add power cuts.
"""

import collections
import functools
import hashlib
import json
import os
import resource
import shutil
import signal
import subprocess
import unittest

import archive
import support
from backup_test import MIB, BackupTest
from support import BIN, ask, set_flag


def fingerprint(path):
    files = [path] if path.is_file() else sorted(it for it in path.rglob("*") if it.is_file())
    return {it: hashlib.sha1(it.read_bytes()).digest() for it in files}


def limit_file_size(handler):
    signal.signal(signal.SIGXFSZ, handler)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    resource.setrlimit(resource.RLIMIT_FSIZE, (MIB // 2,) * 2)


def run(program, *words, **options):
    return subprocess.run([BIN / program, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=120, **options)


@unittest.skipUnless(support.FAILING_CALLS.exists(), "needs failing_calls.so")
class OfflineFaults(BackupTest):
    def setUp(self):
        super().setUp()
        self.home = self.directory()
        self.target = self.home / "new"

    def old_node(self, large_values=0, are_in_checkpoint=False):
        node = self.started(1, "--state-mb-per-second", "0").nodes[0]
        ask(node, "SET customer anna")
        for number in range(large_values):
            self.assertEqual(ask(node, f"SET large-{number} {number:0{MIB}}"), "OK")
        if are_in_checkpoint:
            support.stop(node)
            node.start()
            ask(node, "SEQ.LIST")
        self.pawl(node, "backup", self.file)
        return node

    def clear(self):
        shutil.rmtree(self.home)
        self.home.mkdir()

    def faults_of(self, command):
        """Runs the command without a fault. Returns the first and last call of each kind, with both faults."""
        calls = self.directory() / "calls"
        done = run(*command, env=support.traced(self.home, calls))
        self.assertEqual(done.returncode, 0, done.stderr)
        counts = collections.Counter(calls.read_text().splitlines())
        self.assertTrue(counts)
        return [f"{how} {visit} {call}" for call, count in counts.items() for visit in sorted({1, count})
                for how in ("kill", "enospc")]

    def check(self, command, source, is_complete, assert_unusable):
        before = fingerprint(source)
        self.clear()
        for fault in self.faults_of(command):
            with self.subTest(command=command[1], fault=fault):
                self.clear()
                environment = support.traced(self.home, self.file.with_name("calls"), fault)
                done = run(*command, env=environment)
                if not is_complete():
                    self.assertNotEqual(done.returncode, 0)
                    assert_unusable()
                    again = run(*command)
                    self.assertEqual(again.returncode, 0, again.stderr)
                    self.assertTrue(is_complete())
        self.assertEqual(fingerprint(source), before)

    def holds_data(self, directory, field="keys"):
        done = run("pawld", "inspect", "--format", "json", directory)
        return done.returncode == 0 and int(json.loads(done.stdout)[field]) > 0

    def check_rebuilding(self, words, source, storage):
        node = self.cluster(1).nodes[0]
        set_flag(node, "--data", self.target)
        set_flag(node, "--storage", storage)
        set_flag(node, "--members", None)

        def assert_unusable():
            # A command that has written nothing has not begun.
            if self.target.exists() and any(self.target.iterdir()):
                refused = run("pawld", *node.command[1:], "--alone")
                self.assertEqual(refused.returncode, 65, refused.stderr)
                self.assertIn("run that command again", refused.stderr)

        self.check(("pawld", *words, "--storage", storage, "--into", self.target, source), source,
                   lambda: self.holds_data(self.target), assert_unusable)
        node.start()
        self.assertEqual(ask(node, "GET customer"), "anna")
        node.kill()


class Quick(OfflineFaults):
    def test_backup(self):
        node = self.old_node()
        self.check(("pawl", "--endpoints", node.grpc, "backup", self.target), self.file,
                   lambda: run("pawl", "verify-backup", self.target).returncode == 0,
                   lambda: self.assertFalse(self.target.exists()))


class IntoRocksDb(OfflineFaults):
    storage = "rocksdb"

    def test_restore_and_recover(self):
        old = self.old_node()
        old.kill()
        self.check_rebuilding(["restore"], self.file, self.storage)
        self.check_rebuilding(["recover"], old.data, self.storage)


class IntoSqlite(IntoRocksDb):
    storage = "sqlite"


class Long(OfflineFaults):
    def test_migrate(self):
        old = self.directory()
        archive.unpack("format1-1-killed", old)
        self.check(("pawld", "migrate", "--into", self.target, "--alone", old / "node-1"), old,
                   lambda: self.holds_data(self.target / "node-1", "sequences"),
                   lambda: self.assertFalse(self.target.exists()))

    def test_the_temporary_file_for_values_of_the_log(self):
        self.check_temporary_file(are_in_checkpoint=False)

    def test_the_temporary_file_for_values_of_the_checkpoint(self):
        self.check_temporary_file(are_in_checkpoint=True)

    def check_temporary_file(self, are_in_checkpoint):
        self.old_node(48, are_in_checkpoint).kill()
        before = fingerprint(self.file)
        environment = os.environ | {"TMPDIR": str(self.home)}
        for command in (("pawld", "restore", "--check", self.file), ("pawl", "export", "", "--from", self.file),
                        ("pawld", "restore", "--into", self.target, self.file)):
            # The C library writes this file by itself, so a limit on file sizes takes the place of the faults.
            for handler in signal.SIG_DFL, signal.SIG_IGN:
                with self.subTest(command=command[:3], handler=handler):
                    done = run(*command, env=environment, preexec_fn=functools.partial(limit_file_size, handler))
                    self.assertIn(done.returncode, (73, -signal.SIGXFSZ), done.stderr)
                    self.assertEqual(list(self.home.iterdir()), [])
            self.assertEqual(run(*command, env=environment).returncode, 0)
        self.assertTrue(self.holds_data(self.target))
        self.assertEqual(fingerprint(self.file), before)


if __name__ == "__main__":
    support.main()
