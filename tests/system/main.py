"""The driver of the scenarios here: an operator and applications on one host. Each run draws its own mix of them."""

import argparse
import asyncio
import os
import random
import shutil
import signal

from books import Books
from clients import Cli, Etcd, Library, Redis
from cluster import Cluster
from large_values import LOWERED_FLAGS, LargeValues
from locks import Locks
from procedures import Operator
from report import check, log, now
from workloads import Application, Watcher, read_everything

PREVIOUS = "pawld-previous"
# More would only cost time.
LARGE_VALUES_MAX = 30


class Run:
    def __init__(self, options):
        self.options = options
        self.cluster = Cluster(options.hosts, options.secure or random.random() < 0.4, now() + options.seconds)
        self.books = Books()
        self.operator, self.locks = Operator(self.cluster, self.books), Locks(self.books)
        self.applications, self.watchers, self.large = [], [], None
        self.exceeds_thresholds = options.large or random.random() < 0.35
        if self.exceeds_thresholds:
            self.cluster.flags = LOWERED_FLAGS

    async def repeat(self, step, pause, times=1 << 30):
        for _ in range(times):
            await asyncio.sleep(random.uniform(0, 2 * pause * self.options.slower))
            await step()

    async def watch(self, application):
        while True:
            self.watchers.append(Watcher(application))
            generation, task = self.books.generation, asyncio.create_task(self.watchers[-1].follow())
            try:
                while self.books.generation == generation:
                    await asyncio.sleep(1)
            finally:
                task.cancel()

    async def start_applications(self):
        cluster = self.cluster
        libraries = [Library(name, cluster) for name in random.sample(list(Library.PORTS), random.choice([1, 1, 2]))]
        redis = Redis(cluster)
        clients = [*libraries, redis, (Etcd if self.options.etcd else random.choice([Cli, Etcd]))(cluster)]
        log("clients:", *(client.name for client in clients))
        await asyncio.gather(*(client.start() for client in clients))
        self.applications = [Application(client, self.books) for client in clients]
        for application in self.applications:
            client = application.client
            # The command-line clients start a process for each call.
            for pause in [0.8] if isinstance(client, (Cli, Etcd)) else [0.12, 0.12]:
                yield self.repeat(application.step, pause)
            if isinstance(client, (Library, Etcd)):
                yield self.watch(application)
        for library in (libraries * 5)[:5]:
            yield self.repeat(lambda library=library: self.locks.hold_scoped(library), 0.1)
        for _ in range(2):
            yield self.repeat(lambda: self.locks.hold_by_hand(redis), 0.3)
        self.large = LargeValues(redis, self.books)
        if random.random() < 0.2:
            yield self.repeat(self.large.step, 0.05, LARGE_VALUES_MAX)

    async def operate(self, is_old):
        operator = self.operator
        if self.exceeds_thresholds:
            operator.large = self.large
            await self.large.burst()
        if is_old:
            await operator.perform(operator.upgrade)
        choices = operator.choices() if random.random() < 0.85 else []
        if self.options.procedure:
            choices = [getattr(operator, self.options.procedure)]
        if self.exceeds_thresholds:
            # The data may have taken most of the time, and is of little use unless a node has to fetch it.
            fetching = [] if self.options.procedure else [operator.return_after_outage, operator.replace_disk]
            await operator.perform(random.choice(choices + fetching * 5))
        while now() < self.cluster.faults_end:
            await asyncio.sleep(random.uniform(0.5, 2.5) * self.options.slower)
            if choices and now() < self.cluster.faults_end:
                await operator.perform(random.choice(choices))

    async def until_served(self, what, attempt):
        deadline = self.cluster.deadline()
        while not await attempt():
            check("every client is served again", now() < deadline, what)
            await asyncio.sleep(0.3)

    async def finish(self):
        async def increment(application):
            return await application.increment() is not None

        async def has_caught_up(watcher):
            return not watcher.is_behind()

        await asyncio.gather(*(self.until_served(it.client.name, lambda it=it: increment(it))
                               for it in self.applications))
        await asyncio.gather(*(self.until_served(f"the watch of {it.client.name}", lambda it=it: has_caught_up(it))
                               for it in self.watchers))

    async def run(self):
        cluster = self.cluster
        # The simulator ends the run only when this file is gone.
        await cluster.ask(cluster.hosts[-1], {"busy": b""})
        is_old = bool(shutil.which(PREVIOUS)) and random.random() < 0.12
        await self.operator.deploy(PREVIOUS if is_old else "pawld", self.options.groups or random.choice([1, 2, 16]))
        await self.books.create_streams(cluster)
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(work) async for work in self.start_applications()]
            await self.operate(is_old)
            await self.finish()
            for task in tasks:
                task.cancel()
        self.locks.check()
        await cluster.healthy()
        await read_everything(self.books, cluster)
        if self.large.digests:
            await self.large.verify_all()
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        await cluster.shell(cluster.hosts[-1], "rm -f busy")
        os._exit(0)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seconds", type=float, help="warmup_ms and faults_ms together")
    parser.add_argument("hosts", nargs="+", help="the members, and then a spare one")
    parser.add_argument("--procedure", help="the operator's only procedure, such as replace_ca")
    parser.add_argument("--slower", type=float, default=1, help="multiplies the pauses of clients and operator (1)")
    parser.add_argument("--groups", type=int, help="the number of groups (1, 2 or 16)")
    parser.add_argument("--large", action="store_true", help="always write enough to exceed the size thresholds")
    parser.add_argument("--secure", action="store_true", help="always use TLS and logins")
    parser.add_argument("--etcd", action="store_true", help="always include the etcd client")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: check("operation completes", False, "the run ended before its checks"))
    asyncio.run(Run(options).run())


if __name__ == "__main__":
    main()
