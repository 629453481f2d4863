"""The section of bench/report for service alongside misbehaving clients. It loads only the nodes that it starts."""

import collections
import contextlib
import http.client
import multiprocessing
import os
import pathlib
import resource
import socket
import struct
import subprocess
import time
from collections.abc import Iterator, Sequence
from multiprocessing.synchronize import Event
from typing import Any

from cluster import campaign, nodes, pauses, probe
from report_loads import memory_mb, redis_benchmark, running_cluster

IP_BIND_ADDRESS_NO_PORT = 24
# Not that of the well-behaved clients.
OTHER_ADDRESS = "127.0.0.2"
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
# The listener, the number of connections, what each sends first, what it keeps sending, and the interval in seconds.
HELD = {
    "idle-redis": ("--resp", 10_000, b"PING\r\n", b"", 1.0),
    "idle-grpc": ("--grpc", 10_000, HTTP2_PREFACE, b"", 1.0),
    "slow": ("--resp", 1_000, b"*2\r\n$4\r\nINCR\r\n$200\r\n", b"x", 1.0),
    "never-read": ("--resp", 1_000, b"", b"*2\r\n$4\r\nINCR\r\n$6\r\nunread\r\n" * 500, 0.05),
    "silent-peer": ("--peer", 500, b"", b"", 1.0),
}
PORT_OF = {name: it[0] for name, it in HELD.items()} | {"flood-redis": "--resp", "flood-grpc": "--grpc"}


def address_of(node: Any, flag: str) -> tuple[str, int]:
    return nodes.LOOPBACK, int(node.command[node.command.index(flag) + 1].rpartition(":")[2])


def flood(address: tuple[str, int], ready: Event, parent: int) -> None:
    """Connects as fast as it can, from another loopback address than the well-behaved clients."""
    connections: collections.deque[socket.socket] = collections.deque()
    ready.set()
    while os.getppid() == parent:
        connections.append(connection := socket.socket())
        connection.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
        connection.bind((OTHER_ADDRESS, 0))
        connection.setblocking(False)
        # A reset leaves no port in TIME_WAIT.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.connect_ex(address)
        if len(connections) > 500:
            connections.popleft().close()


def hold(address: tuple[str, int], ready: Event, parent: int, name: str, source: str) -> None:
    """Keeps the connections of one attack open, and replaces those that the node closes."""
    _, count, first, more, interval = HELD[name]

    def is_open(connection: socket.socket) -> bool:
        try:
            return bool(connection.send(more) if more else connection.recv(4096))
        except OSError as error:
            return isinstance(error, BlockingIOError)

    connections, opened = list[socket.socket](), 0
    while os.getppid() == parent:
        connections = list(filter(is_open, connections))
        with contextlib.suppress(OSError):
            while len(connections) < count:
                connection = socket.create_connection(address, 1, (source, 0) if source == OTHER_ADDRESS else None)
                connection.sendall(first)
                connection.setblocking(False)
                connections.append(connection)
                if (opened := opened + 1) == count:
                    ready.set()
        time.sleep(interval)


@contextlib.contextmanager
def attacking(node: Any, names: Sequence[str], source: str) -> Iterator[None]:
    events = {name: multiprocessing.Event() for name in names}
    with contextlib.ExitStack() as stack:
        for name, ready in events.items():
            common = address_of(node, PORT_OF[name]), ready, os.getpid()
            process = (multiprocessing.Process(target=hold, args=(*common, name, source)) if name in HELD
                       else multiprocessing.Process(target=flood, args=common))
            process.start()
            stack.callback(process.join)
            stack.callback(process.kill)
        time.sleep(3 if names else 0)
        for name, ready in events.items():
            campaign.require(ready.wait(120), f"{name} could not open its connections; check `ulimit -Hn`")
        yield


def new_client_seconds(cluster: Any, node: Any) -> float:
    """The longest wait of a new Redis, gRPC and HTTP client."""
    def is_served(protocol: str) -> bool:
        with contextlib.suppress(OSError, probe.RespError, http.client.HTTPException):
            if protocol == "Redis":
                return bool(probe.ask_once(node.resp, "INCR", "new-client", timeout_s=10))
            if protocol == "gRPC":
                command = [cluster.pawl, "--endpoints", node.grpc, "create-sequence", "new-client"]
                return subprocess.run(command, capture_output=True, timeout=60).returncode == 0
            with contextlib.closing(http.client.HTTPConnection(*address_of(node, "--http"), timeout=10)) as connection:
                connection.request("GET", "/readyz")
                return connection.getresponse().status == 200
        return False

    waits = []
    for protocol in "Redis", "gRPC", "HTTP":
        began = time.monotonic()
        campaign.wait_for(lambda: is_served(protocol), f"a new {protocol} client was not served")
        waits.append(time.monotonic() - began)
    return max(waits)


def attack(programs: pathlib.Path, seconds: float = 5, rest: float = 60,
           attacks: Sequence[str] = tuple(PORT_OF), source: str = nodes.LOOPBACK) -> Iterator[str]:
    """Eight INCR clients, and new clients of each protocol, at a leader that misbehaving clients load.
    Each attack runs alone, and then all but the floods together."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    held, incr = [it for it in attacks if it in HELD], ("-t", "incr", "-c", 8, "-n")
    with running_cluster(programs, listener="--http") as cluster:
        before = [memory_mb(node) for node in cluster.nodes]
        yield "| Attack | p99, ms | Requests/s | Longest wait of a new client, s | Elections |\n|---|--:|--:|--:|--:|"
        phases: list[list[str]] = [[], *([it] for it in attacks)]
        for names in phases + [held] * (len(held) > 1):
            leader, term = cluster.leader(30), pauses.groups_of(cluster)[0]["term"]
            with attacking(leader, names, source):
                longest, until = 0.0, time.monotonic() + seconds
                while time.monotonic() < until:
                    longest = max(longest, new_client_seconds(cluster, leader))
                    time.sleep(0.05)
                rate = float(redis_benchmark(leader.resp[1], *incr, 1000)["rps"])
                result = redis_benchmark(leader.resp[1], *incr, max(1000, int(rate * seconds)))
            yield (f"| {' + '.join(names) or 'none'} | {result['p99_latency_ms']} | {float(result['rps']):,.0f} | "
                   f"{longest:.2f} | {pauses.groups_of(cluster)[0]['term'] - term} |")
        time.sleep(rest)
        cluster.check_alive()
        growth = ", ".join(f"{memory_mb(node) - had:+.0f}" for node, had in zip(cluster.nodes, before))
        yield f"\nmemory of each node, {rest:g} s after the last attack: {growth} MB"
