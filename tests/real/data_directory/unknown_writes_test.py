"""A restore or recovery assumes nothing about the writes that its data cannot know."""

import json
import os
import re
import shutil
import sys

import support
from backup_test import BackupTest
from support import ask, flag, wait_for, write

WRONG_CLOCK = support.BIN / "wrong_clock.so"
HOUR_MS = 3_600_000


class UnknownWrites(BackupTest):
    def take_data(self, cluster):
        """Returns the arguments of both commands for the present data, and leaves the first node stopped."""
        first = cluster.nodes[0]
        self.pawl(first, "backup", self.file)
        support.stop(first)
        return {"restore": [self.file], "recover": ["--stale", shutil.copytree(first.data, self.directory() / "copy")]}

    def rebuilt(self, command, *words):
        node = self.cluster(1).nodes[0]
        report = self.pawld(command, "--into", node.data, "--members", flag(node, "--members"), *words)
        node.start()
        ask(node, "SEQ.LIST")
        return node, report

    def revision(self, node):
        return int(json.loads(self.pawl(node, "--format", "json", "set", "k", "v"))["revision"])

    def suspension_ms(self, command, *words):
        report = self.pawld(command, "--into", self.directory(), *words)
        return int(re.search(r"no lock is granted for (\d+) ms", report)[1])


class Quick(UnknownWrites):
    def test_locks_are_suspended_although_none_was_held(self):
        old = self.started(1)
        sources = self.take_data(old)
        for command, source in sources.items():
            with self.subTest(command):
                node, _ = self.rebuilt(command, *source)
                self.assertEqual(ask(node, "LOCK.ACQUIRE payroll 1000"), "-OVERLOADED")
                # A second restore does not shorten the suspension.
                again = self.directory() / "again.backup"
                self.pawl(node, "backup", again)
                self.assertGreater(self.suspension_ms("restore", "--longest-lease", "1s", again), 24 * HOUR_MS)
                self.pawl(node, "resume", "locks")
                self.assertGreater(write(node, "LOCK.ACQUIRE payroll 1000"), 0)
                node, _ = self.rebuilt(command, "--longest-lease", "500ms", *source)
                wait_for(lambda: "locks" not in self.pawl(node, "resume"), "the suspension to end")
                for text in "", "10", "-1s", "400d", "soon":
                    self.assertIn("--longest-lease requires", self.pawld(
                        command, "--into", self.directory(), "--longest-lease", text, *source, status=64))

    def test_the_suspension_covers_the_option_and_every_known_lease(self):
        old = self.started(1)
        write(old.nodes[0], f"LOCK.ACQUIRE held {HOUR_MS}")
        for command, source in self.take_data(old).items():
            for options, hours in ([], 24), (["--longest-lease", "1m"], 1), (["--longest-lease", "2d"], 48):
                with self.subTest(command=command, options=options):
                    self.assertEqual(self.suspension_ms(command, *options, *source), hours * HOUR_MS * 17 // 16)

    def test_revisions_of_one_node_that_were_ahead(self):
        check_clock_ahead(self, 1, 7200)


class Long(UnknownWrites):
    def test_revisions_that_were_ahead(self):
        for size, ahead_s, groups in (1, 20, 1), (1, 7200, 16), (3, 20, 16), (3, 7200, 1), (3, 7200, 16):
            with self.subTest(size=size, ahead_s=ahead_s, groups=groups):
                check_clock_ahead(self, size, ahead_s, "--groups", str(groups))


def check_clock_ahead(test, size, ahead_s, *flags):
    """The clocks are ahead for one write, and correct again before the data is taken."""
    if not WRONG_CLOCK.exists():
        test.skipTest("needs wrong_clock.so")
    clock = test.directory() / "clock"
    clock.write_bytes(ahead_s.to_bytes(8, sys.byteorder))
    old = test.cluster(size)
    first = old.nodes[0]
    for node in old.nodes:
        node.command += flags
        node.start(env=dict(os.environ, LD_PRELOAD=str(WRONG_CLOCK), PAWL_CLOCK_AHEAD=str(clock)))
    ask(first, "SET k v")
    old.kill()
    old.start()
    ask(first, "SET k v")
    test.revision(first)
    sources = test.take_data(old)
    first.start()
    ask(first, "SET k v")
    highest = max(test.revision(first) for _ in range(5)), write(first, "LOCK.ACQUIRE payroll 1000")
    old.kill()
    for command, source in sources.items():
        issued = highest
        # The second cluster from the same data starts above the first.
        for _ in range(2):
            node, _ = test.rebuilt(command, *source)
            test.pawl(node, "resume", "locks")
            now = test.revision(node), write(node, "LOCK.ACQUIRE payroll 1000")
            test.assertTrue(now[0] > issued[0] and now[1] > issued[1], (command, issued, now))
            issued = now
            node.kill()


if __name__ == "__main__":
    support.main()
