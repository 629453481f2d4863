"""Redis Cluster clients add up what the masters list and count."""

import subprocess
import unittest

from fixture import ClusterTest, wait_for

NAMES = sorted(form % number for form in ("name%d", "a{%d}b", "%d/child") for number in range(12))


def redis(node, *words):
    host, port = node.resp
    return subprocess.check_output(["redis-cli", "-h", host, "-p", str(port), *words], text=True, timeout=60).split()


class RedisMasters(ClusterTest):
    def start_with_names(self, *flags):
        cluster = self.start(3, lambda _: flags)
        self.pawl(cluster.endpoints, script="".join(f"create-sequence {name}\n" for name in NAMES).encode())
        return cluster.nodes

    def test_in_cluster_mode_each_name_is_on_one_master(self):
        masters = self.start_with_names("--resp-mode", "cluster")

        def adds_up():
            shares = [redis(node, "KEYS", "*") for node in masters]
            return sorted(sum(shares, [])) == NAMES and all(
                redis(node, "--scan") == share and redis(node, "DBSIZE") == [str(len(share))]
                and f"db0:keys={len(share)},expires=0,avg_ttl=0" in redis(node, "INFO", "keyspace")
                for node, share in zip(masters, shares))

        # Leaders move for a while after the start.
        wait_for(adds_up, "the masters' names do not add up", 30)
        for node in masters:
            self.assertIn("myself,master", redis(node, "CLUSTER", "NODES"))
            self.assertEqual(redis(node, "ROLE")[0], "master")
            self.assertIn("role:master", redis(node, "INFO", "replication"))
            self.assertIn("master", redis(node, "HELLO", "2"))

    def test_by_default_every_node_lists_every_name(self):
        for node in self.start_with_names():
            self.assertEqual(redis(node, "KEYS", "*"), NAMES)


if __name__ == "__main__":
    unittest.main()
