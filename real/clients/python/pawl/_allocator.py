"""Block allocators: IDs from ranges that are reserved ahead."""

import asyncio
import collections
import math
import os
import threading
import weakref
from collections.abc import Iterator
from dataclasses import replace

from . import ops
from ._blocking import Runner
from ._caller import RETRIED, Caller
from .errors import ExhaustedError, PawlError


class AsyncAllocator:
    """Hands out unique IDs in the sequence's order. Tasks can share it. IDs that it never hands out are gaps."""

    def __init__(self, caller: Caller, name: str, block: int, create: bool) -> None:
        if block < 1:
            raise ValueError(f"block must be at least 1, not {block}")
        self._caller = replace(caller, idempotency_key=None)
        self._pid = os.getpid()
        self._name = name
        self._block = block
        self._create = create
        self._mutex = threading.Lock()
        self._values: Iterator[int] = iter(())
        # Blocks are queued in halves. Taking the last half starts the next reservation.
        self._halves: collections.deque[range] = collections.deque()
        self._fetch: asyncio.Task[PawlError | None] | None = None
        self._unanswered: tuple[Caller, int] | None = None
        _allocators.add(self)

    async def next(self) -> int:
        """Returns the next ID, or raises ExhaustedError after the sequence's last."""
        value = next(self._values, None)
        return await self._next_after_refill() if value is None else value

    async def _next_after_refill(self) -> int:
        if os.getpid() != self._pid:
            raise RuntimeError("an allocator cannot be used across fork(); create it in the child process")
        while True:
            with self._mutex:
                if (value := next(self._values, None)) is not None:
                    return value
                if refilled := bool(self._halves):
                    self._values = iter(self._halves.popleft())
            if not refilled:
                if error := await asyncio.shield(self._start_fetch()):
                    raise error
            elif not self._halves:
                self._start_fetch()
                await asyncio.sleep(0)  # Sends the request even if the application never yields.

    def _start_fetch(self) -> asyncio.Task[PawlError | None]:
        if self._fetch is None or self._fetch.done():
            self._fetch = self._caller.spawn(self._reserve())
        return self._fetch

    async def _reserve(self) -> PawlError | None:
        caller, count = self._unanswered or (self._caller.keyed(), self._block)
        self._unanswered = None
        deadline = caller.deadline()
        while True:
            try:
                values = await caller.call(ops.reserve(self._name, count, create=self._create), deadline)
            except ExhaustedError as error:
                if count == 1:
                    return error
                caller, count = self._caller.keyed(), count // 2
            except PawlError as error:
                if error.code in RETRIED:
                    self._unanswered = caller, count  # The same key recovers a block whose response was lost.
                return error
            else:
                middle = math.ceil(count / 2)
                self._halves.extend(half for half in (values[:middle], values[middle:]) if half)
                return None


class Allocator:
    """Hands out unique IDs in the sequence's order. Threads can share it. IDs that it never hands out are gaps."""

    def __init__(self, allocator: AsyncAllocator, run: Runner) -> None:
        self._allocator = allocator
        self._run = run

    def next(self) -> int:
        """Returns the next ID, or raises ExhaustedError after the sequence's last."""
        allocator = self._allocator
        with allocator._mutex:
            value = next(allocator._values, None)
        return self._run(allocator._next_after_refill()) if value is None else value


def _discard_blocks() -> None:
    """A forked child would hand out the same IDs as its parent."""
    for allocator in _allocators:
        allocator._values, allocator._mutex = iter(()), threading.Lock()


_allocators: weakref.WeakSet[AsyncAllocator] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_discard_blocks)
