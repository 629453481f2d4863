#!/usr/bin/env python3
"""Follows the manual on real nodes: health checks, disk replacement, address changes and finalizing an upgrade."""

import functools
import os
import re
import signal
import subprocess
import sys

from operated import (GROUPS, NAMES, Operated, campaign, info, log_of, nodes, probe, replace_disk, require, terminate,
                      wait_for)


def health_follows_failures(programs, folder):
    with Operated(programs, folder, 3) as cluster:
        first, second, third = cluster.nodes
        cluster.expect("health", 69, "no node")
        cluster.start()
        wait_for(lambda: cluster.query("health", first.grpc).get("safe_to_stop") == [1, 2, 3], "no node can stop")
        cluster.wait_until("health 2 3", 1)
        cluster.expect("health 7", 64, "not a member")
        cluster.expect("health x", 64, "not a node ID")
        require(info(first)["protocol"] == "redis" and f"group{GROUPS - 1}" in info(first), "INFO lacks fields")
        require(any(f"became leader group={GROUPS - 1} " in log_of(node) for node in cluster.nodes), "not logged")

        # The connections of a frozen node stay open.
        third.process.send_signal(signal.SIGSTOP)
        cluster.wait_until("health 3")
        third.kill()
        cluster.wait_until("health", 1)
        cluster.wait_until("health 2", 1)
        wait_for(lambda: sum(cluster.metric(it, "pawl_groups_under_replicated") for it in (first, second)) == GROUPS,
                 "the metrics did not count every group")

        second.kill()
        cluster.expect("health", 2, f"0 of {GROUPS} groups serve")
        wait_for(lambda: f"{GROUPS} of {GROUPS} groups are leaderless" in cluster.run("status").stdout, "no warning")
        wait_for(lambda: "node is not ready" in log_of(first), "the outage was not logged")


def store_large_state(node, name):
    """About 3 MB of idempotency records in one group, and enough entries to compact its log."""
    with probe.Connection(node.resp, 60) as connection:
        for _ in range(1250):
            keys = [os.urandom(60).hex() for _ in range(16)]
            connection.socket.sendall("".join(f"SEQ.NEXT {name} CREATE KEY {key}\r\n" for key in keys).encode())
            last = max(connection.read() for _ in keys)
    return last


