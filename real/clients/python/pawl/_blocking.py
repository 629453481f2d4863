"""Runs the asyncio implementation for the synchronous API, on one background thread per process."""

import asyncio
import concurrent.futures
import os
import sys
import threading
from collections.abc import Coroutine
from typing import Any, TypeVar

from . import _gevent
from ._deadline import now

T = TypeVar("T")
# A waiting thread checks this often that the background thread still runs.
_CHECK_SECONDS = 0.5


class Stalled(RuntimeError):
    """The background thread does not run, so it cannot end the call at its deadline."""


class _Loop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        self.is_greenlet = _gevent.is_active()
        super().__init__(_gevent.make_selector() if self.is_greenlet else None)
        self.thread = threading.Thread(target=self.run_forever, name="pawl", daemon=True)
        self.thread.start()

    def time(self) -> float:
        """The default clock stands still under freezegun, and all timeouts with it."""
        return now()


_mutex = threading.RLock()
_loops: dict[int, _Loop] = {}


class Runner:
    def __init__(self, patience: float) -> None:
        """A call raises Stalled if the background thread does not run for `patience` seconds."""
        self._pid = os.getpid()
        self._patience = patience
        if self._pid not in _loops:
            with _mutex:
                if self._pid not in _loops:
                    _loops[self._pid] = _Loop()
        self._loop = _loops[self._pid]

    def __call__(self, work: Coroutine[Any, Any, T]) -> T:
        if obstacle := self.obstacle():
            work.close()
            raise RuntimeError(obstacle)
        future = asyncio.run_coroutine_threadsafe(work, self._loop)
        try:
            self._wait(future)
            return future.result()
        finally:
            future.cancel()  # Stops the work after a KeyboardInterrupt.

    def obstacle(self) -> str:
        """Why this thread cannot make a call; empty if it can."""
        if os.getpid() != self._pid:
            return "this pawl object belongs to the parent of a fork(); create it in the child process"
        if sys.is_finalizing():
            return "pawl cannot be called while the interpreter shuts down; close the client earlier, or with atexit"
        if threading.get_ident() == self._loop.thread.ident:
            return "pawl cannot be called from its own thread, as by a handler of its log"
        if _gevent.is_active() and not self._loop.is_greenlet:
            return "gevent patched this process after pawl's first call; call monkey.patch_all() before it"
        return ""

    def _wait(self, future: concurrent.futures.Future[Any]) -> None:
        """Counts checks instead of reading a clock, so that a pause of the whole process is no stall."""
        # A timeout of the future itself could not be told from a TimeoutError that a signal handler raises.
        ended = threading.Lock()
        ended.acquire()
        future.add_done_callback(lambda _: ended.release())
        unanswered: list[None] = []
        while True:
            if ended.acquire(timeout=_CHECK_SECONDS):
                return
            if unanswered and (len(unanswered) + 1) * _CHECK_SECONDS >= self._patience:
                raise Stalled("pawl's background thread is blocked, probably by a handler of its log, or by a lock "
                              "that was held when the signal handler that makes this call began")
            unanswered.append(None)
            self._loop.call_soon_threadsafe(unanswered.clear)


def _replace_mutex() -> None:
    """Another thread of the parent may have held it."""
    global _mutex
    _mutex = threading.RLock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_replace_mutex)
