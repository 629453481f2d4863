"""Kills the leader of the etcd space repeatedly while clients write and watch through kube-apiserver.

ConfigMaps go through the API server's watch cache; a watch of Secrets is a watch on the store. For both:
- One watch, which may resume but not list again, delivers every acknowledged write once and in order.
- Its events give exactly the objects that a new API server lists after all nodes were killed and restarted.

Needs kube-apiserver on PATH (conda-forge's kubernetes-server), and exits with 77 without it.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import random
import shutil
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]

from cluster import etcd, nodes  # noqa: E402
from cluster.campaign import require, wait_for  # noqa: E402
from kube_server import CONNECTION_ERRORS, ApiServer  # noqa: E402

WRITERS = 3
Change = collections.namedtuple("Change", "type data version")


def change_of(kind, item):
    """The response to a deletion has no version."""
    if kind == "DELETED":
        return Change(kind, None, None)
    return Change(kind, item["data"], item["metadata"]["resourceVersion"])


class Resource:
    def __init__(self, api, name):
        self.api, self.name = api, name
        self.path = f"/api/v1/namespaces/default/{name}"
        self.start_version = self.list()["metadata"]["resourceVersion"]
        self.acknowledged = []
        # By object, the type of its last write, if that has an unknown outcome.
        self.unknown = {}
        self.events = []
        self.watch_error = None

    def list(self):
        listed = self.api.request("GET", self.path)
        require(listed, f"{self.name} cannot be listed")
        return listed

    def write_object(self, name, kinds):
        item = {"metadata": {"name": name}}
        for step, kind in enumerate(kinds):
            item["data"] = {"step": f"{step:04}"}
            item = self.api.request(*{"ADDED": ("POST", self.path, item), "DELETED": ("DELETE", f"{self.path}/{name}"),
                                      "MODIFIED": ("PUT", f"{self.path}/{name}", item)}[kind])
            if not item:
                self.unknown[name] = kind
                return
            self.acknowledged.append((name, change_of(kind, item)))

    def write(self, writer, stop):
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            self.write_object(f"w{writer}-{number}", ["ADDED", "MODIFIED", "MODIFIED", "DELETED"][:1 + number % 4])

    def watch(self):
        """Runs until the object `last` appears."""
        version = self.start_version
        while True:
            with (contextlib.suppress(*CONNECTION_ERRORS),
                  self.api.open("GET", f"{self.path}?watch=1&resourceVersion={version}") as response):
                for event in map(json.loads, response if response.status == 200 else []):
                    if event["type"] == "ERROR":
                        self.watch_error = event["object"]
                        break
                    self.events.append(event)
                    version = event["object"]["metadata"]["resourceVersion"]
                    if event["object"]["metadata"]["name"] == "last":
                        return
            time.sleep(0.1)

    def verify(self):
        versions = [int(event["object"]["metadata"]["resourceVersion"]) for event in self.events]
        require(versions == sorted(set(versions)), f"{self.name}: events are repeated or out of order")
        written, seen = collections.defaultdict(list), collections.defaultdict(list)
        for name, change in self.acknowledged:
            written[name].append(change)
        for event in self.events:
            seen[event["object"]["metadata"]["name"]].append(change_of(event["type"], event["object"]))
        stored = {item["metadata"]["name"]: item for item in self.list()["items"]}
        for name in {*written, *seen, *stored}:
            count = len(written[name])
            extra = [change.type for change in seen[name][count:]]
            require(seen[name][:count] == written[name] and extra in ([], [self.unknown.get(name)]),
                    f"{self.name}/{name}: acknowledged {written[name]}, but the watch delivered {seen[name]}")
            require(seen[name], f"{self.name}/{name} is stored, but had no event")
            last = seen[name][-1]
            intact = name not in stored if last.type == "DELETED" else (
                name in stored and change_of(last.type, stored[name]) == last)
            require(intact, f"{self.name}/{name}: the last event is {last}, but the store has {stored.get(name)}")
        print(f"{self.name}: {len(self.acknowledged)} acknowledged writes, {len(self.unknown)} of unknown outcome, "
              f"{len(self.events)} events, {len(stored)} objects; nothing lost")


def wait_for_writes(resources):
    goals = [(resource, len(resource.acknowledged) + random.randint(20, 60)) for resource in resources]
    wait_for(lambda: all(len(resource.acknowledged) >= goal for resource, goal in goals), "writes did not resume")


def kill_leaders_under_load(servers, resources, rounds):
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(WRITERS * len(resources)) as pool:
        writers = [pool.submit(resource.write, writer, stop) for resource in resources for writer in range(WRITERS)]
        try:
            for number in range(1, rounds + 1):
                wait_for_writes(resources)
                leader = servers.leader()
                servers.kill(leader)
                print(f"{number}/{rounds}: killed node {leader + 1}", flush=True)
                wait_for_writes(resources)
                servers.start(leader)
                servers.wait_until_serving()
        finally:
            stop.set()
    for writer in writers:
        writer.result()


def run(servers, api, rounds):
    with api.running("--watch-cache-sizes=secrets#0", "--etcd-compaction-interval=10s"):
        resources = [Resource(api, name) for name in ("configmaps", "secrets")]
        watchers = [threading.Thread(target=resource.watch, daemon=True) for resource in resources]
        for watcher in watchers:
            watcher.start()
        kill_leaders_under_load(servers, resources, rounds)
        for resource, watcher in zip(resources, watchers):
            resource.write_object("last", ["ADDED"])
            watcher.join(60)
            require(not watcher.is_alive(), f"{resource.name}: the watch is stuck; last error: {resource.watch_error}")
    for action in servers.kill, servers.start:
        for member in range(3):
            action(member)
    servers.wait_until_serving()
    with api.running("--watch-cache=false"):
        for resource in resources:
            resource.verify()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin",
                        help="directory of pawld and pawl")
    parser.add_argument("--etcd", action="store_true", help="run against etcd, to validate the campaign")
    parser.add_argument("--rounds", type=int, default=20, help="number of leaders to kill (20)")
    options = parser.parse_args()
    if not (program := shutil.which("kube-apiserver")):
        print("kube: skipped, because kube-apiserver is not on PATH")
        return 77
    try:
        with etcd.running(None if options.etcd else options.bin, 3) as servers:
            run(servers, ApiServer(pathlib.Path(program).resolve(), servers), options.rounds)
    except nodes.ClusterError as error:
        print(f"kube: FAILED: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
