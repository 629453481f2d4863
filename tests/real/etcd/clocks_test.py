"""The etcd port makes its own idempotency keys from its node's clock. A wrong clock must not stop its writes."""

import os
import pathlib
import sys
import tempfile
import unittest

from etcd_client import Grpc, etcd
from etcd_fixture import BIN, EtcdTest

PUTS = 20


@unittest.skipUnless((BIN / "wrong_clock.so").exists(), "needs wrong_clock.so")
class WrongClock(EtcdTest):
    def test_each_put_runs_once_on_every_node(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-etcd-")))
        servers = etcd.Pawl(directory, 3, BIN, groups=1)
        self.addCleanup(servers.cluster.kill)
        clocks = [directory / f"clock-{member}" for member in range(3)]
        for member, (node, clock) in enumerate(zip(servers.cluster.nodes, clocks, strict=True)):
            clock.write_bytes(bytes(8))
            node.start(env=dict(os.environ, LD_PRELOAD=str(BIN / "wrong_clock.so"), PAWL_CLOCK_AHEAD=str(clock)))
            servers.processes[member] = node.process
        servers.wait_until_serving()
        clients = [self.enterContext(Grpc(address)) for address in servers.addresses]
        leader = servers.leader()
        for role, member in ("follower", leader - 1), ("leader", leader):
            for ahead_s in -200_000, -600, 30, 600, 200_000, 0:
                with self.subTest(role=role, ahead_s=ahead_s), clocks[member].open("r+b") as file:
                    file.write(ahead_s.to_bytes(8, sys.byteorder, signed=True))
                    file.flush()
                    key = f"{role}/{ahead_s}".encode()
                    for _ in range(PUTS):
                        for client in clients:
                            client.Put(key=key, value=b"v")
                    self.assertEqual(clients[0].Range(key=key).kvs[0].version, PUTS * len(clients))


if __name__ == "__main__":
    unittest.main()
