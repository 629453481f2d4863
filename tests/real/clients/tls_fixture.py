"""What the TLS tests share."""

import contextlib
import pathlib
import re
import signal
import socket
import subprocess
import tempfile

from fixture import BIN, ClusterTest, nodes, wait_for


def new_cluster(stack, count):
    """Not yet started. Each node also has a `rest` and an `http` address."""
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="pawl-tls-")))
    cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, count, groups=2)
    stack.callback(cluster.kill)
    for node in cluster.nodes:
        node.serve_rest()
        node.http = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
        node.peer = node.command[node.command.index("--peer") + 1]
        node.command += ["--http", node.http]
    return cluster


def connect(address, context=None):
    host, port = address.split(":") if isinstance(address, str) else address
    plain = socket.create_connection((host, int(port)), timeout=30)
    return context.wrap_socket(plain, server_hostname=host) if context else plain


def await_log(node, pattern, since=0):
    wait_for(lambda: re.search(pattern, node.log_path.read_text()[since:]), f"node {node.id} did not log {pattern}", 20)


def reload(node, outcome="loaded TLS certificates"):
    since = len(node.log_path.read_text())
    node.process.send_signal(signal.SIGHUP)
    await_log(node, outcome, since)


class TlsTest(ClusterTest):
    def new_cluster(self, count):
        return new_cluster(self.enterContext(contextlib.ExitStack()), count)

    def tool(self, *command, code=0):
        done = subprocess.run(list(map(str, command)), input="", capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def metrics(self, node, certificates):
        text = self.tool("curl", "-sS", "--noproxy", "*", *certificates.tool_flags(), f"https://{node.http}/metrics")
        return {name: int(value) for name, value in re.findall(r"^pawl_tls_(\w+) (\d+)$", text, re.MULTILINE)}
