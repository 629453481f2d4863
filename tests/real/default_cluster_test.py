"""Pooled limits and leases on three nodes with 16 groups and default limits. Usage: default_cluster_test.py BIN"""

import pathlib
import sys
import tempfile
import unittest

BIN = pathlib.Path(sys.argv.pop(1))
sys.dont_write_bytecode = True

from cluster import campaign, nodes, pipeline  # noqa: E402


class DefaultCluster(unittest.TestCase):
    def start(self, *flags):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, 3, groups=16)
        self.addCleanup(self.cluster.kill)
        for node in self.cluster.nodes:
            node.command += flags
        self.cluster.start()
        self.cluster.leader_of("orders", 60)
        self.assertEqual(len(self.cluster.group_leaders()), 16)
        self.client = pipeline.Client(0, [node.resp for node in self.cluster.nodes])

    def take_numbers(self, thousands):
        for _ in range(thousands):
            self.client.ask([f"SEQ.NEXT orders KEY {key}" for key in pipeline.keys(1000)])

    def test_one_sequence_can_use_all_idempotency_records_and_eviction_is_logged(self):
        self.start("--remembered-keys", "1000000")
        first = [f"SEQ.NEXT orders CREATE KEY {pipeline.key(ahead_s=-1)}"]
        self.assertEqual(self.client.ask(first), [":1"])
        self.take_numbers(990)
        self.assertEqual(self.client.ask(first), [":1"])
        log = self.cluster.nodes[0].log_path
        self.assertNotIn("records evicted", log.read_text())
        self.take_numbers(20)
        self.assertRegex(self.client.ask(first)[0], "^-KEYEXPIRED")
        campaign.wait_for(lambda: "records evicted" in log.read_text(), "no warning")

    def test_a_restart_does_not_set_a_lease_back_to_its_start(self):
        def left_ms():
            return int(self.client.ask(["LEASE.TTL job"])[0][1:])

        self.start()
        self.assertEqual(self.client.ask([f"LOCK.ACQUIRE job 600000 KEY {pipeline.key()}"]), [":1"])
        campaign.wait_for(lambda: left_ms() < 595_000, "the lease does not run")
        self.cluster.kill()
        self.cluster.start()
        self.assertIn(left_ms(), range(1, 597_500))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
