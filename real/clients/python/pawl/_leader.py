"""The leader loop."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import TypeVar

from ._caller import Caller
from ._lock import AsyncLock, Lock, Scope
from ._state import log
from .errors import PawlError

T = TypeVar("T")


async def _pause_or_raise(caller: Caller, name: str, error: PawlError) -> None:
    if not caller.may_recover(error):
        raise error
    log.warning("campaign failed name=%r error=%r", name, str(error))
    await caller.pause_before_restart()


def lead(caller: Caller, new_lock: Callable[[], Lock], work: Callable[[Lock], T]) -> T:
    while True:
        lock = new_lock()
        try:
            lock._enter(Scope.LEADER)
        except PawlError as error:
            lock._run(_pause_or_raise(caller, lock._claim.name, error))
            continue
        try:
            try:
                result = work(lock)
            finally:
                lock.release()
        except Exception:
            if not lock._claim.lost.cancelled:
                raise
        if not lock._claim.lost.cancelled:
            return result


async def lead_async(caller: Caller, new_lock: Callable[[], AsyncLock], work: Callable[[AsyncLock], Awaitable[T]]) -> T:
    while True:
        lock = new_lock()
        try:
            await lock._enter(Scope.LEADER)
        except PawlError as error:
            await _pause_or_raise(caller, lock._claim.name, error)
            continue
        try:
            working = await _work_until_loss(lock, work)
        finally:
            await lock.release()
        if lock._claim.lost.cancelled:
            continue
        if working.cancelled() and lock.lost.is_set():
            raise caller.deadline().error()  # The CancelToken has stopped the work.
        return working.result()


async def _work_until_loss(lock: AsyncLock, work: Callable[[AsyncLock], Awaitable[T]]) -> asyncio.Future[T]:
    """Returns only when the work has ended, also after a cancellation, because the lock must outlast it."""
    working, loss = asyncio.ensure_future(work(lock)), asyncio.create_task(lock.lost.wait())
    try:
        await asyncio.wait([working, loss], return_when=asyncio.FIRST_COMPLETED)
    finally:
        # The end of the event loop has cancelled both already, and a second time would cut the work's cleanup short.
        if not loss.cancelling():
            loss.cancel()
            working.cancel()
        await asyncio.gather(working, return_exceptions=True)
    return working
