"""For how long the clients of one sequence get no number when something strikes their leader."""

import dataclasses
import json
import math
import subprocess
import time

from . import nodes, probe

NAME = "a"
BEFORE_S, ROUND_S, HANDED_BACK_S, PATIENCE_S = 0.4, 1.8, 1.2, 5
# A node that is asked to stop has ended by then.
SOON_S = 0.05


def groups_of(cluster):
    said = subprocess.run([cluster.pawl, "--endpoints", cluster.endpoints, "--format", "json", "group", "list"],
                          capture_output=True, check=True, timeout=60)
    return json.loads(said.stdout)["groups"]


def leader_of_name(cluster, groups):
    """Once the groups are back with who is to lead them."""
    leader = cluster.leader(20)
    if groups == 1:
        return leader
    time.sleep(HANDED_BACK_S)
    return cluster.leader_of(NAME, 20)


@dataclasses.dataclass
class Pauses:
    """In ms; infinite: it did not end."""

    # Of a Redis client: the longest of those that began soon after the blow, and of the whole round, in which the disk and the
    # machine make some of their own.
    at_blow: float = 0
    redis: float = 0
    # The longest call of pawl's own client, which knows all nodes.
    own: float = 0
    # When, as time.time() has it.
    struck: float | None = None


def of_redis_client(node, strike, rate):
    seen, began = Pauses(), time.monotonic()
    last, soon = began, 0
    with probe.Connection(node.resp, 10) as connection:
        while last - began < ROUND_S:
            if seen.struck is None and last - began > BEFORE_S:
                seen.struck = time.time()
                strike()
                soon = time.monotonic() + SOON_S
            try:
                connection.ask("INCR", NAME)
            except probe.RespError:
                if time.monotonic() - last > PATIENCE_S:
                    return Pauses(math.inf, math.inf)
                time.sleep(0.001)
                continue
            now = time.monotonic()
            seen.redis = max(seen.redis, (now - last) * 1000)
            if last < soon:
                seen.at_blow = max(seen.at_blow, (now - last) * 1000)
            last = now
            if rate:
                time.sleep(1 / rate)
    return seen


def of_both_clients(programs, cluster, node, strike, rate=0):
    """The Redis client asks `node`. `rate`: calls a second of each, 0 for as many as it can."""
    load = nodes.start([programs / "pawl-load", "--endpoints", cluster.endpoints, "--sequence", NAME, "--clients", "1",
                        "--seconds", str(ROUND_S), "--json", *(["--rate", str(rate)] if rate else [])], stdout=subprocess.PIPE)
    seen = of_redis_client(node, strike, rate)
    report = json.loads(load.communicate()[0])
    seen.own = math.inf if report["failed"] or report["unknown"] else report["latency_ms"]["max"]
    return seen


def cell(times):
    """p50, p95, most."""
    if None in times:
        return ""
    times = sorted(times)
    return ", ".join(f"{times[at]:.0f}".replace("inf", "never") for at in (len(times) // 2, (len(times) - 1) * 95 // 100, -1))
