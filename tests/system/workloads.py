"""What the applications do, apart from locks. Each step picks one operation."""

import asyncio
import contextlib
import json
import random

from clients import Etcd, Failure, Library, Redis
from report import check, now, reached

COUNTERS, ACCOUNTS = 3, 4
INCREMENT = "local n = (redis.call('get', KEYS[1]) or 0) + 1; redis.call('set', KEYS[1], n); return n"
BALANCES = "local sum = 0; for _, key in ipairs(KEYS) do sum = sum + (redis.call('get', key) or 0) end; return sum"
# New sequences appear all the time, so that data loss also takes some whose names it does not keep.
SEQUENCE_SECONDS = 1.5


class Application:
    def __init__(self, client, books):
        self.client, self.books = client, books
        self.created = set()
        self.family = "etcd" if isinstance(client, Etcd) else "counter"

    def call(self, op, **fields):
        """Sometimes a library uses only one node, which may be cut off or behind."""
        if isinstance(self.client, Library) and op in ("get", "current") and random.random() < 0.5:
            fields |= {"client": "one", "timeout_ms": 1500}
        return lambda: self.client.call(op, **fields)

    def counter(self):
        return self.books.name(f"{self.family}/{random.randrange(COUNTERS)}")

    def steps(self):
        if isinstance(self.client, Etcd):
            return [self.increment, self.read_counter]
        steps = [self.take_number, self.take_number, self.read_sequence, self.increment, self.read_counter,
                 self.run_script, self.transfer]
        if isinstance(self.client, (Library, Redis)):
            steps.append(self.audit)
        return steps if isinstance(self.client, Redis) else [*steps, self.append]

    async def step(self):
        step = random.choice(self.steps())
        with contextlib.suppress(Failure):
            if await step() is not None:
                reached(f"{self.client.name}: {step.__name__.replace('_', ' ')}")

    async def take_number(self):
        books = self.books
        name = books.name(f"sequence/{int(now() / SEQUENCE_SECONDS)}")
        if name not in books.sequences:
            books.sequences.append(name)
        old = [it for it in books.sequences if not books.is_current(it)]
        name = random.choice([name, random.choice(books.sequences[-3:]), *old[-2:]])
        # After data loss, an application that finds its sequence missing creates it again.
        if (name, books.generation) not in self.created:
            await self.client.call("create", name=name)
            self.created.add((name, books.generation))
        return await books.count("next", name, self.call("next", name=name))

    async def read_sequence(self):
        if names := [name for name in self.books.sequences[-3:] if self.books.issued[name]]:
            name = random.choice(names)
            return await self.books.count("read", name, self.call("current", name=name))

    async def increment(self):
        key = self.counter()
        return await self.books.count("next", key, self.call("increment", key=key, delta="1"))

    async def read_counter(self):
        key = self.counter()
        return await self.books.count("read", key, self.call("get", key=key))

    async def run_script(self):
        key = self.counter()
        return await self.books.count("next", key, self.call("script", source=INCREMENT, keys=[key], args=[]))

    def accounts(self):
        return [self.books.name(f"account/{number}") for number in range(ACCOUNTS)]

    async def transfer(self):
        return await self.client.call("transfer", **dict(zip(("from", "to"), random.sample(self.accounts(), 2))))

    async def audit(self):
        accounts = self.accounts()
        if isinstance(self.client, Redis):
            balances = await self.client.command("MGET", *accounts, is_write=False)
        elif random.random() < 0.5:
            balances = [(await self.client.call("script", source=BALANCES, keys=accounts, args=[]))["value"]]
        else:
            balances = dict((await self.client.call("scan", prefix=self.books.name("account/"), page=2))["items"])
            balances = balances.values()
        total = sum(int(balance or 0) for balance in balances)
        check("the accounts add up", total == 0 or not self.books.is_current(accounts[0]), balances)
        return total

    async def append(self):
        name, value = self.books.name("stream"), f"{self.client.name}-{random.getrandbits(32)}"

        async def call():
            offset = int((await self.client.call("append", name=name, value=value))["value"])
            self.books.records[name, offset] = value
            return {"value": offset + 1}

        return await self.books.count("next", name, call)


class Watcher:
    """Follows one counter. After an error it continues from the last revision, as an application would."""

    def __init__(self, application):
        self.client, self.books = application.client, application.books
        self.key = application.counter()
        self.value = self.revision = 0

    def on_event(self, event):
        if self.books.is_current(self.key):
            check("a watch reports each change once", int(event["value"]) == self.value + 1,
                  f"{self.client.name} saw {self.key} go from {self.value} to {event['value']}")
            self.value, self.revision = self.value + 1, int(event["revision"])
            reached(f"{self.client.name}: watch")

    async def follow(self):
        while self.books.is_current(self.key):
            try:
                if isinstance(self.client, Etcd):
                    await self.client.watch(self.key, self.revision, self.on_event)
                else:
                    await self.client.call("watch", self.on_event, prefix=self.key, after=str(self.revision))
            except Failure as failure:
                if failure.code == "COMPACTED":
                    check("a watch reports each change once", self.books.history_may_be_compacted, failure)
                    break
            await asyncio.sleep(0.5)
        self.value = None

    def is_behind(self):
        return self.value is not None and self.books.is_current(self.key) and self.value < self.books.highest(self.key)


async def read_everything(books, cluster):
    """At the end, every acknowledged write must be there."""
    async def listing(*words):
        return map(json.loads, (await cluster.until("--format", "json", *words)).output.splitlines())

    found = {entry["key"]: int(entry["value"]) for entry in await listing("scan", books.name("counter/"))}
    found |= {it["key"]: it["version"] for it in await listing("scan", books.name("etcd/"), "--space", "etcd")}
    found |= {it["name"]: it["current"] for it in await listing("list-sequences", books.name(""))}
    stream = books.name("stream")
    records = {(stream, record["offset"]): record["value"] for record in await listing("stream", "read", stream)}
    found[stream] = len(records)
    for name in filter(books.is_current, list(books.issued)):
        check("no acknowledged write is lost", found.get(name, 0) >= books.highest(name),
              f"{name} is at {found.get(name)}, but has issued {books.highest(name)}")
    for place, value in books.records.items():
        check("a value is read as written", place[0] != stream or records.get(place) == value, place)
    balances = [int(entry["value"]) for entry in await listing("scan", books.name("account/"))]
    check("the accounts add up", sum(balances) == 0, balances)
