"""An empty or restored cluster never serves in the place of one that still runs at its members' addresses."""

import itertools
import json
import re
import shutil
import signal
import time

import support
from backup_test import BackupTest
from support import ask, ask_once, flag, set_flag, wait_for, write


def log_of(node):
    return node.log_path.read_text()


def wipe(*nodes):
    for node in nodes:
        shutil.rmtree(node.data)
        node.log_path.write_text("")


class Takeover(BackupTest):
    def await_voters(self, cluster, tolerated):
        wait_for(lambda: json.loads(cluster.ask("health").stdout).get("failures_tolerated") == tolerated, "all voters")

    def grown(self, founder_count, *flags):
        """A cluster that has issued number 1, and two members more than it began with."""
        cluster = self.cluster(founder_count + 2)
        founders, later = cluster.nodes[:founder_count], cluster.nodes[founder_count:]
        for node in founders:
            set_flag(node, "--members", ",".join(f"{it.id}={flag(it, '--peer')}" for it in founders))
            node.command += flags
        for node in later:
            set_flag(node, "--members", None)
            set_flag(node, "--join", flag(founders[0], "--peer"))
        cluster.start()
        self.assertEqual(write(founders[0], "SEQ.NEXT invoices CREATE"), 1)
        for node in later:
            self.pawl(founders[0], "member", "add", node.id)
        self.assertEqual(write(later[-1], "SEQ.NEXT invoices"), 2)
        return cluster, founders, later

    def check_wiped_founders(self, founder_count, silence, *flags):
        cluster, founders, later = self.grown(founder_count, *flags)
        for node in founders:
            node.kill()
        wipe(*founders)
        for node in founders:
            node.start()
        caller = re.compile(f"node ({later[0].id}|{later[1].id}) ")
        for node in founders:
            wait_for(lambda: "pawl init --force" in log_of(node), "the warning")
            self.assertRegex(log_of(node), caller)

        # Neither the callers' silence nor a restart ends the doubt.
        for node in later:
            node.process.send_signal(signal.SIGSTOP) if silence == "pause" else node.kill()
        for node in founders:
            node.kill()
            node.start()
        self.assertIn("--force", self.pawl(founders[0], "init", status=1))
        time.sleep(2)
        for node in founders:
            self.assertIn("not bootstrapping an empty cluster", self.pawl(node, "status"))
            self.assertIn(ask_once(node, "SEQ.NEXT invoices CREATE"), support.TRANSIENT)
            self.assertNotIn("bootstrap complete", log_of(node))

        self.assertIn("created cluster", self.pawl(founders[-1], "init", "--force"))
        self.assertEqual(write(founders[0], "SEQ.NEXT invoices CREATE"), 1)
        if founder_count > 1:
            for node in later:
                node.process.send_signal(signal.SIGCONT) if node.is_running() else node.start()
            wait_for(lambda: "of another cluster" in log_of(founders[0]), "a call")
            self.assertEqual(write(founders[0], "SEQ.NEXT invoices"), 2)
        cluster.kill()

    def check_stray(self, command, kept, spelling, has_served, *flags):
        """Node 1 is restored while nodes 2 and 3 belong to the `kept` cluster."""
        cluster = self.started(3, *flags)
        first, second, third = cluster.nodes
        write(first, "SEQ.NEXT invoices CREATE")
        self.pawl(first, "backup", self.file)
        support.stop(first)
        copy = shutil.copytree(first.data, self.directory() / "copy")
        source = [self.file] if command == "restore" else ["--stale", copy]

        def rebuild(members):
            wipe(first)
            set_flag(first, "--members", members)
            self.pawld(command, "--into", first.data, "--members", members, *source)

        members = flag(first, "--members")
        cluster.kill()
        if kept == "an earlier restore":
            wipe(second, third)
            rebuild(members)
            cluster.start()
            self.await_voters(cluster, 1)
            self.pawl(first, "resume", "sequences", "--skip", 10)
            self.pawl(first, "resume", "locks")
            cluster.kill()
        rebuild(members.replace(support.nodes.LOOPBACK, spelling))

        if has_served:
            first.start()
            ask(first, "SEQ.LIST")
            self.pawl(first, "resume", "sequence", "invoices", 500)
            self.pawl(first, "resume", "locks")
            self.assertEqual(write(first, "SEQ.NEXT invoices"), 500)
            token = write(first, "LOCK.ACQUIRE payroll 1000")
        second.start()
        third.start()
        self.assertEqual(ask(second, "SET owner kept"), "OK")
        if not has_served:
            first.start()
            replies = set()
            wait_for(lambda: replies.add(ask_once(first, "SET owner stray")) or "-NOTLEADER" in replies, "a refusal")
            self.assertNotIn("OK", replies)
        wait_for(lambda: "nodes 2, 3" in self.pawl(first, "status"), "the restored node to yield")
        self.assertEqual(ask_once(first, "GET owner"), "-NOTLEADER")
        for node in second, third:
            self.assertEqual(ask(node, "GET owner"), "kept")
            self.assertNotIn("refusing all requests", log_of(node))

        advice = self.pawl(first, "status")
        if has_served:
            self.assertIn("name=invoices last_value=500", log_of(first))
            self.assertGreaterEqual(int(re.search(r"fencing tokens up to (\d+)", advice)[1]), token)
            self.check_advised_command(advice, cluster, token)
        else:
            self.assertIn("has issued no fencing token", advice)
            self.check_yielding_lasts(cluster)
        cluster.kill()

    def check_yielding_lasts(self, cluster):
        stray = cluster.nodes[0]
        self.assertIn("still runs", self.pawl(stray, "init", "--force", status=1))
        cluster.kill()
        stray.start()
        self.assertIn("--force", self.pawl(stray, "init", status=1))
        self.assertEqual(ask_once(stray, "GET owner"), "-NOTLEADER")
        self.assertIn("serves again", self.pawl(stray, "init", "--force"))
        self.assertIsNone(ask(stray, "GET owner"))

    def check_advised_command(self, advice, cluster, token):
        cluster.kill()
        node = self.cluster(1).nodes[0]
        words = {"NEW-DIR": [node.data], "LIST": [flag(node, "--members")],
                 "DIR...": [it.data for it in cluster.nodes[1:]]}
        command = re.search(r"`pawld (recover .*?)`", advice)[1].split()
        self.pawld(*itertools.chain.from_iterable(words.get(it, [it]) for it in command))
        node.start()
        self.assertEqual([ask(node, "GET owner"), write(node, "SEQ.NEXT invoices")], ["kept", "-EXHAUSTED"])
        self.pawl(node, "resume", "locks")
        self.assertGreater(write(node, "LOCK.ACQUIRE payroll 1000"), token)
        node.kill()


class Quick(Takeover):
    def test_wiped_founders(self):
        for row in (3, "pause"), (1, "kill"):
            with self.subTest(row):
                self.check_wiped_founders(*row)

    def test_stray_restores(self):
        for row in (("restore", "an earlier restore", "localhost", False), ("recover", "its source", "127.0.0.1", True),
                    ("restore", "an earlier restore", "127.0.0.1", True)):
            with self.subTest(row):
                self.check_stray(*row)


class Long(Takeover):
    SHAPES = ("--groups", "1"), ("--groups", "16")

    def test_wiped_founders(self):
        rows = (3, "pause"), (3, "kill"), (2, "pause"), (1, "kill")
        for row, flags in itertools.product(rows, self.SHAPES):
            with self.subTest(row=row, flags=flags):
                self.check_wiped_founders(*row, *flags)

    def test_stray_restores(self):
        rows = itertools.product(("restore", "recover"), ("its source", "an earlier restore"),
                                 ("127.0.0.1", "localhost"), (False, True))
        for row, flags in zip(rows, itertools.cycle((*self.SHAPES, ()))):
            with self.subTest(row=row, flags=flags):
                self.check_stray(*row, *flags)


if __name__ == "__main__":
    support.main()
