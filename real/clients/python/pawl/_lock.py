"""Scoped locks that renew their lease."""

import asyncio
import contextlib
import math
import threading
from collections.abc import Callable
from dataclasses import replace
from typing import Any, Self

from ._blocking import Runner
from ._caller import Caller
from ._deadline import CancelToken, Deadline, now
from ._operation import Operation, milliseconds, raw
from ._runtime import runtime
from ._state import log
from .errors import AlreadyDoneError, FencedError, LockHeldError, NotAppliedError, OutcomeUnknownError, PawlError
from .results import Guard

# How long a place in the queue outlives its process.
_POSITION_SECONDS = 6
POLL_SECONDS = 1
_RELEASE_SECONDS = 5
# The loss is signalled after this part of the lease, which leaves the holder time to stop.
_TRUSTED_PART = 0.8


class Claim:
    """One task takes the claim from the wait queue to its release, so no cancellation can leave it behind."""

    def __init__(self, caller: Caller, name: str, lease: float, wait: float | None, owner: str, slots: int,
                 in_memory: bool) -> None:
        if wait is not None and not wait >= 0:
            raise ValueError(f"wait must be None or at least 0, not {wait}")
        self.name = name
        self.token = 0
        self.held_until = -math.inf
        self._caller = caller
        self._in_memory = in_memory
        self._lease = lease
        self._lease_ms = milliseconds("lease", lease)
        self._wait = math.inf if wait is None else wait
        self._acquire = raw("Locks/Acquire", name=name, owner=owner, lease_ms=self._lease_ms, holders_max=slots,
                            wait_ms=math.ceil(min(self._wait, _POSITION_SECONDS) * 1000), in_memory=in_memory)
        self._unanswered: Caller | None = None
        self._stop = CancelToken()
        self._task: asyncio.Task[None] | None = None
        self._awaits_release = False
        self._signal_loss: Callable[[], None] | None = None

    def _request(self, method: str, **fields: Any) -> Operation[Any]:
        return raw("Locks/" + method, name=self.name, token=self.token, in_memory=self._in_memory, **fields)

    async def acquire(self, signal_loss: Callable[[], None]) -> None:
        if self._task:
            raise RuntimeError("a lock object can be acquired only once; call lock() again")
        outcome: asyncio.Future[Exception | None] = asyncio.Future()
        self._task = self._caller.spawn(self._live(outcome, signal_loss))
        try:
            if error := await asyncio.shield(outcome):
                raise error
        except BaseException:
            self._stop.cancel()
            # If the cluster does not respond, the task goes on leaving the queue in the background.
            await asyncio.wait([self._task], timeout=0.5)
            raise

    async def release(self) -> None:
        if self._awaits_release and not self._caller.closed.cancelled:
            self._awaits_release, self._task = False, self._caller.spawn(self._end())
        if self._task:
            self._stop.cancel()
            await asyncio.shield(self._task)

    async def proclaim(self, owner: str) -> None:
        if not self.token:
            raise RuntimeError("the lock has not been acquired")
        if now() >= self.held_until:
            raise FencedError("FENCED", f"{self.name} is no longer held")
        with contextlib.suppress(AlreadyDoneError):
            await replace(self._caller, idempotency_key=None, guard=None).call(
                self._request("Renew", lease_ms=self._lease_ms, owner=owner))

    async def _live(self, outcome: asyncio.Future[Exception | None], signal_loss: Callable[[], None]) -> None:
        try:
            renewed = await self._obtain()
        except Exception as error:
            outcome.set_result(error)
        else:
            outcome.set_result(None)
            self._signal_loss = signal_loss
            await self._hold(renewed)
            # After a loss, the holder needs the rest of the lease to stop.
            self._awaits_release = not (self._stop.cancelled or self._caller.closed.cancelled)
        finally:
            if not self._awaits_release:
                await self._end()

    async def _end(self) -> None:
        try:
            await self._leave()
        except PawlError as error:
            if error.code == "FENCED":
                self._report_loss()

    async def _hold(self, renewed: float) -> None:
        with runtime.gate:
            runtime.leases.add(self)
        try:
            await self._keep(renewed)
        finally:
            is_lost = not self._stop.cancelled or now() >= self.held_until
            self.held_until = -math.inf
            if is_lost:
                self._report_loss()

    def _report_loss(self) -> None:
        """Does nothing before the grant, or a second time."""
        signal_loss, self._signal_loss = self._signal_loss, None
        if signal_loss:
            signal_loss()
            if not self._caller.closed.cancelled:
                log.warning("lock lost name=%r token=%d", self.name, self.token)

    def _deadline(self, seconds: float) -> Deadline:
        return Deadline(seconds, self._stop, self._caller.cancel, self._caller.closed)

    async def _obtain(self) -> float:
        """Returns the time from which the lease counts."""
        wait, caller, timeout = self._deadline(self._wait), self._caller, self._caller.timeout
        while True:
            sent = now()
            granted = await self._join(caller.keyed(), self._deadline(timeout))
            # The application's own key may replay a grant of any age.
            if granted and caller.idempotency_key is None and now() - sent < self._lease / 3:
                return sent
            try:
                return await self._confirm(granted, wait)
            except FencedError:
                if wait.over and not granted:
                    raise self._wait_over() from None
                if wait.over:
                    raise
            caller, timeout = replace(caller, idempotency_key=None), max(caller.timeout, wait.left)

    async def _join(self, caller: Caller, deadline: Deadline) -> bool:
        """Gets a token. Returns false if it is known to be queued."""
        self.token, self._unanswered = 0, None
        try:
            reply = await caller.call(self._acquire, deadline)
        except AlreadyDoneError as done:
            self.token = done.revision
            return self._wait == 0
        except (OutcomeUnknownError, asyncio.CancelledError):
            self._unanswered = caller
            raise
        self.token = reply.lock.token
        return not reply.in_line

    async def _confirm(self, granted: bool, wait: Deadline) -> float:
        """Waits for the grant, then renews, because the lease began at an unknown time."""
        if not granted:
            await self._await_grant(wait)
        deadline = self._deadline(self._caller.timeout)
        while True:
            sent = await self._renew(self._lease, deadline)
            if now() - sent < self._lease / 2:
                return sent

    async def _await_grant(self, wait: Deadline) -> None:
        poller = replace(self._caller, attempt_timeout=self._caller.attempt_timeout + POLL_SECONDS)
        position = self._caller.spawn(self._keep_position(wait))
        try:
            while (await poller.call(self._request("Await"), wait)).in_line:
                pass
        except NotAppliedError as error:
            if error.code == "TIMED_OUT":
                raise self._wait_over() from None
            raise
        finally:
            position.cancel()

    async def _keep_position(self, wait: Deadline) -> None:
        while not wait.over:
            await wait.wait(_POSITION_SECONDS / 4)
            with contextlib.suppress(PawlError):  # The poll reports a lost position.
                await self._renew(_POSITION_SECONDS, wait)

    def _wait_over(self) -> PawlError:
        return LockHeldError("LOCK_HELD", f"{self.name} was not granted within {self._wait:g} s")

    async def _renew(self, lease: float, deadline: Deadline) -> float:
        """A renewal is safe to repeat, and without a key it rarely needs a log write."""
        sent = now()
        caller = replace(self._caller, attempt_timeout=min(self._caller.attempt_timeout, lease / 5))
        await caller.call(self._request("Renew", lease_ms=milliseconds("lease", lease)),
                          deadline, keyed=False)
        return sent

    async def _keep(self, renewed: float) -> None:
        """Renews the lock until it is lost or no longer wanted."""
        renew_at = renewed + self._lease / 4
        while True:
            self.held_until = renewed + self._lease * _TRUSTED_PART
            deadline = Deadline(self.held_until - now(), self._stop, self._caller.closed)
            await deadline.wait(renew_at - now())
            try:
                renewed = await self._renew(self._lease, deadline)
                renew_at = renewed + self._lease / 4
            except FencedError:
                return
            except PawlError:
                # Other refusals can pass, as when credentials are being replaced.
                renew_at = now() + self._lease / 16
            if deadline.over:
                return

    async def _leave(self) -> None:
        # Closing the client does not stop this. If it fails, the claim expires.
        deadline = Deadline(_RELEASE_SECONDS)
        attempt_timeout = min(self._caller.attempt_timeout, _RELEASE_SECONDS / 3)
        if self._unanswered:
            await self._join(replace(self._unanswered, attempt_timeout=attempt_timeout), deadline)
        if self.token:
            caller = replace(self._caller, idempotency_key=None, guard=None, attempt_timeout=attempt_timeout)
            await caller.call(self._request("Release"), deadline)


