"""Runs a Kubernetes API server on three nodes for 30 minutes, with 1 GB of objects, 300 custom resource types, a
compaction every minute and a leader kill every two.

It fails if an acknowledged write is missing at the end, or if the nodes' memory does not level off. With
--etcd-minutes, three etcd members get the same load afterwards.

Needs kube-apiserver on PATH (conda-forge's kubernetes-server), and exits with 77 without it.
"""

import argparse
import collections
import concurrent.futures
import http.client
import json
import os
import pathlib
import random
import shutil
import statistics
import sys
import threading
import time

from cluster import etcd, nodes
from cluster.campaign import require, wait_for
from kube_server import CONNECTION_ERRORS, ApiServer

ROOT = pathlib.Path(__file__).resolve().parents[2]
GROUP = "scale.test"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
LARGE_BYTES = 50_000
OBJECTS_PER_TYPE = 10
CLIENTS = 4
# Of each client.
REQUESTS_PER_SECOND = 8
KILL_EVERY_S = 120
# The last third of the run may use this much more memory than the middle one.
GROWTH_MAX = 1.1


class Connection:
    """Kept open, so that a latency includes no handshake."""

    def __init__(self, api):
        self.api = api
        self.connection = http.client.HTTPSConnection(nodes.LOOPBACK, api.port, context=api.tls, timeout=90)

    def request(self, verb, path, body=None):
        kind = "merge-patch+json" if verb == "PATCH" else "json"
        try:
            self.connection.request(verb, path, body and json.dumps(body).encode(),
                                    {"Authorization": f"Bearer {self.api.token}",
                                     "Content-Type": f"application/{kind}"})
            response = self.connection.getresponse()
            text = response.read()
            return text if response.status < 300 or (verb, response.status) == ("POST", 409) else None
        except CONNECTION_ERRORS:
            self.connection.close()
            return None


