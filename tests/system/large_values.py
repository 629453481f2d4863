"""Large values, which take the nodes past their size thresholds, and the signs that they have done so."""

import asyncio
import contextlib
import hashlib
import random

from clients import Failure
from report import check, now, reached

MIB = 1 << 20
# The lowest limit of the log, and a cache that holds only a few of the values.
LOWERED_FLAGS = ["--log-mb=16", "--cache-mb=2"]
# More than that log, than two journal segments and, in each of the two groups, than the 16 parts of a large snapshot.
BURST_BYTES = 20 * MIB
# Partition keys of the first and the last group, with 2 or 16 groups.
FIRST_GROUP, LAST_GROUP = "t3", "a"


class LargeValues:
    def __init__(self, redis, books):
        self.redis, self.books, self.cluster = redis, books, redis.cluster
        # By key; None unless the write was acknowledged.
        self.digests = {}

    async def write(self, size):
        """Returns whether it was acknowledged."""
        number = len(self.digests)
        key = self.books.name(f"large/{{{(FIRST_GROUP, LAST_GROUP)[number % 2]}}}{number}")
        value, self.digests[key] = random.randbytes(size), None
        with contextlib.suppress(Failure):
            await self.redis.command("SET", key, value)
            self.digests[key] = hashlib.sha256(value).digest()
        return self.digests[key] is not None

    async def step(self):
        if await self.write(random.choice([1 << 16, MIB])):
            with contextlib.suppress(Failure):
                await self.verify(random.choice(list(self.digests)))

    async def burst(self):
        """A part of a snapshot ends only with a value, so these are no larger than a part with one group."""
        async def write_share(count, size):
            for _ in range(count):
                deadline = self.cluster.deadline()
                while not await self.write(size):
                    check("every client is served again", now() < deadline, "a large value")
                    await asyncio.sleep(0.3)

        size, writers = MIB // 4, 4
        await asyncio.gather(*(write_share(BURST_BYTES // size // writers, size) for _ in range(writers)))

    async def verify(self, key):
        if digest := self.digests[key]:
            value = await self.redis.command("GET", key, is_write=False)
            is_intact = hashlib.sha256(value or b"").digest() == digest
            check("a value is read as written", is_intact or not self.books.is_current(key), key)
            reached("large values")

    async def verify_all(self):
        try:
            for key in self.digests:
                await self.verify(key)
        except Failure as failure:
            check("every client is served again", False, failure)
        for node in self.cluster.nodes:
            if await self.cluster.metric(node, "pawl_cache_misses_total"):
                reached("an evicted value is read")
            # The number of the first batch in the first segment (docs/internals/storage.md).
            batch = await self.cluster.shell(node.host, f"od -An -tu8 -j500 -N8 {node.data}/log/000001.segment",
                                             may_fail=True)
            if batch.status == 0 and int(batch.output) > 1:
                reached("a journal segment is reused")
