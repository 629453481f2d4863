"""Sections of bench/report for demanding client loads on three nodes: overload, lease renewals and pipelines."""

import contextlib
import functools
import itertools
import json
import math
import pathlib
import selectors
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import Any

from cluster import campaign, pipeline, probe
from report_loads import Figure, Row, Settings, alternate, cpu_percent, running_cluster

DEPTH = 16
LEASE_BATCH = 1000


def overload(programs: pathlib.Path, seconds: float = 2, rounds: int = 3) -> Iterator[str]:
    """Responses within a second at five times the closed-loop peak of pawl-load, from five times the clients.
    The cluster has recovered when the p99 of eight clients is at most three times what it was before."""
    def load(clients: int, length: float, *flags: object) -> Any:
        command = [programs / "pawl-load", "--endpoints", cluster.endpoints, "--clients", clients, "--seconds", length,
                   "--timeout", 1, "--json", *flags]
        # Failed calls are expected, so the exit code is ignored.
        done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, capture_output=True, text=True)
        campaign.require(done.stdout, f"pawl-load failed: {done.stderr}")
        return json.loads(done.stdout)

    with running_cluster(programs) as cluster:
        for _ in range(rounds):
            quiet = load(8, 0.5)["latency_ms"]["p99"]
            peak, clients = max((load(it, seconds)["per_second"], it) for it in (64, 256, 1024, 4096))
            over, ended = load(5 * clients, seconds, "--rate", int(5 * peak)), time.monotonic()
            yield (f"peak {peak:,.0f}/s with {clients} clients; overloaded "
                   f"{(over['ok'] - over['late']) / over['seconds'] / peak:.2f} of that, {over['failed']} refused, "
                   f"{over['unknown'] + over['late']} too late")
            campaign.wait_for(lambda: load(8, 0.5)["latency_ms"]["p99"] <= 3 * quiet, "the latency did not recover")
            yield f"recovered after {time.monotonic() - ended:.1f} s"


def leases(programs: pathlib.Path, seconds: float = 40, keys: Sequence[int] = (100_000,), lease: int = 60,
           every: int = 20) -> Iterator[str]:
    """CPU use while one connection renews each of --keys leases, up to 1,000 per request.
    The measurement starts when all have been renewed once."""
    def renew(length: float) -> None:
        began = time.monotonic()
        for second in range(math.ceil(length)):
            due = granted[second % every::every]
            for batch in (due[at:at + LEASE_BATCH] for at in range(0, len(due), LEASE_BATCH)):
                renewed = connection.ask("LEASE.KEEPALIVE", str(1000 * lease), *itertools.chain(*batch)).count(1)
                campaign.require(renewed == len(batch), "a lease was lost")
            time.sleep(max(0, began + min(second + 1, length) - time.monotonic()))
        campaign.require(time.monotonic() - began <= 1.05 * length, "the renewals fell behind their schedule")

    for count in keys:
        with running_cluster(programs) as cluster:
            leader, granted = cluster.sole_leader(20), list[tuple[str, str]]()
            client = pipeline.Client(0, [leader.resp])
            for first in range(0, count, LEASE_BATCH):
                names = [f"lease-{it}" for it in range(first, min(first + LEASE_BATCH, count))]
                tokens = client.ask([f"LEASE.GRANT {name} {1000 * lease} KEY {pipeline.key()}" for name in names])
                campaign.require(all(it.startswith(":") for it in tokens), f"a lease was refused: {min(tokens)}")
                granted += zip(names, (it[1:] for it in tokens))
            with probe.Connection(leader.resp, 20) as connection:
                renew(every)
                used = cpu_percent(cluster, lambda: renew(seconds))
            yield f"{count:,} leases, per node: {used} of a core; node {leader.id} leads"


def pipeline_client(connection: Any, name: str, pair: Sequence[str]) -> Iterator[None]:
    """Sends pipelines that repeat `pair`, and checks each response. Yields before every read."""
    # All values have ten digits, and the other name stays at 1.
    value, commands = 10**9, [it.format(name) for it in pair] * (DEPTH // 2)
    request, expected = f"INCRBY {name} {value}\r\nINCR {name}-other\r\n".encode(), b":%d\r\n:1\r\n" % value
    batch = "".join(f"{it}\r\n" for it in commands).encode()
    template = b"".join(b"$1\r\n1\r\n" if it.endswith("-other") else b":%d\r\n" if it.startswith("INCR")
                        else b"$10\r\n%d\r\n" for it in commands)
    offsets = list(itertools.accumulate(int(it.startswith("INCR")) for it in commands if not it.endswith("-other")))
    while True:
        connection.socket.sendall(request)
        yield
        campaign.require(connection.reader.read(len(expected)) == expected, "a pipeline got a wrong response")
        request, expected = batch, template % tuple([value + it for it in offsets])
        value += offsets[-1]


def pipelines(programs: pathlib.Path, seconds: float = 0.5, rounds: int = 7, clients: int = 50) -> Iterator[Row]:
    """Pipelines of 16 that alternate between INCR and GET, against INCR only. Every response is checked."""
    def rate(*pair: str) -> Figure:
        with selectors.DefaultSelector() as selector, contextlib.ExitStack() as stack:
            for _ in range(clients):
                connection = stack.enter_context(probe.Connection(address, 10))
                client = pipeline_client(connection, f"name-{next(numbers)}", pair)
                next(client)
                selector.register(connection.socket, selectors.EVENT_READ, client)
            began, done = time.monotonic(), -clients
            while done <= 0 or time.monotonic() < began + seconds:
                campaign.require(events := selector.select(10), "no response for ten seconds")
                done += len([next(key.data) for key, _ in events])
            taken = time.monotonic() - began
        return Figure(DEPTH * done / taken)

    with running_cluster(programs) as cluster:
        address, numbers = cluster.leader(20).resp, itertools.count()
        for get in "GET {}", "GET {}-other":
            for pair in ("INCR {}", get), (get, "INCR {}"):
                yield alternate(Settings(programs, seconds, [], rounds), ", ".join(it.format("a") for it in pair),
                                functools.partial(rate, *pair), functools.partial(rate, "INCR {}", "INCR {}"))
