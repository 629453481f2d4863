"""Sends the same seeded random requests to pawl and to etcd, over gRPC and the JSON gateway.

Responses, errors and watch events must be equal, revisions included. These are the only normalisations:

1. cluster_id, member_id and raft_term are compared for presence. They identify a cluster and count its elections.
2. The lists of LeaseLeases and LeaseTimeToLive are sorted. etcd's order comes from hash maps and expiry times.
3. A remaining TTL must lie between the granted one and that less the test's duration. It depends on the clock.
4. If the server is to choose a lease ID, etcd is given the one that pawl chose. The choice is arbitrary.
5. Events are compared per watch, not per response, and periodic progress notifications are skipped. Both depend on
   timing. watch_log.py checks the batches.
6. A watch that starts at the compaction revision is compared from the next revision on. etcd 3.4.23 loses deletions
   at that revision once its background compaction has run. services_test.py checks that pawl keeps them.
7. A watch that was refused as compacted is also canceled, and that response is optional. etcd reserves the dead
   watch's ID until then; pawl frees it at once.

random_requests.py lists the requests that are not drawn.
"""

import argparse
import base64
import collections
import contextlib
import dataclasses
import difflib
import json
import sys
import time

from etcd_client import EVERYTHING, Gateway, Grpc, Refused, campaign, etcd, nodes, programs
from random_requests import Requests, covers
from watch_log import WatchLog, revision_of


def normalised(value):
    if isinstance(value, (list, tuple)):
        return [normalised(item) for item in value]
    if not isinstance(value, dict):
        return value
    return {name: "present" if name in ("cluster_id", "member_id", "raft_term")
            else sorted(item, key=str) if name in ("keys", "leases") else normalised(item)
            for name, item in value.items()}


@dataclasses.dataclass
class Watch:
    request: dict
    id: int
    first_revision: int
    logs: list

    def selects(self, event):
        return (revision_of(event) >= self.first_revision
                and int("type" in event) not in self.request.get("filters", [])
                and covers(self.request, base64.b64decode(event["kv"]["key"])))


class Run:
    """One seed on new servers. In every pair, etcd comes first."""

    def __init__(self, seed, grpc, gateway):
        self.draw = Requests(seed)
        self.grpc, self.gateway = grpc, gateway
        self.started = time.monotonic()
        self.counts = collections.Counter()
        self.doing = ""
        # Watch 0 covers every key. Its events tell how long to wait for those of the others.
        request = EVERYTHING | {"prev_kv": True}
        self.logs = [WatchLog(client.open("Watch", create_request=request)) for client in grpc]
        self.control(self.logs)
        self.watches = [Watch(request, 0, 2, self.logs)]

    def same(self, expected, actual):
        if (pair := normalised([expected, actual]))[0] != pair[1]:
            lines = [json.dumps(side, indent=1, sort_keys=True).splitlines() for side in pair]
            difference = list(difflib.unified_diff(*lines, "etcd", "pawl", lineterm="", n=4))
            raise nodes.ClusterError("\n".join(line[:160] for line in difference[:60]))
        return expected

    def response(self, client, method, request):
        self.doing = f"{type(client).__name__} {method} {request}"
        try:
            with contextlib.closing(client.open(method, **request)) as call:
                response = call.read_json()
        except Refused as error:
            return {"error": error.args}
        if "grantedTTL" in response:
            if 0 <= int(response["grantedTTL"]) - int(response.get("TTL", 0)) <= time.monotonic() - self.started + 1:
                response["TTL"] = "plausible"
        return response

    def transport(self):
        return self.gateway if self.draw.chance(0.3) else self.grpc

    def call(self, method, request):
        response = self.same(*(self.response(client, method, request) for client in self.transport()))
        self.counts[response["error"][1] if "error" in response else method] += 1
        if "error" not in response and int(response["header"]["revision"]) > self.draw.current:
            self.draw.current = int(response["header"]["revision"])
            self.draw.stored = self.grpc[0].Range(**EVERYTHING).kvs
        return response

    def grant(self):
        request = self.draw.grant()
        if request["ID"]:
            self.call("LeaseGrant", request)
            return
        reference, subject = self.transport()
        actual = self.response(subject, "LeaseGrant", request)
        chosen = {"ID": int(actual.get("ID", 0))}
        self.same(self.response(reference, "LeaseGrant", request | chosen), actual)
        # Later requests must depend on the seed alone.
        self.call("LeaseRevoke", chosen)

    def compact(self):
        self.compare_events(self.watches)
        request = self.draw.compact()
        # etcd cancels a watch that is still catching up, and a watch without events gives no sign of having done so.
        campaign.wait_for(lambda: all(map(has_no_slow_watchers, self.gateway)), "etcd's watches did not catch up")
        if "error" not in self.call("Compact", request):
            self.draw.compacted = request["revision"]

    def control(self, logs, **request):
        for log in logs if request else []:
            self.doing = f"Watch {request}"
            log.call.send(**request)
        return self.same(*(log.control() for log in logs))

    def create_watch(self):
        request = self.draw.watch([*range(12), 2**40])
        if self.transport() is self.gateway:
            self.doing = f"Gateway Watch {request}"
            logs = [WatchLog(client.open("Watch", create_request=request)) for client in self.gateway]
            response = self.control(logs)
        else:
            logs = self.logs
            response = self.control(logs, create_request=request)
        self.counts[response.get("cancel_reason", "Watch")] += 1
        if response.get("canceled"):
            return
        watch_id, start = int(response.get("watch_id", 0)), request.get("start_revision") or self.draw.current + 1
        if start < self.draw.compacted:
            self.control(logs)
            for log in logs if logs is self.logs else []:
                log.release(watch_id)
            self.counts["compacted watches"] += 1
        else:
            self.watches.append(Watch(request, watch_id, max(start, self.draw.compacted + 1), logs))

    def compare_events(self, watches):
        if self.draw.current > 1:
            self.logs[0].wait_for(0, self.draw.current)
        for watch in watches:
            self.doing = f"events of watch {watch.id}: {watch.request}"
            if last := next(filter(watch.selects, reversed(self.logs[0].events[0])), None):
                for log in watch.logs:
                    log.wait_for(watch.id, revision_of(last))
            skipped = range(watch.request.get("start_revision") or watch.first_revision, watch.first_revision)
            self.same(*([event for event in log.events[watch.id] if revision_of(event) not in skipped]
                        for log in watch.logs))

    def cancel(self, watch):
        self.compare_events([watch])
        if watch.logs is self.logs:
            self.control(self.logs, cancel_request={"watch_id": watch.id})
            self.compare_events([watch])
        self.counts["events"] += len(watch.logs[0].events[watch.id])
        for log in watch.logs:
            del log.events[watch.id]
            if watch.logs is not self.logs:
                log.call.close()
        self.watches.remove(watch)

    def cancel_watch(self):
        if len(self.watches) > 5:
            self.cancel(self.draw.choice(self.watches[1:4]))
        for log in self.logs:
            # Neither request has a response.
            log.call.send(cancel_request={"watch_id": 10**6})
            log.call.send()

    def progress(self):
        # Later releases of etcd ignore the request while a watch is catching up or starts in the future.
        for watch in [watch for watch in self.watches[1:] if watch.first_revision > self.draw.current]:
            self.cancel(watch)
        if self.draw.current > 1:
            campaign.wait_for(lambda: all(map(has_no_slow_watchers, self.gateway)), "etcd's watches did not catch up")
            self.control(self.logs, progress_request={})
            self.counts["progress"] += 1

    def step(self):
        draw = self.draw
        actions = {
            lambda: self.call("Put", draw.put()): 22,
            lambda: self.call("Range", draw.range()): 22,
            lambda: self.call("DeleteRange", draw.delete_range()): 3,
            lambda: self.call("Txn", draw.txn()): 30,
            lambda: self.call("LeaseRevoke", draw.lease()): 1.5,
            lambda: self.call("LeaseKeepAlive", draw.lease()): 2,
            lambda: self.call("LeaseTimeToLive", draw.time_to_live()): 3,
            lambda: self.call("LeaseLeases", {}): 1,
            self.grant: 6, self.compact: 1.5, self.create_watch: 5, self.cancel_watch: 4, self.progress: 0.7}
        draw.choices(list(actions), actions.values())[0]()

    def finish(self):
        self.call("Range", EVERYTHING)
        self.call("DeleteRange", EVERYTHING)
        for watch in self.watches[::-1]:
            self.cancel(watch)


