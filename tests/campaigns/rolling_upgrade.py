#!/usr/bin/env python3
"""Upgrades real nodes of the last release one at a time under load, rolls them back, upgrades again and finalizes.

--old DIR is required: the directory of the programs of an earlier release. If that release supports the
same feature level as --bin, there is nothing to finalize, and the stories about finalization are skipped.
"""

import argparse
import concurrent.futures
import contextlib
import functools
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import typing

from cluster.slow_links import SlowLinks, store_at_once
from operated import NAMES, Operated, campaign, expect_no_divergence, log_of, probe, require, terminate, wait_for

# Replicas compare state hashes every 1024 entries. Short logs make a returning node need a snapshot.
FLAGS = ("--log-entries", "1024")
ENTRIES_PER_PHASE = 1300
# Deadlines apply to this many entries, so that a slow machine passes and a stalled cluster fails.
STEP = 100
COMPACTION_STEPS_MAX = 1000
BUSY = (NAMES[0], NAMES[7])
WRITERS = (NAMES[3], NAMES[11])


class Version(typing.NamedTuple):
    programs: pathlib.Path
    level: int


def version_of(programs, cli_programs, folder):
    """Asks a node for the highest feature level that it supports."""
    folder.mkdir()
    with Operated(cli_programs, folder, 1) as cluster:
        start_with(cluster.nodes[0], Version(programs, 0))
        cluster.expect_next(1)
        return Version(programs, cluster.query("upgrade status")["nodes"][0]["supported_level"])


class Counters:
    """One client for each group. It retries under an idempotency key, so it must receive exactly 1, 2, 3 and so on.

    Two clients first store each number in their own group and in group 0, so that the
    snapshots that one version sends to the other hold keys, their history and transactions.
    """

    def __init__(self, cluster):
        self.cluster = cluster
        self.counts = dict.fromkeys(NAMES, 0)
        self.stopping = threading.Event()
        self.pool = concurrent.futures.ThreadPoolExecutor(len(NAMES))
        self.clients = [self.pool.submit(self.count, name) for name in NAMES]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.pool.shutdown()
        self.check()

    def count(self, name):
        attempt = NAMES.index(name)
        while not self.stopping.wait(0.02):
            attempt += 1
            try:
                with probe.Connection(self.cluster.nodes[attempt % len(self.cluster.nodes)].resp, 5) as connection:
                    while not self.stopping.wait(0 if name in BUSY else 0.1):
                        expected = self.counts[name] + 1
                        if name in WRITERS:
                            connection.ask("MSET", *(word for key in keys_of(name) for word in (key, str(expected))))
                        number = connection.ask("SEQ.NEXT", name, "CREATE", "KEY", f"{name}-{expected}")
                        require(number == expected, f"{name} issued {number}, expected {expected}")
                        self.counts[name] = number
            except (OSError, probe.RespError):
                continue

    def check(self):
        for client in self.clients:
            if client.done():
                client.result()

    def advance(self, entries=ENTRIES_PER_PHASE):
        """Waits until the busy groups have logged this many more entries, and every other group one."""
        for _ in range(0, entries, STEP):
            goals = {name: count + (STEP if name in BUSY else 1) for name, count in self.counts.items()}
            wait_for(lambda: self.check() or all(self.counts[name] >= goal for name, goal in goals.items()),
                     "the clients made too little progress", 300)


def keys_of(name):
    return f"{{{name}}}last", f"{{{NAMES[0]}}}last-of-{name}"


def start_with(node, version, **options):
    node.command[0] = str(version.programs / "pawld")
    node.start(**options)


def wait_for_compaction(cluster, counters):
    """Waits until the running nodes have dropped entries of group 0 that a stopped node lacks."""
    running = [node for node in cluster.nodes if node.is_running()]
    end = max(cluster.metric(node, "pawl_log_last_index") for node in running) + 10
    for _ in range(COMPACTION_STEPS_MAX):
        counters.advance(STEP)
        if all(cluster.metric(it, "pawl_log_first_index") > end for it in running):
            return
    require(False, "the log was not compacted")


def roll(cluster, counters, version):
    for node in cluster.nodes:
        cluster.wait_until(f"health {node.id}")
        terminate(node)
        wait_for_compaction(cluster, counters)
        logged = len(log_of(node))
        start_with(node, version)
        cluster.wait_until("health")
        counters.advance()
        cluster.check_alive()
        log = log_of(node)[logged:]
        require("installed snapshot" in log, f"node {node.id} needed no snapshot")
        print(f"  node {node.id} runs {node.command[0]}; {sum(counters.counts.values())} numbers issued", flush=True)


