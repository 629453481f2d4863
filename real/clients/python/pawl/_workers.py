"""Threads that wait in blocking gRPC calls. gRPC's own futures start a thread whenever no other call is open."""

import asyncio
import os
import queue
import threading
from collections.abc import Callable
from typing import Any, TypeAlias

from ._deadline import resolve

# With more calls than this at once, gRPC's thread serves many of them before it ends.
_WORKERS_MAX = 16
Inbox: TypeAlias = "queue.SimpleQueue[tuple[Callable[[], object], asyncio.Future[Any]]]"


class Workers:
    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._idle: list[Inbox] = []
        self._count = 0

    def reserve(self) -> "Inbox | None":
        """Returns None if all are busy. Otherwise put one task there, with the future for its result or exception."""
        try:
            return self._idle.pop()
        except IndexError:
            if self._count >= _WORKERS_MAX:
                return None
        inbox: Inbox = queue.SimpleQueue()
        threading.Thread(target=self._serve, args=(inbox,), name="pawl-call", daemon=True).start()
        self._count += 1
        return inbox

    def _serve(self, inbox: Inbox) -> None:
        while True:
            task, future = inbox.get()
            try:
                result = task()
            except Exception as error:
                result = error
            self._idle.append(inbox)
            resolve(future, result)
            del task, future, result


workers = Workers()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=workers.reset)
