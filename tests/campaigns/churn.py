#!/usr/bin/env python3
"""A cluster with 500 MB of rows lives through years in minutes, under 16 clients whose calls carry keys.

  members   20 rounds: a folder is wiped, a folder is damaged, a follower is replaced, the leader is removed. Four of
            them replace all three nodes. No call fails, no number is lost, p99 is at most 3 times the quiet one.
  away      a follower is away for ten minutes of full load: the others grow by less than 100 MB, their logs stay
            within their limit, and it catches up while no call fails. The calls have no keys, which would be kept.

Not part of ci/test; give --jobs 1, for they measure.
"""

import bisect
import itertools
import json
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True

from cluster import campaign, nodes, probe  # noqa: E402
from cluster.campaign import require, wait_for  # noqa: E402

ROWS, ROW_BYTES, ROUNDS, QUIET_RUNS, AWAY_S = 500_000, 1000, 20, 3, 600
MEGABYTE = 1 << 20
# Beside clients a node sends 16 MB of state a second.
CHANGE_S = 180


class Load(threading.Thread):
    """pawl-load again and again, so that it knows the nodes of the day."""

    def __init__(self, programs, cluster, keys, clients):
        super().__init__(daemon=True)
        self.cluster, self.reports, self.goes_on = cluster, [], True
        self.command = [programs / "pawl-load", "--keys", keys, "--clients", str(clients), "--mix", "next=1",
                        "--sequence", "orders", "--seconds", "10", "--json"]

    def once(self):
        done = subprocess.run([*self.command, "--endpoints", self.cluster.endpoints], capture_output=True, text=True)
        self.reports.append(json.loads(done.stdout) if done.stdout else {"ok": 0, "failed": 1, "unknown": 0, "errors": done.stderr})
        return self.reports[-1]

    def run(self):
        while self.goes_on:
            self.once()

    def finish(self):
        """What each run took, once it is known that all calls got their numbers."""
        self.goes_on = False
        self.join()
        require(not any(it["failed"] or it["unknown"] for it in self.reports), f"calls failed: {[it['errors'] for it in self.reports]}")
        told, counted = sum(it["ok"] for it in self.reports), int(probe.ask_once(self.cluster.leader(60).resp, "GET", "orders"))
        require(told == counted, f"{told} numbers were told, and the sequence stands at {counted}")
        return told, [it["latency_ms"] for it in self.reports]


def pawl(cluster, *words):
    done = subprocess.run([cluster.pawl, "--endpoints", cluster.endpoints, "--timeout", str(CHANGE_S), "--format", "json", *words],
                          capture_output=True, text=True)
    require(done.returncode == 0, f"pawl {' '.join(words)}: {done.stdout}{done.stderr}")
    return json.loads(done.stdout)


def fill(cluster):
    with socket.create_connection(cluster.leader(60).resp) as connection, connection.makefile("rb") as answers:
        for begin in range(0, ROWS, 500):
            connection.sendall(b"".join(b"INCR %s\r\n" % (b"%07d" % i).ljust(ROW_BYTES, b"x") for i in range(begin, begin + 500)))
            told = {answers.readline() for _ in range(500)}
            require(told == {b":1\r\n"}, f"a row was refused: {told}")


def peer_of(node):
    return node.command[node.command.index("--peer") + 1]


def join(cluster, node):
    others = ",".join(peer_of(other) for other in cluster.nodes if other is not node)
    node.command[-4:-2] = ["--join", others]
    node.start()


def incarnation_of(cluster, node):
    return next((it["incarnation"] for it in pawl(cluster, "status")["nodes"] if it.get("id") == node.id), None)


def come_back(cluster, node, harm):
    """The node is another member afterwards, and votes."""
    before, said = incarnation_of(cluster, node), node.log_path.stat().st_size
    node.kill()
    harm()

    def votes():
        time.sleep(1)
        members = pawl(cluster, "member", "list")
        is_taken_in = b"joined the cluster" in node.log_path.read_bytes()[said:]
        return is_taken_in and not members["changing"] and all(it["role"] != "learner" for it in members["members"])

    wait_for(votes, f"node {node.id} did not vote again", CHANGE_S)
    require(incarnation_of(cluster, node) != before, f"node {node.id} goes on with its old folder")


def follower_of(cluster):
    leader = cluster.leader(60)
    return next(node for node in cluster.nodes if node is not leader)


def take_away(cluster, folder):
    """It is deleted at the end. Here all nodes have one disk, which would stand still for the others meanwhile."""
    folder.rename(tempfile.mkdtemp(dir=cluster.folder))


def wipe(cluster):
    node = follower_of(cluster)
    come_back(cluster, node, lambda: (take_away(cluster, node.data), join(cluster, node)))