def upgrade_and_roll_back(old, new, folder):
    with Operated(new.programs, folder, 3, *FLAGS) as cluster:
        for node in cluster.nodes:
            start_with(node, old)
        with Counters(cluster) as counters:
            counters.advance()
            for version in (new, old, new):
                roll(cluster, counters, version)
            cluster.expect("--timeout 60 upgrade finalize", 0)
            if new.level > old.level:
                roll(cluster, counters, new)
        expect_no_divergence(cluster)
        levels = [it["feature_level"] for it in cluster.query("upgrade status")["nodes"]]
        require(levels == [new.level] * 3, f"a level was lost: {levels}")
        for name, count in counters.counts.items():
            if name in WRITERS:
                values = probe.ask_once(cluster.nodes[0].resp, "MGET", *keys_of(name))
                require(values in ([str(count)] * 2, [str(count + 1)] * 2), f"{name} counted {count}, stored {values}")
            for number in (1, count, count + 1):
                cluster.expect(f"next-sequence {name} {name}-{number} --create", 0, f"{name} {number}\n")
        return f"{sum(counters.counts.values())} numbers, none lost or repeated"


def upgrade_under_bursts(old, new, folder):
    """Over links of 40 Mbit/s, where the old version loses its leader. No acknowledged value may be lost."""
    with (Operated(new.programs, folder, 3, "--groups", "1") as cluster,
          contextlib.closing(SlowLinks(cluster, 5_000_000)), concurrent.futures.ThreadPoolExecutor(1) as pool):
        acknowledged, bursts = {}, itertools.count(1)

        def burst(node):
            number = next(bursts)
            replies = store_at_once(node, 40, 200_000, str(number))
            acknowledged.update({key: number for key, reply in enumerate(replies) if reply == "OK"})
            return replies

        for node in cluster.nodes:
            start_with(node, old)
        for node, other in zip(cluster.nodes, cluster.nodes[1:] + cluster.nodes[:1]):
            cluster.wait_until("health")
            before = pool.submit(burst, other)
            terminate(node)
            before.result()
            start_with(node, new)
            burst(other)
        cluster.wait_until("health")
        finalizing = pool.submit(cluster.expect, "--timeout 60 upgrade finalize", 0)
        burst(cluster.leader(60))
        finalizing.result()
        for key, number in acknowledged.items():
            stored = int(probe.ask_once(cluster.nodes[0].resp, "GET", f"large-{key}"))
            require(stored >= number, f"large-{key} is from burst {stored}, although {number} was acknowledged")
        cluster.wait_until("health")
        leader = cluster.leader(60)
        term = cluster.metric(leader, "pawl_term")
        require(set(burst(leader)) <= {"OK", "OVERLOADED"}, "a write has an unknown outcome after the upgrade")
        require(cluster.metric(leader, "pawl_term") == term, "a burst has deposed the leader after the upgrade")
        expect_no_divergence(cluster)
        return f"{next(bursts) - 1} bursts, and no acknowledged value lost"


def upgrade_beyond_loopback(old, new, folder, is_secured):
    """An open cluster keeps its variable, and a secured one needs nothing."""
    environment = os.environ if is_secured else dict(os.environ, PAWLD_INSECURE="1")
    with Operated(new.programs, folder, 3) as cluster:
        if is_secured:
            cluster.use_tls()
        for node in cluster.nodes:
            for at in (node.command.index(flag) + 1 for flag in ("--peer", "--grpc", "--resp")):
                node.command[at] = "0.0.0.0:" + node.command[at].split(":")[1]
            start_with(node, old, env=environment)
        cluster.wait_until("init")
        with Counters(cluster) as counters:
            for version, node in itertools.product((new, old, new), cluster.nodes):
                cluster.wait_until(f"health {node.id}")
                terminate(node)
                start_with(node, version, env=environment)
                cluster.wait_until("health")
                counters.advance(STEP)
            cluster.expect("--timeout 60 upgrade finalize", 0)
            counters.advance(STEP)
        cluster.expect("auth status", 0, "enabled" if is_secured else "disabled")
        return f"{sum(counters.counts.values())} numbers, none lost or repeated"


