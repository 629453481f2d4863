"""A node that keeps rejecting its peer's messages is reported as unhealthy. The link to it corrupts one value."""

import json
import unittest

from fixture import BIN, ClusterTest, nodes, wait_for
from link import Link
from resp_client import Client

WARNING = "node 2 keeps rejecting the messages of node 1"


class RejectedPeer(ClusterTest):
    def test_health_and_member_add_name_the_node(self):
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory(), 2)
        self.addCleanup(cluster.kill)
        first, second = cluster.nodes
        first.command[first.command.index("--members") + 1] = f"1={nodes.LOOPBACK}:{first.peer_port}"
        at = second.command.index("--members")
        second.command[at:at + 2] = "--join", f"{nodes.LOOPBACK}:{first.peer_port}"
        cluster.start()
        link = Link(f"{nodes.LOOPBACK}:{second.peer_port}")
        self.addCleanup(link.close)
        self.pawl(cluster.endpoints, "member", "add", 2, timeout_s=60)
        self.pawl(cluster.endpoints, "member", "set-address", 2, link.address, timeout_s=60)
        wait_for(lambda: link.connection_count > 0 and cluster.ask("health").returncode == 0, "not healthy")

        link.up.corrupts = b"corrupted on the way"
        with Client(first.resp) as client:
            self.assertEqual(client.ask("SET", "key", link.up.corrupts * 10), "+OK")
        wait_for(lambda: WARNING in cluster.ask("health").stdout, "pawl health does not name the node")
        health = cluster.ask("health")
        report = json.loads(health.stdout)
        self.assertEqual((health.returncode, report["health"]), (1, "degraded"))
        self.assertEqual([node["state"] for node in report["nodes"]], ["ok", "rejects messages"])
        added = cluster.ask("--timeout", "3", "member", "add", "2")
        self.assertEqual(added.returncode, 2, added)
        self.assertRegex(added.stdout + added.stderr, f"stuck: .*{WARNING}")

        link.up.corrupts = None
        self.pawl(cluster.endpoints, "member", "add", 2, timeout_s=60)


if __name__ == "__main__":
    unittest.main()
