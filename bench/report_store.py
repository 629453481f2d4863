"""Sections of bench/report for the key/value store on three default nodes."""

import concurrent.futures
import contextlib
import functools
import json
import pathlib
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

from cluster import campaign, nodes
from report_loads import (ROOT, Figure, Row, Settings, alternate, logged_in, memory_mb, pids_of, pipe,
                          redis_benchmark, redis_load, run, running_cluster, running_pawl, running_redis, scaled)

JARS = [f"/usr/share/java/{name}.jar"
        for name in ("zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-nop", "metrics-core", "snappy-java")]
JAVA = ["java", "-Xmx1g", "-cp", ":".join(JARS)]


@contextlib.contextmanager
def running_store(settings: Settings) -> Iterator[tuple[Any, Any]]:
    """A cluster, and a function that runs a workload of store_load on it with pawl's own client."""
    with running_pawl(settings) as pawl:
        def load(workload: str, *flags: object) -> Any:
            return json.loads(run(*logged_in(pawl.cluster), settings.programs / "store_load", "pawl-exchange", workload,
                                  "--seconds", settings.seconds, "--endpoints", pawl.cluster.endpoints, *flags))
        yield pawl.cluster, load


def ephemeral(programs: pathlib.Path, seconds: float = 2, rounds: int = 3, secure: bool = False) -> Iterator[Row]:
    """Latency of one client's puts to ephemeral keys, against persistent ones."""
    settings = Settings(programs, seconds, [], rounds, secure=secure)
    with running_store(settings) as (_, load):
        yield alternate(settings, "Put, median", lambda: Figure(load("put", "--clients", 1, "--ephemeral")["p50_ms"]),
                        lambda: Figure(load("put", "--clients", 1)["p50_ms"]), "ms")


def zookeeper_serves(port: int) -> bool:
    with contextlib.suppress(OSError), socket.create_connection((nodes.LOOPBACK, port), 5) as connection:
        connection.sendall(b"srvr")
        return b"Mode: " in connection.makefile("rb").read()
    return False


