"""`pawl backup`, `pawl verify-backup`, `pawld restore` and `pawl resume`."""

import concurrent.futures
import contextlib
import json
import os
import random
import resource
import shutil
import signal
import struct
import subprocess
import threading

import support
from support import BIN, ask, flag, nodes, probe, set_flag, wait_for, write

ACCOUNTS = [f"account-{i}" for i in range(24)]
FIRST_LINE = b"pawl-backup 1\n"
MIB = 1 << 20


def frames_of(data):
    at, frames = len(FIRST_LINE), []
    while at < len(data):
        frames.append(data[at:at + 8 + struct.unpack_from("<I", data, at)[0]])
        at += len(frames[-1])
    return frames


def with_new_checksums(frames):
    data, crc = FIRST_LINE, 0xFFFFFFFF
    for frame in frames:
        for byte in frame[8:]:
            crc ^= byte
            for _ in range(8):
                crc = crc >> 1 ^ (crc & 1) * 0x82F63B78
        data += struct.pack("<II", len(frame) - 8, crc ^ 0xFFFFFFFF) + frame[8:]
    return data


class Load:
    """Transfers across groups, lock tokens, and numbers that are taken in one group and then stored in another."""

    def __init__(self, cluster):
        self.nodes = cluster.nodes
        self.numbers, self.tokens, self.transfers = [], [], []
        ask(self.nodes[0], "MSET " + " ".join(f"{it} 100" for it in ACCOUNTS))

    def transfer(self, node):
        source, target = random.sample(ACCOUNTS, 2)
        with probe.Connection(node.resp, 60) as connection, contextlib.suppress(probe.RespError):
            for command in ("MULTI", f"INCRBY {source} -7", f"INCRBY {target} 7"):
                connection.ask(*command.split())
            self.transfers.append(connection.ask("EXEC"))

    def take_number(self, node):
        self.numbers.append(ask(node, "INCR invoices"))
        assert ask(node, f"SET last-invoice {self.numbers[-1]}") == "OK"

    def take_token(self, node):
        self.tokens.append(write(node, "LOCK.ACQUIRE job 600000"))
        write(node, f"LOCK.RELEASE job {self.tokens[-1]}")

    def advance(self):
        goals = [(it, len(it) + 3) for it in (self.numbers, self.tokens, self.transfers)]
        wait_for(lambda: all(len(it) >= goal for it, goal in goals), "the load to advance")

    @contextlib.contextmanager
    def running(self):
        done = threading.Event()

        def repeat(action):
            while not done.is_set():
                action(random.choice(self.nodes))

        actions = [self.take_number, self.take_token] + [self.transfer] * 4
        with concurrent.futures.ThreadPoolExecutor(len(actions)) as pool:
            clients = [pool.submit(repeat, it) for it in actions]
            try:
                yield self
            finally:
                done.set()
                for client in clients:
                    client.result()


