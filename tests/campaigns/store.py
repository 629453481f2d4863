#!/usr/bin/python3
"""Runs key/value workloads on three default nodes under faults, then checks the histories and the watchers.

  register     reads, writes and compare-and-set; must be linearizable
  list-append  transactions of reads and appends; must be strictly serializable
  bank         transfers, scans and reads of all accounts; must be strictly serializable and keep the total

The workloads run at the same time. Half of the operations are retried with an idempotency key. Watchers move from node
to node by cursor, and must see every acknowledged write once, in order per key, and no write that failed.

Power cuts need root and loop devices. Partitions need iproute2 and user namespaces, so one run cannot have both.
The fault `upgrade` begins with the pawld in --old. Ten of them upgrade, roll back, upgrade again and finalize.
Exit codes: 0 passed, 1 failed, 2 usage error, 77 this machine cannot inject the faults.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

import store_faults
from operated import NAMES, campaign, expect_no_divergence, nodes, require, wait_for
from cluster import network
from store_client import Client, NoEffect, RpcError, UnknownOutcome, api, details_of
from store_events import check_events, event_of
from store_workloads import PERSISTENT, WORKLOADS

# One key in each group, written last. A watcher that has seen them all has seen everything before them.
END_MARKERS = {name.encode() for name in NAMES}
COMMITS_BETWEEN_FAULTS = 10
EXIT_SKIPPED = 77


class Watcher:
    """Watches all keys, and moves to the next node after a failure or after `seconds`."""

    def __init__(self, seconds):
        self.seconds = seconds
        self.events = []
        self.streams = 0
        self.awaited = set(END_MARKERS)

    def run(self, client, first_node, aborted):
        request = api.WatchRequest()
        for turn in itertools.count(first_node):
            try:
                for index, reply in enumerate(client.watch(turn, request, self.seconds)):
                    self.streams += index == 0
                    request.cursor = reply.cursor
                    require(not any(it.deleted for it in reply.events), f"nothing was deleted, but: {reply}")
                    self.events += [event_of(it.entry) for it in reply.events if it.entry.key not in END_MARKERS]
                    self.awaited -= {it.entry.key for it in reply.events}
                    if not self.awaited:
                        return
            except RpcError as failure:
                details_of(failure)
            if aborted.wait(0.05):
                return


def run_client(workload, stopped, pause=0):
    while not stopped.wait(pause):
        with contextlib.suppress(NoEffect, UnknownOutcome):
            workload.step(attempts=random.choice((1, 4)))


class Run:
    def __init__(self, options, cluster, cleanup, certificates=None):
        self.options, self.cluster = options, cluster
        self.client = cleanup.enter_context(contextlib.closing(Client(cluster, certificates)))
        self.workloads = [WORKLOADS[name](self.client) for name in dict.fromkeys(options.workloads)]
        self.watchers = [Watcher(seconds) for seconds in (1, 4, 20)]
        threads = len(self.watchers) + len(self.workloads) * options.clients
        self.pool = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(threads))
        self.tasks, self.clients, self.final = [], [], []
        self.stopped, self.aborted = threading.Event(), threading.Event()
        for callback in (cluster.kill, self.stopped.set, self.aborted.set):
            cleanup.callback(callback)

    def wait(self, condition, otherwise):
        """Also raises the failure of any node or thread."""
        def holds():
            self.cluster.check_alive()
            for task in self.tasks:
                if task.done():
                    task.result()
            return condition()
        wait_for(holds, otherwise)

    def wait_for_commits(self):
        self.wait(lambda: self.cluster.ask("health").returncode == 0, "the cluster was not healthy")
        goals = {it: len(it.commits) + COMMITS_BETWEEN_FAULTS for it in self.workloads}
        self.wait(lambda: all(len(it.commits) >= goal for it, goal in goals.items()), "a workload made no progress")

    def execute(self, faults):
        self.cluster.start()
        self.start_clients()
        for number, name in zip(range(1, self.options.rounds + 1), itertools.cycle(self.options.faults)):
            print(f"{number}/{self.options.rounds} {name}", flush=True)
            with faults.inject(name):
                time.sleep(0 if name.endswith("-all") else random.uniform(0.1, 1) * self.options.fault_seconds)
            self.wait_for_commits()
        self.stop_clients()
        if "upgrade" in self.options.faults:
            expect_no_divergence(self.cluster)

    def start_clients(self, pause=0):
        self.wait(lambda: self.cluster.ask("scan").returncode == 0, "the store did not serve")
        self.tasks += [self.pool.submit(it.run, self.client, i, self.aborted) for i, it in enumerate(self.watchers)]
        self.wait(lambda: all(it.streams for it in self.watchers), "a watch was not confirmed")
        for workload in self.workloads:
            workload.prepare()
        workloads = self.workloads * self.options.clients
        self.clients = [self.pool.submit(run_client, it, self.stopped, pause) for it in workloads]
        self.tasks += self.clients
        self.wait_for_commits()

    def stop_clients(self):
        self.stopped.set()
        self.wait(lambda: all(it.done() for it in self.clients), "a client did not stop")
        for workload in self.workloads:
            for key in {key for key, _ in (*workload.acknowledged, *workload.unknown)}:
                workload.read(key, PERSISTENT)
            entries = workload.scan(PERSISTENT)
            require(sum(map(workload.confirm_group, entries)), f"no write of {workload.name} is in the history")
            self.final += map(event_of, entries)
        for key in END_MARKERS:
            self.client.call("Set", api.SetKeyRequest(key=key), PERSISTENT)
        self.wait(lambda: not any(it.awaited for it in self.watchers), "a watcher did not see the last writes")

    def check_history(self, history, name):
        path = self.cluster.folder / f"{name}.json"
        history.save(path)
        checked = subprocess.run([self.options.checker, "--quiet", "--require-evidence",
                                  "--model", history.model, *history.arguments, path])
        require(checked.returncode == 0, f"pawl-check exited with {checked.returncode} for {path}")

    def check(self):
        for workload in self.workloads:
            outcomes = collections.Counter(event["type"] for event in workload.history.events)
            spanning = sum(groups > 1 for groups in workload.commits)
            print(f"{workload.name}: {outcomes['ok']} ok, {outcomes['fail']} failed, {outcomes['info']} unknown; "
                  f"{len(workload.commits)} commits, {spanning} across groups", flush=True)
            require(spanning or not workload.spans_groups, "no transaction spanned groups")
            for history in workload.histories:
                self.check_history(history, history.model)
        acknowledged = dict(collections.ChainMap(*(it.acknowledged for it in self.workloads)))
        unknown = set().union(*(it.unknown for it in self.workloads))
        for watcher in self.watchers:
            check_events(watcher.events, acknowledged, unknown, self.final)
            print(f"watcher: all {len(acknowledged)} acknowledged writes and {len(watcher.events) - len(acknowledged)}"
                  f" of {len(unknown)} unknown ones, over {watcher.streams} streams")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=campaign.ROOT / "build/release/bin",
                        help="directory of the programs")
    parser.add_argument("--old", type=pathlib.Path, help="directory of an earlier release, for the fault `upgrade`")
    parser.add_argument("--checker", type=pathlib.Path, help="path of pawl-check (the one in --bin)")
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, default=list(WORKLOADS), help="(all)")
    parser.add_argument("--faults", nargs="+", choices=store_faults.NAMES, default=["kill", "kill-all"],
                        help="injected in turn (kill kill-all)")
    parser.add_argument("--rounds", type=int, default=10, help="number of faults (10)")
    parser.add_argument("--fault-seconds", type=float, default=3, help="longest duration of a fault (3)")
    parser.add_argument("--clients", type=int, default=4, help="per workload (4)")
    options = parser.parse_args()
    options.checker = options.checker or options.bin / "pawl-check"
    if min(options.rounds, options.clients, options.fault_seconds) <= 0:
        parser.error("--rounds, --clients and --fault-seconds must be positive")
    if store_faults.needs_network(options.faults) and store_faults.needs_disks(options.faults):
        parser.error("partitions and power cuts need separate runs")
    if "upgrade" in options.faults and not (options.old and (options.old / "pawld").is_file()):
        parser.error("the fault `upgrade` needs --old, a directory with a pawld")
    for program in (options.bin / "pawld", options.bin / "pawl", options.checker):
        if not program.is_file():
            parser.error(f"{program} does not exist: build it first")
    return options


def run_in(directory, options):
    hosts = {"host_of": network.address_of} if store_faults.needs_network(options.faults) else {}
    cluster = nodes.Cluster(options.bin / "pawld", options.bin / "pawl", directory, 3, 16, **hosts)
    with contextlib.ExitStack() as cleanup:
        try:
            faults = store_faults.Faults(cluster, options.faults, cleanup, options.old)
        except (subprocess.CalledProcessError, FileNotFoundError) as error:
            print(f"store: skipped: {error}")
            return EXIT_SKIPPED
        run = Run(options, cluster, cleanup)
        run.execute(faults)
    run.check()
    print("store: passed")
    return 0


def main():
    options = parse_options()
    if store_faults.needs_network(options.faults):
        if not network.is_available():
            print("store: skipped: partitions need iproute2 and user namespaces")
            return EXIT_SKIPPED
        network.become_router()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    directory = pathlib.Path(tempfile.mkdtemp(prefix="pawl-store-"))
    try:
        code = run_in(directory, options)
    except (nodes.ClusterError, NoEffect, UnknownOutcome) as error:
        print(f"store: FAILED: {error}\n  logs and data: {directory}", file=sys.stderr)
        return 1
    shutil.rmtree(directory)
    return code


if __name__ == "__main__":
    sys.exit(main())
