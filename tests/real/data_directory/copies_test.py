"""A copy of a data directory confirms no other copy."""

import json
import shutil
import unittest

import support
from backup_test import BackupTest
from support import ask_once, flag, set_flag, stop, wait_for, write


class Copies(BackupTest):
    def copy(self, node):
        return shutil.copytree(flag(node, "--data"), self.directory() / "copy")

    def await_operator(self, cluster, copies):
        def states():
            return {it["id"]: it["state"] for it in json.loads(cluster.ask("health").stdout or "{}").get("nodes", [])}

        wait_for(lambda: all(states().get(it.id) == "unconfirmed copy" for it in copies), "the copies to wait")
        self.assertEqual(cluster.ask("health").returncode, 2)
        for node in copies:
            self.assertIn(ask_once(node, "SEQ.NEXT invoices"), support.TRANSIENT)

    def check_old_copies(self, count, *flags):
        cluster = self.started(3, *flags)
        first = cluster.nodes[0]
        self.assertEqual(write(first, "SEQ.NEXT invoices CREATE"), 1)
        cluster.stop()
        copies = {node: self.copy(node) for node in cluster.nodes[:count]}
        cluster.start()
        self.assertEqual(write(first, "SEQ.NEXT invoices"), 2)
        cluster.kill()
        for node, copy in copies.items():
            set_flag(node, "--data", copy)
        # A restart must not turn a copy into a witness.
        for _ in range(2):
            cluster.start()
            self.await_operator(cluster, copies)
            self.assertIn("recover --stale", self.pawl(first, "init", status=1))
            cluster.stop()
        self.assertIn("SUSPENDED", self.pawld("recover", "--stale", "--into", self.directory(), *copies.values()))


class Quick(Copies):
    def test_old_copies_of_all_nodes_issue_no_number(self):
        self.check_old_copies(3)

    def test_a_move_of_all_nodes_needs_one_command(self):
        cluster = self.cluster(3)
        cluster.start_secured()
        self.assertEqual(write(cluster.nodes[0], "SEQ.NEXT invoices CREATE"), 1)
        cluster.stop()
        for node in cluster.nodes:
            set_flag(node, "--data", self.copy(node))
        cluster.start()
        self.await_operator(cluster, cluster.nodes)
        # Under Helm, the operator reaches only one pod.
        cluster.endpoints = cluster.nodes[1].grpc
        self.assertIn("serves again", cluster.ask("--timeout", "50", "init", "--force").stdout)
        self.assertEqual(write(cluster.nodes[0], "SEQ.NEXT invoices"), 2)
        cluster.kill()
        cluster.start()
        self.assertEqual(write(cluster.nodes[2], "SEQ.NEXT invoices"), 3)

    @unittest.skipUnless(support.FAILING_CALLS.exists(), "needs failing_calls.so")
    def test_a_stop_syncs_the_times_that_it_records(self):
        """With lazytime, a power cut would otherwise make the directory look like a copy."""
        node, calls = self.cluster(1).nodes[0], self.directory() / "calls"
        node.start(env=support.traced(node.data, calls))
        write(node, "SEQ.NEXT invoices CREATE")
        before = len(calls.read_text())
        stop(node)
        self.assertRegex(calls.read_text()[before:], r"(?s)fsync /log/\S+segment\n.*rename /marks")


class Long(Copies):
    def test_old_copies_of_a_majority_issue_no_number(self):
        for row in (2,), (3, "--groups", "4"), (2, "--storage", "sqlite"):
            with self.subTest(row):
                self.check_old_copies(*row)
            self.doCleanups()

    def test_a_rolling_move_needs_no_command(self):
        cluster = self.started(3, "--groups", "4")
        for number, node in enumerate(cluster.nodes * 2, 1):
            stop(node)
            set_flag(node, "--data", self.copy(node))
            node.start()
            wait_for(lambda: cluster.ask("health").returncode == 0, "the moved node")
            self.assertEqual(write(node, "SEQ.NEXT invoices CREATE"), number)


if __name__ == "__main__":
    support.main()
