"""The metrics and the status page show a changed cluster, its suspensions, and a node that refuses every write."""

import contextlib
import http.client
import json
import re
import shutil

import support
from backup_test import BackupTest
from support import ask, flag, metric, serve_metrics, wait_for


def fetch(node, path):
    with contextlib.closing(http.client.HTTPConnection(flag(node, "--http"), timeout=60)) as connection:
        connection.request("GET", path)
        return connection.getresponse().read().decode()


def cluster_name(node):
    return re.search(r'\npawl_cluster_info\{cluster_name="([0-9a-f]{32})"\} 1\n', fetch(node, "/metrics"))[1]


def refuses_writes(node):
    return metric(node, 'pawl_writes_refused{cause="not-serving"}')


class Monitored(BackupTest):
    def monitored(self, size):
        cluster = self.cluster(size)
        for node in cluster.nodes:
            serve_metrics(node)
        cluster.start()
        self.assertEqual(support.write(cluster.nodes[0], "SEQ.NEXT invoices CREATE"), 1)
        self.pawl(cluster.nodes[0], "backup", self.file)
        return cluster

    def restore_in_place(self, node):
        node.kill()
        shutil.rmtree(node.data)
        self.pawld("restore", "--into", node.data, "--members", flag(node, "--members"), self.file)
        node.start()


class Quick(Monitored):
    def test_a_restore_changes_the_name_and_shows_its_suspensions(self):
        node = self.monitored(1).nodes[0]

        def suspended():
            return json.loads(fetch(node, "/ui/status.json"))["suspended"]

        name = cluster_name(node)
        self.assertEqual((suspended(), refuses_writes(node)), ([], 0))
        node.kill()
        node.start()
        ask(node, "SEQ.LIST")
        self.assertEqual(cluster_name(node), name)
        self.restore_in_place(node)
        self.assertEqual(ask(node, "INCR invoices"), "-EXHAUSTED")
        self.assertNotEqual(cluster_name(node), name)
        self.assertLessEqual({"sequences", "new-sequences", "new-spaces"}, set(suspended()))
        self.pawl(node, "resume", "new-spaces")
        self.assertNotIn("new-spaces", suspended())


class Long(Monitored):
    def test_a_node_that_yields_to_the_old_cluster_refuses_writes(self):
        stray, *others = self.monitored(3).nodes
        self.restore_in_place(stray)
        wait_for(lambda: "refusing all requests" in stray.log_path.read_text(), "the restored node to yield")
        self.assertEqual([refuses_writes(it) for it in (stray, *others)], [1, 0, 0])


if __name__ == "__main__":
    support.main()