def has_no_slow_watchers(gateway):
    """True of pawl, which has no such metric."""
    lines = gateway.raw("GET", "/metrics")[1].splitlines()
    return all(float(line.split()[1]) <= 0 for line in lines if line.startswith(b"etcd_debugging_mvcc_slow_watcher"))


def run_seed(options, seed):
    """Returns the counts of what was compared, or None after a difference."""
    with contextlib.ExitStack() as stack:
        stack.callback(nodes.give_back_ports)
        subject = stack.enter_context(etcd.running(options.bin, options.nodes))
        reference = stack.enter_context(etcd.running(None, 1))
        addresses = [reference.addresses[0], subject.addresses[subject.leader() - 1]]
        timeout_s = 60 + options.steps / 20
        run = Run(seed, [stack.enter_context(Grpc(address, timeout_s=timeout_s)) for address in addresses],
                  [stack.enter_context(Gateway(address)) for address in addresses])
        for step, action in enumerate([run.step] * options.steps + [run.finish]):
            try:
                action()
            except (nodes.ClusterError, Refused, OSError) as error:
                print(f"seed {seed}, step {step}, revision {run.draw.current}, compacted {run.draw.compacted}: FAILED\n"
                      f"{run.doing[:4000]}\n{error}\n"
                      f"repeat with --seed {seed} --steps {options.steps} --nodes {options.nodes}", flush=True)
                return None
        print(f"seed {seed}: {options.steps} steps and {run.counts['events']} events agree", flush=True)
        return run.counts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bin", type=programs, help="directory of pawld and pawl, or `etcd` to compare etcd with itself")
    parser.add_argument("--seed", type=int, default=1, help="first seed (1)")
    parser.add_argument("--seeds", type=int, default=1, help="number of seeds (1)")
    parser.add_argument("--steps", type=int, default=600, help="requests per seed (600)")
    parser.add_argument("--nodes", type=int, default=1, help="size of the pawl cluster; a follower is used (1)")
    options = parser.parse_args()
    results = [run_seed(options, seed) for seed in range(options.seed, options.seed + options.seeds)]
    for name, count in sorted(sum(filter(None, results), collections.Counter()).items()):
        print(f"{count:>8} {name}")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
