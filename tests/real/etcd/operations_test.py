"""What probes, alerts and operators' tools ask of the etcd port."""

import unittest
import urllib.request

from etcd_client import Grpc, etcd
from etcd_fixture import BIN, EtcdTest

SERVING = b"\x08\x01"


class Operations(EtcdTest):
    @classmethod
    def setUpClass(cls):
        cls.servers = cls.enterClassContext(etcd.running(BIN, 1))
        cls.client = cls.enterClassContext(Grpc(cls.servers.addresses[0]))

    def test_grpc_health(self):
        self.assertEqual(self.client.raw("/grpc.health.v1.Health/Check", b""), SERVING)
        self.refused("NOT_FOUND", "unknown service", self.client.raw, "/grpc.health.v1.Health/Check", b"\x0a\x01x")
        responses = self.client.channel.unary_stream("/grpc.health.v1.Health/Watch")(b"", timeout=30)
        self.assertEqual(next(responses), SERVING)
        self.assertTrue(responses.cancel())

    def test_auth_status(self):
        status = etcd.post(self.servers.addresses[0], "/v3/auth/status")
        self.assertEqual((status.get("enabled", False), status["authRevision"]), (False, "1"))

    def test_metrics(self):
        self.client.Put(key=b"k", value=bytes(100_000))
        with urllib.request.urlopen(f"http://{self.servers.addresses[0]}/metrics") as response:
            lines = response.read().decode().splitlines()
        metrics = dict(line.rsplit(" ", 1) for line in lines if line.startswith("etcd_"))
        self.assertEqual((metrics["etcd_server_has_leader"], metrics["etcd_server_is_leader"]), ("1", "1"))
        self.assertEqual(metrics["etcd_server_proposals_failed_total"], "0")
        self.assertGreater(int(metrics["etcd_disk_wal_fsync_duration_seconds_count"]), 0)
        self.assertLess(100_000, int(metrics["etcd_mvcc_db_total_size_in_bytes"]))
        self.assertLess(int(metrics["etcd_mvcc_db_total_size_in_bytes"]),
                        int(metrics["etcd_server_quota_backend_bytes"]))

    def test_keys_of_a_lease_in_several_pages(self):
        leases = [self.client.LeaseGrant(TTL=600).ID for _ in range(2)]
        keys = [b"%04d" % n + bytes(4000) for n in range(1200)]
        for first in range(0, len(keys), 100):
            self.client.Txn(success=[{"request_put": {"key": keys[n], "lease": leases[n % 2]}}
                                     for n in range(first, first + 100)])
        self.assertEqual(list(self.client.LeaseTimeToLive(ID=leases[1], keys=True).keys), keys[1::2])
        self.client.LeaseRevoke(ID=leases[0])
        self.client.LeaseRevoke(ID=leases[1])


if __name__ == "__main__":
    unittest.main()
