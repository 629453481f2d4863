"""What a restored cluster holds, refuses and explains, and how it gets its members."""

import contextlib
import json
import os
import shutil
import subprocess
import urllib.error
import urllib.request
from unittest import mock

import support
from backup_test import MIB, BackupTest
from support import BIN, ask, flag, nodes, probe, set_flag, wait_for, write


def etcd(node, route, **body):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{flag(node, '--etcd')}/v3/{route}", json.dumps(body).encode(), 60) as response:
            return json.loads(response.readline())
    except urllib.error.HTTPError as error:
        with error:
            return json.load(error)


def serve_etcd(node):
    support.stop(node)
    set_flag(node, "--etcd", f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}")
    node.start()
    ask(node, "SEQ.LIST")
    wait_for(lambda: "header" in etcd(node, "kv/range", key="YQ=="), "the etcd port")


def without_leak_check():
    """LeakSanitizer does not work after a change of user."""
    return mock.patch.dict(os.environ, LSAN_OPTIONS="detect_leaks=0")


class Quick(BackupTest):
    def json(self, node, *words):
        return json.loads(self.pawl(node, "--format", "json", *words))

    def test_known_values_never_repeat(self):
        old = self.started(1, "--groups", "2").nodes[0]
        for command in ("INCRBY up 500", "INCRBY other 7", "SEQ.CREATE down INCREMENT -3", "SEQ.NEXT down",
                        "SEQ.CREATE short MAX 50", "SEQ.CREATE spent MAX 1", "SEQ.NEXT spent"):
            ask(old, command)
        self.pawl(old, "backup", self.file)
        # The second restore starts from sequences that are still suspended.
        self.pawl(self.restored(self.file), "backup", self.file)
        node = self.restored(self.file, "--skip", 0)
        self.assertEqual({it["name"]: it["last_known"] for it in self.json(node, "resume")["sequences"]},
                         {"up": 500, "other": 7, "down": -3, "short": 0})
        for command in ("INCR", "up"), ("EVAL", "return redis.call('INCR', 'up')", "0"):
            self.assertRaisesRegex(probe.RespError, "pawl resume sequence", probe.ask_once, node.resp, *command)
        self.assertIn("warning: sequences are suspended", self.pawl(node, "health"))
        for name, value in ("up", 60), ("up", 500), ("down", -3), ("spent", 1):
            self.assertIn("alter-sequence", self.pawl(node, "resume", "sequence", name, value, status=1))
        for words in [], ["--skip"], ["--skip", -1]:
            self.pawl(node, "resume", "sequences", *words, status=64)
        self.pawl(node, "resume", "sequence", "up", 501)
        self.pawl(node, "resume", "sequences", "--skip", 50, status=1)
        self.assertEqual([ask(node, f"SEQ.NEXT {it}") for it in ("up", "other", "down", "short", "spent")],
                         [501, 58, -156, "-EXHAUSTED", "-EXHAUSTED"])
        self.assertEqual(self.pawl(node, "resume", "new-sequences", "new-spaces", "locks"), "suspended: sequences\n")
        self.assertEqual(self.json(node, "resume", "sequences", "--skip", 49)["resumed"], 1)
        self.assertEqual([ask(node, f"SEQ.NEXT {it}") for it in ("other", "short")], [59, 50])
        self.pawl(node, "takeover", "--forget", "--force")
        self.assertEqual(self.json(node, "health")["warnings"], [])

    def test_etcd_leases_end_with_their_keys(self):
        old = self.started(1).nodes[0]
        serve_etcd(old)
        etcd(old, "lease/grant", ID=5, TTL=3660)
        self.assertIn("header", etcd(old, "kv/put", key="YQ==", lease=5))
        self.pawl(old, "backup", self.file)
        node = self.restored(self.file)
        serve_etcd(node)
        self.assertNotIn("TTL", etcd(node, "lease/keepalive", ID=5)["result"])
        self.assertIn("lease not found", etcd(node, "kv/put", key="Yg==", lease=5)["message"])
        self.assertNotIn("kvs", etcd(node, "kv/range", key="YQ=="))
        self.assertIn("pawl resume locks", etcd(node, "lease/grant", TTL=15)["message"])
        self.pawl(node, "resume", "locks")
        self.assertEqual(etcd(node, "lease/grant", TTL=15)["TTL"], "15")

    def test_deleted_keys_of_a_moved_range_stay_deleted(self):
        old = self.started(1, "--groups", "4", "--history-mb", "16").nodes[0]
        spaces = {"ranged:back": (1, 0), "ranged:onward": (1, 2), "ranged:away": (1, 1)}

        def move(space, group):
            self.pawl(old, "range", "move", space, "--group", group)
            wait_for(lambda: "mov" not in self.pawl(old, "range", "list", space), "the move")

        for space, (second, third) in spaces.items():
            move(space, 0)
            for key in "kept", "deleted":
                self.pawl(old, "set", "--space", space, key, 1)
            move(space, second)
            self.pawl(old, "delete", "--space", space, "deleted")
            move(space, third)
        # These writes push the deletions out of the history of group 1.
        busy = next(it for it in range(99) if ask(old, f"CLUSTER KEYSLOT {it}") // 4096 == 1)
        for _ in range(20):
            self.assertEqual(ask(old, f"SET {busy} {'x' * MIB}"), "OK")
        self.pawl(old, "backup", self.file)
        support.stop(old)
        recovered = self.cluster(1).nodes[0]
        self.pawld("recover", "--stale", "--into", recovered.data, old.data)
        recovered.start()
        for node in recovered, self.restored(self.file):
            for space in spaces:
                self.assertEqual(self.pawl(node, "scan", "--space", space, "--omit-values").split(), ["kept"])

    def test_a_piped_backup_starts_with_the_same_command_lines(self):
        cluster = self.started(3)
        first, second, third = cluster.nodes
        ask(first, "SET mode fast")
        write(first, "SEQ.NEXT orders CREATE")
        backup = subprocess.run([BIN / "pawl", "--endpoints", cluster.endpoints, "--timeout", "60", "backup", "-"],
                                capture_output=True, check=True)
        self.assertIn(b"saved", backup.stderr)
        cluster.kill()
        for node in cluster.nodes:
            shutil.rmtree(node.data)
        restore = [BIN / "pawld", "restore", "--into", first.data, "--members", flag(first, "--members"), "-"]
        for data, status in (backup.stdout[:-1], 74), (backup.stdout, 0):
            self.assertEqual(subprocess.run(restore, input=data, capture_output=True).returncode, status)
            self.assertEqual(first.data.exists(), status == 0)
        cluster.start()
        wait_for(lambda: json.loads(cluster.ask("health").stdout).get("failures_tolerated") == 1, "three voters")
        first.kill()
        self.assertEqual([ask(second, "GET mode"), ask(third, "SEQ.NEXT orders")], ["fast", "-EXHAUSTED"])
        self.pawl(third, "resume", "sequences", "--skip", 10)
        first.start()
        self.assertEqual(write(first, "SEQ.NEXT orders"), 12)
        for members in "", "1=a", "a:7421":
            self.pawld("restore", "--into", self.directory(), "--members", members, self.file, status=64)

    def test_files_get_the_owner_of_the_directory(self):
        self.pawl(self.started(1).nodes[0], "backup", self.file)
        into = self.directory()
        try:
            os.chown(into, 7420, 7421)
        except OSError:
            self.skipTest("changing an owner needs root")
        with without_leak_check():
            self.pawld("restore", "--into", into, self.file)
        self.assertEqual({(it.stat().st_uid, it.stat().st_gid) for it in into.rglob("*")}, {(7420, 7421)})

    def test_recover_reads_large_values_from_the_old_directories(self):
        values = {f"large-{number}": f"{number}{'x' * 1000}" for number in range(12)}
        for storage in "rocksdb", "sqlite":
            old = self.started(1, "--groups", "3", "--storage", storage).nodes[0]
            for key, value in values.items():
                self.assertEqual(ask(old, f"SET {key} {value}"), "OK")
            # A shutdown writes a checkpoint, and the log after it then needs one of its values.
            support.stop(old)
            old.start()
            write(old, "APPEND large-0 end")
            old.kill()
            self.assertIn("intact", self.pawld("inspect", old.data))
            # The owner of the new directory may not read the old one.
            into = self.directory()
            os.chmod(old.data, 0o700)
            with contextlib.suppress(OSError):
                os.chown(into, 7420, 7421)
            with without_leak_check():
                self.pawld("recover", "--storage", "rocksdb", "--into", into, old.data)
            node = self.cluster(1).nodes[0]
            set_flag(node, "--data", into)
            node.start()
            self.assertEqual({key: ask(node, f"GET {key}") for key in values},
                             {**values, "large-0": values["large-0"] + "end"})


class Long(BackupTest):
    def run_in_bounded_memory(self, *words):
        # By default, AddressSanitizer keeps 256 MiB of freed memory.
        environment = dict(os.environ, ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=16")
        process = nodes.start([BIN / "pawld", *words], stdout=subprocess.DEVNULL, env=environment)
        _, process.returncode, usage = os.wait4(process.pid, 0)
        print(f"{words[0]}: {self.file.stat().st_size // MIB} MiB of data, {usage.ru_maxrss // 1024} MiB of memory")
        self.assertEqual(process.returncode, 0)
        self.assertLess(usage.ru_maxrss * 1024, 512 * MIB)

    def test_memory_does_not_grow_with_the_values(self):
        count = int(os.environ.get("PAWL_RESTORE_MIB", 2048))
        old = self.started(1, "--state-mb-per-second", "0").nodes[0]
        filler = os.urandom(MIB // 2).hex()
        for number in range(count):
            self.assertEqual(ask(old, f"SET large-{number} {number}{filler}"), "OK")
        # The log then needs a value from the checkpoint.
        last = count // 32 * 16
        ask(old, f"APPEND large-{last} end")
        subprocess.run([BIN / "pawl", "--endpoints", old.grpc, "--timeout", "60", "backup", self.file], check=True)
        self.assertGreater(self.file.stat().st_size, count * MIB)
        old.kill()
        self.run_in_bounded_memory("inspect", old.data)
        for command, source in ("restore", self.file), ("recover", old.data):
            node = self.cluster(1).nodes[0]
            self.run_in_bounded_memory(command, "--into", node.data, source)
            node.start()
            for number in range(0, count, 16):
                self.assertTrue(ask(node, f"GET large-{number}") == f"{number}{filler}{'end' * (number == last)}")
            node.kill()
            shutil.rmtree(node.data)


if __name__ == "__main__":
    support.main()
