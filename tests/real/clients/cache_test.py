"""Nodes with more data than their cache."""

import os
import subprocess
import sys
import unittest

from fixture import BIN, ROOT, ClusterTest, wait_for
from resp_client import Client

sys.path.insert(0, str(ROOT / "tests/campaigns"))
from operated import Operated, log_of, terminate  # noqa: E402

MIB = 1 << 20
MISSES = "pawl_cache_misses_total"


class CacheTest(ClusterTest):
    def cluster(self, count, *flags):
        return self.enterContext(Operated(BIN, self.directory(), count, "--groups", "4", "--cache-mb", "1", *flags))

    def connect(self, cluster):
        """Starts the first node."""
        cluster.nodes[0].start()
        cluster.wait_until("health")
        return self.enterContext(Client(cluster.nodes[0].resp))

    def restart(self, cluster):
        terminate(cluster.nodes[0])
        return self.connect(cluster)

    def fill(self, client, count, size=MIB // 8, prefix="k"):
        values = {f"{prefix}{it}": os.urandom(size) for it in range(count)}
        for key, value in values.items():
            wait_for(lambda: client.ask("SET", key, value) == "+OK", f"{key} was not written")
        return values

    def assert_values(self, client, values):
        found = client.pipeline(*(["GET", it] for it in values))
        self.assertEqual([key for key, value in zip(values, found) if value != values[key]], [])


class Quick(CacheTest):
    def test_data_exceeds_the_cache_and_the_quota(self):
        for storage in ("rocksdb", "sqlite"):
            with self.subTest(storage):
                cluster = self.cluster(1, "--quota-mb", "2", "--storage", storage)
                node, client = cluster.nodes[0], self.connect(cluster)
                values = self.fill(client, 72)
                wait_for(lambda: 0 < cluster.metric(node, "pawl_cache_bytes") <= MIB, "nothing was evicted")
                self.assert_values(client, values)
                self.assertGreater(cluster.metric(node, MISSES), 0)
                self.assertEqual(client.ask("APPEND", "k0", "!"), MIB // 8 + 1)
                values["k0"] += b"!"
                node.kill()
                self.assert_values(self.connect(cluster), values)

    def test_operations_on_cold_values(self):
        cluster = self.cluster(1)
        values = self.fill(self.connect(cluster), 8)
        client = self.restart(cluster)
        for command, expected, misses in (("INCR k0", "-ERR value is not an integer or out of range", 0),
                                          ("GET k0", values["k0"], 1), ("GET k0", values["k0"], 1),
                                          ("GETDEL k1", values.pop("k1"), 2), ("EXPIRE k2 1000", 1, 3),
                                          ("MGET k3 k4 k5", [values["k3"], values["k4"], values["k5"]], 6)):
            self.assertEqual(client.pipeline(command), [expected], command)
            self.assertEqual(cluster.metric(cluster.nodes[0], MISSES), misses, command)
        self.assert_values(client, values)

    def test_memory_storage_counts_all_values(self):
        cluster = self.cluster(1, "--quota-mb", "2", "--storage", "memory")
        del cluster.nodes[0].command[1:3]  # --data DIR
        client = self.connect(cluster)
        self.assertIn("quota", [client.ask("SET", it, bytes(MIB)) for it in range(3)][-1])


class Campaign(CacheTest):
    def test_snapshot_and_backup(self):
        cluster = self.cluster(3, "--log-mb", "16", "--election-ms", "1000", "--forward-ms", "30000")
        lagging = cluster.nodes[0]
        cluster.start()
        cluster.wait_until("health")
        lagging.kill()
        values = self.fill(self.enterContext(Client(cluster.nodes[1].resp)), 400)
        client = self.connect(cluster)
        self.assertIn("installed snapshot", log_of(lagging))
        cluster.expect("leader priority 1 9", 0)
        wait_for(lambda: set(cluster.group_leaders()) == {1}, "node 1 does not lead")
        self.assert_values(client, values)
        self.assertGreater(cluster.metric(lagging, MISSES), 0)

        backup, restored = self.directory() / "backup", self.cluster(1)
        cluster.expect(f"--timeout 60 backup {backup}", 0)
        subprocess.run([BIN / "pawld", "restore", "--into", restored.nodes[0].data, backup], check=True, timeout=120,
                       stdout=subprocess.DEVNULL)
        self.assert_values(self.connect(restored), values)

    def test_request_that_needs_too_many_values_is_refused(self):
        client = self.connect(self.cluster(1))
        values = self.fill(client, 65, MIB, "{a}")
        self.assertIn("64 MiB", client.pipeline("MULTI", *(f"EXPIRE {it} 1000" for it in values), "EXEC")[-1])

    def test_corrupt_value_stops_the_node(self):
        cluster = self.cluster(1)
        node, value = cluster.nodes[0], self.fill(self.connect(cluster), 1)["k0"]
        client = self.restart(cluster)
        for table in node.data.glob("rows/*.sst"):
            with open(table, "r+b") as file:
                file.write(table.read_bytes().replace(value, bytes(len(value))))
        client.send(["GET k0"])
        self.assertEqual(node.process.wait(30), 74)
        self.assertIn("corrupt", log_of(node))


if __name__ == "__main__":
    unittest.main()