def damage(cluster):
    node = follower_of(cluster)

    def flip():
        for table in (node.data / "rows").glob("*.sst"):
            with open(table, "r+b") as file:
                byte = file.read(1)
                file.seek(0)
                file.write(bytes([byte[0] ^ 1]) if byte else b"")
        node.start()

    come_back(cluster, node, flip)
    take_away(cluster, node.data / "damaged")


def replace(cluster, old):
    new = nodes.Node(old.command[0], max(node.id for node in cluster.nodes) + 1, cluster.folder, nodes.free_ports(3), "")
    join(cluster, new)
    cluster.nodes.append(new)
    cluster.endpoints += "," + new.grpc
    pawl(cluster, "member", "add", str(new.id))
    pawl(cluster, "member", "remove", str(old.id))
    require(old.process.wait(60) == 65, f"node {old.id} did not end as one that is removed")
    cluster.nodes.remove(old)
    cluster.endpoints = ",".join(node.grpc for node in cluster.nodes)
    take_away(cluster, old.data)


def processor_ticks(cluster):
    stats = (pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().split() for node in cluster.nodes)
    return sum(int(stat[13]) + int(stat[14]) for stat in stats)


def is_quiet(cluster):
    """Behind the last row the nodes merge their files for a while, and calls take several times as long."""
    before = processor_ticks(cluster)
    time.sleep(2)
    return processor_ticks(cluster) - before < 20


def p99_of_all(reports):
    buckets = sorted(bucket for report in reports for bucket in report["histogram_ms"])
    below = list(itertools.accumulate(count for _, count in buckets))
    return buckets[bisect.bisect_left(below, 0.99 * below[-1])][0]


def members(programs, cluster):
    cluster.start()
    fill(cluster)
    wait_for(lambda: is_quiet(cluster), "the nodes did not come to rest")
    load = Load(programs, cluster, "on", 16)
    quiet = statistics.median(load.once()["latency_ms"]["p99"] for _ in range(QUIET_RUNS))
    load.start()
    changes = (wipe, damage, lambda it: replace(it, follower_of(it)), lambda it: replace(it, it.leader(60)))
    for number in range(ROUNDS):
        began, seen = time.monotonic(), len(load.reports)
        changes[number % len(changes)](cluster)
        tails = " ".join(f"{it['latency_ms']['p99']:.1f}" for it in load.reports[seen:])
        print(f"  round {number + 1}: {time.monotonic() - began:.0f} s, p99 {tails} ms (quiet {quiet:.1f})", flush=True)
    require(all(node.id > 3 for node in cluster.nodes), "one of the first nodes is left")
    told, latencies = load.finish()
    tails = sorted(it["p99"] for it in latencies[QUIET_RUNS:])
    seen = (f"{told} numbers, none failed or lost; p99 quiet {quiet:.1f} ms, of all rounds {p99_of_all(load.reports[QUIET_RUNS:]):.1f},"
            f" of ten seconds in the middle {tails[len(tails) // 2]:.1f}, at worst {tails[-1]:.1f}; longest call {max(it['max'] for it in latencies):.0f} ms")
    require(tails[-1] <= 3 * quiet, f"too slow: {seen}")
    return seen


def resident_bytes(node):
    return int(pathlib.Path(f"/proc/{node.process.pid}/statm").read_text().split()[1]) * 4096


def away(programs, cluster):
    cluster.start()
    cluster.leader(60)
    load = Load(programs, cluster, "off", 64)
    load.once()
    absent = follower_of(cluster)
    others = [node for node in cluster.nodes if node is not absent]
    before = [resident_bytes(node) for node in others]
    absent.kill()
    load.start()
    grown = logs = 0
    for _ in range(AWAY_S):
        time.sleep(1)
        grown = max(grown, *(resident_bytes(node) - bytes_ for node, bytes_ in zip(others, before)))
        logs = max(logs, *(sum(file.stat().st_size for file in (node.data / "log").iterdir()) for node in others))
    runs, last = len(load.reports), max(it.get("last", 0) for it in pawl(cluster, "status")["nodes"])
    absent.start()
    began = time.monotonic()
    wait_for(lambda: time.sleep(0.2) or all(it.get("applied", 0) >= last for it in pawl(cluster, "status")["nodes"]), "it did not catch up")
    caught_up = time.monotonic() - began
    told, latencies = load.finish()
    seen = (f"{told} numbers; the others grew by {grown // MEGABYTE} MB, their logs to {logs // MEGABYTE} MB; caught up in"
            f" {caught_up:.1f} s, the longest call then {max(it['max'] for it in latencies[runs:]):.0f} ms")
    require(grown < 100 * MEGABYTE, f"memory is not flat: {seen}")
    require(logs < 128 * MEGABYTE, f"the log is not bounded: {seen}")
    return seen


def stories(programs, _home):
    return {story.__name__: campaign.on_three_nodes(story, programs) for story in (members, away)}


if __name__ == "__main__":
    sys.exit(campaign.main("churn", __doc__, stories))