class BackupTest(support.Test):
    def setUp(self):
        self.file = self.directory() / "pawl.backup"

    def pawl(self, node, *words, status=0, timeout_s=60, **options):
        done = subprocess.run([BIN / "pawl", "--endpoints", node.grpc, "--timeout", str(timeout_s), *map(str, words)],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=180, **options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def started(self, size, *flags):
        cluster = self.cluster(size)
        for node in cluster.nodes:
            node.command += flags
        cluster.start()
        for node in cluster.nodes:
            ask(node, "SEQ.LIST")
        return cluster

    def restored(self, file, *flags):
        node = self.cluster(1).nodes[0]
        self.pawld("restore", "--into", node.data, *flags, file)
        set_flag(node, "--members", None)
        node.start()
        ask(node, "SEQ.LIST")
        return node

    def back_up_under_load(self, cluster, count):
        """Destroys the cluster. Returns the load, and for each file the last number issued before it."""
        files = {}
        with Load(cluster).running() as load:
            for i in range(count):
                load.advance()
                file = self.file.with_suffix(f".{i}")
                files[file] = load.numbers[-1]
                self.pawl(cluster.nodes[i % len(cluster.nodes)], "backup", file)
            load.advance()
        self.assertEqual(ask(cluster.nodes[0], "INCR late"), 1)
        load.tokens.append(write(cluster.nodes[0], "LOCK.ACQUIRE late-lock 1000"))
        cluster.kill()
        for node in cluster.nodes:
            shutil.rmtree(node.data)
        return load, files

    def assert_balanced(self, node):
        balances = [int(it) for it in ask(node, "MGET " + " ".join(ACCOUNTS))]
        self.assertEqual(sum(balances), 100 * len(ACCOUNTS))
        self.assertNotEqual(set(balances), {100})

    def check_restore(self, file, issued_before, load):
        node = self.restored(file)
        self.assert_balanced(node)
        last_known = int((node.data / "recovered-sequences").read_text().removesuffix(" invoices\n"))
        self.assertGreaterEqual(last_known, issued_before)
        stored = int(ask(node, "GET last-invoice"))
        self.assertLessEqual(stored, last_known)
        self.assertLessEqual(last_known, load.numbers[load.numbers.index(stored) + 1])
        self.assertEqual([ask(node, f"INCR {it}") for it in ("invoices", "late")], ["-EXHAUSTED"] * 2)
        self.assertIn("had already", self.pawl(node, "resume", "sequence", "invoices", last_known, status=1))
        self.pawl(node, "resume", "sequence", "invoices", load.numbers[-1] + 1)
        load.take_number(node)
        self.assertIn("not suspended", self.pawl(node, "resume", "sequence", "invoices", load.numbers[-1], status=1))
        self.assertEqual(load.numbers, sorted(set(load.numbers)))
        self.pawl(node, "resume", "locks")
        load.tokens.append(write(node, "LOCK.ACQUIRE late-lock 1000"))
        self.assertGreater(load.tokens[-1], max(load.tokens[:-1]))
        return node


class Quick(BackupTest):
    def test_restore_twice_and_grow(self):
        load, files = self.back_up_under_load(self.started(3), 1)
        (backup,) = files.items()
        self.check_restore(*backup, load).kill()
        first = self.check_restore(*backup, load)
        joined = self.cluster(3).nodes[1:]
        for node in joined:
            set_flag(node, "--members", None)
            set_flag(node, "--join", flag(first, "--peer"))
            node.start()
        for node in joined:
            wait_for(lambda: flag(node, "--peer") in self.pawl(first, "member", "list"), "the new node")
            self.pawl(first, "member", "add", node.id)
        for node in joined:
            self.assert_balanced(node)
            self.assertEqual(ask(node, "INCR late"), "-EXHAUSTED")
        self.pawl(joined[0], "resume", "sequence", "late", 2)
        self.assertEqual(write(joined[1], "SEQ.NEXT late"), 2)

    def test_suspensions_with_one_group(self):
        old = self.started(1).nodes[0]
        support.cause_checkpoint(old)
        ask(old, "INCRBY orders 5")
        retried = f"SEQ.NEXT orders KEY {support.uuid7()}"
        self.assertEqual(ask(old, retried), 6)
        token = write(old, "LOCK.ACQUIRE held 600000")
        support.stop(old)
        old.start()

        def revision(node):
            return json.loads(self.pawl(node, "--format", "json", "set", "k", "v", "--space", "known"))["revision"]

        revision(old)
        self.pawl(old, "backup", self.file)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        lost_revision = revision(old)
        node = self.restored(self.file, "--skip", 100)
        node.kill()
        node.start()
        self.assertEqual([ask(node, retried), ask(node, "INCR orders")], [6, 107])
        self.assertGreater(int(revision(node)), int(lost_revision))
        self.assertEqual(write(node, f"LOCK.RENEW held {token} 1000"), "-FENCED")
        self.assertEqual(self.pawl(node, "resume"), "suspended: locks new-sequences new-spaces\n")
        self.assertEqual(ask(node, "SEQ.CREATE orders"), 0)
        suspended = [("INCR", "a"), ("SEQ.CREATE", "b"), ("EVAL", "return redis.call('INCR', 'c')", "0"),
                     ("LOCK.ACQUIRE", "d", "1000")]
        for command in suspended:
            self.assertRaisesRegex(probe.RespError, "pawl resume", probe.ask_once, node.resp, *command)
        self.assertIn("pawl resume", self.pawl(node, "set", "k", "v", "--space", "new", status=1))
        self.pawl(node, "resume", "everything", status=64)
        self.assertEqual(self.pawl(node, "resume", "locks", "new-sequences", "new-spaces"), "suspended: none\n")
        for command in suspended:
            self.assertGreaterEqual(probe.ask_once(node.resp, *command), 1)
        self.pawl(node, "set", "k", "v", "--space", "new")
        support.stop(old)
        self.assertIn("already contains", self.pawld("restore", "--into", old.data, self.file, status=65))

    def test_damaged_files_and_failed_backups(self):
        node = self.started(1, "--groups", "3").nodes[0]
        ask(node, "SET key precious")
        self.pawl(node, "backup", self.file)
        self.assertIn("3 groups", self.pawl(node, "verify-backup", self.file))
        self.assertIn("1 key in", self.pawld("restore", "--check", self.file))
        good = self.file.read_bytes()
        frames = frames_of(good)
        bad, into = self.directory() / "bad", self.directory() / "new"
        for data, status, cause in [
            (b"", 74, "truncated"), (good[:-1], 74, "truncated"), (good[:-len(frames[-1])], 74, "truncated"),
            (good + b"\n", 74, "follows the end"), (good.replace(b"precious", b"previous"), 74, "checksum"),
            (good.replace(frames[1], b""), 74, "checksum"), (FIRST_LINE + b"\xff" * 8, 74, "length"),
            (with_new_checksums(frames[:2] + frames[1:]), 74, "out of order"),
            (good.replace(b"backup 1", b"backup 2"), 65, "newer version"), (b"notes", 65, "not a file from"),
        ]:
            bad.write_bytes(data)
            self.assertIn(cause, self.pawl(node, "verify-backup", bad, status=status))
            self.assertIn(cause, self.pawld("restore", "--into", into, bad, status=status))
        self.assertIn("not a backup", self.pawl(node, "backup", bad, status=73))
        bad.write_bytes(with_new_checksums(it.replace(b"precious", b"previous") for it in frames))
        self.assertIn("state hash", self.pawld("restore", "--into", into, bad, status=74))
        self.assertFalse(into.exists())

        self.pawl(node, "backup", into / "file", status=73)
        self.pawl(node, "backup", self.file, status=74,
                  preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100)))
        self.assertEqual([it.read_bytes() for it in self.file.parent.iterdir()], [good])


