"""`pawl etcd import` through a link that is slow or stops: its pages, its leases, and restarts in every phase."""

import contextlib
import json
import subprocess
import sys
import time
import unittest

from etcd_client import ROOT, Grpc, campaign
from etcd_fixture import BIN
from migration_test import DAY, Base, contents, fill

sys.path.append(str(ROOT / "tests/real/clients"))

from link import Link  # noqa: E402

UNLIMITED = 1 << 40


def put_all(client, pattern, count, value, at_once):
    for first in range(0, count, at_once):
        client.Txn(success=[{"request_put": {"key": pattern % it, "value": value}}
                            for it in range(first, first + at_once)])


class Linked(Base):
    def setUp(self):
        source, self.old = self.start(None)
        self.link = self.enterContext(contextlib.closing(Link(source.addresses[0])))
        self.link.down.allow(UNLIMITED)

    def carried_bytes(self):
        return UNLIMITED - self.link.down.allowance


class Quick(Linked):
    def test_long_leases_share_commits(self):
        target, new = self.start(BIN)
        for lease in range(1, 301):
            self.old.Put(key=b"events/%d" % lease, lease=self.old.LeaseGrant(TTL=2 * DAY, ID=lease).ID)
        self.run_import(target, self.link.address)
        self.assertEqual(contents(new), contents(self.old))
        groups = subprocess.check_output(self.command(target, "--format", "json", "group", "list"))
        self.assertLess(max(int(it["applied"]) for it in json.loads(groups)["groups"]), 100)

    def test_a_restart_of_pawl_in_every_phase(self):
        fill(self.old, 2000)
        self.run_import(self.start(BIN)[0], self.link.address)
        total = self.carried_bytes()
        # The import reads the keys to check their sizes, to copy them and to compare them.
        for share in 0, 0.2, 0.5, 0.85:
            with self.subTest(share=share):
                target, _ = self.start(BIN)
                connections = self.link.connection_count
                self.link.down.allow(int(share * total))
                process = self.enterContext(subprocess.Popen(
                    self.command(target, "--timeout", "100s", "etcd", "import", self.link.address),
                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
                self.addCleanup(process.kill)
                campaign.wait_for(lambda: self.link.connection_count > connections and not self.link.down.allowance,
                                  "the import does not read")
                target.kill(0)
                self.link.down.allow(UNLIMITED)
                time.sleep(0.3)
                target.start(0)
                output = process.communicate(timeout=200)[0]
                self.assertEqual(process.returncode, 0, output)
                self.assertEqual(contents(self.enterContext(Grpc(target.addresses[0]))), contents(self.old))


class SlowLink(Linked):
    def test_large_values_after_small_ones_cross_once(self):
        put_all(self.old, b"/registry/events/%05d", 3000, b"e" * 100, 100)
        put_all(self.old, b"/registry/secrets/%05d", 440, b"s" * 100_000, 10)
        self.link.down.bytes_per_second = 2e6
        self.run_import(self.start(BIN)[0], self.link.address, "--dry-run")
        self.assertLess(self.carried_bytes(), 1.3 * 44e6)


if __name__ == "__main__":
    unittest.main()
