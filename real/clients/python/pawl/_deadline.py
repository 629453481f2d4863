"""Deadlines and cancellation."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from typing import Any

from .errors import NotAppliedError

# Libraries such as freezegun replace time.monotonic and time.time, but not clock_gettime.
_CLOCK: int | None = getattr(time, "CLOCK_BOOTTIME", getattr(time, "CLOCK_MONOTONIC", None))


def now() -> float:
    """Monotonic seconds. On Linux they include system suspend, during which leases keep running."""
    return time.monotonic() if _CLOCK is None else time.clock_gettime(_CLOCK)


def unix_ms() -> int:
    return (time.time_ns() if _CLOCK is None else time.clock_gettime_ns(time.CLOCK_REALTIME)) // 1_000_000


def resolve(future: asyncio.Future[Any], value: object = None) -> None:
    """Completes a future from any thread, unless it is done or its loop is closed."""
    with contextlib.suppress(RuntimeError):
        future.get_loop().call_soon_threadsafe(lambda: None if future.done() else future.set_result(value))


class CancelToken:
    """Cancels calls from any thread or signal handler. They raise a PawlError with the code CANCELLED."""

    def __init__(self) -> None:
        self._cancelled = False
        self._mutex = threading.RLock()
        self._waiters: set[asyncio.Future[None]] = set()

    @property
    def cancelled(self) -> bool:
        """Whether `cancel` was called."""
        return self._cancelled

    def cancel(self) -> None:
        """Cancels all current and future calls that use this token."""
        with self._mutex:
            self._cancelled = True
            for waiter in self._waiters:
                resolve(waiter)

    def _forget_waiters(self) -> None:
        """After a fork, they belong to the parent."""
        self._mutex, self._waiters = threading.RLock(), set()

    def _subscribe(self, waiter: asyncio.Future[None]) -> Callable[[], None]:
        def unsubscribe() -> None:
            with self._mutex:
                self._waiters.discard(waiter)

        with self._mutex:
            self._waiters.add(waiter)
            if self._cancelled:
                resolve(waiter)
        return unsubscribe


class Deadline:
    """Ends a call after a timeout, or when one of its tokens is cancelled."""

    def __init__(self, timeout: float, *tokens: CancelToken | None) -> None:
        self._end = now() + timeout
        self._tokens = [token for token in tokens if token]

    @property
    def left(self) -> float:
        return self._end - now()

    @property
    def cancelled(self) -> bool:
        return any(token.cancelled for token in self._tokens)

    @property
    def over(self) -> bool:
        return self.cancelled or self.left <= 0

    def error(self) -> NotAppliedError:
        if self.cancelled:
            return NotAppliedError("CANCELLED", "the call was cancelled, or the client is closed")
        return NotAppliedError("TIMED_OUT", "no response in time")

    async def wait(self, seconds: float, *futures: asyncio.Future[Any]) -> None:
        """Returns after `seconds`, when a future is done, or when the call is over. Cancels no future."""
        cancelled: asyncio.Future[None] = asyncio.Future()
        with contextlib.ExitStack() as subscriptions:
            for token in self._tokens:
                subscriptions.callback(token._subscribe(cancelled))
            await asyncio.wait([cancelled, *futures], timeout=min(seconds, self.left),
                               return_when=asyncio.FIRST_COMPLETED)
