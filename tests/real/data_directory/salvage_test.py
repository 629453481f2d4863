"""`pawld recover --stale` saves the intact part of a damaged directory, and an old journal file is noticed."""

import hashlib
import os
import shutil
import subprocess

import support
from backup_test import BackupTest
from lost_files_test import fill
from support import ask, wait_for, write


def segments(directory):
    return sorted((directory / "log").iterdir())


def corrupt(directory, text):
    """Flips a bit where the journal first has this text."""
    path = next(it for it in segments(directory) if text in it.read_bytes())
    with open(path, "r+b") as file:
        file.seek(file.read().index(text))
        file.write(bytes([text[0] ^ 1]))


def cut_after(directory, text):
    path = segments(directory)[0]
    os.truncate(path, path.read_bytes().index(text) // 4096 * 4096 + 4096 + 100)


def fingerprint(directory):
    return {it: hashlib.sha256(it.read_bytes()).digest() for it in directory.rglob("*") if it.is_file()}


# What happens to the directory of a killed node, and which of its keys can then be saved.
DAMAGES = {
    "a blank file is missing": (lambda it: segments(it)[1].unlink(), {"early", "late"}),
    "a blank file is empty": (lambda it: os.truncate(segments(it)[2], 0), {"early", "late"}),
    "the last write is corrupt": (lambda it: corrupt(it, b"late-value"), {"early"}),
    "the file is cut short": (lambda it: cut_after(it, b"early-value"), {"early"}),
    "the checkpoint is missing": (lambda it: shutil.rmtree(it / "rows"), {"early", "late"}),
}


class Salvage(BackupTest):
    def written(self, size, *flags):
        cluster = self.started(size, *flags)
        node = cluster.nodes[0]
        self.assertEqual(write(node, "SEQ.NEXT invoices CREATE"), 1)
        for name in "early", "late":
            self.assertEqual(ask(node, f"SET {name} {name}-value"), "OK")
        return cluster

    def without_reserve(self, node):
        (node.data / "reserve").unlink()
        return node.data

    def damaged_copy(self, directory, damage):
        copy = shutil.copytree(directory, self.directory() / "damaged")
        damage(copy)
        return copy

    def salvaged(self, *sources):
        """A node that runs on the result."""
        node = self.cluster(1).nodes[0]
        before = [fingerprint(it) for it in sources]
        self.assertIn("--stale", self.pawld("recover", "--into", node.data, *sources, status=74))
        if "storage sqlite" in (sources[0] / "identity").read_text():
            node.command += ["--storage", "sqlite"]
        output = self.pawld("recover", "--stale", "--into", node.data, "--members", support.flag(node, "--members"),
                            *sources)
        self.assertEqual(output.count("salvaged: "), len(sources), output)
        self.assertEqual([fingerprint(it) for it in sources], before)
        node.start()
        self.assertEqual(ask(node, "INCR invoices"), "-EXHAUSTED")
        self.assertEqual(ask(node, "INCR unknown"), "-EXHAUSTED")
        return node

    def keys_of(self, node):
        return {name for name in ("early", "late") if ask(node, f"GET {name}") == f"{name}-value"}

    def check_damages(self, names, *flags):
        old = self.written(1, *flags).nodes[0]
        old.kill()
        self.without_reserve(old)
        for name in names:
            damage, keys = DAMAGES[name]
            with self.subTest(name, flags=flags):
                node = self.salvaged(self.damaged_copy(old.data, damage))
                self.assertEqual(self.keys_of(node), keys)
                node.kill()

    def roll_back_journal(self, node, is_graceful, whole):
        """Returns the last number that was issued."""
        support.stop(node)
        copy = shutil.copytree(node.data / "log", self.directory() / "copy")
        node.start()
        last = max(write(node, "SEQ.NEXT invoices") for _ in range(3))
        wait_for(lambda: "end:batch" in (node.data / "marks").read_text(), "the marks")
        support.stop(node) if is_graceful else node.kill()
        for path in sorted(copy.iterdir())[:None if whole else 1]:
            subprocess.run(["cp", path, node.data / "log"], check=True)
        node.start()
        return last

    def check_rollback_is_refused(self, is_graceful, whole, *flags):
        cluster = self.written(1, *flags)
        node = cluster.nodes[0]
        self.roll_back_journal(node, is_graceful, whole)
        for _ in range(2):
            self.assertEqual(node.process.wait(60), 65, node.log_tail())
            self.assertIn("a backup was restored over", node.log_tail(2))
            node.start()


class Quick(Salvage):
    def test_the_intact_part_is_saved(self):
        self.check_damages(["a blank file is missing", "the last write is corrupt"])

    def test_an_older_journal_file_is_refused(self):
        self.check_rollback_is_refused(False, False)


class Long(Salvage):
    def test_every_damage_with_every_back_end_and_group_count(self):
        for storage in "rocksdb", "sqlite":
            for groups in "1", "4":
                self.check_damages(DAMAGES, "--storage", storage, "--groups", groups)

    def test_a_checkpoint_makes_up_for_the_journal_before_it(self):
        for storage in "rocksdb", "sqlite":
            old = self.written(1, "--storage", storage, "--groups", "1").nodes[0]
            fill(old)
            support.stop(old)
            old.start()
            self.assertEqual(ask(old, "SET newest value"), "OK")
            old.kill()
            self.without_reserve(old)
            for name, damage, newest in (("no journal", lambda it: shutil.rmtree(it / "log"), None),
                                         ("an old write is corrupt", lambda it: corrupt(it, b"filler0"), "value")):
                with self.subTest(name, storage=storage):
                    node = self.salvaged(self.damaged_copy(old.data, damage))
                    self.assertEqual(len(ask(node, "GET filler0")), 1 << 20)
                    self.assertEqual(ask(node, "GET newest"), newest)
                    node.kill()

    def test_nothing_intact_makes_no_empty_cluster(self):
        old = self.written(1).nodes[0]
        old.kill()
        self.without_reserve(old)
        for lost in ["log"], ["log", "rows"], ["log/000001.segment"]:
            with self.subTest(lost=lost):
                source = self.damaged_copy(old.data, lambda it: subprocess.run(["rm", "-r", *lost], cwd=it, check=True))
                target = self.directory() / "new"
                self.assertIn("No part of", self.pawld("recover", "--stale", "--into", target, source, status=74))
                self.assertFalse(target.exists())

    def test_all_three_nodes_lose_the_same_file(self):
        cluster = self.written(3)
        wait_for(lambda: cluster.ask("health").returncode == 0, "a healthy cluster")
        cluster.kill()
        for node in cluster.nodes:
            segments(node.data)[1].unlink()
        cluster.start()
        wait_for(lambda: all((it.data / "damaged").exists() for it in cluster.nodes), "the data to be set aside")
        cluster.kill()
        self.assertEqual(self.keys_of(self.salvaged(*(it.data / "damaged" for it in cluster.nodes))), {"early", "late"})

    def test_an_older_journal_is_refused_in_every_shape(self):
        for storage, groups in ("rocksdb", "4"), ("sqlite", "1"):
            for is_graceful in False, True:
                with self.subTest(storage=storage, is_graceful=is_graceful):
                    self.check_rollback_is_refused(is_graceful, True, "--storage", storage, "--groups", groups)

    def test_a_member_with_an_older_journal_asks_the_others(self):
        cluster = self.written(3)
        node = cluster.nodes[1]
        last = self.roll_back_journal(node, False, True)
        wait_for(lambda: "confirmed up to date" in node.log_path.read_text(), "the check with the other members")
        self.assertEqual(write(node, "SEQ.NEXT invoices"), last + 1)

    def test_restarts_and_reused_segments_are_not_taken_for_a_copy(self):
        node = self.written(1).nodes[0]
        for is_graceful in False, True, False:
            for _ in range(3):
                fill(node)
            support.stop(node) if is_graceful else node.kill()
            node.start()
            self.assertEqual(ask(node, "GET late"), "late-value")
        self.assertNotIn("restored", node.log_path.read_text())


if __name__ == "__main__":
    support.main()
