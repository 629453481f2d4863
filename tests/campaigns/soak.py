#!/usr/bin/python3
"""Runs a secured default cluster for an hour under all protocols, with kills, pauses, partitions, backups and the
replacement of a member. The histories must pass pawl-check, and memory, disk, threads and descriptors must level off.

Node 1 is never restarted, so that its leaks add up. Needs iproute2 and user namespaces.
Exit codes: 0 passed, 1 failed, 2 usage error, 77 this machine cannot inject the faults.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import pathlib
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

import soak_clients
import store
import store_faults
from cluster import network
from operated import campaign, nodes, require, wait_for
from store_client import NoEffect, UnknownOutcome
from store_workloads import WORKLOADS, History

# Each node has an address of its own.
PORTS = {"rest": 7424, "etcd": 2379, "http": 7423}
# By how much the median of the last third may exceed that of the middle third: a share, and an amount.
# Peaks would depend on whether a sample happens to fall into a compaction.
# With the default retention, idempotency records (24 hours) and the history of keys (an hour) grow throughout the run.
GROWTH_SHARE = 0.15
GROWTH_AMOUNTS = {"memory MiB": 32, "disk MiB": 128, "threads": 4, "descriptors": 16}
RETENTIONS = ("remembered", "history", "etcd-history")
SECONDS_BETWEEN_FAULTS = 15


def disk_bytes(directory):
    total = 0
    for path in directory.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


def usage_of(node):
    process = pathlib.Path(f"/proc/{node.process.pid}")
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    return {"memory MiB": int(status["VmRSS"].split()[0]) >> 10, "disk MiB": disk_bytes(node.data) >> 20,
            "threads": int(status["Threads"]), "descriptors": len(list((process / "fd").iterdir()))}


def check_levels(samples):
    third = len(samples) // 3
    require(third > 0, "the run is too short to compare its thirds")
    grown = []
    for name, amount in GROWTH_AMOUNTS.items():
        values = [it[name] for it in samples]
        medians = [statistics.median_high(part) for part in (values[:third], values[third:-third], values[-third:])]
        print(f"node 1, median {name} in each third: {medians}; peak {max(values)}")
        if medians[2] > medians[1] * (1 + GROWTH_SHARE) + amount:
            grown.append(name)
    require(not grown, f"still growing: {', '.join(grown)}")


class Soak:
    def __init__(self, options, directory, cleanup):
        self.options, self.samples = options, []
        self.cluster = nodes.Cluster(options.bin / "pawld", options.bin / "pawl", directory, 4, groups=16,
                                     host_of=network.address_of)
        cleanup.callback(self.cluster.kill)
        for node in self.cluster.nodes:
            node.command += [f"--{name}={node.resp[0]}:{port}" for name, port in PORTS.items()]
            if options.retention:
                node.command += [f"--{name}-seconds={options.retention}" for name in RETENTIONS]
        self.faults = store_faults.Faults(self.cluster, ["partition"], cleanup)
        certificates = self.cluster.use_tls()
        self.spare = self.set_last_node_aside()
        self.cluster.start()
        self.cluster.enable_access_control()
        self.run = store.Run(options, self.cluster, cleanup, certificates)
        ports, numbers = soak_clients.Ports(self.cluster, certificates, PORTS), History("sequencer")
        self.others = [soak_clients.Sequence(ports, "redis", numbers), soak_clients.Sequence(ports, "rest", numbers),
                       soak_clients.EtcdRegister(ports), soak_clients.Scraper(ports),
                       soak_clients.Ballast(self.run.client)]
        self.pool = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(len(self.others)))
        cleanup.callback(self.run.stopped.set)

    def set_last_node_aside(self):
        """It will join the others, which form the cluster without it."""
        spare = self.cluster.nodes.pop()
        at = spare.command.index("--members")
        members = spare.command[at + 1].split(",")[:-1]
        spare.command[at:at + 2] = ["--join", ",".join(it.split("=")[1] for it in members)]
        for node in self.cluster.nodes:
            node.command[node.command.index("--members") + 1] = ",".join(members)
        self.cluster.endpoints = ",".join(node.grpc for node in self.cluster.nodes)
        return spare

    def expect(self, *words):
        # On a busy machine, a backup of 350 MB takes more than a minute.
        done = self.cluster.ask("--timeout", "50", *words, timeout=600)
        require(done.returncode == 0, f"`pawl {' '.join(words)}` failed: {done.stdout}{done.stderr}")

    def replace_member(self):
        old = self.cluster.nodes[-1]
        old.kill()
        self.spare.start()
        self.expect("member", "replace", str(old.id), str(self.spare.id))
        self.run.client.channels[-1] = self.run.client.connect(self.spare)
        self.cluster.nodes[-1] = self.spare
        self.cluster.endpoints = ",".join(node.grpc for node in self.cluster.nodes)

    def back_up(self):
        path = self.cluster.folder / "backup"
        self.expect("backup", str(path))
        self.expect("verify-backup", str(path))
        path.unlink()

    def disturb(self, name):
        if name in ("backup", "replace"):
            return self.back_up() if name == "backup" else self.replace_member()
        victims = random.sample(self.cluster.nodes[1:], 1)
        with self.faults.kill(victims) if name == "kill" else self.faults.inject(name):
            time.sleep(random.uniform(0.5, 5))

    def relays(self):
        """Node 1 starts a thread pool for its first relayed call. Late in the run, that would look like a leak."""
        status = self.run.client.channels[0].unary_unary("/pawl.v1.Cluster/Status")
        return all(status.future(b"", timeout=2, metadata=[("pawl-member", str(it.id))]).exception() is None
                   for it in self.cluster.nodes[1:])

    def wait_for_all_protocols(self):
        goals = {it: it.successes + 2 for it in self.others}
        self.run.wait_for_commits()
        self.run.wait(self.relays, "node 1 does not relay calls to the other members")
        for client, goal in goals.items():
            self.run.wait(lambda: client.successes >= goal, f"the {client.name} client made no progress")

    def execute(self):
        self.run.start_clients(pause=0.3)
        clients = [self.pool.submit(store.run_client, it, self.run.stopped, 2 if it.name == "monitoring" else 0.3)
                   for it in self.others]
        self.run.tasks += clients
        began, length = time.monotonic(), self.options.minutes * 60
        names = itertools.cycle(["kill", "pause", "partition", "kill", "partition", "pause", "backup"])
        while (elapsed := time.monotonic() - began) < length:
            name = "replace" if elapsed > length / 4 and self.spare.process is None else next(names)
            self.disturb(name)
            self.wait_for_all_protocols()
            time.sleep(SECONDS_BETWEEN_FAULTS)
            self.samples.append(usage_of(self.cluster.nodes[0]))
            print(f"{elapsed / 60:4.1f} min: {name}; node 1: {self.samples[-1]}", flush=True)
        self.run.stop_clients()
        wait_for(lambda: all(it.done() for it in clients), "a client did not stop")

    def check(self):
        self.run.check()
        print(", ".join(f"{it.name}: {it.successes} ok" for it in self.others))
        for history, name in {it.history: it.name for it in self.others if it.history}.items():
            self.run.check_history(history, name)
        check_levels(self.samples)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=campaign.ROOT / "build/release/bin",
                        help="directory of the programs")
    parser.add_argument("--minutes", type=float, default=60, help="(60)")
    parser.add_argument("--retention", type=int, metavar="SECONDS",
                        help="keep idempotency records and history only this long (at least 120), "
                             "so that any growth is a leak")
    options = parser.parse_args(namespace=argparse.Namespace(workloads=list(WORKLOADS), clients=1))
    options.checker = options.bin / "pawl-check"
    if not network.is_available():
        print("soak: skipped: partitions need iproute2 and user namespaces")
        return store.EXIT_SKIPPED
    network.become_router()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    directory = pathlib.Path(tempfile.mkdtemp(prefix="pawl-soak-"))
    try:
        with contextlib.ExitStack() as cleanup:
            soak = Soak(options, directory, cleanup)
            soak.execute()
        soak.check()
    except (nodes.ClusterError, NoEffect, UnknownOutcome, subprocess.TimeoutExpired) as error:
        print(f"soak: FAILED: {error}\n  logs and data: {directory}", file=sys.stderr)
        return 1
    shutil.rmtree(directory)
    print("soak: passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
