"""TLS, client certificates, Authenticate and access rights on the etcd port."""

import http.client
import pathlib
import subprocess
import tempfile
import unittest

from etcd_client import EVERYTHING, Gateway, Grpc, Refused, campaign, etcd, nodes, prefix
from etcd_fixture import BIN, EtcdTest

PASSWORD = "correct horse"
TRANSPORTS = (Grpc, Gateway)
DENIED = ("PERMISSION_DENIED", "etcdserver: permission denied")
NO_USER = ("INVALID_ARGUMENT", "etcdserver: user name is empty")
BAD_TOKEN = ("UNAUTHENTICATED", "etcdserver: invalid auth token")
BAD_PASSWORD = ("INVALID_ARGUMENT", "etcdserver: authentication failed, invalid user ID or password")


class Secured(EtcdTest):
    flags = []

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="pawl-etcd-")))
        servers = etcd.Pawl(cls.directory, 1, BIN)
        cls.cluster, cls.address = servers.cluster, servers.addresses[0]
        cls.addClassCleanup(cls.cluster.kill)
        cls.cluster.nodes[0].command += cls.flags
        cls.certificates = cls.cluster.start_secured()

    def client(self, transport=Grpc, **credentials):
        return self.enterContext(transport(self.address, certificates=self.certificates, **credentials))

    def cannot_connect(self, **options):
        with Grpc(self.address, **options) as client:
            self.refused("UNAVAILABLE", None, client.Status)
        with Gateway(self.address, **options) as client, self.assertRaises((OSError, http.client.HTTPException)):
            client.Status()


class RequiredCertificates(Secured):
    flags = ["--tls-client-cert", "require"]

    def test_only_trusted_certificates_connect(self):
        foreign = nodes.tls.Certificates(BIN / "pawl", self.directory / "foreign", [nodes.LOOPBACK])
        foreign.ca = self.certificates.ca
        self.cannot_connect()
        self.cannot_connect(certificates=self.certificates)
        self.cannot_connect(certificates=foreign, identity="client-root")
        for transport in TRANSPORTS:
            member, = self.client(transport, identity="client-root").MemberList().members
            self.assertEqual(member.clientURLs, [f"https://{self.address}"])


