"""`pawl etcd import` from a real etcd, and the way back through `etcdctl snapshot save`."""

import contextlib
import itertools
import json
import os
import random
import signal
import shutil
import subprocess
import threading
import time
import unittest

from etcd_client import EVERYTHING, Grpc, Refused, campaign, etcd, nodes
from etcd_fixture import BIN, EtcdTest

COMPACTED = ("OUT_OF_RANGE", "etcdserver: mvcc: required revision has been compacted")
DAY = 24 * 3600


def contents(client):
    found = client.Range(**EVERYTHING)
    leases = sorted((it.ID, client.LeaseTimeToLive(ID=it.ID).grantedTTL) for it in client.LeaseLeases().leases)
    return found.header.revision, leases, list(found.kvs)


def fill(client, count=300):
    """Every shape of key, value and lease. The last revision only deletes."""
    leases = [client.LeaseGrant(TTL=ttl, ID=id).ID for ttl, id in ((600, 0), (3 * DAY, 7), (600, -5), (900, 0))]
    for value in b"replaced", bytes(range(256)) * 2:
        for first in range(0, count, 100):
            client.Txn(success=[{"request_put": {"key": b"/many/%d" % n, "value": value}}
                                for n in range(first, first + 100)])
    for key, lease in zip((b"\0", b"a b\n'\"$(x)", b"\xff" * 4096), leases):
        client.Put(key=key, lease=lease)
    client.Put(key=b"large", value=os.urandom(1_500_000))
    client.Put(key=b"/many/1", value=b"third")
    client.DeleteRange(key=b"/many/2")


