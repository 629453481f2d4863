"""Lock holders, and the check of all that they were promised. They share one host, and so one clock."""

import asyncio
import contextlib
import dataclasses
import itertools
import random

from clients import Failure, Library
from report import check, now, reached

# For a response or an event on its way from a library to this program.
MARGIN = 0.05
LEASES = 0.3, 1, 3, 600


@dataclasses.dataclass
class Holding:
    name: str
    holder: str
    token: int
    asked: float
    granted: float
    # For the grant and each renewal: when it was acknowledged, and until when it promised the lock.
    promises: list[tuple[float, float]]
    released: float = float("inf")
    # When the last write that its token guarded successfully was sent.
    guarded: float = 0

    def end(self, losses):
        """Data loss ends a lease, except for what was promised before the backup began."""
        end = min(self.released, max(until for _, until in self.promises))
        for loss in (loss for loss in losses if loss.at > self.asked):
            kept = [until for at, until in self.promises if loss.kept_until is not None and at <= loss.kept_until]
            end = min(end, max([loss.at, *kept]))
        return end


class Locks:
    def __init__(self, books):
        self.books, self.holdings, self.handles = books, [], itertools.count()

    def add(self, holding):
        self.holdings.append(holding)
        self.check()

    def check(self):
        losses = self.books.losses
        for first, second in itertools.permutations(self.holdings, 2):
            if first.name != second.name:
                continue
            both = f"{first.name}: tokens {first.token} of {first.holder} and {second.token} of {second.holder}"
            check("tokens grow", first.token != second.token, both)
            check("tokens grow", first.token < second.token or second.asked < first.granted, both)
            if first.token < second.token:
                check("a guard fences", first.guarded < second.granted, both)
                check("a lock has one holder", second.granted >= first.end(losses),
                      f"{both}; the second got it {first.end(losses) - second.granted:.2f} s early")

    async def hold_scoped(self, library: Library):
        """A library renews the lease. After its signal of a loss, the rest of the lease is the time to stop."""
        name, handle, lease = f"lock/{random.randrange(2)}", str(next(self.handles)), random.choice([1, 1.5, 3])
        client, lost, asked = random.choice(["all", "one"]), asyncio.Event(), now()
        with contextlib.suppress(Failure):
            grant = await library.call("lock", lambda _: lost.set(), client=client, handle=handle, name=name,
                                       lease_ms=int(lease * 1000), wait_ms=3000, timeout_ms=4000)
            holding = Holding(name, library.name, int(grant["token"]), asked, now(), [(now(), now())])
            work = asyncio.create_task(self.write_under(holding, library.call(
                "set", client=client, key=f"{name}/data", value="x", guard=handle, timeout_ms=1000)))
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(lost.wait(), random.uniform(0.1, 1.5 * lease))
            if lost.is_set() and now() > holding.granted + MARGIN:
                await asyncio.sleep(lease * (1 - Library.SIGNALS_AT[library.name]) - MARGIN)
                reached("a library signals a lost lock")
            if now() > holding.granted + MARGIN:
                # A restore keeps none of this, because the library's renewals are not seen here.
                holding.promises = [(now(), now())]
                self.add(holding)
                reached(f"{library.name}: lock")
            await library.call("unlock", client=client, handle=handle, timeout_ms=2000)
            await work

    async def hold_by_hand(self, redis):
        """Renews by any amount, writes even after its lease, and may never release."""
        name, asked = f"lease/{random.randrange(2 + len(self.holdings) // 8)}", now()
        lease = random.choice(LEASES)
        with contextlib.suppress(Failure):
            token = await redis.command("LOCK.ACQUIRE", name, int(lease * 1000))
            holding = Holding(name, redis.name, token, asked, now(), [(now(), asked + lease)])
            self.add(holding)
            reached("Redis: lock")
            for _ in range(random.randrange(3)):
                await asyncio.sleep(random.uniform(0, 0.5))
                lease, sent = random.choice(LEASES), now()
                await redis.command("LOCK.RENEW", name, token, int(lease * 1000))
                holding.promises.append((now(), sent + lease))
            await asyncio.sleep(random.uniform(0, 0.7))
            await self.write_under(holding, redis.command("SET", f"{name}/data", "x", "GUARD", name, token))
            if random.random() < 0.6:
                holding.released = now()
                await redis.command("LOCK.RELEASE", name, token)

    @staticmethod
    async def write_under(holding, call):
        sent = now()
        with contextlib.suppress(Failure):
            await call
            holding.guarded = sent