class Long(BackupTest):
    def test_no_node_holds_every_group(self):
        cluster = self.started(5, "--groups", "16")
        self.pawl(cluster.nodes[0], "group", "replicas", 3)
        wait_for(lambda: all(len(it["nodes"]) == 3
                             for it in json.loads(cluster.ask("group", "list").stdout)["groups"][1:]),
                 "three replicas of each group")
        load, files = self.back_up_under_load(cluster, 10)
        self.assertGreaterEqual(sum(it.log_path.read_text().count("backup sent") for it in cluster.nodes), 20)
        for backup in files.items():
            self.check_restore(*backup, load).kill()

    def test_large_values_and_interruptions(self):
        cluster = self.started(3, "--groups", "16", "--state-mb-per-second", "4")
        first, second, third = cluster.nodes
        values = {f"large-{i}": os.urandom(3 * MIB // 4).hex() for i in range(8)}
        for key, value in values.items():
            self.assertEqual(ask(first, f"SET {key} {value}"), "OK")

        def backup_in_progress():
            process = self.enterContext(nodes.start(
                [BIN / "pawl", "--endpoints", cluster.endpoints, "--timeout", "60", "backup", self.file],
                stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
            self.assertTrue(any("of 16 groups" in line for line in process.stderr))
            return process

        interrupted = backup_in_progress()
        interrupted.terminate()
        self.assertEqual(interrupted.wait(60), 128 + signal.SIGTERM)
        self.assertEqual(list(self.file.parent.iterdir()), [])
        retried = backup_in_progress()
        support.stop(first)
        self.assertEqual(retried.wait(120), 0)
        second.kill()
        self.assertIn("leader", self.pawl(third, "backup", self.file, timeout_s=2, status=69))
        node = self.restored(self.file)
        self.assertTrue(all(ask(node, f"GET {key}") == value for key, value in values.items()))

    def test_users_survive(self):
        old = self.started(1).nodes[0]
        self.pawl(old, "user", "add", "root", "--no-password")
        self.pawl(old, "user", "grant", "root", "admin")
        root = os.environ | {"PAWL_TOKEN": self.pawl(old, "user", "add-token", "root", "main").strip()}
        self.pawl(old, "auth", "enable", env=root)
        self.assertIn("unauthenticated", self.pawl(old, "backup", self.file, status=1))
        self.pawl(old, "backup", self.file, env=root)
        node = self.restored(self.file)
        self.pawl(node, "resume", "new-sequences", status=1)
        self.assertEqual(self.pawl(node, "resume", "new-spaces", env=root), "suspended: locks new-sequences\n")

    def test_locks_resume_after_the_longest_lease(self):
        old = self.started(1).nodes[0]
        write(old, "LOCK.ACQUIRE held 3000")
        self.pawl(old, "backup", self.file)
        node = self.restored(self.file, "--epoch", 20, "--longest-lease", "1s")
        wait_for(lambda: "locks" not in self.pawl(node, "resume"), "the suspension to end")
        self.assertGreater(write(node, "LOCK.ACQUIRE other 1000"), 20 << 48)
        self.pawl(node, "backup", self.file)
        self.assertIn("epoch 20", self.pawld("restore", "--into", self.directory(), self.file, status=65))


if __name__ == "__main__":
    support.main()
