"""The retry loop."""

import asyncio
import os
import random
import secrets
import time
import uuid
from collections.abc import Coroutine
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from ._deadline import CancelToken, Deadline, now
from ._operation import Operation
from ._transport import Transport
from .errors import Certainty, PawlError, _typed
from .results import Guard

T = TypeVar("T")
RETRIED = {"NOT_LEADER", "SHUTTING_DOWN", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT", "UNREACHABLE"}
# The state machine gives these after it has looked up the idempotency key, so they cover earlier attempts too.
_FINAL = {"COMPACTED", "FUTURE_REVISION", "WRONG_TYPE", "NOT_FOUND", "ALREADY_EXISTS", "EXHAUSTED", "CONFLICT",
          "LOCK_HELD", "ALREADY_DONE", "FENCED"}


def new_idempotency_key() -> str:
    """Returns a UUIDv7. Its timestamp lets the cluster tell a late retry from a new request."""
    unix_ms = time.time_ns() // 1_000_000
    return str(uuid.UUID(int=unix_ms << 80 | 7 << 76 | secrets.randbits(12) << 64 | 2 << 62 | secrets.randbits(62)))


def backoff(failures: int) -> float:
    """At most 25 ms, so that a call succeeds soon after an election."""
    return random.uniform(0.5, 1) * min(0.025, 0.003 * failures)


@dataclass(frozen=True)
class Caller:
    """A transport and the options of its calls. Copies share the transport, `closed` and `tasks`."""

    transport: Transport
    timeout: float
    attempt_timeout: float
    idempotency_key: str | None = None
    guard: Guard | None = None
    cancel: CancelToken | None = None
    closed: CancelToken = field(default_factory=CancelToken)
    tasks: set[asyncio.Task[Any]] = field(default_factory=set)
    pid: int = field(default_factory=os.getpid)

    def __post_init__(self) -> None:
        if not (self.timeout > 0 and 0 < self.attempt_timeout <= 86400):
            raise ValueError("timeout and attempt_timeout must be positive, and attempt_timeout at most a day")

    def deadline(self, timeout: float | None = None) -> Deadline:
        return Deadline(self.timeout if timeout is None else timeout, self.cancel, self.closed)

    def keyed(self) -> "Caller":
        """For several calls under one idempotency key."""
        return self if self.idempotency_key is not None else replace(self, idempotency_key=new_idempotency_key())

    def spawn(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)
        return task

    async def close(self) -> None:
        self.closed.cancel()
        if self.tasks:
            await asyncio.wait(self.tasks)
        self.transport.close()

    async def call(self, operation: Operation[T], deadline: Deadline | None = None, *, keyed: bool = True) -> T:
        request, key = type(operation._request)(), None
        request.CopyFrom(operation._request)
        if keyed and hasattr(request, "idempotency_key"):
            key = new_idempotency_key() if self.idempotency_key is None else self.idempotency_key
            request.idempotency_key = key
            if self.guard:
                request.options.guard.lock, request.options.guard.token = self.guard.lock, self.guard.token
        reply = await self._retry(operation._method, request.SerializeToString(), key, deadline or self.deadline())
        return operation._decode(reply)

    async def _retry(self, method: str, request: bytes, key: str | None, deadline: Deadline) -> Any:
        last: PawlError | None = None
        unknown, failures, slow_attempts = False, 0, 0
        while not deadline.over:
            connection, began = self.transport.connection(), now()
            # If every node was too slow, the request itself needs more time.
            timeout = self.attempt_timeout * (1 + slow_attempts // len(self.transport.endpoints))
            try:
                return await connection.call(method, request, timeout, deadline, writes=key is not None)
            except PawlError as error:
                last = error
            if key is not None and (last.certainty is Certainty.MAY_HAVE_HAPPENED or last.code == "KEY_EXPIRED"):
                unknown = True
            if last.code not in RETRIED:
                raise _typed(last, unknown and last.code not in _FINAL, key)
            failures += 1
            slow_attempts += last.code == "TIMED_OUT"
            if last.code != "OVERLOADED" or failures % 8 == 0:
                self.transport.leave(connection)
            await deadline.wait(backoff(failures))
            # An attempt that the deadline cuts short would turn a clear refusal into an unknown outcome.
            if not unknown and last.code != "TIMED_OUT" and deadline.left < min(0.1, 4 * (now() - began)):
                await deadline.wait(deadline.left)
                break
        if last is None or deadline.cancelled:
            last = deadline.error()
        elif unknown and last.code != "TIMED_OUT":
            last = PawlError("TIMED_OUT", f"no result in time; the last error was {last.code}: {last.detail}")
        raise _typed(last, unknown, key)
