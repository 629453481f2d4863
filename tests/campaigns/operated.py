"""Real nodes with 16 groups, driven by the commands that the manual gives an operator."""

import binascii
import http.client
import itertools
import json
import shutil
import subprocess

from cluster import campaign, nodes, probe  # noqa: E402

GROUPS = 16
# One sequence name in each group.
NAMES = [
    next(f"s{i}" for i in itertools.count() if binascii.crc_hqx(f"s{i}".encode(), 0) % 16384 // 1024 == group)
    for group in range(GROUPS)
]
require = campaign.require
wait_for = campaign.wait_for


class Operated(nodes.Cluster):
    """Use it in a `with` statement, which kills the nodes at the end."""

    def __init__(self, programs, folder, count, *flags):
        super().__init__(programs / "pawld", programs / "pawl", folder, count, groups=None)
        self.http_ports = nodes.free_ports(count)
        for node, port in zip(self.nodes, self.http_ports):
            node.command += ["--http", f"{nodes.LOOPBACK}:{port}", *flags]
        self.shard()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def run(self, command, endpoints=None):
        words = [self.pawl, *self.client_flags, "--endpoints", endpoints or self.endpoints, *command.split()]
        return subprocess.run(words, timeout=120, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)

    def expect(self, command, exit_code, text=""):
        result = self.run(command)
        require(result.returncode == exit_code and text in result.stdout,
                f"`pawl {command}`: expected {exit_code} and {text!r}, got {result.returncode}:\n{result.stdout}")

    def query(self, command, endpoints=None):
        return json.loads(self.run(f"--format json {command}", endpoints).stdout)

    def wait_until(self, command, exit_code=0):
        try:
            wait_for(lambda: self.run(command).returncode == exit_code, f"`pawl {command}` did not exit {exit_code}")
        except nodes.ClusterError as error:
            raise nodes.ClusterError(f"{error}:\n{self.run(command).stdout}") from error

    def get(self, node, path):
        """The HTTP status and body; status 0 if the node does not respond."""
        connection = http.client.HTTPConnection(nodes.LOOPBACK, self.http_ports[node.id - 1], timeout=10)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except OSError:
            return 0, ""
        finally:
            connection.close()

    def metric(self, node, name):
        return int(dict(line.rsplit(" ", 1) for line in self.get(node, "/metrics")[1].splitlines())[name])

    def expect_next(self, value):
        """Every group issues `value` next."""
        for name in NAMES:
            self.expect(f"--timeout 60 next-sequence {name} --create", 0, f"{name} {value}\n")


def terminate(node):
    node.process.terminate()
    require(node.process.wait(30) == 0, f"node {node.id} did not shut down cleanly:\n{node.log_tail()}")


def replace_disk(node):
    node.kill()
    shutil.rmtree(node.data)
    node.start()


def info(node):
    return dict(line.split(":", 1) for line in probe.ask_once(node.resp, "INFO").splitlines() if ":" in line)


def log_of(node):
    return node.log_path.read_text(errors="replace")


def expect_no_divergence(cluster):
    def hashes_agree():
        lists = [[cluster.pawl, "--endpoints", it.grpc, "--format", "json", "group", "list"] for it in cluster.nodes]
        views = [json.loads(subprocess.check_output(command, timeout=120))["groups"] for command in lists]
        return len({tuple(group["digest"] for group in view) for view in views}) == 1

    wait_for(hashes_agree, "the replicas' state hashes did not become equal")
    for node in cluster.nodes:
        require(not (node.data / "outvoted").exists() and "hash mismatch" not in log_of(node), f"{node.id} diverged")
