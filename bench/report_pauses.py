"""Sections of bench/report for the time in which clients of one sequence get no number."""

import contextlib
import itertools
import json
import math
import pathlib
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

from cluster import campaign, network, nodes, pauses, probe
from report_groups import running_groups
from report_loads import run, running_cluster

# The number of nodes in each.
SCENARIOS = {"chained": 3, "quorum-loss": 5, "constrained": 5}


def failover(programs: pathlib.Path, rounds: int = 20, signals: Sequence[str] = ("KILL", "STOP", "TERM"),
             groups: Sequence[int] = (1, 16), rate: int = 0) -> Iterator[str]:
    """The longest pause of a follower's Redis client, and of pawl's own client, when the leader gets a signal.
    A disk with a write quota adds pauses of its own; --rate keeps below the quota."""
    def one_round(cluster: Any, count: int, name: str) -> tuple[float, float, float]:
        leader = pauses.leader_of_name(cluster, count)
        follower = next(node for node in cluster.nodes if node is not leader)
        seen = pauses.of_both_clients(programs, cluster, follower,
                                      lambda: leader.process.send_signal(signal.Signals[f"SIG{name}"]), rate)
        leader.kill()
        leader.start()
        probe.wait_until_serving(leader, 20)
        time.sleep(0.5)
        return seen.at_blow, seen.redis, seen.own

    yield "| ms: p50, p95, maximum | Groups | Redis client, at the signal | In the whole round | pawl's client |"
    yield "|---|--:|--:|--:|--:|"
    with contextlib.ExitStack() as stack:
        clusters = {count: stack.enter_context(running_cluster(programs, groups=count)) for count in groups}
        for name in signals:
            results = [[one_round(it, count, name) for count, it in clusters.items()] for _ in range(rounds)]
            for count, own in zip(clusters, zip(*results)):
                yield f"| SIG{name} | {count} | {' | '.join(map(pauses.cell, zip(*own)))} |"


def busy(programs: pathlib.Path, seconds: float = 60, groups: Sequence[int] = (1, 16)) -> Iterator[str]:
    """Elections and failed calls while eight busy loops compete with the nodes for the cores. None should occur."""
    def terms(cluster: Any) -> int:
        return sum(it["term"] for it in pauses.groups_of(cluster))

    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(running_groups(programs, count)) for count in groups]
        before = list(map(terms, clusters))
        for _ in range(8):
            stack.callback(stack.enter_context(nodes.start(["sh", "-c", "while :; do :; done"])).kill)
        loads = [nodes.start([programs / "pawl-load", "--endpoints", it.endpoints, "--clients", "4", "--rate", "200",
                              "--seconds", str(seconds), "--json"], stdout=subprocess.PIPE) for it in clusters]
        for count, cluster, had, load in zip(groups, clusters, before, loads):
            campaign.require(output := load.communicate()[0], "pawl-load failed")
            result = json.loads(output)
            yield (f"groups {count}: {terms(cluster) - had} elections in {seconds:g} s; {result['ok']} numbers, "
                   f"{result['failed'] + result['unknown']} calls failed, "
                   f"the longest {result['latency_ms']['max']:.0f} ms")


def partition(programs: pathlib.Path, cluster: Any, scenario: str, groups: int) -> tuple[float, float, float]:
    """The pauses of both clients, and the number of elections if service resumed."""
    def count_elections() -> int:
        if groups > 1:
            return sum(it["term"] for it in pauses.groups_of(cluster))
        return sum(node.log_path.read_bytes().count(b": became leader") for node in cluster.nodes)

    def cut() -> None:
        lagging = [(leader, hub)] if scenario == "constrained" else []
        links.cut(lagging)
        for _ in range(20 if lagging else 0):
            probe.ask_once(leader.resp, "INCR", pauses.NAME)
        links.cut([*lagging, *(pair for pair in itertools.combinations(cluster.nodes, 2) if hub not in pair)])

    with contextlib.closing(network.Network(cluster)) as links:
        cluster.start()
        cluster.leader(20)
        if len(cluster.nodes) > 3 and groups > 1:
            run(cluster.pawl, "--endpoints", cluster.endpoints, "--timeout", 60, "group", "replicas", 5)
        leader = pauses.leader_of_name(cluster, groups)
        hub, before = next(node for node in cluster.nodes if node is not leader), count_elections()
        seen = pauses.of_both_clients(programs, cluster, hub, cut)
        return seen.redis, seen.own, count_elections() - before if math.isfinite(seen.redis) else math.nan


def partitions(programs: pathlib.Path, rounds: int = 10, scenarios: Sequence[str] = tuple(SCENARIOS),
               groups: Sequence[int] = (1, 16)) -> Iterator[str]:
    """The longest pause when all nodes reach only one follower, the hub (Ng, Haridi, Carbone: Omni-Paxos, 2023).
    chained      three nodes: the leader keeps a majority, so no election is needed
    quorum-loss  five voters: the leader has no majority, but its heartbeats reach the hub, which must take over
    constrained  five voters: the leader is cut off, and the hub lacks its last entries"""
    def one_round(scenario: str, count: int) -> tuple[float, float, float]:
        with tempfile.TemporaryDirectory(prefix="pawl-report-") as directory:
            cluster = nodes.Cluster(programs / "pawld", programs / "pawl", pathlib.Path(directory),
                                    SCENARIOS[scenario], count, network.address_of)
            try:
                return partition(programs, cluster, scenario, count)
            finally:
                cluster.kill()
                nodes.give_back_ports()

    yield "| ms: p50, p95, maximum | Groups | Redis client of the hub | pawl's client | Elections in all |"
    yield "|---|--:|--:|--:|--:|"
    for scenario, count in itertools.product(scenarios, groups):
        redis, own, elections = zip(*(one_round(scenario, count) for _ in range(rounds)))
        yield f"| {scenario} | {count} | {pauses.cell(redis)} | {pauses.cell(own)} | {sum(elections)} |"
