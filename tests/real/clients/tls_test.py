"""TLS on every port of a secured cluster, refused certificates, reloading, and `pawl certs`."""

import contextlib
import json
import os
import pathlib
import shutil
import socketserver
import ssl
import subprocess
import threading
import time
import unittest

from fixture import BIN, ROOT, nodes
from tls_fixture import TlsTest, await_log, connect, new_cluster, reload
from cluster import probe, tls


def sign_again(certificates, source, name, days=1, extensions="copy"):
    directory = certificates.directory
    shutil.copy(directory / f"{source}.key", directory / f"{name}.key")
    for options in (f"-x509toreq -in {source}.crt -key {name}.key -out {name}.csr",
                    f"-req -in {name}.csr -CA ca.crt -CAkey ca.key -set_serial 7 -days {days} -out {name}.crt"):
        subprocess.run(["openssl", "x509", "-copy_extensions", extensions, *options.split()], cwd=directory,
                       check=True, capture_output=True)


class Secured(TlsTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = new_cluster(cls.enterClassContext(contextlib.ExitStack()), 3)
        cls.ours = cls.cluster.start_secured()
        cls.node = cls.cluster.nodes[0]
        cls.foreign = tls.Certificates(BIN / "pawl", cls.cluster.folder / "foreign", [nodes.LOOPBACK])
        cls.foreign.ca = cls.ours.ca
        subprocess.run([BIN / "pawl", "certs", cls.ours.directory, "--node", "other.example"], check=True,
                       capture_output=True)
        sign_again(cls.ours, "node-1", "expired", days=0)
        sign_again(cls.ours, tls.ADMIN, "no-usage", extensions="none")

    def test_redis_cli(self):
        command = ["redis-cli", "-p", self.node.resp[1]]
        self.assertEqual(self.tool(*command, "--tls", *self.ours.tool_flags(), "INCR", "redis"), "1\n")
        self.assertIn("NOAUTH", self.tool(*command, "--tls", "--cacert", self.ours.ca, "INCR", "redis"))
        self.assertIn("requires TLS", self.tool(*command, "PING"))

    def test_curl(self):
        curl = ["curl", "-sS", "--noproxy", "*"]
        url = f"https://{self.node.rest}/v1/sequences"
        probe.ask_once(self.node.resp, "INCR", "for-curl")
        self.assertIn("for-curl", self.tool(*curl, *self.ours.tool_flags(), url))
        self.assertIn("for-curl", self.tool(*curl, *self.ours.tool_flags(), "--tls-max", "1.2", url))
        self.assertIn("UNAUTHENTICATED", self.tool(*curl, "--cacert", self.ours.ca, url))
        self.assertEqual("alive\n", self.tool(*curl, "--cacert", self.ours.ca, f"https://{self.node.http}/livez"))
        for address in self.node.rest, self.node.http:
            self.assertIn("requires TLS", self.tool(*curl, f"http://{address}/"))

    def test_large_values_reach_a_late_reader(self):
        value = os.urandom(250_000).hex()
        with probe.Connection(self.node.resp, 30) as connection:
            self.assertEqual(connection.ask("SET", "large", value), "OK")
            connection.socket.sendall(b"GET large\r\n" * 12 + b"PING\r\n" * 5000)
            self.assertTrue(value in self.pawl(self.cluster.nodes[1].grpc, *self.ours.flags(), "get", "large"))
            self.assertTrue([connection.read() for _ in range(5012)] == [value] * 12 + ["PONG"] * 5000)

    def test_relayed_calls_keep_the_certificate_name(self):
        leader = self.cluster.leader(30)
        follower = self.cluster.nodes[leader.id % 3]
        order = ["leader", "priority", leader.id]
        self.pawl(follower.grpc, *self.ours.flags(), *order, 5)
        self.assertIn("authentication required", self.pawl(follower.grpc, "--tls-ca", self.ours.ca, *order, 6, code=1))

    def test_only_a_node_may_name_another_caller(self):
        import grpc

        def list_sequences(name):
            pems = [pathlib.Path(self.ours.files(name)[kind]).read_bytes() for kind in ("ca", "key", "cert")]
            options = [("grpc.enable_http_proxy", 0)]
            with grpc.secure_channel(self.node.grpc, grpc.ssl_channel_credentials(*pems), options) as channel:
                call = channel.unary_unary("/pawl.v1.Sequencer/List")
                return call.future(b"", timeout=30, metadata=[("pawl-certificate-bin", b"root")]).code().name

        self.tool(BIN / "pawl", "certs", self.ours.directory, "--client", "guest")
        self.assertEqual([list_sequences("node-2"), list_sequences("client-guest")], ["OK", "UNAUTHENTICATED"])

    def test_ports_refuse_bad_certificates(self):
        cases = [(port, context, cause) for port in ("peer", "grpc", "resp", "rest", "http")
                 for context, cause in ((self.ours.context("expired"), "has expired"),
                                        (self.foreign.context("node-1"), "not signed by a trusted CA"))]
        cases += [("peer", self.ours.context(name), "not a node certificate") for name in (tls.ADMIN, "no-usage")]
        cases += [("peer", self.ours.context(None), "did not return a certificate")]
        for port, context, cause in cases:
            with self.subTest(port=port, cause=cause):
                with self.assertRaisesRegex(ssl.SSLError, "alert"), connect(getattr(self.node, port), context) as it:
                    it.recv(1)
                await_log(self.node, f"TLS handshake failed flag=--{port} .*{cause}")

    def mock_server(self, files):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(files["cert"], files["key"])
        context.set_alpn_protocols(["h2"])

        def handle(connection, *_):
            with contextlib.suppress(OSError), context.wrap_socket(connection, server_side=True) as secured:
                received.append(secured.recv(100))

        received = []
        self.addCleanup(lambda: self.assertEqual(b"".join(received), b""))
        server = self.enterContext(socketserver.ThreadingTCPServer((nodes.LOOPBACK, *nodes.free_ports(1)), handle))
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        self.addCleanup(server.shutdown)
        return "%s:%d" % server.server_address

    def test_clients_and_peers_refuse_bad_servers(self):
        causes = {self.mock_server(self.ours.files("expired")): "has expired",
                  self.mock_server(self.foreign.files("node-1")): "not signed by a trusted CA",
                  self.mock_server(self.ours.files("node-4")): "is for another host"}
        joiner = self.new_cluster(1).nodes[0]
        at = joiner.command.index("--members")
        joiner.command[at:at + 2] = ["--join", ",".join(causes), *self.ours.flags("node-1")]
        joiner.start()
        said = self.pawl(",".join(causes), *self.ours.flags(), "get", "a", code=69, timeout_s=0.5)
        for address, cause in causes.items():
            self.assertRegex(said, f"pawl: {address}: TLS handshake failed: .*{cause}")
            await_log(joiner, f"{address} .*{cause}")

    def test_node_without_a_certificate_names_its_mistake(self):
        plain, joiner = (self.new_cluster(1).nodes[0] for _ in range(2))
        at = joiner.command.index("--members")
        address = plain.command[plain.command.index("--peer") + 1]
        joiner.command[at:at + 2] = ["--join", address, *self.ours.flags("node-1")]
        plain.start()
        joiner.start()
        await_log(plain, "the caller uses TLS, but this node has no --tls-cert")

    def test_cli_names_its_own_mistake(self):
        for flags, code, cause in (([], 69, "the node requires TLS"), (self.foreign.flags(), 69, "unknown ca"),
                                   (self.ours.flags("expired"), 64, "has expired"), (["--tls-ca", ""], 64, "empty"),
                                   (self.ours.flags()[1:], 64, "requires --tls-ca")):
            self.assertIn(cause, self.pawl(self.node.grpc, "status", *flags, code=code))

    def test_node_does_not_start_with_bad_settings(self):
        node = self.new_cluster(1).nodes[0]
        good = self.ours.flags("node-1")
        for flags, code, cause in (
                (self.ours.flags(), 65, "not a node certificate"), (self.ours.flags("expired"), 65, "has expired"),
                (self.foreign.flags("node-1"), 65, "trusted CA"), (self.ours.flags("missing"), 65, "No such file"),
                (good[:2] + self.ours.flags()[2:], 65, "does not match"), (good[1:], 64, "requires all of"),
                (good + ["--tls-mode=off"], 64, "invalid value"),
                (good + ["--tls-mode=allow", "--tls-client-cert=require"], 64, "would bypass")):
            self.assertIn(cause, self.tool(*node.command, *flags, code=code))
        self.assertFalse(node.data.exists())

    def test_client_certificates_can_be_required(self):
        cluster = self.new_cluster(1)
        certificates = cluster.use_tls()
        cluster.nodes[0].command += ["--tls-client-cert=require"]
        cluster.start()
        cluster.leader(30)
        said = self.pawl(cluster.endpoints, "--tls-ca", certificates.ca, "status", code=69)
        self.assertIn("certificate required", said)
        self.assertEqual(cluster.stop(), [])

    def test_reload(self):
        node = self.cluster.nodes[2]
        path = self.ours.directory / "node-3.crt"
        sign_again(self.ours, "node-3", "renewed", days=9)
        renewed = path.with_stem("renewed").read_bytes()

        def served():
            with connect(node.grpc, self.ours.context()) as connection:
                return connection.getpeercert()

        before = served()
        with probe.Connection(node.resp, 30) as established:
            for bad in b"", renewed[:200], renewed + renewed[:200], path.with_stem("node-2").read_bytes():
                path.write_bytes(bad)
                reload(node, "TLS reload failed")
                self.assertEqual((served(), self.metrics(node, self.ours)["reload_failed"]), (before, 1))
            path.write_bytes(b"\xef\xbb\xbf" + renewed.replace(b"\n", b"\r\n"))
            reload(node)
            self.assertEqual(established.ask("PING"), "PONG")
        metrics = self.metrics(node, self.ours)
        expiry = metrics["certificate_expiry_timestamp_seconds"]
        self.assertEqual((expiry, metrics["reload_failed"]), (ssl.cert_time_to_seconds(served()["notAfter"]), 0))
        self.assertEqual(round((expiry - time.time()) / 86400), 9)
        for name in metrics:
            self.assertIn(f"`pawl_tls_{name}`", (ROOT / "docs/tls.md").read_text())

    def test_changed_files_are_loaded_without_a_signal(self):
        cluster = self.new_cluster(1)
        certificates, [node] = cluster.use_tls(), cluster.nodes
        other = tls.Certificates(BIN / "pawl", self.directory(), [node.grpc.split(":")[0]])
        cluster.start()
        cluster.leader(30)
        since = len(node.log_path.read_text())
        shutil.copy(other.directory / "node-1.crt", certificates.directory)
        await_log(node, "TLS reload failed", since)
        self.assertEqual(self.metrics(node, certificates)["reload_failed"], 1)
        for name in "node-1.key", "ca.crt":
            (certificates.directory / "link").symlink_to(other.directory / name)
            (certificates.directory / "link").replace(certificates.directory / name)
        await_log(node, "loaded TLS certificates", since)
        self.assertEqual(self.metrics(node, other)["reload_failed"], 0)

    def test_environment(self):
        variables = [f"{name}={value}" for name, value in self.ours.environment().items()]
        said = self.tool("env", *variables, BIN / "pawl", "--endpoints", self.node.grpc, "--format=json", "status")
        self.assertEqual(json.loads(said)["nodes"][0]["id"], 1)

    def test_certs_changes_nothing_when_it_fails(self):
        directory = tls.Certificates(BIN / "pawl", self.directory(), ["a.example,*.b.example,::1"]).directory
        before = {path: path.read_bytes() for path in directory.iterdir()}
        self.assertEqual({path.stat().st_mode & 0o777 for path in directory.glob("*.key")}, {0o600})
        for words, code in (("--node b --client root", 73), ("--node a:7421", 64), ("--node a,,b", 64), ("", 64),
                            ("--client a/b", 64), ("--client a --client a", 64), ("--client a --valid-for 0d", 64)):
            self.tool(BIN / "pawl", "certs", directory, *words.split(), code=code)
        self.assertEqual(before, {path: path.read_bytes() for path in directory.iterdir()})
        (directory / "ca.key").unlink()
        self.assertIn("ca.key", self.tool(BIN / "pawl", "certs", directory, "--client", "a", code=65))


if __name__ == "__main__":
    unittest.main()
