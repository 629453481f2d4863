"""Runs every workload and a watch in every language at once, while leaders are killed and responses are dropped."""

import collections
import concurrent.futures
import contextlib
import itertools
import random
import signal
import threading
import time

from drivers import TIMEOUT_MS, Client, wait_for, wait_until_healthy
from proxy import Fault, Proxy
from workloads import PREFIX, WORKLOADS, check

PAUSE_S = 0.05
EXTRA_KILLS_MAX = 10


def dropped_responses():
    while True:
        yield from [None] * random.randrange(16)
        yield Fault.CUT


class Participant:
    """A client behind its own proxy. Its deadlines leave time for the outage and the restart."""

    def __init__(self, driver, servers, cleanup, outage_seconds):
        self.language = driver.language
        endpoints = driver.endpoints(servers.cluster)
        random.shuffle(endpoints)
        self.proxy = cleanup.enter_context(contextlib.closing(Proxy(servers.network, endpoints)))
        self.proxy.faults = dropped_responses()
        self.client = Client(driver, self.proxy.endpoints, patience_ms=TIMEOUT_MS + 2000 * outage_seconds)
        self.steps, self.workload = 0, None

    def work(self, workload, stopped):
        self.workload = workload
        while not stopped.wait(PAUSE_S):
            try:
                workload.step(self.client)
            except Exception as error:
                error.add_note(f"in {self.language}, {workload.name}")
                raise
            self.steps += 1


class Campaign:
    def __init__(self, drivers, servers, cleanup, outage_seconds):
        self.outage_seconds = outage_seconds
        self.cluster = servers.cluster
        self.client = Client(drivers[0], drivers[0].endpoints(self.cluster))
        self.workloads = [kind() for kind in WORKLOADS]
        first_revision = min(revision for it in self.workloads for revision in it.prepare(self.client))
        watchers = [Participant(driver, servers, cleanup, outage_seconds) for driver in drivers]
        self.watches = {it: it.client.watch(PREFIX, first_revision - 1) for it in watchers}
        self.interrupted = {driver.language: 0 for driver in drivers}
        self.stopped = threading.Event()
        cleanup.callback(self.stopped.set)
        pool = concurrent.futures.ThreadPoolExecutor(len(drivers) * len(WORKLOADS))
        self.workers = {}
        for driver, workload in itertools.product(drivers, self.workloads):
            worker = Participant(driver, servers, cleanup, outage_seconds)
            self.workers[worker] = pool.submit(worker.work, workload, self.stopped)
        pool.shutdown(wait=False)
        self.participants = [*self.workers, *watchers]

    def wait(self, condition, otherwise):
        """Also raises the failure of any worker or watch."""
        def holds():
            result = condition()
            for task in *self.workers.values(), *self.watches.values():
                if task.done():
                    task.result()
            return result
        wait_for(holds, otherwise)

    def wait_for_progress(self):
        """Of each language and each workload. One worker may wait much longer for a contended counter."""
        steps = {it: it.steps for it in self.workers}
        counts = {it: len(it.numbers) for it in self.workloads}
        self.wait(lambda: all(len(it.numbers) > counts[it] for it in counts), "a workload made no progress")
        self.wait(lambda: {it.language for it in steps if it.steps > steps[it]} == set(self.interrupted),
                  "a language made no progress")

    def kill_leader(self, workload):
        """Pauses the leader first, for less than an election timeout, so that calls are waiting for it when it dies."""
        leader = self.cluster.leader_of(workload.name, 60)
        leader.process.send_signal(signal.SIGSTOP)
        time.sleep(3 * PAUSE_S)
        for worker in self.workers:
            self.interrupted[worker.language] += worker.workload is workload and not worker.client.last_call.done()
        leader.kill()
        print(f"killed node {leader.id}, the leader of {workload.name}", flush=True)
        self.wait_for_progress()
        leader.start()
        wait_until_healthy(self.cluster)

    def stop_all_nodes(self, seconds):
        for node in self.cluster.nodes:
            node.kill()
        print(f"killed all nodes for {seconds} s", flush=True)
        time.sleep(seconds)
        self.cluster.start()
        wait_until_healthy(self.cluster)
        self.wait_for_progress()

    def run(self, kills):
        self.wait_for_progress()
        for done, workload in enumerate(itertools.cycle(self.workloads)):
            if done >= kills and all(self.interrupted.values()):
                break
            check.assertLess(done, kills + EXTRA_KILLS_MAX, f"the kills missed a language's calls: {self.interrupted}")
            self.kill_leader(workload)
        if self.outage_seconds:
            self.stop_all_nodes(self.outage_seconds)
        self.wait(lambda: all(it.proxy.dropped for it in self.participants), "a client never lost a response")
        self.stopped.set()
        self.wait(lambda: all(task.done() for task in self.workers.values()), "a workload did not stop")
        self.cluster.check_alive()

    def verify(self, checker):
        for workload in self.workloads:
            check.assertTrue(workload.numbers, f"{workload.name} never succeeded")
            workload.verify(self.client)
            workload.history.verify(checker, self.cluster.folder / f"{workload.name}.json")
        # A deletion is each key's last event.
        expected = {key: [*map(str, values), None] for it in self.workloads for key, values in it.changes().items()}
        for key in expected:
            self.client("delete", key=key)
        for watcher, watch in self.watches.items():
            language = watcher.language
            self.wait(lambda: {it["key"] for it in watch.events if it["value"] is None} == set(expected),
                      f"{language}: the watch missed a last event")
            seen = collections.defaultdict(list)
            for event in watch.events:
                seen[event["key"]].append(event["value"])
            check.assertEqual(dict(seen), expected, f"{language}: the watch missed, repeated or reordered an event")
            own = [it for it in self.participants if it.language == language]
            print(f"{language}: {sum(it.steps for it in own)} steps, {len(watch.events)} events, "
                  f"{sum(it.proxy.dropped for it in own)} responses dropped, "
                  f"{self.interrupted[language]} kills during a call")
