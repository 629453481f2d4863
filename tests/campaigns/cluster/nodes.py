"""Three pawld processes on loopback: their ports, their command lines, their logs."""

import binascii
import collections
import functools
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import threading
import time

from . import tls

LOOPBACK = "127.0.0.1"
# Below the range from which Linux takes the ports of outgoing connections: a node that is down keeps its port free.
PORTS = range(20000, 32000)
SLOTS = 16384


class ClusterError(Exception):
    """The cluster did not do what it must. The text is for the person who reads the test's output."""


# Datagram sockets with the numbers that were given: they tell every other test that these ports are taken, also
# while no node listens on them (tests/real/pawld_process.cc does the same). By the thread that asked.
reservations = collections.defaultdict(list)


def reserve(port):
    """Whether this port of loopback was free: nothing listens on it, and nobody reserved it before."""
    reservation = socket.socket(type=socket.SOCK_DGRAM)
    try:
        reservation.bind((LOOPBACK, port))
        with socket.socket() as probe:
            probe.bind((LOOPBACK, port))
    except OSError:
        reservation.close()
        return False
    reservations[threading.get_ident()].append(reservation)
    return True


def give_back_ports():
    """Those that this thread was given: a campaign has more stories than there are ports for."""
    for reservation in reservations.pop(threading.get_ident(), []):
        tls.contexts.pop(reservation.getsockname(), None)
        reservation.close()


def free_ports(count):
    """`count` ports of loopback that are this process's until it ends or gives them back."""
    found = []
    for port in random.sample(PORTS, len(PORTS)):
        if reserve(port):
            found.append(port)
        if len(found) == count:
            return found
    raise ClusterError(f"no {count} free ports on {LOOPBACK} between {PORTS.start} and {PORTS.stop}")


def start(command, **options):
    """Starts `command`; the kernel kills it if this script dies first."""
    if not shutil.which(command[0], path=os.pathsep.join(os.get_exec_path(options.get("env")))):
        raise FileNotFoundError(f"no such program: {command[0]}")
    # With preexec_fn, Popen would use fork() instead of vfork(), and gRPC's fork handlers can deadlock.
    return subprocess.Popen(["/usr/bin/setpriv", "--pdeathsig", "KILL", "--", *command], stdin=subprocess.DEVNULL,
                            **options)


