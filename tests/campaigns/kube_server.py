"""A kube-apiserver on loopback, and a minimal client for it."""

import contextlib
import http.client
import json
import secrets
import ssl
import subprocess

from cluster import campaign, nodes

CONNECTION_ERRORS = (OSError, http.client.HTTPException)


class ApiServer:
    def __init__(self, program, servers):
        self.directory = servers.directory
        self.port, = nodes.free_ports(1)
        self.token = secrets.token_hex(16)
        (self.directory / "tokens").write_text(f"{self.token},admin,1,system:masters\n")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=kube", "-addext",
                        f"subjectAltName=IP:{nodes.LOOPBACK}", "-keyout", "key", "-out", "cert"],
                       cwd=self.directory, check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=self.directory / "cert")
        self.servers = servers
        flags = {**dict.fromkeys(("bind-address", "advertise-address", "external-hostname"), nodes.LOOPBACK),
                 "secure-port": self.port, "endpoint-reconciler-type": "none", "cert-dir": ".",
                 "service-cluster-ip-range": "127.0.1.0/24", "token-auth-file": "tokens", "anonymous-auth": "false",
                 "service-account-issuer": f"https://{nodes.LOOPBACK}:{self.port}",
                 **dict.fromkeys(("tls-cert-file", "service-account-key-file"), "cert"),
                 **dict.fromkeys(("tls-private-key-file", "service-account-signing-key-file"), "key")}
        self.command = [program, *(f"--{name}={value}" for name, value in flags.items())]

    @contextlib.contextmanager
    def running(self, *flags):
        log_path = self.directory / "kube.log"
        with open(log_path, "wb") as log:
            store = "--etcd-servers=" + ",".join(f"http://{address}" for address in self.servers.addresses)
            process = nodes.start([*self.command, store, *flags], cwd=self.directory, env={}, stdout=log, stderr=log)

        def is_ready():
            campaign.require(process.poll() is None, "kube-apiserver exited")
            return self.request("GET", "/api/v1/namespaces/default") and self.request("GET", "/readyz", parse=bool)

        try:
            campaign.wait_for(is_ready, "kube-apiserver was not ready", 120)
            yield
        except nodes.ClusterError:
            print(log_path.read_text(errors="replace")[-3000:])
            raise
        finally:
            process.kill()
            process.wait()

    @contextlib.contextmanager
    def open(self, verb, path, body=None):
        connection = http.client.HTTPSConnection(nodes.LOOPBACK, self.port, context=self.tls, timeout=90)
        with contextlib.closing(connection):
            connection.request(verb, path, body and json.dumps(body).encode(),
                               {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
            yield connection.getresponse()

    def request(self, verb, path, body=None, parse=json.load):
        """None unless the request was acknowledged."""
        with contextlib.suppress(*CONNECTION_ERRORS), self.open(verb, path, body) as response:
            return parse(response) if response.status < 300 else None
