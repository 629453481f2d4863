"""For how long the clients of one sequence get no number when something strikes their leader."""

import binascii
import json
import math
import subprocess
import time

from . import nodes, probe

NAME, SLOTS = "a", 16384
BEFORE_S, ROUND_S, HANDED_BACK_S, PATIENCE_S = 0.4, 1.8, 1.2, 5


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
    return cluster.nodes[groups_of(cluster)[binascii.crc_hqx(NAME.encode(), 0) % SLOTS * groups // SLOTS]["leader"] - 1]


def of_redis_client(node, strike):
    """The longest pause in ms, infinite if it did not end; and when it struck."""
    began = last = time.monotonic()
    longest, struck = 0, None
    with probe.Connection(node.resp, 10) as connection:
        while last - began < ROUND_S:
            if struck is None and last - began > BEFORE_S:
                struck = time.time()
                strike()
            try:
                connection.ask("INCR", NAME)
            except probe.RespError:
                if time.monotonic() - last > PATIENCE_S:
                    return math.inf, struck
                time.sleep(0.001)
                continue
            now = time.monotonic()
            longest, last = max(longest, now - last), now
    return longest * 1000, struck


def of_both_clients(programs, cluster, node, strike):
    """Of a Redis client of `node`, of pawl's own, which knows all nodes; and when it struck."""
    load = nodes.start([programs / "pawl-load", "--endpoints", cluster.endpoints, "--sequence", NAME, "--clients", "1",
                        "--seconds", str(ROUND_S), "--json"], stdout=subprocess.PIPE)
    pause, struck = of_redis_client(node, strike)
    report = json.loads(load.communicate()[0])
    return pause, math.inf if report["failed"] or report["unknown"] else report["latency_ms"]["max"], struck


def cell(times):
    """p50, p95, most."""
    if None in times:
        return ""
    times = sorted(times)
    return ", ".join(f"{times[at]:.0f}".replace("inf", "never") for at in (len(times) // 2, (len(times) - 1) * 95 // 100, -1))
