"""Clusters on loopback that serve the etcd API: pawl, or etcd itself. Both have default flags unless told otherwise."""

import abc
import contextlib
import http.client
import json
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

from . import campaign, nodes

SPACE = "etcd"


def post(address: str, path: str, **fields: object) -> Any:
    """The JSON gateway's response, or None after any failure."""
    with contextlib.suppress(OSError, http.client.HTTPException):
        with contextlib.closing(http.client.HTTPConnection(address, timeout=10)) as connection:
            connection.request("POST", path, json.dumps(fields).encode())
            response = connection.getresponse()
            return json.load(response) if response.status == 200 else None
    return None


def free_addresses(count: int) -> list[str]:
    return [f"{nodes.LOOPBACK}:{port}" for port in nodes.free_ports(count)]


class Servers(abc.ABC):
    """A member is identified by its index in `addresses`."""

    def __init__(self, directory: pathlib.Path, count: int) -> None:
        self.directory = directory
        self.addresses = free_addresses(count)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        # For the members that start from now on.
        self.flags: list[str] = []

    @abc.abstractmethod
    def start(self, member: int) -> None:
        ...

    @abc.abstractmethod
    def leader(self) -> int:
        ...

    def kill(self, member: int) -> None:
        process = self.processes.pop(member)
        process.kill()
        process.wait()

    def serves(self, member: int) -> bool:
        if (code := self.processes[member].poll()) is not None:
            log = (self.directory / f"node-{member + 1}.log").read_text(errors="replace")
            raise nodes.ClusterError(f"node {member + 1} exited with {code}:\n{log[-2000:]}")
        return post(self.addresses[member], "/v3/kv/range", key="AA==") is not None

    def wait_until_serving(self) -> None:
        campaign.wait_for(lambda: all(map(self.serves, self.processes)), "the etcd API was not served")


class Pawl(Servers):
    def __init__(self, directory: pathlib.Path, count: int, programs: pathlib.Path, groups: int | None = None) -> None:
        super().__init__(directory, count)
        self.cluster = nodes.Cluster(programs / "pawld", programs / "pawl", directory, count, groups)
        for node, address in zip(self.cluster.nodes, self.addresses):
            node.command += ["--etcd", address]

    def start(self, member: int) -> None:
        node = self.cluster.nodes[member]
        node.command += [flag for flag in self.flags if flag not in node.command]
        node.start()
        assert node.process
        self.processes[member] = node.process

    def leader(self) -> int:
        return self.cluster.nodes.index(self.cluster.leader_of(SPACE, 60))


class Etcd(Servers):
    def __init__(self, directory: pathlib.Path, count: int) -> None:
        campaign.require(shutil.which("etcd"), "etcd is missing: run `ci/install test`")
        super().__init__(directory, count)
        self.peers = [f"http://{address}" for address in free_addresses(count)]

    def start(self, member: int) -> None:
        client, peer = f"http://{self.addresses[member]}", self.peers[member]
        command = [shutil.which("etcd"), "--name", f"n{member}",
                   "--initial-cluster", ",".join(f"n{i}={url}" for i, url in enumerate(self.peers)),
                   "--listen-client-urls", client, "--advertise-client-urls", client,
                   "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, *self.flags]
        with open(self.directory / f"node-{member + 1}.log", "ab") as log:
            # etcd 3.4 starts on 64-bit Arm only with this variable.
            self.processes[member] = nodes.start(command, cwd=self.directory, stdout=log, stderr=log,
                                                 env={"ETCD_UNSUPPORTED_ARCH": "arm64"})

    def restore(self, snapshot: pathlib.Path) -> None:
        """Before the members start."""
        for member, peer in enumerate(self.peers):
            subprocess.run([shutil.which("etcdutl") or "etcdctl", "snapshot", "restore", str(snapshot),
                            "--name", f"n{member}", "--data-dir", f"n{member}.etcd",
                            "--initial-advertise-peer-urls", peer,
                            "--initial-cluster", ",".join(f"n{i}={url}" for i, url in enumerate(self.peers))],
                           cwd=self.directory, check=True, capture_output=True)

    def leader(self) -> int:
        self.wait_until_serving()
        for member in self.processes:
            status = post(self.addresses[member], "/v3/maintenance/status")
            if status and status.get("leader") == status["header"]["member_id"]:
                return member
        raise nodes.ClusterError("etcd has no leader")


@contextlib.contextmanager
def running(programs: pathlib.Path | None, count: int, flags: Sequence[str] = (),
            snapshot: pathlib.Path | None = None, groups: int | None = None) -> Iterator[Servers]:
    """A new cluster of pawl from the directory `programs`, or if that is None of etcd, empty or from a snapshot."""
    with tempfile.TemporaryDirectory(prefix="pawl-etcd-") as name:
        servers = Pawl(pathlib.Path(name), count, programs, groups) if programs else Etcd(pathlib.Path(name), count)
        servers.flags += flags
        if snapshot and isinstance(servers, Etcd):
            servers.restore(snapshot)
        try:
            for member in range(count):
                servers.start(member)
            servers.wait_until_serving()
            yield servers
        finally:
            for member in list(servers.processes):
                servers.kill(member)
