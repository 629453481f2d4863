"""TLS, credentials and compaction, which need a node with other than the default flags."""

import json
import pathlib

from case import Case
from drivers import TIMEOUT_MS, nodes, wait_for
from host_names import CERTIFIED

PASSWORD = "corr\u00e9ct: horse"


class SecuredNode:
    """TLS, access control and one second of history. The user `app` has rights on `app/`."""

    def __init__(self, cluster):
        self.cluster = cluster
        cluster.nodes[0].command += ["--history-seconds", "1"]
        self.files = cluster.start_secured([CERTIFIED]).files()
        self.other_files = nodes.tls.Certificates(cluster.pawl, cluster.folder / "other", [nodes.LOOPBACK]).files()
        password_file = cluster.folder / "password"
        password_file.touch(0o600)
        password_file.write_text(PASSWORD, encoding="utf-8")
        cluster.ask("user", "add", "app", "--new-password-file", password_file).check_returncode()
        for command in "role add app", "role grant app admin app/", "user grant app app":
            cluster.ask(*command.split()).check_returncode()
        self.token = json.loads(cluster.ask("user", "add-token", "app", "test").stdout)["token"]


class ChangingToken:
    """A token of `app` in a file. Unlike a password, it needs no slow hash, which a busy node postpones."""

    def __init__(self, node, name):
        self.cluster, self.name, self.file = node.cluster, name, node.cluster.folder / f"{name}token"
        self.login = {"ca": node.files["ca"], "token_file": str(self.file)}
        self.next_file = self.file.with_suffix(".next")
        for file, label in (self.file, name), (self.next_file, name + "next"):
            file.write_text(json.loads(self.cluster.ask("user", "add-token", "app", label).stdout)["token"])

    def update_file(self):
        self.next_file.replace(self.file)

    def revoke(self):
        self.cluster.ask("user", "delete-token", "app", self.name).check_returncode()


class Secured(Case):
    def setUp(self):
        self.node = self.servers.secured
        self.key = "app/" + self.name

    def login(self, **options):
        # A slow password check must not time out, because that makes a later refusal uncertain.
        options = {"ca": self.node.files["ca"], "attempt_timeout_ms": TIMEOUT_MS, **options}
        return self.connect(self.driver.endpoints(self.node.cluster), **options)

    def test_credentials_are_accepted(self):
        logins = [{"user": "app", "password": PASSWORD}, {"token": self.node.token},
                  {"cert": self.node.files["cert"], "cert_key": self.node.files["key"]}]
        self.assertEqual([self.login(**it).number("increment", key=self.key, delta="1") for it in logins], [1, 2, 3])

    def test_credentials_are_refused(self):
        for login in {}, {"user": "app", "password": "mistyped"}, {"token": "outdated"}:
            self.assert_fails(self.login(**login).start("set", key=self.key, value=""), "UNAUTHENTICATED")
        client = self.login(token=self.node.token)
        self.assert_fails(client.start("set", key=self.name, value=""), "PERMISSION_DENIED")
        self.assert_fails(client.watch(self.name, 1), "PERMISSION_DENIED")

    def file(self, suffix, content):
        path = self.node.cluster.folder / (self.name + suffix)
        path.write_text(content, encoding="utf-8")
        return str(path)

    def test_secrets_are_reloaded(self):
        for login, field, secret in ({}, "token_file", self.node.token), ({"user": "app"}, "password_file", PASSWORD):
            client = self.login(**login, **{field: self.file(field, "outdated\n")})
            self.assert_fails(client.start("set", key=self.key, value=""), "UNAUTHENTICATED")
            self.file(field, secret + "\n")
            client("set", key=self.key, value="")

    def test_certificates_are_reloaded(self):
        def copy(files):
            return {field: self.file(field, pathlib.Path(files[name]).read_text())
                    for field, name in (("ca", "ca"), ("cert", "cert"), ("cert_key", "key"))}

        client = self.login(**copy(self.node.other_files))
        self.assert_fails(client.start("set", key=self.key, value="", timeout_ms=1000))
        copy(self.node.files)
        client("set", key=self.key, value="")

    def test_tls_verifies_the_ca(self):
        client = self.login(token=self.node.token, ca=self.node.other_files["ca"])
        self.assert_fails(client.start("set", key=self.key, value="", timeout_ms=1000))
        self.assertIsNone(self.login(token=self.node.token)("get", key=self.key)["value"])

    def test_tls_verifies_the_host(self):
        proxy = self.proxy(self.driver.endpoints(self.node.cluster))
        client = self.connect(proxy.endpoints, token=self.node.token, ca=self.node.files["ca"])
        self.assert_fails(client.start("set", key=self.key, value="", timeout_ms=1000))
        self.assertIsNone(self.login(token=self.node.token)("get", key=self.key)["value"])

    def test_compacted_watch_is_typed(self):
        client = self.login(token=self.node.token)
        first, _, third = (client("set", key=self.key, value=it)["revision"] for it in "abc")

        def is_compacted():
            client("set", key=self.key, value="later")
            return self.node.cluster.ask("get", self.key, "--revision", third).returncode != 0
        wait_for(is_compacted, "the history was not compacted", interval=0.5)
        self.assert_fails(client.watch(self.key, first), "COMPACTED")
