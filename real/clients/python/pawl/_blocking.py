"""Runs the asyncio implementation for the synchronous API, on one background thread per process."""

import asyncio
import os
import threading
from collections.abc import Coroutine
from typing import Any, TypeVar

T = TypeVar("T")
_mutex = threading.Lock()
_loops: dict[int, asyncio.AbstractEventLoop] = {}


class Runner:
    def __init__(self) -> None:
        self._pid = os.getpid()
        with _mutex:
            if self._pid not in _loops:
                _loops[self._pid] = asyncio.new_event_loop()
                threading.Thread(target=_loops[self._pid].run_forever, name="pawl", daemon=True).start()
            self._loop = _loops[self._pid]

    def __call__(self, work: Coroutine[Any, Any, T]) -> T:
        if os.getpid() != self._pid:
            work.close()
            raise RuntimeError("this pawl object belongs to the parent of a fork(); create it in the child process")
        future = asyncio.run_coroutine_threadsafe(work, self._loop)
        try:
            return future.result()
        finally:
            future.cancel()  # Stops the work after a KeyboardInterrupt.


def _replace_mutex() -> None:
    """Another thread of the parent may have held it."""
    global _mutex
    _mutex = threading.Lock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_replace_mutex)