class Access(Secured):
    def setUp(self):
        self.root = self.client(identity="client-root")

    def pawl(self, command):
        return subprocess.check_output([BIN / "pawl", *self.cluster.client_flags, "--endpoints", self.cluster.endpoints,
                                        *command.split()], env={"PAWL_NEW_PASSWORD": PASSWORD}, text=True, timeout=60)

    def add_user(self, name, grant):
        """Returns a token from Authenticate."""
        for command in "user add {0}", "role add {0}", "role grant {0} {1}", "user grant {0} {0}":
            self.pawl(command.format(name, grant))
        return self.client().Authenticate(name=name, password=PASSWORD).token

    def outcome(self, client, method, request):
        try:
            response = getattr(client, method)(**request)
        except Refused as error:
            return error.args[1]
        return getattr(response, "cancel_reason", "").rpartition("desc = ")[2] or "allowed"

    def test_rights_of_each_method(self):
        tokens = {"reader": self.add_user("reader", "read app/ --space etcd"),
                  "writer": self.add_user("writer", "write app/ --space etcd"),
                  "owner": self.add_user("owner", "read,write app/ --space etcd"),
                  "stranger": self.add_user("stranger", "admin app/"), "anonymous": None}
        own, foreign = (client.LeaseGrant(TTL=600).ID for client in (self.client(token=tokens["owner"]), self.root))
        inside, outside, office = {"key": b"app/k"}, {"key": b"secret"}, {"name": b"app/office"}
        self.root.Put(**outside, lease=foreign)
        leader = self.root.Campaign(**office, lease=own).leader
        readers, writers, members = "reader owner", "writer owner", "reader writer owner"
        cases = [
            ("Range", prefix(b"app/"), readers), ("Range", outside, ""),
            ("Range", EVERYTHING | {"count_only": True}, ""), ("Range", inside | {"range_end": b"app1"}, ""),
            ("Put", inside, writers), ("Put", inside | {"prev_kv": True}, "owner"), ("Put", outside, ""),
            ("DeleteRange", inside, writers), ("DeleteRange", inside | {"prev_kv": True}, "owner"),
            ("DeleteRange", inside | {"range_end": b"\0"}, ""),
            ("Txn", {"compare": [inside], "success": [{"request_put": inside}]}, "owner"),
            ("Txn", {"success": [{"request_put": inside | {"prev_kv": True}}]}, "owner"),
            ("Txn", {"compare": [outside]}, ""), ("Txn", {"failure": [{"request_put": outside}]}, ""),
            ("Txn", {"success": [{"request_txn": {"compare": [outside]}}]}, ""),
            ("Txn", {"success": [{"request_txn": {"failure": [{"request_range": outside}]}}]}, ""),
            ("Compact", {"revision": 2}, ""), ("Defragment", {}, ""),
            ("Watch", {"create_request": prefix(b"app/")}, readers), ("Watch", {"create_request": EVERYTHING}, ""),
            ("LeaseGrant", {"TTL": 600}, members), ("LeaseKeepAlive", {"ID": own}, members),
            ("LeaseLeases", {}, members), ("LeaseTimeToLive", {"ID": own}, members),
            ("LeaseTimeToLive", {"ID": own, "keys": True}, readers),
            ("LeaseTimeToLive", {"ID": foreign, "keys": True}, ""), ("LeaseRevoke", {"ID": foreign}, ""),
            ("Lock", {"name": b"app/lock", "lease": own}, "owner"), ("Lock", {"name": b"secret", "lease": own}, ""),
            ("Unlock", inside, writers), ("Unlock", outside, ""),
            ("Campaign", office | {"lease": own}, "owner"), ("Leader", office, readers), ("Observe", office, readers),
            ("Proclaim", {"leader": leader}, "owner"), ("Resign", {"leader": leader}, "owner")]
        clients = [(user, self.client(transport, token=tokens[user])) for user in tokens for transport in TRANSPORTS]
        wrong = []
        for method, request, allowed in cases:
            for user, client in clients:
                expected = "allowed" if user in allowed.split() else (DENIED if tokens[user] else NO_USER)[1]
                if (outcome := self.outcome(client, method, request)) != expected:
                    wrong.append(f"{user} {type(client).__name__} {method} {request}: {outcome}")
        self.assertFalse(len(wrong), "\n".join(wrong))
        self.client(token=tokens["owner"]).LeaseRevoke(ID=own)
        found = self.root.Range(**prefix(b"secret"))
        self.assertEqual([(kv.key, kv.version) for kv in found.kvs], [(b"secret", 1)])
        self.root.Compact(revision=found.header.revision)

    def test_another_user_cannot_prevent_a_revocation(self):
        owner, other = (self.client(token=self.add_user(name, f"read,write {name}/ --space etcd"))
                        for name in ("dee", "eve"))
        lease = owner.LeaseGrant(TTL=600).ID
        other.Put(key=b"eve/k", lease=lease)
        self.refused(*DENIED, other.LeaseRevoke, ID=lease)
        owner.LeaseRevoke(ID=lease)
        self.assertEqual(other.Range(key=b"eve/k").count, 0)

    def test_waiter_without_the_right_is_not_granted_the_lock(self):
        waiter = self.client(token=self.add_user("fay", "read,write fay/ --space etcd"))
        held = self.root.Lock(name=b"fay/lock")
        call = waiter.open("Lock", name=b"fay/lock")
        campaign.wait_for(lambda: self.root.Range(**prefix(b"fay/")).count == 2, "the waiter did not queue")
        self.pawl("role revoke fay write fay/ --space etcd")
        self.root.Unlock(key=held.key)
        self.refused(*DENIED, call.read)
        self.assertEqual(self.root.Range(**prefix(b"fay/")).count, 0)

    def test_large_requests_are_not_parsed_before_the_login(self):
        too_large = "INVALID_ARGUMENT", "etcdserver: request is too large"
        for transport in TRANSPORTS:
            anonymous = self.client(transport)
            self.refused(*too_large, anonymous.Authenticate, name="x" * 20000)
            self.refused(*too_large, anonymous.Watch, create_request={"key": bytes(20000)})
            self.watch(self.client(transport, identity="client-root"), key=bytes(20000))
        self.assertEqual(anonymous.raw("POST", "/v3/kv/put", b"{]")[1].count(NO_USER[1].encode()), 2)

    def test_credentials(self):
        self.add_user("ann", "read ann/ --space etcd")
        subprocess.check_output([BIN / "pawl", "certs", self.certificates.directory, "--client", "ann"])
        permanent = self.pawl("user add-token ann test").strip()
        for transport in TRANSPORTS:
            anonymous = self.client(transport)
            self.refused(*NO_USER, anonymous.Range, key=b"ann/k")
            self.refused(*BAD_PASSWORD, anonymous.Authenticate, name="ann", password="wrong password")
            self.refused(*BAD_PASSWORD, anonymous.Authenticate, name="nobody", password=PASSWORD)
            self.refused(*BAD_PASSWORD, anonymous.Authenticate, name="root")
            token = anonymous.Authenticate(name="ann", password=PASSWORD).token
            for credentials in ({"token": token}, {"token": permanent}, {"identity": "client-ann"},
                                {"token": token, "identity": "client-root"}):
                client = self.client(transport, **credentials)
                self.assertEqual(client.Range(key=b"ann/k").count, 0)
                self.refused(*DENIED, client.Put, key=b"ann/k")
            for wrong in "nonsense", token[:-4]:
                self.refused(*BAD_TOKEN, self.client(transport, token=wrong).Range, key=b"ann/k")
        self.assertEqual([anonymous.raw("GET", path)[0] for path in ("/health", "/version", "/livez")], [200] * 3)
        self.assertIn(b"\npawl_tls_reload_failed 0\n", anonymous.raw("GET", "/metrics")[1])
        self.pawl("user passwd ann --no-password")
        self.refused(*BAD_TOKEN, self.client(token=token).Range, key=b"ann/k")

    def test_revocation_ends_watches(self):
        token = self.add_user("bob", "read bob/ --space etcd")
        watches = [self.watch(self.client(transport, token=token), key=b"bob/k") for transport in TRANSPORTS]
        self.pawl("user revoke bob bob")
        self.root.Put(key=b"bob/k")
        for watch in watches:
            response = watch.read()
            self.assertEqual((response.canceled, len(response.events)), (True, 0))
            self.assertIn(DENIED[1], response.cancel_reason)

    def test_etcdctl(self):
        self.add_user("cy", "read,write cy/ --space etcd")
        for flags in self.certificates.tool_flags(), ["--cacert", self.certificates.ca, "--user", f"cy:{PASSWORD}"]:
            command = ["etcdctl", "--endpoints", f"https://{self.address}", *flags, "lock", "cy/lock", "echo", "held"]
            self.assertEqual(subprocess.check_output(command, timeout=60), b"held\n")


if __name__ == "__main__":
    unittest.main()
