"""Beyond loopback, a node is closed, and only an operator creates a cluster or confirms a move.

The rules follow the address on which a port listens, so these nodes listen on all and are called on loopback.
"""

import contextlib
import http.client
import json
import os
import shutil
import subprocess
import time

import support
from cluster import nodes, tls
from support import ask, ask_once, flag, set_flag, stop, wait_for, write

CLIENT_PORTS = "--grpc", "--resp", "--rest", "--etcd"


def expose(node, name):
    port = flag(node, name).split(":")[1] if name in node.command else nodes.free_ports(1)[0]
    set_flag(node, name, f"0.0.0.0:{port}")


def http_status(node, port, host="localhost", context=None):
    """Of a request that reads a key."""
    address = flag(node, port).replace("0.0.0.0", nodes.LOOPBACK)
    connection = (http.client.HTTPSConnection(address, timeout=60, context=context) if context else
                  http.client.HTTPConnection(address, timeout=60))
    with contextlib.closing(connection):
        if port == "--rest":
            connection.request("GET", "/v1/keys", headers={"Host": host})
        else:
            connection.request("POST", "/v3/kv/range", '{"key": "YQ=="}', {"Host": host})
        return connection.getresponse().status


class Closed(support.Test):
    def exposed(self, size, *flags):
        cluster = self.cluster(size)
        for node in cluster.nodes:
            for name in CLIENT_PORTS:
                expose(node, name)
            node.command += flags
        return cluster

    def expect(self, cluster, status, text, *words):
        done = cluster.ask(*words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertIn(text, done.stdout + done.stderr)
        return done.stdout

    def assert_waits(self, cluster):
        for node in cluster.nodes:
            wait_for(lambda: "pawl init" in node.log_path.read_text(), "the advice")
        # Longer than a node listens for an earlier cluster.
        time.sleep(2.5)
        self.assertIn("pawl init", cluster.ask("status").stdout)
        for node in cluster.nodes:
            self.assertIn(ask_once(node, "INCR orders"), support.TRANSIENT)

    def test_no_port_serves_plain_text_unless_told_to(self):
        for name in "--peer", *CLIENT_PORTS:
            with self.subTest(name):
                cluster = self.cluster(1)
                [node] = cluster.nodes
                expose(node, name)
                self.assertRegex(self.pawld(*node.command[1:], status=64), f"{name} 0.0.0.0.*pawl certs.*--insecure")
                self.assertFalse(node.data.exists())
                cluster.use_tls()
                for mode in "allow", "prefer":
                    self.assertIn("--insecure", self.pawld(*node.command[1:], "--tls-mode", mode, status=64))

    def test_the_monitoring_port_is_exempt(self):
        [node] = self.cluster(1).nodes
        expose(node, "--http")
        node.start()
        self.assertEqual(ask(node, "INCR orders"), 1)

    def test_an_open_cluster_waits_for_init_and_says_that_it_is_open(self):
        cluster = self.exposed(3, "--allow-host", "front.example")
        first, _, last = cluster.nodes
        support.serve_metrics(first)
        for node in cluster.nodes[:2]:
            node.start(env=dict(os.environ, PAWLD_INSECURE="1"))
        self.expect(cluster, 69, "node 3 is not connected", "--timeout", "3", "init")
        last.command.append("--insecure")
        last.start()
        self.assert_waits(cluster)
        self.expect(cluster, 0, "access control is off", "init")
        self.assertEqual(write(first, "SEQ.NEXT orders CREATE"), 1)
        for words in ["init"], ["init", "--force"]:
            self.expect(cluster, 1, "exists already", *words)
        self.assertIn("node 1 runs with --insecure", cluster.ask("health").stdout)
        self.assertEqual(support.metric(first, "pawl_insecure"), 1)
        hosts = {"localhost": 200, "192.0.2.1:80": 200, "[::1]": 200, "Front.Example:443": 200, "rebound.example": 403}
        for port in "--rest", "--etcd":
            self.assertEqual({host: http_status(first, port, host) for host in hosts}, hosts)

        # Only founding waits.
        last.kill()
        shutil.rmtree(last.data)
        last.start()
        self.assertEqual(write(last, "SEQ.NEXT orders"), 2)

    def test_a_cluster_with_tls_is_never_open(self):
        cluster = self.exposed(3)
        certificates = cluster.use_tls()
        for node in cluster.nodes:
            set_flag(node, "--init-user", "root")
        admin, stranger = cluster.client_flags, ["--tls-ca", certificates.ca]
        without_certificate = certificates.context(None)

        def assert_closed():
            cluster.client_flags = stranger
            self.expect(cluster, 1, "unauthenticated", "get", "a")
            cluster.client_flags = admin
            for node in cluster.nodes:
                with_certificate, tls.contexts[node.resp] = tls.contexts[node.resp], without_certificate
                self.assertEqual(ask(node, "GET a"), "-NOAUTH")
                tls.contexts[node.resp] = with_certificate
                self.assertIsNone(ask(node, "GET a"))
                for port in "--rest", "--etcd":
                    self.assertIn(http_status(node, port, context=without_certificate), (400, 401))

        cluster.start()
        self.assert_waits(cluster)
        cluster.client_flags = stranger
        self.expect(cluster, 1, "client certificate", "init")
        cluster.client_flags = admin
        self.expect(cluster, 0, "its administrator is root", "init")
        self.expect(cluster, 0, '"enabled":true', "auth", "status")
        assert_closed()

        token = self.directory() / "token"
        token.write_text(json.loads(self.expect(cluster, 0, "", "user", "add-token", "root", "first"))["token"])
        cluster.client_flags = [*stranger, "--token-file", token]
        self.expect(cluster, 1, "lock you out", "auth", "disable")
        cluster.client_flags = admin
        self.expect(cluster, 0, "", "auth", "disable")
        assert_closed()

        # The order of the first administrator is carried out once.
        cluster.kill()
        cluster.start()
        self.expect(cluster, 0, '"enabled":false', "auth", "status")

        cluster.kill()
        for node in cluster.nodes:
            shutil.rmtree(node.data)
            node.log_path.write_text("")
        cluster.start()
        self.assert_waits(cluster)

    def test_only_the_named_user_creates_a_cluster(self):
        for flags, creator, other in ((), "admin", "shop"), (("--init-user", "shop"), "shop", "admin"):
            cluster = self.exposed(1, *flags)
            certificates = cluster.use_tls()
            subprocess.run([support.BIN / "pawl", "certs", certificates.directory, "--client=admin", "--client=shop"],
                           check=True, capture_output=True)
            cluster.start()
            cluster.client_flags = certificates.flags(f"client-{other}")
            for words in ["init"], ["init", "--force"]:
                self.expect(cluster, 1, "--init-user", *words)
            cluster.client_flags = certificates.flags(f"client-{creator}")
            self.expect(cluster, 0, f"its administrator is {creator}", "init")

    def test_one_node_refuses_a_copy_but_no_other_move(self):
        for storage in "rocksdb", "sqlite":
            with self.subTest(storage):
                self.check_moves(storage)

    def check_moves(self, storage):
        cluster = self.cluster(1)
        [node] = cluster.nodes
        set_flag(node, "--storage", storage)
        node.start()
        self.assertEqual(ask(node, "SET a 1"), "OK")
        backup = self.directory() / "pawl.backup"
        self.expect(cluster, 0, "", "backup", backup)
        copy = "cp -a $DATA other && rm -r $DATA && mv other $DATA"
        restore = f"rm -r $DATA && {support.BIN}/pawld restore --storage {storage} --into $DATA {backup}"
        recover = f"mv $DATA old && {support.BIN}/pawld recover --final --into $DATA old"
        for command, is_refused in ((copy, True), (copy.replace("-a", "-r"), True), ("chmod -R g+r $DATA", False),
                                    ("mv $DATA other && mv other $DATA", False), (f"{recover} && {copy}", False),
                                    (f"{restore} && {copy}", False), (copy, True)):
            with self.subTest(command):
                stop(node)
                subprocess.run(command, shell=True, check=True, cwd=node.data.parent, stdout=subprocess.DEVNULL,
                               env=dict(os.environ, DATA=node.data.name))
                for _ in range(2 * is_refused):
                    self.assertRegex(self.pawld(*node.command[1:], status=65), "--confirm never.*recover --stale")
                set_flag(node, "--confirm", "never" if is_refused else None)
                node.start()
                set_flag(node, "--confirm", None)
                self.assertEqual(ask(node, "GET a"), "1")


if __name__ == "__main__":
    support.main()
