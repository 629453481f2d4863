"""Running in a process that gevent has monkey-patched, where the library's threads and gRPC's are greenlets."""

import asyncio
import functools
import importlib
import selectors
import sys
from typing import Any

# gevent's default, which is left to the application.
_POOL_THREADS = 10


def _is_patched(module: str) -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return bool(monkey and monkey.is_module_patched(module))


def is_active() -> bool:
    return _is_patched("threading")


@functools.cache
def _thread_pool() -> Any:
    """From now on, gRPC waits in this pool instead of blocking all greenlets."""
    importlib.import_module("grpc.experimental.gevent").init_gevent()
    return importlib.import_module("gevent").get_hub().threadpool


def prepare_grpc(channels: int) -> None:
    """Call this before creating a channel. Each one that has calls occupies a thread."""
    if is_active():
        pool = _thread_pool()
        pool.maxsize = max(pool.maxsize, _POOL_THREADS + channels)


def make_selector() -> selectors.BaseSelector:
    if not _is_patched("select"):
        raise RuntimeError("pawl cannot run while gevent has patched threading but not select; use monkey.patch_all()")
    base: Any = selectors.DefaultSelector

    class Selector(base):  # type: ignore[misc]
        def select(self, timeout: float | None = None) -> Any:
            # All greenlets share asyncio's record of the running loop. Django, for one, refuses to work under a loop.
            loop = asyncio._get_running_loop()
            asyncio._set_running_loop(None)
            try:
                return super().select(timeout)
            finally:
                asyncio._set_running_loop(loop)

    return Selector()
