"""gRPC's process-wide state. It does not survive a fork, so this module stops gRPC before each one.

The parent's calls and watches then continue on new connections, as after any other interruption.
"""

import contextlib
import gc
import math
import os
import pathlib
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from typing import Any, Protocol

import grpc

from . import _gevent
from ._deadline import now

# These releases share their default poller with a child even after a shutdown, and take a second to shut down.
_IS_OLD_GRPC = tuple(map(int, grpc.__version__.split(".")[:2])) < (1, 60)
_POLLER = "GRPC_POLL_STRATEGY"
_GRPC_THREADS = {"grpc_global_tim", "event_engine", "default-executo", "grpc_shutdown"}
_STOP_SECONDS = 3
_WRITE_SECONDS = 1
# A lock with less time left could be lost while gRPC restarts.
_LEASE_SECONDS_MIN = 3 if _IS_OLD_GRPC else 0.5


class Call(Protocol):
    writes: bool

    def cancel(self) -> None: ...


class Channel(Protocol):
    def close(self) -> None: ...


class Lease(Protocol):
    held_until: float


def _has_grpc_threads() -> bool:
    """Always false on systems without /proc."""
    for path in pathlib.Path("/proc/self/task").glob("*/comm"):
        with contextlib.suppress(OSError):
            if path.read_text(errors="replace").strip() in _GRPC_THREADS:
                return True
    return False


def _wait_until(condition: Callable[[], bool], seconds: float) -> bool:
    end = now() + seconds
    while not condition():
        if now() >= end:
            return False
        time.sleep(0.002)
    return True


@contextlib.contextmanager
def _fork_safe_poller() -> Iterator[None]:
    if not _IS_OLD_GRPC or _POLLER in os.environ:
        yield
        return
    os.environ[_POLLER] = "poll"
    try:
        yield
    finally:
        del os.environ[_POLLER]


class Runtime:
    """Knows every gRPC object of the library. Hold `gate` to create or close one."""

    def __init__(self) -> None:
        self.gate = threading.RLock()
        # For a call that joins `calls` without the gate: it must not start.
        self.is_stopping = False
        self.calls: set[Call] = set()
        self.channels: set[Channel] = set()
        self.leases: weakref.WeakSet[Lease] = weakref.WeakSet()
        # An unused channel. Without it, gRPC would shut down and start again with each reconnection.
        self._anchor: Any = None
        self._is_shared = False
        # Why gRPC was left running at the latest fork: in this process, and in its parent.
        self._obstacle = self._inherited_obstacle = ""
        # Freeing a parent's gRPC objects can hang.
        self._inherited: list[object] = []

    def start(self, endpoint: str) -> None:
        """Call this before creating a channel."""
        _gevent.prepare_grpc(len(self.channels) + 1)
        if self._anchor is not None:
            return
        # Some builds of gRPC have fork handlers of their own, which restart its threads.
        if self._inherited_obstacle and not _wait_until(_has_grpc_threads, 0.05):
            raise RuntimeError(f"pawl cannot connect after this fork(), because {self._inherited_obstacle}. Connect "
                               "only after the fork, or start the process with multiprocessing's 'spawn' method.")
        self._inherited_obstacle = ""
        self._is_shared = _has_grpc_threads()
        with _fork_safe_poller():
            self._anchor = grpc.insecure_channel(endpoint)

    def before_fork(self) -> None:
        self.gate.acquire()
        self.is_stopping = True
        self._obstacle = "the parent process was interrupted while it stopped gRPC"
        self._obstacle = self._inherited_obstacle or self._stop()

    def after_fork_in_parent(self) -> None:
        self.is_stopping = False
        self.gate.release()

    def after_fork_in_child(self) -> None:
        self._inherited += self._anchor, self.calls, self.channels
        self.gate, self.calls, self.channels, self.leases = threading.RLock(), set(), set(), weakref.WeakSet()
        self._anchor, self._inherited_obstacle, self.is_stopping = None, self._obstacle, False

    def _stop(self) -> str:
        """Returns why gRPC keeps running, if it does."""
        shared = "other code in the parent process also uses gRPC"
        if self._anchor is None or self._is_shared:
            return shared if _has_grpc_threads() else ""
        if _IS_OLD_GRPC and os.environ.get(_POLLER, "poll") != "poll":
            return f"grpcio {grpc.__version__} needs {_POLLER} to be unset or 'poll'"
        lease = min((it.held_until for it in self.leases if it.held_until > now()), default=math.inf) - now()
        if lease < _LEASE_SECONDS_MIN:
            return "the parent process held a lock whose lease was too short to restart gRPC"
        patience = min(_STOP_SECONDS, lease / 2)
        _wait_until(lambda: not any(it.writes for it in self.calls.copy()), min(_WRITE_SECONDS, patience / 4))
        for call in self.calls.copy():
            call.cancel()
        if not _wait_until(lambda: not self.calls, patience):
            return "a call of the parent process did not end"
        for channel in self.channels.copy():
            channel.close()
        gc.collect()  # A failed call is an exception that refers to itself, and keeps gRPC running.
        self._anchor.close()
        self._anchor = None
        return "" if _wait_until(lambda: not _has_grpc_threads(), patience) else shared


runtime = Runtime()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=runtime.before_fork, after_in_parent=runtime.after_fork_in_parent,
                        after_in_child=runtime.after_fork_in_child)
