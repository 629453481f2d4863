"""Sections of bench/report for the cost and benefit of many Raft groups."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import re
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

from cluster import campaign, nodes, probe
from report_loads import Figure, Row, cpu_percent, memory_mb, redis_benchmark, run, running_cluster

NAMES = [f"name-{number}" for number in range(100)]
PLAIN = ["-t", "incr", "-r", "100000"]
# redis-benchmark gives each of the three nodes a hash tag and a thread.
CLUSTER_AWARE = ["-t", "incr", "-r", "33333", "--cluster"]
CGROUPS = pathlib.Path("/sys/fs/cgroup/cpu")


def data_groups(cluster: Any) -> list[Any]:
    time.sleep(0.2)
    listed = cluster.ask("group", "list")
    return list(json.loads(listed.stdout)["groups"][1:]) if listed.returncode == 0 else []


def wait_until_quiesced(cluster: Any) -> None:
    def is_quiesced() -> bool:
        groups = data_groups(cluster)
        led = [sum(it["leader"] == node.id for it in groups) for node in cluster.nodes]
        is_placed = all(it["rests"] and it["nodes"] == it["wanted_nodes"] for it in groups)
        return bool(groups) and is_placed and max(led) - min(led) <= 1

    campaign.wait_for(is_quiesced, "the groups did not quiesce with their leaders spread")


@contextlib.contextmanager
def running_groups(programs: pathlib.Path, groups: int, count: int = 3) -> Iterator[Any]:
    with running_cluster(programs, count, groups) as cluster:
        if groups > 1:
            wait_until_quiesced(cluster)
        yield cluster


def seconds_until_served(node: Any, began: float) -> float:
    def is_served() -> bool:
        with contextlib.suppress(OSError, probe.RespError), probe.Connection(node.resp, 10) as connection:
            connection.socket.sendall("".join(f"INCR {name}\r\n" for name in NAMES).encode())
            return all(connection.read() for _ in NAMES)
        return False

    campaign.wait_for(is_served, "not all names were served")
    return time.monotonic() - began


def idle(programs: pathlib.Path, seconds: float = 10, rounds: int = 3) -> Iterator[str]:
    """CPU and memory of 10,000 idle groups; time until 100 names are served after all nodes, or one, are killed."""
    with running_groups(programs, 10_000) as cluster:
        yield f"10,000 idle groups, per node: {cpu_percent(cluster, lambda: time.sleep(seconds))} of a core"
        yield f"memory: {', '.join(f'{memory_mb(node):.0f}' for node in cluster.nodes)} MB"
        for number in range(rounds):
            cluster.kill()
            began = time.monotonic()
            cluster.start()
            yield f"served {seconds_until_served(cluster.nodes[0], began):.2f} s after all nodes restarted"
            wait_until_quiesced(cluster)
            began = time.monotonic()
            cluster.nodes[number % 3].kill()
            yield f"served {seconds_until_served(cluster.nodes[(number + 1) % 3], began):.2f} s after one was killed"


def balance(programs: pathlib.Path, rounds: int = 20) -> Iterator[str]:
    """How the leaders of 16 groups are spread after random nodes were killed and restarted."""
    with running_groups(programs, 16) as cluster:
        for node in random.choices(cluster.nodes, k=rounds):
            for action in node.kill, node.start:
                action()
                time.sleep(random.random())
        time.sleep(5)
        leaders = cluster.group_leaders()
        yield f"groups led by each node, 5 s after {rounds} kills: {[leaders.count(it.id) for it in cluster.nodes]}"


def call_until(stop: threading.Event, node: Any, errors: list[bytes]) -> list[float]:
    """The latencies of INCRs on names that only this caller uses. Any response but the next number is an error."""
    last, latencies = dict.fromkeys(NAMES, 0), list[float]()
    with probe.Connection(node.resp, 10) as connection:
        while not latencies or not stop.is_set():
            name, began = random.choice(NAMES), time.monotonic()
            connection.socket.sendall(f"INCR {node.id}-{name}\r\n".encode())
            if (response := connection.reader.readline()) != b":%d\r\n" % (last[name] + 1):
                errors.append(response)
            last[name] = int(response[1:]) if response.startswith(b":") else last[name]
            latencies.append(time.monotonic() - began)
    return latencies


def share(programs: pathlib.Path) -> Iterator[str]:
    """Rebalancing of 32 groups with 200,000 names when a sixth node is added, with a client at each of the five."""
    with running_groups(programs, 32, 5) as cluster, concurrent.futures.ThreadPoolExecutor(5) as pool:
        def is_rebalanced() -> bool:
            groups = data_groups(cluster)
            return any(6 in it["nodes"] for it in groups) and all(it["nodes"] == it["wanted_nodes"] for it in groups)

        first, stop, errors = cluster.nodes[0], threading.Event(), list[bytes]()
        redis_benchmark(first.resp[1], "-t", "incr", "-r", 200_000, "-n", 600_000, "-P", 16)
        new = nodes.Node(programs / "pawld", 6, cluster.folder, nodes.free_ports(3), "")
        new.command[-4:-2] = ["--join", f"{nodes.LOOPBACK}:{first.peer_port}"]
        cluster.nodes.append(new)
        new.start()
        time.sleep(5)
        callers, began = [pool.submit(call_until, stop, it, errors) for it in cluster.nodes[:5]], time.monotonic()
        try:
            run(cluster.pawl, "--endpoints", cluster.endpoints, "member", "add", 6)
            campaign.wait_for(is_rebalanced, "the groups did not move")
            yield f"the sixth node has its share after {time.monotonic() - began:.1f} s"
            time.sleep(3)  # for the leaders to move too
        finally:
            stop.set()
        groups, times = data_groups(cluster), sorted(1000 * it for caller in callers for it in caller.result())
        yield f"groups held by each node: {[sum(node.id in it['nodes'] for it in groups) for node in cluster.nodes]}"
        yield f"{len(times):,} calls meanwhile: p99 {times[len(times) * 99 // 100]:.1f} ms, at most {times[-1]:.0f} ms"
        yield f"{len(errors)} errors {errors[:3] or ''}"


def rate(cluster: Any, load: list[str], seconds: float) -> float:
    """As the nodes count it: with threads, redis-benchmark notices its end only four times a second."""
    def count() -> tuple[int, float]:
        stats = "".join(probe.ask_once(node.resp, "INFO", "stats", timeout_s=10) for node in cluster.nodes)
        return sum(map(int, re.findall(r"total_commands_processed:(\d+)", stats))), time.monotonic()

    command = ["redis-benchmark", "-p", str(cluster.leader(20).resp[1]), "-n", "100000000", "-c", "48", "-P", "16"]
    with nodes.start([*command, "--csv", *load], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as client:
        try:
            time.sleep(0.1)
            before, began = count()
            time.sleep(seconds)
            after, ended = count()
            if client.poll() is not None:
                raise nodes.ClusterError(f"redis-benchmark failed: {client.stderr.read()[-300:]!r}")
        finally:
            client.kill()
    return (after - before) / (ended - began)


def compare(title: str, many: Any, load: list[str], one: Any, seconds: float, rounds: int) -> Row:
    """Six short turns per round, because a shared machine changes its speed within seconds."""
    runs = (many, load), (one, PLAIN)
    for it in runs:
        rate(*it, 3 * seconds)  # creates the names
    turns = [[rate(*it, seconds) for it in runs] for _ in range(6 * rounds)]
    ours, theirs = (Figure(statistics.mean(it)) for it in zip(*turns))
    return Row(f"16 groups, {title}", ours, theirs, ratios=[a / b for a, b in turns])


def speed(programs: pathlib.Path, seconds: float = 1, rounds: int = 3) -> Iterator[Row]:
    """Pipelined INCR on 100,000 names: 16 groups against one, with and without redis-benchmark --cluster."""
    for title, load in ("plain client", PLAIN), ("cluster client", CLUSTER_AWARE):
        with running_groups(programs, 16) as many, running_groups(programs, 1) as one:
            yield compare(title, many, load, one, seconds, rounds)


def apart(programs: pathlib.Path, seconds: float = 1, rounds: int = 3) -> Iterator[Row | str]:
    """Like speed with --cluster, but each node is limited to 0.4 cores of its own. Needs root and cgroups v1."""
    if not os.access(CGROUPS / "cpu.cfs_quota_us", os.W_OK):
        yield f"not measured: {CGROUPS} is not writable"
        return
    with contextlib.ExitStack() as stack, running_groups(programs, 16) as many, running_groups(programs, 1) as one:
        for pair in zip(many.nodes, one.nodes):
            cgroup = CGROUPS / f"pawl-groups-{os.getpid()}-{pair[0].id}"
            cgroup.mkdir()
            stack.callback(cgroup.rmdir)
            (cgroup / "cpu.cfs_period_us").write_text("20000")
            (cgroup / "cpu.cfs_quota_us").write_text("8000")
            for node in pair:
                (cgroup / "cgroup.procs").write_text(str(node.process.pid))
        yield compare("cluster client, 0.4 cores per node", many, CLUSTER_AWARE, one, seconds, rounds)