@contextlib.contextmanager
def running_zookeeper() -> Iterator[str]:
    campaign.require(pathlib.Path(JARS[0]).exists(), "ZooKeeper is missing: run `ci/install bench`")
    ports = nodes.free_ports(9)
    members = "".join(f"server.{i + 1}={nodes.LOOPBACK}:{ports[3 + i]}:{ports[6 + i]}\n" for i in range(3))
    with contextlib.ExitStack() as stack:
        for number, port in enumerate(ports[:3], 1):
            data = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="pawl-report-")))
            (data / "myid").write_text(str(number))
            (data / "zoo.cfg").write_text(f"dataDir={data}\nclientPortAddress={nodes.LOOPBACK}\nclientPort={port}\n"
                                          f"initLimit=10\nsyncLimit=5\nadmin.enableServer=false\n{members}")
            server = nodes.start([*JAVA, "org.apache.zookeeper.server.quorum.QuorumPeerMain", data / "zoo.cfg"],
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.callback(stack.enter_context(server).kill)
        campaign.wait_for(lambda: all(map(zookeeper_serves, ports[:3])), "ZooKeeper did not serve")
        yield ",".join(f"{nodes.LOOPBACK}:{port}" for port in ports[:3])


def sequential(programs: pathlib.Path, seconds: float = 2, rounds: int = 1, secure: bool = False) -> Iterator[Row]:
    """Creates of 32-byte sequential keys under one prefix, 256 in flight, against three ZooKeeper nodes."""
    settings = Settings(programs, seconds, [], rounds, secure=secure)
    flags = ("--prefix", "tasks/task_", "--clients", 256, "--value-bytes", 32)
    with running_store(settings) as (_, load), running_zookeeper() as peer:
        # The long warm-up is for the JIT compiler.
        creates = (ROOT / "bench/peers/zookeeper/SequentialCreates.java", peer, 256, 32, 10 * seconds, 2 * seconds)
        yield alternate(settings, "Sequential keys", lambda: Figure(load("sequential", *flags)["per_second"]),
                        lambda: Figure(float(run(*JAVA, *creates))))


def streams(programs: pathlib.Path, seconds: float = 2, rounds: int = 3, scale: float = 1,
            secure: bool = False) -> Iterator[Row]:
    """100-byte records into one partition by 50 clients, against pipelined XADD. Both keep about 64 MB."""
    settings = Settings(programs, seconds, [], rounds, secure=secure)
    flags = ("--prefix", "log", "--clients", 50, "--value-bytes", 100)
    xadd = ("-n", scaled(int(500_000 * seconds), scale), "-c", 50,
            "XADD", "log", "MAXLEN", "~", 640_000, "*", "v", "x" * 100)
    with running_store(settings) as (cluster, load), running_redis(1) as (port, _):
        run(*logged_in(cluster), cluster.pawl, "--endpoints", cluster.endpoints,
            "stream", "create", "log", "--retention-bytes", 64_000_000)
        for batch in 16, 128:
            yield alternate(settings, f"Records in batches of {batch}",
                            lambda: Figure(batch * load("append", "--batch", batch, *flags)["per_second"]),
                            lambda: Figure(float(redis_benchmark(port, "-P", batch, *xadd)["rps"])))


def compare_pipelines(settings: Settings, command: str, *servers: tuple[int, list[int]]) -> Iterator[Row]:
    for count in settings.key_counts:
        ours, theirs = (functools.partial(redis_load, *it, command, 16, count, int(150_000 * settings.seconds))
                        for it in servers)
        yield alternate(settings, f"`{command.upper()}`, pipelined, --keys {count}", ours, theirs)


def pipelined_set(programs: pathlib.Path, seconds: float = 2, rounds: int = 5,
                  keys: Sequence[int] = (100_000,), scale: float = 1, secure: bool = False) -> Iterator[Row]:
    """Pipelined SET through one of three nodes, against one Redis with appendfsync always."""
    settings = Settings(programs, seconds, [scaled(it, scale) for it in keys], rounds, secure=secure)
    with running_pawl(settings) as pawl, running_redis(1) as redis:
        yield from compare_pipelines(settings, "set", (pawl.cluster.nodes[0].resp[1], pids_of(pawl)), redis)


def incr(programs: pathlib.Path, seconds: float = 2, rounds: int = 5, keys: Sequence[int] = (100_000,),
         scale: float = 1, secure: bool = False, old: pathlib.Path | None = None) -> Iterator[Row | str]:
    """Pipelined INCR on one name and on many, against the earlier release in --old."""
    if not old:
        yield "not measured: give --old"
        return
    with running_cluster(programs, secure=secure) as ours, running_cluster(old) as theirs:
        servers = [(it.leader_of("counter:__rand_int__", 20).resp[1], [node.process.pid for node in it.nodes])
                   for it in (ours, theirs)]
        counts = [1, *(scaled(it, scale) for it in keys)]
        yield from compare_pipelines(Settings(programs, seconds, counts, rounds), "incr", *servers)


def memory(programs: pathlib.Path, seconds: float = 2, keys: Sequence[int] = (100_000, 550_000, 1_000_000),
           scale: float = 1, secure: bool = False) -> Iterator[str]:
    """A node's anonymous resident memory, --seconds after it has stored 16-byte keys with 32-byte values."""
    with running_cluster(programs, secure=secure) as cluster:
        stored, before = 0, 0.0
        for count in sorted({0, *(scaled(it, scale) for it in keys)}):
            pipe(cluster.nodes[0].resp[1], (f"SET {i:016} {i:032}" for i in range(stored, count)))
            time.sleep(seconds)
            used = statistics.mean(memory_mb(node, "RssAnon") for node in cluster.nodes)
            growth = f", {1e6 * (used - before) / (count - stored):.0f} bytes per added key" if count else ""
            yield f"{count:,} keys: {used:.1f} MB with log and write buffers{growth}"
            stored, before = count, used


def backup(programs: pathlib.Path, seconds: float = 2, keys: Sequence[int] = (200_000,), scale: float = 1,
           secure: bool = False) -> Iterator[str]:
    """The p99 of puts before, during and after backups that run back to back."""
    for count in (scaled(it, scale) for it in keys):
        with (running_store(Settings(programs, seconds, [], 1, secure=secure)) as (cluster, load),
              concurrent.futures.ThreadPoolExecutor(1) as pool):
            file, backups = cluster.folder / "pawl.backup", 0
            load("fill", "--keys", count)
            before, during = load("put"), pool.submit(load, "put")
            while not backups or not during.done():
                run(*logged_in(cluster), cluster.pawl, "--endpoints", cluster.endpoints, "backup", file)
                backups += 1
            yield (f"{count:,} keys: p99 {before['p99_ms']:.2f} ms before, {during.result()['p99_ms']:.2f} ms during "
                   f"{backups} backups of {file.stat().st_size / 1e6:.1f} MB, {load('put')['p99_ms']:.2f} ms after")
            run(programs / "pawld", "restore", "--check", file)