def open_cluster_upgrades(old, new, folder):
    return upgrade_beyond_loopback(old, new, folder, False)


def secured_cluster_upgrades(old, new, folder):
    return upgrade_beyond_loopback(old, new, folder, True)


def old_version_is_refused(old, new, folder):
    with Operated(new.programs, folder, 3) as cluster:
        first, _, third = cluster.nodes
        for node, version in zip(cluster.nodes, (new, new, old)):
            start_with(node, version)
        cluster.expect_next(1)
        cluster.expect("leader transfer --to 1", 0)
        cluster.expect("upgrade finalize", 1, "node 3 does not support")
        cluster.expect("upgrade status", 0, f"feature level {old.level}; mixed")
        terminate(third)
        start_with(third, new)
        cluster.expect("--timeout 60 upgrade finalize", 0)
        cluster.kill()
        start_with(third, old)
        require(third.process.wait(30) == 65 and re.search(r"format \d", third.log_tail()),
                "the old version opened the directory")
        shutil.rmtree(third.data)
        cluster.start()
        wait_for(lambda: "upgrade the older pawld" in log_of(first), "no refusal")
        wait_for(lambda: "upgrade the older pawld" in log_of(third), "node 3 gave no reason")
        cluster.expect_next(2)
        terminate(third)
        # A new directory has the oldest format of its release until the node is admitted.
        subprocess.run([new.programs / "pawld", "migrate", third.data], check=True, capture_output=True, timeout=60)
        start_with(third, new)
        cluster.wait_until("health")


def rollback_races_finalize(old, new, folder):
    """Node 3 is frozen, so it passes the leader's check and is rolled back before it can confirm."""
    with Operated(new.programs, folder, 3) as cluster:
        first, _, third = cluster.nodes
        for node, version in zip(cluster.nodes, (new, new, old)):
            start_with(node, version)
        cluster.wait_until("health")
        terminate(third)
        start_with(third, new)
        cluster.wait_until("health")
        cluster.expect("leader transfer --to 1", 0)
        third.process.send_signal(signal.SIGSTOP)
        require(cluster.run("--timeout 1 upgrade finalize", first.grpc).returncode == 2, "finalize did not wait")
        third.kill()
        start_with(third, old)
        cluster.wait_until("health")
        cluster.expect_next(1)
        cluster.expect("upgrade status", 0, f"feature level {old.level}; finalizing")
        terminate(third)
        start_with(third, new)
        wait_for(lambda: cluster.query("upgrade status")["feature_level"] == new.level, "finalization did not resume")
        cluster.expect_next(2)


def five_keep_their_placement(old, new, folder):
    with Operated(new.programs, folder, 5) as cluster:
        def placement():
            cluster.wait_until("health")
            return [group["nodes"] for group in cluster.query("group list")["groups"]]

        for node in cluster.nodes:
            start_with(node, old)
        before = placement()
        require(all(len(it) == 5 for it in before[1:]), f"unexpected placement of the old release: {before}")
        for node in cluster.nodes:
            terminate(node)
            start_with(node, new)
            require(placement() == before, f"replicas moved when node {node.id} was upgraded")
        cluster.kill()
        cluster.start()
        cluster.expect("--timeout 60 upgrade finalize", 0)
        require(placement() == before, "replicas moved after a full restart")
        require(not any("learners=2" in log_of(node) for node in cluster.nodes), "replicas began to move")


def main():
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--old", type=pathlib.Path)
    arguments, sys.argv[1:] = parser.parse_known_args()

    def make_stories(programs, home):
        require(arguments.old and (arguments.old / "pawld").is_file(), "--old must name a directory with a pawld")
        old = version_of(arguments.old.resolve(), programs, home / "old")
        new = version_of(programs, programs, home / "new")
        require(old.level <= new.level, f"--old supports feature level {old.level}, and --bin only {new.level}")
        stories = [five_keep_their_placement, upgrade_and_roll_back, upgrade_under_bursts, open_cluster_upgrades,
                   secured_cluster_upgrades]
        if old.level < new.level:
            stories[:0] = old_version_is_refused, rollback_races_finalize
        else:
            print(f"rolling-upgrade: skipped finalization, because both versions support feature level {new.level}")
        return {it.__name__: functools.partial(it, old, new) for it in stories}

    return campaign.main("rolling-upgrade", __doc__, make_stories, jobs=1)


if __name__ == "__main__":
    sys.exit(main())
