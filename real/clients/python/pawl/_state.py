"""What the application learns of its connection."""

import asyncio
import collections
import logging
import threading
from collections.abc import Callable
from dataclasses import dataclass

from .errors import PawlError

log = logging.getLogger("pawl")


@dataclass(frozen=True)
class ConnectionState:
    """Whether the client reaches a node, and why not. A node that responds may still lack a quorum."""

    connected: bool
    endpoint: str
    error: PawlError | None = None


class StateReporter:
    """Logs changes and calls the hook in order: on a thread of its own if it may block, or else on the event loop."""

    def __init__(self, hook: Callable[[ConnectionState], object] | None, may_block: bool) -> None:
        self._hook = hook
        self._may_block = may_block
        self.reset()

    def reset(self) -> None:
        self._connected: bool | None = None
        self._mutex = threading.Lock()
        # The first one is being delivered.
        self._queue: collections.deque[ConnectionState] = collections.deque()

    def report(self, state: ConnectionState) -> None:
        if state.connected == self._connected:
            return
        self._connected = state.connected
        if state.error:
            log.warning("connection failed endpoint=%s error=%r", state.endpoint, state.error.detail)
        else:
            log.info("connected endpoint=%s", state.endpoint)
        if self._hook and self._may_block:
            with self._mutex:
                self._queue.append(state)
                if len(self._queue) == 1:
                    threading.Thread(target=self._drain, name="pawl-state", daemon=True).start()
        elif self._hook:
            asyncio.get_running_loop().call_soon(self._deliver, state)

    def _drain(self) -> None:
        while True:
            self._deliver(self._queue[0])
            with self._mutex:
                self._queue.popleft()
                if not self._queue:
                    return

    def _deliver(self, state: ConnectionState) -> None:
        try:
            if self._hook:
                self._hook(state)
        except Exception:
            log.exception("on_state_change failed")