class _LockState:
    _claim: Claim

    @property
    def token(self) -> int:
        """The fencing token, larger than that of every earlier grant."""
        if not self._claim.token:
            raise RuntimeError("the lock has not been acquired")
        return self._claim.token

    @property
    def guard(self) -> Guard:
        """For `with_options(guard=...)` and `set(session=...)`."""
        return Guard(self._claim.name, self.token)

    @property
    def held(self) -> bool:
        """Whether the lease is still good. This reads the clock, so it is right even directly after a pause."""
        return now() < self._claim.held_until


class AsyncLock(_LockState):
    """A lock for `async with`. The event `lost` is set before the lease ends, if renewal fails."""

    def __init__(self, claim: Claim) -> None:
        self._claim = claim
        self.lost = asyncio.Event()

    async def acquire(self) -> Self:
        """Waits for the lock, and starts renewing it."""
        await self._claim.acquire(self.lost.set)
        return self

    async def release(self) -> None:
        """Releases the lock, and sets `lost` if it had ended. Without a response in five seconds, it expires."""
        await self._claim.release()

    async def proclaim(self, owner: str) -> None:
        """Changes the owner that observers see, without a new election."""
        await self._claim.proclaim(owner)

    async def __aenter__(self) -> Self:
        return await self.acquire()

    async def __aexit__(self, *_: object) -> None:
        await self.release()


class Lock(_LockState):
    """A lock for `with`. The event `lost` is set before the lease ends, if renewal fails."""

    def __init__(self, claim: Claim, run: Runner) -> None:
        self._claim = claim
        self._run = run
        self.lost = threading.Event()

    def acquire(self) -> Self:
        """Waits for the lock, and starts renewing it."""
        try:
            self._run(self._claim.acquire(self.lost.set))
        except KeyboardInterrupt:
            self.release()
            raise
        return self

    def release(self) -> None:
        """Releases the lock, and sets `lost` if it had ended. Without a response in five seconds, it expires."""
        self._run(self._claim.release())

    def proclaim(self, owner: str) -> None:
        """Changes the owner that observers see, without a new election."""
        self._run(self._claim.proclaim(owner))

    def __enter__(self) -> Self:
        return self.acquire()

    def __exit__(self, *_: object) -> None:
        self.release()