def definition(number):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"metadata": {"name": f"t{number}s.{GROUP}"},
            "spec": {"group": GROUP, "scope": "Cluster", "names": {"plural": f"t{number}s", "kind": f"T{number}"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}


def resident_mib(process):
    return int(pathlib.Path(f"/proc/{process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20


class Run:
    def __init__(self, name, api, options):
        self.name, self.api, self.servers, self.options = name, api, api.servers, options
        self.large = [f"{CONFIG_MAPS}/m{n}" for n in range(options.megabytes * 10**6 // LARGE_BYTES)]
        self.small = [f"/apis/{GROUP}/v1/t{kind}s/o{n}"
                      for kind in range(options.types) for n in range(OBJECTS_PER_TYPE)]
        self.latencies = collections.defaultdict(list)
        self.failures = 0
        # By object, its last acknowledged step. Each object has one writer.
        self.steps = {}
        self.memory = []

    def create(self, items):
        def work(part):
            connection = Connection(self.api)
            for path, item in map(lambda make: make(), items[part::CLIENTS]):
                wait_for(lambda: connection.request("POST", path, item), f"{self.name}: cannot create in {path}", 120)

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(work, range(CLIENTS)))

    def fill(self):
        def item(path, **fields):
            parent, name = path.rsplit("/", 1)
            return parent, {"metadata": {"name": name}, **fields}

        began = time.monotonic()
        self.create([lambda n=n: ("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition(n))
                     for n in range(self.options.types)])
        self.create([lambda path=path: item(path, apiVersion=f"{GROUP}/v1", kind=path.split("/")[-2][:-1].upper())
                     for path in self.small])
        self.create([lambda path=path: item(path, data={"filler": os.urandom(LARGE_BYTES // 2).hex()})
                     for path in self.large])
        print(f"{self.name}: filled in {time.monotonic() - began:.0f} s", flush=True)

    def client(self, number, stop):
        connection = Connection(self.api)
        large, small = self.large[number::CLIENTS], self.small[number::CLIENTS]
        step = 0
        while not stop.wait(random.expovariate(REQUESTS_PER_SECOND)):
            step += 1
            kind, verb, path = random.choice([("update small", "PATCH", random.choice(small)),
                                              ("update 50 kB", "PATCH", random.choice(large)),
                                              ("get 50 kB", "GET", random.choice(large)),
                                              ("list type", "GET", random.choice(small).rsplit("/", 1)[0])])
            body = {"metadata": {"annotations": {"step": str(step)}}} if verb == "PATCH" else None
            began = time.monotonic()
            if connection.request(verb, path, body) is None:
                self.failures += 1
                continue
            self.latencies[kind].append(time.monotonic() - began)
            if body:
                self.steps[path] = step

    def kill_leader(self):
        leader = self.servers.leader()
        self.servers.kill(leader)
        time.sleep(5)
        self.servers.start(leader)
        wait_for(lambda: self.servers.serves(leader), f"{self.name}: a member did not come back", 120)

    def load(self, minutes):
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(self.client, number, stop) for number in range(CLIENTS)]
            try:
                end = time.monotonic() + 60 * minutes
                while time.monotonic() < end:
                    time.sleep(max(0, min(KILL_EVERY_S, end - time.monotonic())))
                    self.memory.append(max(map(resident_mib, self.servers.processes.values())))
                    print(f"{self.name}: {max(0, end - time.monotonic()) / 60:.0f} min left; the largest node has "
                          f"{self.memory[-1]:.0f} MiB; {self.failures} requests have failed", flush=True)
                    self.kill_leader()
            finally:
                stop.set()
        for client in clients:
            client.result()

    def verify(self):
        for kind, times in sorted(self.latencies.items()):
            cuts = statistics.quantiles(times, n=100)
            print(f"{self.name}: {kind}: {len(times)} requests, median {cuts[49] * 1000:.1f} ms, "
                  f"p99 {cuts[98] * 1000:.0f} ms, longest {max(times):.1f} s", flush=True)
        connection = Connection(self.api)
        for path, step in self.steps.items():
            body = connection.request("GET", path) or connection.request("GET", path)
            require(body, f"{self.name}: {path} could not be read")
            stored = json.loads(body)["metadata"].get("annotations", {})
            require(int(stored.get("step", 0)) >= step, f"{self.name}: {path} has {stored}, not step {step}")
        print(f"{self.name}: all {len(self.steps)} updated objects have their last acknowledged update", flush=True)
        third = len(self.memory) // 3
        if self.name == "pawl" and third > 1:
            middle, last = statistics.median(self.memory[-2 * third:-third]), statistics.median(self.memory[-third:])
            require(last <= GROWTH_MAX * middle, f"pawl: memory grew from {middle:.0f} to {last:.0f} MiB")


def run(options, program):
    stores = [("pawl", options.bin.resolve(), [], options.minutes),
              ("etcd", None, [f"--quota-backend-bytes={8 << 30}"], options.etcd_minutes)]
    # One after the other, because an API server on etcd needs up to 18 GB.
    for name, programs, flags, minutes in (it for it in stores if it[-1] > 0):
        with etcd.running(programs, 3, flags) as servers:
            api = ApiServer(program, servers)
            with api.running("--etcd-compaction-interval=1m"):
                store = Run(name, api, options)
                store.fill()
                store.load(minutes)
                store.verify()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin",
                        help="directory of pawld and pawl")
    parser.add_argument("--minutes", type=float, default=30, help="how long the load runs (30)")
    parser.add_argument("--etcd-minutes", type=float, default=0, help="then run it this long on etcd, to compare (0)")
    parser.add_argument("--megabytes", type=int, default=1000, help="size of the objects (1000)")
    parser.add_argument("--types", type=int, default=300, help="number of custom resource types (300)")
    options = parser.parse_args()
    if not (program := shutil.which("kube-apiserver")):
        print("kube-scale: skipped, because kube-apiserver is not on PATH")
        return 77
    try:
        run(options, pathlib.Path(program).resolve())
    except nodes.ClusterError as error:
        print(f"kube-scale: FAILED: {error}")
        return 1
    print("kube-scale: nothing was lost")
    return 0


if __name__ == "__main__":
    sys.exit(main())
