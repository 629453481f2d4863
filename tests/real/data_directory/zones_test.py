"""Nodes with --zone spread their replicas, and every report names a zone that cannot be lost."""

import json
import urllib.request

import support
from backup_test import BackupTest
from support import flag, metric, serve_metrics, set_flag, stop, wait_for, write


class Zones(BackupTest):
    def in_zones(self, names, *flags):
        cluster = self.cluster(len(names))
        for node, name in zip(cluster.nodes, names):
            node.command += flags
            set_flag(node, "--zone", name)
            serve_metrics(node)
        cluster.start()
        return cluster

    def await_warnings(self, cluster, *beginnings):
        def has_them():
            health = json.loads(cluster.ask("health").stdout)
            warnings = health.get("warnings", [])
            return (health.get("health") == "healthy" and len(warnings) == len(beginnings) and
                    all(it.startswith(beginning) for it, beginning in zip(warnings, beginnings)))
        wait_for(has_them, f"the warnings {beginnings}", 120)

    def check_reports(self, *flags):
        cluster = self.in_zones(["east", "east", "west"], *flags)
        self.await_warnings(cluster, "zone east cannot be lost: it has 2 of the 3 voters of group 0")
        node = cluster.nodes[0]
        self.assertEqual([cluster.ask("health", "--zone", it).returncode for it in ("east", "west", "south", "a b")],
                         [1, 0, 64, 64])
        self.assertEqual(metric(node, 'pawl_zone_groups_at_risk{zone="east",cause="members"}'),
                         len(cluster.group_leaders()))
        self.assertEqual(metric(node, 'pawl_zone_groups_at_risk{zone="west",cause=""}'), 0)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{flag(node, '--http')}/ui/status.json") as page:
            self.assertEqual([(it["name"], "group 0" in it["risk"]) for it in json.load(page)["zones"]],
                             [("east", True), ("west", False)])

        moved = cluster.nodes[1]
        stop(moved)
        set_flag(moved, "--zone", "north")
        moved.start()
        self.await_warnings(cluster)
        wait_for(lambda: len(json.loads(cluster.ask("health").stdout)["zones"]) == 3, "three zones")
        moved.kill()
        self.assertEqual([cluster.ask("health", "--zone", it).returncode for it in ("east", "north")], [1, 0])


class Quick(Zones):
    def test_one_group(self):
        self.check_reports("--groups", "1")

    def test_invalid_names(self):
        for name in "", "a b", 'a"b', "x" * 64:
            self.assertIn("--zone", self.pawld("--data", self.directory(), "--zone", name, status=64))


class Long(Zones):
    def test_sixteen_groups(self):
        self.check_reports()

    def test_placement_follows_the_replica_count_and_the_members(self):
        cluster = self.in_zones(["east", "east", "west", "west", "north", "north", "north"])
        self.await_warnings(cluster)
        node = cluster.nodes[0]
        self.pawl(node, "group", "replicas", 4)
        self.assertIn("choose an odd count", self.pawl(node, "health"))
        self.pawl(node, "group", "replicas", 3)
        self.await_warnings(cluster)
        east, west, _ = json.loads(cluster.ask("group", "list").stdout)["groups"][1]["nodes"]
        self.assertIn("too many replicas", self.pawl(node, "group", "move", 1, west, 3 - east, status=1))
        self.pawl(node, "member", "remove", 7)
        cluster.endpoints = ",".join(it.grpc for it in cluster.nodes[:6])
        self.await_warnings(cluster)
        for lost in cluster.nodes[2:4]:
            lost.kill()
        for number in range(100):
            self.assertEqual(write(node, f"SEQ.NEXT name-{number} CREATE"), 1)


if __name__ == "__main__":
    support.main()