class Base(EtcdTest):
    def start(self, programs, count=1, flags=(), **options):
        servers = self.enterContext(etcd.running(programs, count, flags, **options))
        return servers, self.enterContext(Grpc(servers.addresses[0]))

    def command(self, target, *words):
        return [BIN / "pawl", "--endpoints", target.cluster.endpoints, *words]

    def run_import(self, target, *words, code=0, **options):
        done = subprocess.run(self.command(target, "etcd", "import", *words), capture_output=True, text=True,
                              timeout=200, stdin=subprocess.DEVNULL, **options)
        self.assertEqual(done.returncode == 0, code == 0, done)
        return done.stdout + done.stderr

    def follow(self, source, target):
        process = self.enterContext(subprocess.Popen(
            self.command(target, "etcd", "import", ",".join(source.addresses), "--follow"), text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        self.assertTrue(any("following etcd's changes" in line for line in process.stdout))
        return process

    def finish(self, process):
        process.send_signal(signal.SIGUSR1)
        output = process.stdout.read()
        self.assertEqual(process.wait(), 0, output)
        self.assertNotIn("found differences", output)

    def save(self, target):
        path = target.directory / "snapshot.db"
        subprocess.run(["etcdctl", "--endpoints", target.addresses[0], "snapshot", "save", path], check=True,
                       capture_output=True)
        # This checks every page.
        subprocess.run([shutil.which("etcdutl") or "etcdctl", "snapshot", "status", path], check=True,
                       capture_output=True)
        return path


class Quick(Base):
    def test_there_and_back(self):
        (source, old), (target, new) = self.start(None), self.start(BIN)
        fill(old)
        revision = contents(old)[0]
        self.assertIn("nothing was changed", self.run_import(target, source.addresses[0], "--dry-run"))
        self.assertEqual(contents(new), (1, [], []))
        report = json.loads(self.run_import(target, "http://" + source.addresses[0], "--format", "json"))
        self.assertEqual(report, {"keys": 303, "leases": 4, "revision": revision})
        self.assertEqual(contents(new), contents(old))
        self.assertGreater(new.LeaseTimeToLive(ID=7).TTL, 3 * DAY - 60)
        self.assertEqual(list(new.LeaseTimeToLive(ID=7, keys=True).keys), [b"a b\n'\"$(x)"])
        self.refused(*COMPACTED, new.Range, key=b"large", revision=revision - 1)
        self.assertTrue(self.watch(new, key=b"large", start_revision=revision).read().compact_revision)
        target.kill(0)
        target.start(0)
        target.wait_until_serving()
        new = self.enterContext(Grpc(target.addresses[0]))
        watch = self.watch(new, **EVERYTHING, start_revision=revision + 1, prev_kv=True)
        for client in old, new:
            client.Put(key=b"/many/1", value=b"fourth")
            client.LeaseRevoke(ID=-5)
        self.assertEqual(watch.read().events[0].prev_kv.version, 3)
        self.assertEqual(contents(new), contents(old))
        self.assertIn("already holds 302 keys", self.run_import(target, source.addresses[0], code=1))

        _, back = self.start(None, snapshot=self.save(target))
        self.assertEqual(contents(back), contents(old))
        self.assertEqual(list(back.LeaseTimeToLive(ID=7, keys=True).keys), [b"a b\n'\"$(x)"])
        self.refused(*COMPACTED, back.Range, key=b"large", revision=revision + 1)
        event, = self.watch(back, **EVERYTHING, start_revision=revision + 2).read().events
        self.assertEqual((event.type, event.kv.key), (event.DELETE, b"\xff" * 4096))
        self.assertEqual(back.Put(key=b"/many/1").header.revision, revision + 3)

    def test_unfinished_import(self):
        (source, old), (target, new) = self.start(None), self.start(BIN)
        lease = old.LeaseGrant(TTL=3).ID
        stop = threading.Event()

        def renew():
            while not stop.wait(0.3):
                old.LeaseKeepAlive(ID=lease)

        renewer = threading.Thread(target=renew)
        renewer.start()
        self.addCleanup(renewer.join)
        self.addCleanup(stop.set)
        old.Put(key=b"leased", lease=lease)
        old.Put(key=b"gone")
        early_watch = self.watch(new, **EVERYTHING)
        self.follow(source, target).kill()
        self.assertRaises(Refused, lambda: [early_watch.read() for _ in range(2)])
        for method, request in [("Range", {"key": b"leased"}), ("Range", {**EVERYTHING, "serializable": True}),
                                ("Put", {"key": b"k"}), ("DeleteRange", EVERYTHING), ("Compact", {"revision": 2}),
                                ("Txn", {"compare": [{"key": b"leased", "version": 1}]}), ("LeaseGrant", {"TTL": 9}),
                                ("LeaseRevoke", {"ID": lease}), ("LeaseKeepAlive", {"ID": lease}), ("Snapshot", {}),
                                ("Watch", {"create_request": EVERYTHING}), ("Lock", {"name": b"l"})]:
            with self.subTest(method), self.assertRaisesRegex(Refused, "import into the space etcd is not finished"):
                getattr(new, method)(**request)
        for words in "get leased", "scan", "set k v", "delete leased":
            done = subprocess.run(self.command(target, *words.split(), "--space", "etcd"), capture_output=True,
                                  text=True)
            self.assertIn("is not finished", done.stderr, words)
        other, _ = self.start(None)
        self.assertIn("is from etcd cluster", self.run_import(target, other.addresses[0], code=1))

        # The lease is older than its TTL by now, and etcd has compacted what the import has not seen.
        time.sleep(3)
        old.DeleteRange(key=b"gone")
        old.Compact(revision=old.Put(key=b"later").header.revision)
        self.assertIn("reading all keys again", self.run_import(target, source.addresses[0]))
        finished = time.monotonic()
        self.assertEqual([kv.key for kv in new.Range(**EVERYTHING).kvs], [b"later", b"leased"])
        campaign.wait_for(lambda: not new.Range(key=b"leased").kvs, "the lease did not expire")
        self.assertGreater(time.monotonic() - finished, 2.5)

    def test_refusals_and_abandoning(self):
        source, old = self.start(None, flags=["--max-request-bytes=4000000"])
        target, new = self.start(BIN, flags=["--quota-mb=2"])
        address = source.addresses[0]
        _, back = self.start(None, snapshot=self.save(target))
        self.assertEqual(contents(back), (1, [], []))
        for words, message in [([], "address of etcd is missing"), (["nonsense"], "HOST:PORT"),
                               (["--abandon"], "no import is under way"), ([address, "--bogus"], "unexpected argument"),
                               ([address, "--source-ca", "missing.pem"], "cannot read a PEM file"),
                               ([etcd.free_addresses(1)[0], "--timeout", "1s"], "etcd does not respond"),
                               ([target.cluster.endpoints], "does not answer as etcd would")]:
            with self.subTest(message):
                self.assertIn(message, self.run_import(target, *words, code=1))
        old.Put(key=b"k" * 4097)
        old.Put(key=b"big\x1b", value=bytes(1_900_000))
        old.Put(key=b"fits", value=bytes(1_000_000))
        output = self.run_import(target, address, code=1)
        for message in "has 4097 bytes; the limit is 4096", "'big\\x1b' has 1900000 bytes", "raise --quota-mb":
            self.assertIn(message, output)
        old.DeleteRange(key=b"big\x1b")
        old.DeleteRange(key=b"k" * 4097)
        old.Put(key=b"leased", lease=old.LeaseGrant(TTL=600).ID)

        self.follow(source, target).kill()
        self.assertIn("2 keys were deleted", self.run_import(target, "--abandon"))
        self.assertEqual(contents(new)[1:], ([], []))
        lease = new.LeaseGrant(TTL=600).ID
        self.assertIn("already has leases", self.run_import(target, address, code=1))
        new.LeaseRevoke(ID=lease)
        for _ in range(3):
            new.Put(key=b"k")
            new.DeleteRange(key=b"k")
        self.assertIn("has already issued revision 8, and etcd is at 7", self.run_import(target, address, code=1))
        for _ in range(2):
            old.Put(key=b"k")
        self.run_import(target, address)
        self.assertEqual(contents(new), contents(old))


class Faults(Base):
    def test_tls_and_login(self):
        target, new = self.start(BIN)
        certificates = nodes.tls.Certificates(BIN / "pawl", target.directory / "tls", [nodes.LOOPBACK])
        secure, = etcd.free_addresses(1)
        plain, node = self.start(None)[0], certificates.files("node-1")
        with Grpc(plain.addresses[0]) as old:
            fill(old)
            expected = contents(old)
            old.UserAdd(name="root", password="secret")
            old.UserGrantRole(user="root", role="root")
            old.AuthEnable()
        plain.kill(0)
        plain.flags = [f"--listen-client-urls=https://{secure}", f"--cert-file={node['cert']}",
                       f"--key-file={node['key']}", f"--trusted-ca-file={node['ca']}", "--client-cert-auth"]
        plain.start(0)
        tls = [secure, "--source-ca", node["ca"], "--source-cert", node["cert"], "--source-key", node["key"],
               "--source-user", "root"]
        self.assertIn("refuses the login", self.run_import(target, *tls, code=1, env={"PAWL_SOURCE_PASSWORD": "wrong"}))
        self.assertIn("--source-ca", self.run_import(target, secure, "--timeout", "1s", code=1))
        (target.directory / "password").write_bytes(b"\xef\xbb\xbfsecret\r\n")
        self.run_import(target, *tls, "--source-password-file", target.directory / "password")
        self.assertEqual(contents(new), expected)

    def churn(self, servers, stop):
        """Writes, deletes and compacts, with leases that soon end."""
        clients = [self.enterContext(Grpc(address, timeout_s=3)) for address in servers.addresses]
        for step in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            client, key = random.choice(clients), b"/many/%d" % random.randrange(30_000)
            with contextlib.suppress(Refused):
                lease = client.LeaseGrant(TTL=2).ID if step % 5 == 0 else 0
                revision = client.Put(key=key, value=b"%d" % step, lease=lease).header.revision
                if step % 7 == 0:
                    client.DeleteRange(key=key, range_end=key + b"1")
                if step % 100 == 0:
                    client.Compact(revision=revision)

    @contextlib.contextmanager
    def churning(self, servers):
        stop = threading.Event()
        writer = threading.Thread(target=self.churn, args=(servers, stop))
        writer.start()
        try:
            yield
        finally:
            stop.set()
            writer.join()

    def test_interruptions_and_failovers(self):
        (source, old), (target, _) = self.start(None, 3), self.start(BIN, 3)
        fill(old, 30_000)
        with self.churning(source):
            for delay in 0.5, 1, 1.5, 2:
                with subprocess.Popen(self.command(target, "etcd", "import", ",".join(source.addresses), "--follow"),
                                      stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
                    time.sleep(delay)
                    process.kill()
            process = self.follow(source, target)
            for servers in (source, target) * 3:
                leader = servers.leader()
                servers.kill(leader)
                time.sleep(2)
                servers.start(leader)
                source.wait_until_serving()
        old = self.enterContext(Grpc(source.addresses[0]))
        campaign.wait_for(lambda: len(old.LeaseLeases().leases) == 4, "the short leases did not end")
        self.finish(process)
        target.wait_until_serving()
        for address in target.addresses:
            self.assertEqual(contents(self.enterContext(Grpc(address))), contents(old))

    def test_snapshot_under_writes(self):
        target, new = self.start(BIN, 3)
        fill(new, 30_000)
        stop = threading.Event()

        def write():
            while not stop.is_set():
                new.Txn(success=[{"request_put": {"key": key, "value": b"%f" % time.time()}} for key in (b"!", b"~")])

        writer = threading.Thread(target=write)
        writer.start()
        path = self.save(target)
        stop.set()
        writer.join()
        restored = self.start(None, snapshot=path)[1].Range(**EVERYTHING)
        self.assertEqual(list(restored.kvs), list(new.Range(**EVERYTHING, revision=restored.header.revision).kvs))


if __name__ == "__main__":
    unittest.main()
