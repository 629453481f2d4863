"""Sections of bench/report for the restart time and memory of one node."""

import hashlib
import pathlib
import random
import socket
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from cluster import campaign, pipeline, probe
from report_loads import memory_mb, pipe, run, running_cluster, scaled

VALUE_BYTES = 4096
PIPELINE = 256
TIMEOUT_S = 300


def memory_of(node: Any) -> str:
    return f"resident {memory_mb(node):.0f} MB, peak {memory_mb(node, 'VmHWM'):.0f} MB"


def restart(node: Any) -> str:
    node.kill()
    node.start()
    seconds = probe.wait_until_serving(node, TIMEOUT_S)
    campaign.require(seconds is not None, f"the node did not serve after its restart\n{node.log_tail()}")
    return f"serves after {1000 * seconds:.0f} ms, {memory_of(node)}"


def after_operations(programs: pathlib.Path, rounds: int = 4, keys: Sequence[int] = (100_000,),
                     folder: pathlib.Path | None = None) -> Iterator[str]:
    """Restarts after every --keys requests on one sequence, with and without idempotency keys."""
    for count, mode in ((count, mode) for count in keys for mode in ("on", "off")):
        with running_cluster(programs, 1, kept_in=folder) as cluster:
            for number in range(1, rounds + 1):
                run(programs / "pawl-load", "--endpoints", cluster.endpoints, "--clients", 256, "--keys", mode,
                    "--ops", count, "--seconds", 600)
                yield f"{number * count:,} requests, idempotency keys {mode}: {restart(cluster.nodes[0])}"


def with_sequences(programs: pathlib.Path, rounds: int = 4, keys: Sequence[int] = (1_000_000,),
                   folder: pathlib.Path | None = None) -> Iterator[str]:
    """Restarts with --keys sequences, created in random order."""
    for count in keys:
        with running_cluster(programs, 1, kept_in=folder) as cluster:
            pipe(cluster.nodes[0].resp[1], (f"INCR counter:{it:012}" for it in random.sample(range(count), count)))
            for _ in range(rounds):
                yield f"{count:,} sequences: {restart(cluster.nodes[0])}"


def with_records(programs: pathlib.Path, rounds: int = 4, keys: Sequence[int] = (10_000_000,),
                 folder: pathlib.Path | None = None) -> Iterator[str]:
    """Restarts with --keys UUIDv7 idempotency records. After each, a retry must get its first response."""
    for count in keys:
        with running_cluster(programs, 1, kept_in=folder) as cluster:
            node, request = cluster.nodes[0], f"SEQ.NEXT n KEY {pipeline.key()}"
            _, first = pipeline.Client(0, [node.resp]).ask(["SEQ.CREATE n", request])
            yield f"no records: {memory_of(node)}"
            for done in range(1, count, 100_000):
                pipe(node.resp[1], (f"SEQ.NEXT n KEY {it}" for it in pipeline.keys(min(100_000, count - done))))
            for _ in range(rounds):
                yield f"{count:,} records: {restart(node)}"
                campaign.require(pipeline.Client(0, [node.resp]).ask([request]) == [first], "a record was lost")


def with_rows(programs: pathlib.Path, rounds: int = 4, scale: float = 1,
              folder: pathlib.Path | None = None) -> Iterator[str]:
    """Restarts with five million sequences that have 16-byte names, and with 2 GiB of 1 KiB names. Each is counted."""
    for count, name_bytes in (scaled(5_000_000, scale), 16), (scaled(1 << 21, scale), 1024):
        with running_cluster(programs, 1, flags=["--quota-mb", "8192"], kept_in=folder) as cluster:
            node, numbers = cluster.nodes[0], random.sample(range(count), count)
            for first in range(0, count, 100_000):
                pipe(node.resp[1], (f"INCR {it:0{name_bytes}}" for it in numbers[first:first + 100_000]))
            for _ in range(rounds):
                yield f"{count:,} names of {name_bytes} bytes: {restart(node)}"
                campaign.require(probe.ask_once(node.resp, "DBSIZE", timeout_s=TIMEOUT_S) == count, "a name was lost")


def bulk(data: bytes) -> bytes:
    return b"$%d\r\n%s\r\n" % (len(data), data)


def read(number: int) -> tuple[bytes, bytes]:
    """The request and its expected response."""
    key = b"key:%d" % number
    return b"*2\r\n" + bulk(b"GET") + bulk(key), bulk(hashlib.shake_128(key).digest(VALUE_BYTES))


def write(number: int) -> tuple[bytes, bytes]:
    return b"*3\r\n" + bulk(b"SET") + bulk(b"key:%d" % number) + read(number)[1], b"+OK\r\n"


def exchange(node: Any, operation: Callable[[int], tuple[bytes, bytes]], numbers: list[int]) -> str:
    began = time.monotonic()
    with socket.create_connection(node.resp, TIMEOUT_S) as connection, connection.makefile("rb") as responses:
        for start in range(0, len(numbers), PIPELINE):
            batch = [operation(it) for it in numbers[start:start + PIPELINE]]
            connection.sendall(b"".join(request for request, _ in batch))
            for request, expected in batch:
                line = responses.readline()
                is_right = expected.startswith(line) and line + responses.read(len(expected) - len(line)) == expected
                campaign.require(is_right, f"wrong response to {request[:32]!r}: {line!r}")
    return f"{len(numbers) / (time.monotonic() - began):,.0f} values/s, {memory_of(node)}"


def beyond_cache(programs: pathlib.Path, data_mb: int = 2048, cache_mb: int = 128,
                 storage: str = "rocksdb") -> Iterator[str]:
    """Writes incompressible 4 KiB values, and checks them in random order before and after a kill.
    Rates are those of one Python client, and reads may hit the kernel's page cache."""
    count = (data_mb << 20) // VALUE_BYTES
    with running_cluster(programs, 1, flags=["--cache-mb", str(cache_mb), "--storage", storage]) as cluster:
        node, numbers = cluster.leader_of("key", TIMEOUT_S), random.sample(range(count), count)
        yield f"write: {exchange(node, write, sorted(numbers))}"
        yield f"read: {exchange(node, read, numbers)}"
        node.kill()
        began = time.monotonic()
        node.start()
        cluster.leader(TIMEOUT_S)
        cluster.leader_of("key", TIMEOUT_S)
        yield f"restart: {time.monotonic() - began:.1f} s, {memory_of(node)}"
        yield f"read after restart: {exchange(node, read, numbers)}"
