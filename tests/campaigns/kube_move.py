"""Moves a Kubernetes API server from etcd to pawl and back, by the steps of docs/etcd.md, while its leases expire.

After each move:
- every object has the resourceVersion that it had before;
- a watch from a version of the old store delivers every later change, or is told to list again;
- Events still expire.

Needs kube-apiserver on PATH (conda-forge's kubernetes-server), and exits with 77 without it.
"""

import argparse
import contextlib
import itertools
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time

from cluster import etcd, nodes
from cluster.campaign import require, wait_for
from kube_server import ApiServer

ROOT = pathlib.Path(__file__).resolve().parents[2]
BASE = "/api/v1/namespaces/default"
# Events get a new lease every second, and each lease ends soon after.
FLAGS = ["--event-ttl=15s", "--lease-reuse-duration-seconds=1", "--watch-cache-sizes=secrets#0",
         "--etcd-compaction-interval=10s"]
WATCHED = ("configmaps", "secrets")
LISTED = [f"{BASE}/{name}" for name in WATCHED] + ["/api/v1/namespaces", "/apis/scheduling.k8s.io/v1/priorityclasses"]
numbers = itertools.count()


def write_some(api):
    name = f"o{next(numbers)}"
    for kind in WATCHED:
        item = api.request("POST", f"{BASE}/{kind}", {"metadata": {"name": name}, "data": {"step": "0000"}})
        require(item, f"{kind}/{name} was not created")
        item["data"]["step"] = "1111"
        require(api.request("PUT", f"{BASE}/{kind}/{name}", item), f"{kind}/{name} was not updated")
    event = {"metadata": {"name": name}, "involvedObject": {"kind": "ConfigMap", "namespace": "default", "name": name}}
    require(api.request("POST", f"{BASE}/events", event), f"the event {name} was not created")
    return name


@contextlib.contextmanager
def writing(api):
    stop = threading.Event()

    def write():
        while not stop.wait(0.05):
            write_some(api)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
        require(writer.is_alive(), "a write failed")
    finally:
        stop.set()
        writer.join()


def versions(api):
    return {(path, item["metadata"]["name"]): item["metadata"]["resourceVersion"]
            for path in LISTED for item in api.request("GET", path)["items"]}


def bookmarks(api):
    return {kind: api.request("GET", f"{BASE}/{kind}")["metadata"]["resourceVersion"] for kind in WATCHED}


def event_names(api):
    return {item["metadata"]["name"] for item in api.request("GET", f"{BASE}/events")["items"]}


def check_watch(api, kind, version, last):
    """Returns how the watch ended."""
    current = api.request("GET", f"{BASE}/{kind}")["items"]
    changed = {item["metadata"]["name"] for item in current if int(item["metadata"]["resourceVersion"]) > int(version)}
    with api.open("GET", f"{BASE}/{kind}?watch=1&resourceVersion={version}") as response:
        for event in map(json.loads, response):
            if event["type"] == "ERROR":
                require(event["object"]["code"] == 410, f"{kind}: the watch failed with {event['object']}")
                return "told to list again"
            changed.discard(event["object"]["metadata"]["name"])
            if event["object"]["metadata"]["name"] == last:
                require(not changed, f"{kind}: the watch from {version} missed {sorted(changed)}")
                return "missed nothing"
    raise nodes.ClusterError(f"{kind}: the watch from {version} ended early")


def check_move(api, title, before, kept_versions, events):
    after = versions(api)
    require(after == before, f"{title}: versions changed: {sorted(set(before.items()) ^ set(after.items()))[:10]}")
    require(event_names(api) & events, f"{title}: no Event has survived")
    last = write_some(api)
    endings = [check_watch(api, kind, version, last) for kept in kept_versions for kind, version in kept.items()]
    wait_for(lambda: not event_names(api) & events, f"{title}: the Events did not expire", 60)
    print(f"{title}: {len(before)} objects kept their versions; watches: {', '.join(endings)}", flush=True)


def run(programs, program):
    with contextlib.ExitStack() as stack:
        old, pawl = (stack.enter_context(etcd.running(it, 3)) for it in (None, programs))
        api = ApiServer(program, old)
        with api.running(*FLAGS):
            with writing(api):
                time.sleep(18)
                importer = nodes.start([programs / "pawl", "--endpoints", pawl.cluster.endpoints, "etcd", "import",
                                        ",".join(old.addresses), "--follow"], stderr=subprocess.PIPE, text=True)
                stack.callback(importer.kill)
                require(any("following" in line for line in importer.stderr), "the import did not begin to follow")
                early = bookmarks(api)
                time.sleep(12)
            before, latest, events = versions(api), bookmarks(api), event_names(api)
        stopped = time.monotonic()
        importer.send_signal(signal.SIGUSR1)
        require(importer.wait(60) == 0, f"the import failed: {importer.stderr.read()}")
        print(f"the import finished {time.monotonic() - stopped:.1f} s after the API server had stopped", flush=True)

        api.servers = pawl
        with api.running(*FLAGS):
            check_move(api, "etcd to pawl", before, [early, latest], events)
            early = bookmarks(api)
            with writing(api):
                time.sleep(18)
            before, latest, events = versions(api), bookmarks(api), event_names(api)
        snapshot = pawl.directory / "snapshot.db"
        subprocess.run(["etcdctl", "--endpoints", pawl.addresses[0], "snapshot", "save", snapshot], check=True,
                       capture_output=True)

        api.servers = stack.enter_context(etcd.running(None, 3, snapshot=snapshot))
        with api.running(*FLAGS):
            check_move(api, "pawl to etcd", before, [early, latest], events)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin",
                        help="directory of pawld and pawl")
    options = parser.parse_args()
    if not (program := shutil.which("kube-apiserver")):
        print("kube_move: skipped, because kube-apiserver is not on PATH")
        return 77
    try:
        run(options.bin.resolve(), pathlib.Path(program).resolve())
    except nodes.ClusterError as error:
        print(f"kube_move: FAILED: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
