"""A cluster recovers from clocks that were wrong, and its leases from an outage."""

import json
import os
import sys
import time
import urllib.request

import support
from backup_test import BackupTest
from restore_procedure_test import etcd, serve_etcd
from support import ask, ask_once, nodes, set_flag, wait_for, write

YEAR_S = 365 * 86400


class Quick(BackupTest):
    def start_with_clocks(self, *flags):
        library = support.BIN / "wrong_clock.so"
        if not library.exists():
            self.skipTest("needs wrong_clock.so")
        cluster = self.cluster(3)
        for node in cluster.nodes:
            node.data.with_suffix(".clock").write_bytes(bytes(8))
            node.command += flags
            set_flag(node, "--http", f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}")
            node.start(env=dict(os.environ, LD_PRELOAD=str(library),
                                PAWL_CLOCK_AHEAD=str(node.data.with_suffix(".clock"))))
        ask(cluster.nodes[0], "SET before 1")
        return cluster

    def set_clocks(self, members, ahead_s):
        for node in members:
            with open(node.data.with_suffix(".clock"), "r+b") as file:
                file.write(ahead_s.to_bytes(8, sys.byteorder, signed=True))

    def metric(self, node, name):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{support.flag(node, '--http')}/metrics", timeout=60) as response:
            lines = response.read().decode().splitlines()
        return next((float(it.split()[1]) for it in lines if it.startswith(name + " ")), 0)

    def warnings(self, cluster):
        return " ".join(json.loads(cluster.ask("health").stdout).get("warnings", []))

    def timestamp_of_write(self, node):
        return int(json.loads(self.pawl(node, "--format", "json", "set", "probe", "1"))["timestamp"])

    def test_clocks_a_year_ahead_and_back(self):
        cluster = self.start_with_clocks("--groups", "2")
        node = cluster.nodes[0]
        self.set_clocks(cluster.nodes[2:], -90)
        wait_for(lambda: self.metric(node, 'pawl_clock_offset_seconds{member="3"}') < -80, "the metric")
        wait_for(lambda: "the clock of node 3 is" in self.warnings(cluster), "the warning")
        wait_for(lambda: "voters' median member=3" in node.log_path.read_text(), "the log line")

        self.set_clocks(cluster.nodes, YEAR_S)
        wait_for(lambda: self.timestamp_of_write(node) > (time.time() + YEAR_S - 60) * 1e6, "the wrong time")
        self.set_clocks(cluster.nodes, 0)
        for member in cluster.nodes:
            wait_for(lambda: self.metric(member, "pawl_timestamps_ahead_seconds") > YEAR_S - 600, "the metric")
        wait_for(lambda: "timestamps are" in self.warnings(cluster), "the warning")
        wait_for(lambda: "timestamps are ahead" in node.log_path.read_text(), "the log line")
        self.assertEqual(ask(node, f"SET probe alive EXAT {int(time.time()) + 3600}"), "OK")
        self.assertAlmostEqual(ask(node, "TTL probe"), 3600, delta=300)

        self.pawl(node, "backup", self.file)
        lost = max(self.timestamp_of_write(node) for _ in range(3))
        cluster.kill()
        node = self.restored(self.file)
        self.assertEqual(ask(node, "GET probe"), "alive")
        self.assertGreater(self.timestamp_of_write(node), lost)


class Long(BackupTest):
    def test_leases_outlast_the_loss_of_the_quorum(self):
        cluster = self.started(3)
        node = cluster.nodes[0]
        serve_etcd(node)
        # This node misses the leases, so the one that keeps running leads next and knows the outage's length.
        cluster.nodes[1].kill()
        wait_for(cluster.group_leaders, "new leaders")
        self.assertEqual(etcd(node, "lease/grant", ID=5, TTL=8)["TTL"], "8")
        self.assertIn("header", etcd(node, "kv/put", key="YQ==", value="dXA=", lease=5))
        token = write(node, "LOCK.ACQUIRE kept 8000")
        write(node, "LOCK.ACQUIRE abandoned 8000")
        self.assertEqual(ask(node, "SET timed 1 EX 8"), "OK")
        cluster.nodes[2].kill()
        time.sleep(10)
        cluster.nodes[1].start()
        self.assertNotEqual(ask(node, f"LOCK.RENEW kept {token} 60000"), "-FENCED")
        wait_for(lambda: "result" in etcd(node, "lease/keepalive", ID=5), "a renewal")
        self.assertEqual(etcd(node, "kv/range", key="YQ==").get("count"), "1")
        self.assertIsNone(ask(node, "GET timed"))
        wait_for(lambda: isinstance(ask_once(node, "LOCK.ACQUIRE abandoned 1000"), int), "the abandoned lock")
        self.assertEqual(ask(node, "LOCK.ACQUIRE kept 1000"), "-LOCKHELD")


if __name__ == "__main__":
    support.main()