def disks_are_replaced_in_turn(programs, folder):
    """As soon as any indicator says that a rebuilt node is done, the next disk is destroyed."""
    with Operated(programs, folder, 3, "--state-mb-per-second", "1", "--log-entries", "1024") as cluster:
        def is_listed(node):
            members = cluster.query("member list").get("members", [])
            return any(it["id"] == node.id and it["role"] != "learner" and it["lacks"] == 0 for it in members)

        cluster.start()
        cluster.wait_until("health")
        last = store_large_state(cluster.nodes[0], NAMES[5])
        # A graceful shutdown writes a checkpoint, which allows the log to be compacted.
        cluster.stop()
        cluster.start()
        cluster.wait_until("health")
        indicators = [is_listed, lambda node: cluster.get(node, "/readyz")[0] == 200,
                      lambda node: cluster.run("health 1").returncode == 0]
        # Snapshots are throttled only while clients are being served.
        load = nodes.start([programs / "pawl-load", "--endpoints", cluster.endpoints, "--clients", "1",
                            "--seconds", "600"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            for node, is_done in zip(cluster.nodes, indicators):
                replace_disk(node)
                wait_for(functools.partial(is_done, node), f"node {node.id} was not rebuilt")
            replace_disk(cluster.nodes[0])
        finally:
            load.kill()
            load.wait()
        cluster.expect(f"--timeout 60 next-sequence {NAMES[5]}", 0, f" {last + 1}\n")
        require("installed snapshot group=5" in log_of(cluster.nodes[1]), "the rebuild needed no snapshot")


def five_lose_two(programs, folder):
    with Operated(programs, folder, 5) as cluster:
        cluster.start()
        cluster.expect_next(1)
        cluster.wait_until("health 4 5")
        for node in cluster.nodes[3:]:
            node.kill()
        cluster.expect_next(2)
        for node in cluster.nodes[3:]:
            node.start()
        cluster.expect("--timeout 60 group replicas 3", 0)
        cluster.kill()
        cluster.start()
        cluster.wait_until("health")
        cluster.wait_until("health 4 5", 1)
        require(all(len(it["nodes"]) == 3 for it in cluster.query("group list")["groups"][1:]), "replicas changed")


def lookup_of_a_dead_member_hangs(programs, folder):
    if not (programs / "slow_names.so").exists():
        return "skipped: this build has no preloaded libraries"
    environment = dict(os.environ, LD_PRELOAD=str(programs / "slow_names.so"), PAWL_SLOW_NAMES=str(folder))
    with Operated(programs, folder, 3) as cluster:
        first, _, third = cluster.nodes
        for node in cluster.nodes:
            at = node.command.index("--members") + 1
            node.command[at] = re.sub(r"(\d)=[\d.]+", r"\1=n\1.test", node.command[at])
            node.start(env=environment)
        cluster.expect("init", 0)
        cluster.expect_next(1)
        (folder / "n1.test").touch()
        first.kill()
        third.kill()
        third.start(env=environment)
        cluster.expect_next(2)
        terminate(third)
        (folder / "n1.test").unlink()
        first.start(env=environment)
        cluster.expect_next(3)
    return None


def wrong_address(programs, folder):
    with Operated(programs, folder, 3) as cluster:
        first, second, third = cluster.nodes
        wrong, also_wrong = (f"{nodes.LOOPBACK}:{port}" for port in nodes.free_ports(2))
        right = third.command[third.command.index("--peer") + 1]
        cluster.start()
        cluster.wait_until("health")
        cluster.expect("leader transfer --to 1", 0)
        cluster.expect(f"member set-address 3 {wrong.replace(nodes.LOOPBACK, '0.0.0.0')}", 1, "cannot connect")
        cluster.expect(f"member set-address 3 {wrong}", 0)
        for node in (first, second):
            cluster.expect(f"member set-address {node.id} {also_wrong}", 1, "would lose its quorum")
        cluster.expect_next(1)
        cluster.expect(f"member set-address 3 {right}", 0)
        cluster.wait_until("health")

        # Another node fails before the mistake is noticed.
        cluster.expect(f"member set-address 3 {wrong}", 0)
        cluster.kill()
        for node in (first, third):
            node.command.append("--force-addresses")
            node.start()
        cluster.expect_next(2)
        cluster.expect(f"member set-address 3 {right}", 0)
        second.start()
        cluster.wait_until("health")


def expect_level(cluster, level):
    def is_everywhere():
        states = cluster.query("upgrade status").get("nodes", [])
        return [(it.get("feature_level"), it.get("directory_level")) for it in states] == expected

    expected = [(level, level)] * len(cluster.nodes)
    wait_for(is_everywhere, f"not every node is at feature level {level}")
    for node in cluster.nodes:
        require(f"\nformat {6 + level}\n" in (node.data / "identity").read_text(), f"node {node.id}: wrong format")


def bootstrap(count, programs, folder):
    """The nodes are killed right after bootstrap, which in a cluster of three is before the first election."""
    with Operated(programs, folder, count, "--election-ms", "1000") as cluster:
        cluster.start()
        wait_for(lambda: count == 1 or any("bootstrap complete" in log_of(it) for it in cluster.nodes), "no bootstrap")
        cluster.kill()
        cluster.start()
        cluster.expect_next(1)
        expect_level(cluster, 7)


def finalize(count, programs, folder):
    with Operated(programs, folder, count, "--bootstrap-level", "6") as cluster:
        last = cluster.nodes[-1]
        cluster.start()
        cluster.expect_next(1)
        if count > 1:
            last.kill()
            cluster.wait_until("health", 1)
            cluster.expect("--timeout 2 upgrade finalize", 1, f"node {last.id} is not connected")
            last.start()
        expect_level(cluster, 6)
        for _ in range(2):
            cluster.expect("--timeout 60 upgrade finalize", 0, "feature level 7")
        cluster.kill()
        cluster.start()
        expect_level(cluster, 7)
        require("restored" not in log_of(last), "finalizing made the data directory look like a restored copy")
        if count > 1:
            replace_disk(last)
            cluster.wait_until("health")
            expect_level(cluster, 7)
        cluster.expect_next(2)
        cluster.stop()
        subprocess.run([programs / "pawld", "recover", "--into", folder / "new", *(it.data for it in cluster.nodes)],
                       check=True, capture_output=True, timeout=60)
        require("\nformat 13\n" in (folder / "new/identity").read_text(), "recovery lowered the feature level")


def make_stories(programs, _):
    stories = {it.__name__: it for it in (health_follows_failures, disks_are_replaced_in_turn, five_lose_two,
                                          lookup_of_a_dead_member_hangs, wrong_address)}
    for story in (bootstrap, finalize):
        stories.update({f"{story.__name__}_{count}": functools.partial(story, count) for count in (1, 3)})
    return {name: functools.partial(story, programs) for name, story in stories.items()}


if __name__ == "__main__":
    sys.exit(campaign.main("operations", __doc__, make_stories, jobs=1))
