"""After `pawld recover` from stale data, no fencing token, revision or known sequence's value repeats."""

import os
import shutil
import subprocess
import sys

import support
from support import ask, fields, flag, set_flag, stop, write


def token(node, name):
    taken = write(node, f"LOCK.ACQUIRE {name} 60000")
    assert write(node, f"LOCK.RELEASE {name} {taken}") == "OK"
    return taken


class Recover(support.Test):
    def recover(self, node, *words):
        """Restarts `node` alone on the result, and returns the command's output."""
        node.kill()
        node.data = self.directory() / "new"
        output = self.pawld("recover", "--into", node.data, *words)
        set_flag(node, "--data", node.data)
        set_flag(node, "--members", None)
        node.start()
        return output

    def single_node(self, *commands):
        node = self.cluster(1).nodes[0]
        node.start()
        replies = [ask(node, command) for command in commands]
        stop(node)
        return node, node.data, replies

    def test_a_copy_is_trusted_only_on_the_operators_word(self):
        for word, reply in ("--stale", "-EXHAUSTED"), ("--final", 2):
            with self.subTest(word):
                node, old, _ = self.single_node("SEQ.NEXT invoices CREATE")
                copy, unused = shutil.copytree(old, self.directory() / "copy"), self.directory() / "unused"
                self.assertRegex(self.pawld("recover", "--into", unused, copy, status=65), "--final.*--stale")
                self.assertFalse(unused.exists())
                self.recover(node, word, copy)
                self.assertEqual(support.write(node, "SEQ.NEXT invoices"), reply)

    def test_a_minority_suspends_sequences_and_advances_counters(self):
        cluster = self.cluster(3)
        first, second, stale = cluster.nodes
        cluster.start()
        names, locks = ("orders", "shop/a"), ("config", "orders", "shop/lock")
        known_key, lost_key = support.uuid7(), support.uuid7()
        for name in names:
            self.assertEqual(ask(stale, f"SEQ.NEXT {name} CREATE KEY {known_key}"), 1)
        held = write(stale, "LOCK.ACQUIRE held 600000")
        second.kill()
        # These need the third node's acknowledgement, so it has everything before them.
        for name in (*names, "held"):
            token(first, name + "/barrier")
        stale.kill()
        second.start()
        revisions = [fields(ask(first, f"SEQ.RESERVE {name} 10 KEY {lost_key}"))["revision"] for name in names]
        tokens = [max(token(first, name) for _ in range(3)) for name in locks]
        cluster.kill()

        self.assertIn("2 sequences are SUSPENDED", self.recover(stale, stale.data))
        self.assertCountEqual((stale.data / "recovered-sequences").read_text().splitlines(), ["1 orders", "1 shop/a"])
        subprocess.run([cluster.pawl, "--endpoints", stale.grpc, "--timeout", "60", "resume", "locks", "new-sequences"],
                       check=True, capture_output=True)
        for name, before in zip(locks, tokens):
            self.assertGreater(token(stale, name), before)
        for name, before in zip(names, revisions):
            self.assertEqual(ask(stale, f"SEQ.NEXT {name}"), "-EXHAUSTED")
            ask(stale, f"SEQ.ALTER {name} RESTART 500")
            self.assertEqual(ask(stale, f"SEQ.NEXT {name} CREATE KEY {known_key}"), 1)
            self.assertEqual(ask(stale, f"SEQ.RESERVE {name} 10 KEY {lost_key}"), "-KEYEXPIRED")
            reserved = fields(write(stale, f"SEQ.RESERVE {name} 1"))
            self.assertEqual(reserved["first"], 500)
            self.assertGreater(reserved["revision"], before)
        self.assertEqual(ask(stale, f"LOCK.RENEW held {held} 1000"), "-FENCED")
        self.assertEqual(ask(stale, "LOCK.ACQUIRE held 1000"), "-LOCKHELD")

        # A new member validates the edited state when it installs the snapshot.
        for node in (first, second):
            shutil.rmtree(node.data)
            set_flag(node, "--members", None)
            set_flag(node, "--join", flag(stale, "--peer"))
            node.start()
        for words in ("member add 1", "member add 2", "health", "health 3"):
            command = [cluster.pawl, "--endpoints", stale.grpc, *words.split()]
            support.wait_for(lambda: subprocess.run(command, capture_output=True).returncode == 0, words)
        stale.kill()
        self.assertEqual(write(first, "SEQ.NEXT orders"), 501)

    def test_skip_respects_direction_bounds_and_cycles(self):
        node, old, _ = self.single_node("INCR up", "SEQ.CREATE down INCREMENT -3", "SEQ.CREATE short MAX 50",
                                        "SEQ.CREATE ring MAX 3 CYCLE")
        for skip, values in ((100, [102, -303, "-EXHAUSTED", 1]), (0, [2, -3, 1, 1]),
                             (2**64 - 1, ["-EXHAUSTED"] * 3 + [1])):
            self.recover(node, "--skip", skip, old)
            self.assertEqual([ask(node, f"SEQ.NEXT {name}") for name in ("up", "down", "short", "ring")], values)

    def test_tokens_grow_across_recoveries_from_one_backup(self):
        node, old, (last,) = self.single_node("LOCK.ACQUIRE job 500")
        for words in (["--stale"], ["--stale"], ["--stale", "--epoch", 1], ["--stale", "--epoch", 30]):
            self.recover(node, *words, "--longest-lease", "500ms", old)
            support.wait_for(lambda: write(node, "LOCK.ACQUIRE other 500") != "-OVERLOADED", "the suspension's end")
            previous, last = last, ask(node, "LOCK.ACQUIRE job 500 WAIT 9000")
            self.assertGreater(last, previous)
        self.assertEqual(last >> 48, 30)
        stop(node)
        for words in (["--stale"], ["--epoch", 30]):
            output = self.pawld("recover", "--into", old.parent / "unused", *words, node.data, status=65)
            self.assertIn("reached epoch 30", output)
        self.assertFalse((old.parent / "unused").exists())

    def test_final_directories_recover_exactly_and_copies_raise_tokens(self):
        node, old, (_, held) = self.single_node("INCR orders", "LOCK.ACQUIRE job 600000")
        copy = shutil.copytree(old, old.parent / "copy")
        for source in (old, copy):
            self.recover(node, *["--final"] * (source == copy), source)
            self.assertEqual(ask(node, "INCR orders"), 2)
            self.assertEqual(ask(node, f"LOCK.RELEASE job {held}"), "OK")
            self.assertEqual(token(node, "job") > 2**48, source == copy)

    def test_a_clock_behind_the_data_is_rejected(self):
        cluster = self.cluster(3)
        cluster.start()
        write(cluster.nodes[0], "SEQ.NEXT orders CREATE")
        cluster.kill()
        offset = cluster.folder / "clock"
        offset.write_bytes((-3600).to_bytes(8, sys.byteorder, signed=True))
        environment = dict(os.environ, PAWL_CLOCK_AHEAD=str(offset), LD_PRELOAD=str(support.BIN / "wrong_clock.so"))
        if not os.path.exists(environment["LD_PRELOAD"]):
            self.skipTest("needs wrong_clock.so")
        command = [support.BIN / "pawld", "recover", "--stale", "--into", cluster.folder / "new"]
        result = subprocess.run(command + [node.data for node in cluster.nodes], env=environment, capture_output=True)
        self.assertEqual(result.returncode, 65)
        self.assertIn(b"clock is behind", result.stderr)

    def test_invalid_numbers_are_rejected(self):
        home = self.directory()
        for words in (["--skip"], ["--skip", -1], ["--skip", "1e6"], ["--epoch", 0], ["--epoch", 32767]):
            self.pawld("recover", "--into", home / "new", home / "old", *words, status=64)


if __name__ == "__main__":
    support.main()