class Node:
    """One pawld: what it needs to be started again exactly as it was."""

    def __init__(self, pawld, node_id, folder, ports, members, host=LOOPBACK):
        self.id = node_id
        peer, grpc, resp = ports
        self.grpc = f"{host}:{grpc}"
        self.resp = (host, resp)
        self.peer_port = peer
        self.log_path = folder / f"node-{node_id}.log"
        self.data = folder / f"node-{node_id}"
        self.command = [
            str(pawld),
            "--data", str(self.data),
            "--id", str(node_id),
            "--peer", f"{host}:{peer}",
            "--grpc", self.grpc,
            "--resp", f"{host}:{resp}",
            "--members", members,
            "--log", "info",
        ]
        self.process = None
        self.rest = None

    def serve_rest(self, port=None):
        """Adds --rest, which is off by default and unknown to earlier releases."""
        self.rest = f"{self.resp[0]}:{port or free_ports(1)[0]}"
        self.command += ["--rest", self.rest]

    def start(self, **options):
        with open(self.log_path, "ab") as log:
            self.process = start(self.command, stdout=log, stderr=log, **options)

    def kill(self):
        """SIGKILL; returns once the process is gone."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def log_tail(self, line_count=15):
        lines = self.log_path.read_text(errors="replace").splitlines()[-line_count:]
        return "\n".join(f"    node {self.id}: {line}" for line in lines)


@functools.cache
def knows_groups(pawld):
    return b"--groups" in subprocess.run([pawld, "--help"], stdin=subprocess.DEVNULL, capture_output=True).stdout


class Cluster:
    """Nodes 1..count, each with its data and its log in `folder`. They run with default flags, unless `groups` is given."""

    def __init__(self, pawld, pawl, folder, count, groups=None, host_of=lambda _: LOOPBACK):
        self.pawl = pawl
        self.folder = folder
        ports = free_ports(3 * count)
        peers = ports[:count]
        members = ",".join(f"{i + 1}={host_of(i + 1)}:{port}" for i, port in enumerate(peers))
        self.nodes = [
            Node(pawld, i + 1, folder, (peers[i], ports[count + i], ports[2 * count + i]), members, host_of(i + 1))
            for i in range(count)
        ]
        # Earlier versions, which some compare with, have one group and may not know the flag.
        for node in self.nodes if groups is not None and (groups > 1 or knows_groups(pawld)) else []:
            node.command[1:1] = ["--groups", str(groups)]
        self.endpoints = ",".join(node.grpc for node in self.nodes)
        self.client_flags = []

    def shard(self):
        """Call before start(). Gives three or more nodes 16 groups, unless their flags have a count."""
        for node in self.nodes if len(self.nodes) >= 3 else []:
            if not any(str(it).startswith("--groups") for it in node.command):
                node.command += ["--groups", "16"]
        return self

    def use_storage(self, back_end):
        """Call before start(). None passes no flag, which earlier releases would not know."""
        for node in self.nodes if back_end else []:
            node.command += ["--storage", back_end]

    def use_tls(self, names=()):
        """Call before start(). ask(), Load and the probe then present the certificate of the user root."""
        hosts = [",".join([node.resp[0], *names]) for node in self.nodes]
        certificates = tls.Certificates(self.pawl, self.folder / "certs", hosts)
        self.client_flags = certificates.flags()
        for node in self.nodes:
            node.command += certificates.flags(f"node-{node.id}")
            tls.contexts[node.resp] = certificates.context()
        return certificates

    def start_secured(self, names=()):
        """Starts the nodes with TLS and access control, and returns the certificates."""
        certificates = self.use_tls(names)
        self.start()
        self.enable_access_control()
        return certificates

    def enable_access_control(self):
        self.leader_of("orders", 60)
        for command in "user add root --no-password", "user grant root admin", "auth enable":
            if (done := self.ask(*command.split())).returncode != 0:
                raise ClusterError(f"`pawl {command}` failed: {done.stdout}{done.stderr}")

    def start(self):
        for node in self.nodes:
            node.start()

    def ask(self, *words, timeout=60):
        return subprocess.run([self.pawl, *self.client_flags, "--endpoints", self.endpoints, "--format", "json", *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout)

    def group_leaders(self):
        """The id of each group's leader; empty while a group has none that runs."""
        asked = self.ask("group", "list")
        leaders = [group.get("leader") for group in json.loads(asked.stdout)["groups"]] if asked.returncode == 0 else []
        return leaders if set(leaders) <= {node.id for node in self.nodes if node.is_running()} else []

    def leader_of(self, partition_key, deadline_s):
        """The node that leads the group of this partition key, once every group has a leader."""
        give_up = time.monotonic() + deadline_s
        while not (leaders := self.group_leaders()):
            if time.monotonic() > give_up:
                raise ClusterError(f"a group has no leader after {deadline_s} s:\n{self.log_tails()}")
            time.sleep(0.05)
        group = binascii.crc_hqx(partition_key.encode(), 0) % SLOTS * len(leaders) // SLOTS
        return next(node for node in self.nodes if node.id == leaders[group])

    def sole_leader(self, deadline_s):
        """Raises the priority of one node until it leads every group, and returns that node."""
        give_up = time.monotonic() + deadline_s
        leader = self.leader(deadline_s)
        while set(self.group_leaders()) != {leader.id}:
            if time.monotonic() > give_up:
                raise ClusterError(f"node {leader.id} does not lead every group after {deadline_s} s")
            self.ask("leader", "priority", str(leader.id), "9")
            time.sleep(0.2)
        return leader

    def leader(self, deadline_s):
        """The node that leads group 0, asked of the cluster until `deadline_s` have passed."""
        give_up = time.monotonic() + deadline_s
        said = ""
        while time.monotonic() < give_up:
            self.check_alive()
            asked = self.ask("status")
            said = asked.stdout + asked.stderr
            leader_id = leader_in(asked.stdout) if asked.returncode == 0 else None
            for node in self.nodes:
                if node.id == leader_id:
                    return node
            time.sleep(0.1)
        raise ClusterError(f"no leader within {deadline_s} s; `pawl status` last said:\n{said}\n{self.log_tails()}")

    def check_alive(self):
        for node in self.nodes:
            if not node.is_running():
                raise ClusterError(
                    f"node {node.id} ended by itself with status {node.process.poll()}:\n{node.log_tail()}"
                )

    def stop(self):
        """SIGTERM to all; returns the ids of nodes that did not end with status 0 within 20 s (they are killed)."""
        for node in self.nodes:
            if node.is_running():
                node.process.terminate()
        unclean = []
        give_up = time.monotonic() + 20
        for node in self.nodes:
            if node.process is None:
                continue
            try:
                status = node.process.wait(max(0.1, give_up - time.monotonic()))
            except subprocess.TimeoutExpired:
                node.kill()
                status = None
            if status != 0:
                unclean.append(node.id)
        return unclean

    def kill(self):
        """Ends whatever still runs, at once."""
        for node in self.nodes:
            if node.is_running():
                node.kill()

    def log_tails(self):
        return "\n".join(node.log_tail() for node in self.nodes if node.log_path.exists())


def leader_in(status_text):
    """The leader's id in the output of `pawl --format json status`, or None while there is none."""
    try:
        status = json.loads(status_text)
    except json.JSONDecodeError:
        return None
    leader = status.get("leader") if isinstance(status, dict) else None
    # Followers may name one that has just died.
    says_so = leader and any(node.get("id") == leader and node.get("role") == "leader" for node in status.get("nodes", []))
    return leader if says_so else None
