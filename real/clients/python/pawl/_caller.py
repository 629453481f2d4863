"""The retry loop."""

import asyncio
import os
from collections.abc import Coroutine
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from . import ops
from ._backoff import Backoff
from ._blocking import Runner
from ._connection import Connection, ConnectionFailed, can_block
from ._deadline import CancelToken, Deadline, now, unix_ms
from ._operation import Operation
from ._state import log
from ._transport import Transport
from .errors import Certainty, PawlError, _typed
from .results import Guard

T = TypeVar("T")
RETRIED = {"NOT_LEADER", "SHUTTING_DOWN", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT", "UNREACHABLE"}
# The state machine gives these after it has looked up the idempotency key, so they cover earlier attempts too.
_FINAL = {"COMPACTED", "FUTURE_REVISION", "WRONG_TYPE", "NOT_FOUND", "ALREADY_EXISTS", "EXHAUSTED", "CONFLICT",
          "LOCK_HELD", "ALREADY_DONE", "FENCED"}
# A UUIDv7 gets these only for its date.
_MISDATED = {"KEY_FROM_FUTURE", "KEY_EXPIRED", "KEYS_FULL"}
_RESTART_PAUSE_SECONDS = 0.5
_CLOCK_SCRIPT = "local now = redis.call('time') return now[1] * 1000 + math.floor(now[2] / 1000)"


def _key_at(time_ms: int) -> str:
    time, random = f"{time_ms:012x}", os.urandom(10).hex()
    variant = "89ab"[int(random[3], 16) % 4]
    return f"{time[:8]}-{time[8:]}-7{random[:3]}-{variant}{random[4:7]}-{random[7:19]}"


def new_idempotency_key() -> str:
    """Returns a UUIDv7. Its timestamp lets the cluster tell a late retry from a new request."""
    return _key_at(unix_ms())


def needs_pause(error: PawlError) -> bool:
    """The transport paces attempts that get no connection."""
    return not isinstance(error, ConnectionFailed) or error.certainty is not Certainty.DID_NOT_HAPPEN


def _warn_of_replays(request: Any, reply: Any) -> None:
    allocations = [(request, reply)] if reply.DESCRIPTOR.name == "ReserveReply" else []
    if reply.DESCRIPTOR.name == "TxnReply":
        steps = request.else_branch.steps if reply.took_else else request.steps
        allocations = [(step.reserve, result.reserve) for step, result in zip(steps, reply.results)]
    for reserve, numbers in allocations:
        if numbers.incarnation_ended:
            log.warning("replayed numbers of a deleted or altered sequence name=%r", reserve.name)


@dataclass
class WriteKey:
    """The idempotency key of one write, which may take several calls."""

    value: str
    is_generated: bool
    may_have_happened: bool = False


@dataclass
class Attempt:
    """One request to one node."""

    connection: Connection
    began: float
    credentials_version: int
    # The call's deadline gives the node less than its usual time.
    is_short: bool
    # Set if the calling thread has already made the attempt.
    error: PawlError | None = None


@dataclass(frozen=True)
class Caller:
    """A transport and the options of its calls."""

    transport: Transport
    timeout: float
    attempt_timeout: float
    idempotency_key: str | None = None
    guard: Guard | None = None
    cancel: CancelToken | None = None
    shared_key: WriteKey | None = None

    def __post_init__(self) -> None:
        if not (self.timeout > 0 and 0 < self.attempt_timeout <= 86400):
            raise ValueError("timeout and attempt_timeout must be positive, and attempt_timeout at most a day")

    @property
    def closed(self) -> CancelToken:
        return self.transport.closed

    def deadline(self, timeout: float | None = None) -> Deadline:
        return Deadline(self.timeout if timeout is None else timeout, self.cancel, self.closed)

    def may_recover(self, error: PawlError) -> bool:
        """Whether waiting can cure an error. Credentials that have worked may be in the middle of a change."""
        return error.code in RETRIED or error.code == "UNAUTHENTICATED" and self.transport.has_succeeded

    async def pause_before_restart(self) -> None:
        await self.deadline(_RESTART_PAUSE_SECONDS).wait(_RESTART_PAUSE_SECONDS)

    def keyed(self) -> "Caller":
        """For several calls under one idempotency key."""
        return replace(self, shared_key=self._key())

    def _key(self) -> WriteKey:
        if self.idempotency_key is not None:
            return WriteKey(self.idempotency_key, is_generated=False)
        return self.shared_key or WriteKey(self._new_key(), is_generated=True)

    def _new_key(self) -> str:
        return _key_at(unix_ms() + self.transport.clock_offset_ms)

    def spawn(self, work: Coroutine[Any, Any, T], *, delays_close: bool = True) -> asyncio.Task[T]:
        task = asyncio.create_task(work)
        self.transport.tasks[task] = delays_close
        task.add_done_callback(self._forget)
        return task

    def _forget(self, task: asyncio.Task[Any]) -> None:
        self.transport.tasks.pop(task, None)
        # A lock whose scope outlasts the client connects again for its release.
        if self.closed.cancelled and not self.transport.tasks:
            self.transport.disconnect()

    async def close(self) -> None:
        self.closed.cancel()
        while tasks := [task for task, delays_close in self.transport.tasks.items() if delays_close]:
            await asyncio.wait(tasks)
        self.transport.disconnect()

    def call_blocking(self, operation: Operation[T], run: Runner, deadline: Deadline | None = None) -> T:
        """While all is well, this thread makes the first attempt itself. A write needs a keyed() caller."""
        connection, deadline = self.transport.steady_connection(), deadline or self.deadline()
        if connection is None or self.cancel or deadline.over or not can_block() or run.obstacle():
            return run(self.call(operation, deadline))
        request, key = self._prepare(operation, keyed=True)
        attempt = self._attempt_on(connection, self.attempt_timeout, deadline)
        result = connection.call_here(operation._method, request.SerializeToString(),
                                      min(self.attempt_timeout, deadline.left), writes=key is not None)
        if result is None:
            return run(self.call(operation, deadline))
        if isinstance(result, PawlError):
            return run(self.call(operation, deadline, failed=replace(attempt, error=result)))
        _warn_of_replays(request, result)
        return operation._decode(result)

    def _prepare(self, operation: Operation[T], *, keyed: bool) -> tuple[Any, WriteKey | None]:
        if not (keyed and operation._writes):
            return operation._request, None
        request, key = type(operation._request)(), self._key()
        request.CopyFrom(operation._request)
        request.idempotency_key = key.value
        if self.guard:
            request.options.guard.lock, request.options.guard.token = self.guard.lock, self.guard.token
        return request, key

    def _attempt_on(self, connection: Connection, timeout: float, deadline: Deadline) -> Attempt:
        return Attempt(connection, now(), self.transport.credentials.version, deadline.left < timeout)

    async def call(self, operation: Operation[T], deadline: Deadline | None = None, *, keyed: bool = True,
                   failed: Attempt | None = None) -> T:
        deadline = deadline or self.deadline()
        request, key = self._prepare(operation, keyed=keyed)
        try:
            reply = await self._retry(operation._method, request, key, deadline, failed)
        except PawlError as error:
            if not (key and key.is_generated and error.code in _MISDATED and await self._replace(key, deadline)):
                raise
            reply = await self._retry(operation._method, request, key, deadline)
        _warn_of_replays(request, reply)
        return operation._decode(reply)

    async def _replace(self, key: WriteKey, deadline: Deadline) -> bool:
        """Adopts the cluster's clock. A new key is safe only if the old one cannot have taken effect."""
        try:
            cluster_ms = await self.call(ops.run_script(_CLOCK_SCRIPT), deadline, keyed=False)
        except PawlError:
            return False
        if not isinstance(cluster_ms, int):
            return False
        self.transport.clock_offset_ms = cluster_ms - unix_ms()
        log.warning("using the cluster's clock for idempotency keys offset_ms=%d", self.transport.clock_offset_ms)
        if not key.may_have_happened:
            key.value = self._new_key()
        return not key.may_have_happened

    async def _retry(self, method: str, message: Any, key: WriteKey | None, deadline: Deadline,
                     failed: Attempt | None = None) -> Any:
        if key:
            message.idempotency_key = key.value
        transport, request, backoff = self.transport, message.SerializeToString(), Backoff()
        last: PawlError | None = None
        unknown, failures, slow_attempts, duration = False, 0, 0, 0.0
        while connection := failed.connection if failed else await transport.connection(deadline):
            # An attempt that the deadline cuts short would turn a clear refusal into an unknown outcome.
            if last and not unknown and last.code != "TIMED_OUT" and deadline.left < min(0.1, 4 * duration + 0.02):
                await deadline.wait(deadline.left)
                break
            # If every node was too slow, the request itself needs more time.
            timeout = self.attempt_timeout * (1 + slow_attempts // len(transport.nodes))
            attempt, failed = failed or self._attempt_on(connection, timeout, deadline), None
            try:
                if attempt.error:
                    raise attempt.error
                reply = await connection.call(method, request, timeout, deadline, writes=key is not None)
            except PawlError as error:
                last, duration = error, now() - attempt.began
            else:
                transport.record(connection, None)
                return reply
            transport.record(connection, last, was_cut_short=attempt.is_short)
            # The application may have used its own key in an earlier call, whose record is gone.
            if key and (last.certainty is Certainty.MAY_HAVE_HAPPENED
                        or last.code == "KEY_EXPIRED" and not key.is_generated):
                unknown = key.may_have_happened = True
            if transport.has_new_credentials(last, attempt.credentials_version):
                continue
            # A key's session can cause FENCED too, but the message then names another lock.
            if key and self.guard and last.code == "FENCED" and f"lock {self.guard.lock} is " in last.detail:
                transport.refused_guards.add(self.guard)
            if last.code not in RETRIED:
                raise _typed(last, unknown and last.code not in _FINAL, key.value if key else None)
            failures += 1
            slow_attempts += last.code == "TIMED_OUT"
            if last.code != "OVERLOADED" or failures % 8 == 0:
                transport.leave(connection)
            if needs_pause(last):
                await deadline.wait(backoff.next())
        last = last or transport.failure
        if last is None or deadline.cancelled:
            last = deadline.error()
        elif unknown and last.code != "TIMED_OUT":
            last = PawlError("TIMED_OUT", f"no result in time; the last error was {last.code}: {last.detail}")
        raise _typed(last, unknown, key.value if key else None)
