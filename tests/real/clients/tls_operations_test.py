"""The procedures of docs/tls.md on a serving cluster, and the limits on TLS connections."""

import concurrent.futures
import resource
import shutil
import threading
import unittest

from fixture import BIN, nodes, wait_for
from tls_fixture import TlsTest, await_log, connect, reload
from cluster import probe, tls


class Operations(TlsTest):
    def restart(self, cluster, node):
        node.process.terminate()
        self.assertEqual(node.process.wait(30), 0)
        node.start()
        wait_for(lambda: cluster.ask("health").returncode == 0, f"node {node.id} did not rejoin")

    def test_move_to_tls_without_a_failed_request(self):
        cluster = self.new_cluster(3)
        cluster.start()
        cluster.leader_of("orders", 60)
        certificates = tls.Certificates(BIN / "pawl", cluster.folder / "certs", [nodes.LOOPBACK] * 3)
        self.assertIn("not use TLS", self.pawl(cluster.endpoints, *certificates.flags(), "status", code=69))
        numbers, done = [], threading.Event()

        def allocate():
            while not done.wait(0.05):
                said = self.pawl(cluster.endpoints, *cluster.client_flags, "next-sequence", "orders", "--create")
                numbers.append(int(said.split()[-1]))

        load = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(allocate)
        self.addCleanup(done.set)
        plain = {node.id: node.command for node in cluster.nodes}
        for mode in "allow", "prefer", "require":
            for node in cluster.nodes:
                node.command = [*plain[node.id], *certificates.flags(f"node-{node.id}"), f"--tls-mode={mode}"]
                self.restart(cluster, node)
                count = len(numbers)
                wait_for(lambda: len(numbers) > count or load.done(), "no number was allocated")
            cluster.client_flags = certificates.flags()
            self.assertEqual(self.metrics(node, certificates)["plaintext_connections_total"] > 0, mode == "allow")
        done.set()
        load.result()
        self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
        self.assertIn("requires TLS", self.pawl(cluster.endpoints, "status", code=69))

    def test_replace_the_ca(self):
        cluster = self.new_cluster(3)
        old = cluster.start_secured()
        new = tls.Certificates(BIN / "pawl", cluster.folder / "new", [nodes.LOOPBACK] * 3)
        old_client = old.context()
        old_client.load_verify_locations(new.ca)
        with open(old.ca, "a") as bundle:
            bundle.write((new.directory / "ca.crt").read_text())
        for replaced in [], list(new.directory.glob("*-*")), [new.ca]:
            for path in replaced:
                shutil.copy(path, old.directory)
            for node in cluster.nodes:
                reload(node)
                self.pawl(node.grpc, *cluster.client_flags, "leader", "priority", 1, 5 + node.id)
        self.restart(cluster, cluster.nodes[2])
        with self.assertRaisesRegex(OSError, "unknown ca"), connect(cluster.nodes[0].resp, old_client) as refused:
            refused.recv(1)

    def test_stalled_handshakes_and_idle_connections_are_bounded(self):
        cluster = self.new_cluster(1)
        context = cluster.use_tls().context()
        node = cluster.nodes[0]
        node.command = ["prlimit", f"--nofile={min(1024, resource.getrlimit(resource.RLIMIT_NOFILE)[1])}",
                        *node.command, "--grpc-connections=16"]
        cluster.start()
        cluster.leader_of("orders", 60)
        established = self.enterContext(probe.Connection(node.resp, 30))
        stalled = []
        for number in range(40):
            stalled.append(self.enterContext(connect(node.resp)))
            stalled[-1].sendall(b"\x16\x03" * (number % 2))
            self.assertEqual(probe.ask_once(node.resp, "PING"), "PONG")
        await_log(node, "too many handshakes")
        idle = [self.enterContext(connect(node.grpc, context)) for _ in range(40)]
        await_log(node, "gRPC connection limit reached")
        while idle[0].recv(1000):
            pass
        self.pawl(node.grpc, *cluster.client_flags, "next-sequence", "orders", "--create")
        self.assertEqual([connection.recv(1) for connection in stalled], [b""] * 40)
        await_log(node, "TLS handshake failed .*timed out")
        self.assertEqual(established.ask("INCR", "orders"), 2)
        self.assertEqual(cluster.stop(), [])


if __name__ == "__main__":
    unittest.main()
