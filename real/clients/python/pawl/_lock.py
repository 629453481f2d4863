"""Scoped locks that renew their lease."""

import asyncio
import contextlib
import enum
import math
import os
import threading
import weakref
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any, Literal, Self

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
# How long closing a client, or releasing a session, waits for the scopes that it has told to stop.
_SCOPE_WAIT_SECONDS = 2


class Scope(enum.Enum):
    """What the library knows of the work under a lock. A lock with a scope is released only at the end of that."""

    NONE = enum.auto()
    BLOCK = enum.auto()
    # Unlike a block, it also ends with the client's CancelToken.
    LEADER = enum.auto()


class Claim:
    """One task takes the claim from the wait queue to its release, so no cancellation can leave it behind."""

    def __init__(self, caller: Caller, name: str, lease: float, wait: float | None, owner: str, slots: int,
                 in_memory: bool) -> None:
        if wait is not None and not wait >= 0:
            raise ValueError(f"wait must be None or at least 0, not {wait}")
        self.name = name
        self.token = 0
        self.guard = Guard(name, 0)
        self.held_until = -math.inf
        self.lost = CancelToken()
        # The application has learned that the lock is no longer held.
        self.is_loss_seen = False
        self._is_released = self._has_loop_ended = False
        self._caller = caller
        self._pid = os.getpid()
        self._in_memory = in_memory
        self._lease = lease
        self._lease_ms = milliseconds("lease", lease)
        self._wait = math.inf if wait is None else wait
        self._acquire = raw("Locks/Acquire", name=name, owner=owner, lease_ms=self._lease_ms, holders_max=slots,
                            wait_ms=math.ceil(min(self._wait, _POSITION_SECONDS) * 1000), in_memory=in_memory)
        self._unanswered: Caller | None = None
        # The application no longer wants the lock.
        self._stop = CancelToken()
        self._scope = Scope.NONE
        self._is_interrupted = False
        # Either may belong to another client, and so to another thread.
        self._session = _granted.get(id(caller.guard)) or _granted.get((caller.transport, caller.guard))
        self._dependents: set[Claim] = set()
        self._task: asyncio.Task[None] | None = None
        self._awaits_release = False
        self._signal_loss: Callable[[], None] | None = None

    def _request(self, method: str, **fields: Any) -> Operation[Any]:
        return raw("Locks/" + method, name=self.name, token=self.token, in_memory=self._in_memory, **fields)

    @property
    def held(self) -> bool:
        return now() < self.held_until and not self._is_interrupted and (not self._session or self._session.held)

    def check_block(self, error: BaseException | None) -> None:
        """Keeps a block that has lost its lock from ending as a success. `error` is what the block raised."""
        has_failed = error is not None and not (isinstance(error, SystemExit) and not error.code)
        # The application's end only tells the block to stop. The release then shows whether the lock has lasted.
        is_stopping = self._caller.closed.cancelled or self._has_loop_ended
        has_lasted = not self.lost.cancelled or is_stopping and self._is_released
        was_refused = self.guard in self._caller.transport.refused_guards
        if not (has_failed or has_lasted or was_refused or self.is_loss_seen):
            raise FencedError("FENCED", f"the lock {self.name} was lost before the end of its block")

    async def acquire(self, signal_loss: Callable[[], None], scope: Scope) -> None:
        """`signal_loss` is called on any thread."""
        if self._task:
            raise RuntimeError("a lock object can be acquired only once; call lock() again")
        self._scope = scope
        outcome: asyncio.Future[Exception | None] = asyncio.Future()
        self._task = self._caller.spawn(self._live(outcome, signal_loss))
        try:
            if error := await asyncio.shield(outcome):
                raise error
        except BaseException:
            # If the cluster does not respond, the task goes on leaving the queue in the background.
            await asyncio.wait([self._begin_release(self._task)], timeout=0.5)
            raise

    async def release(self) -> None:
        if os.getpid() != self._pid:
            raise RuntimeError("this lock belongs to the parent of a fork(); create it in the child process")
        if self._task:
            await asyncio.shield(self._begin_release(self._task))

    def _begin_release(self, task: asyncio.Task[None]) -> asyncio.Task[None]:
        self._stop.cancel()
        if self._awaits_release and (self._scope is not Scope.NONE or not self._caller.closed.cancelled):
            self._awaits_release = False
            self._task = task = self._caller.spawn(self._end())
        return task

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
            self._check_session()
            renewed = await self._obtain()
            if self._session:
                self._signal_loss = signal_loss
                self._session._dependents.add(self)
            self._check_session()
        except Exception as error:
            outcome.set_result(error)
        else:
            self._signal_loss = signal_loss
            self.guard = Guard(self.name, self.token)
            _granted[id(self.guard)] = _granted[self._caller.transport, self.guard] = self
            outcome.set_result(None)
            await self._outlast_scope(renewed)
        finally:
            if not self._awaits_release:
                await self._end()

    def _check_session(self) -> None:
        if self._session and not self._session.held:
            raise FencedError("FENCED", f"the session {self._session.name} has ended")

    async def _outlast_scope(self, renewed: float) -> None:
        """Holds the lock, and decides whether its release is left to `release`."""
        waits = self._scope is not Scope.NONE
        try:
            await self._hold(renewed)
            if not self._caller.closed.cancelled:
                waits = True  # After a loss, the holder needs the rest of the lease to stop.
            elif waits:
                await Deadline(_SCOPE_WAIT_SECONDS, self._stop).wait(math.inf)
        finally:  # The end of the event loop cancels this task, while the scope may still be cleaning up.
            self._awaits_release = waits and not self._stop.cancelled

    async def _end(self) -> None:
        if os.getpid() != self._pid:
            return
        if await self._dependents_stop_within(_SCOPE_WAIT_SECONDS):
            await self._release()
        else:
            self._caller.spawn(self._release_after_dependents(), delays_close=False)

    async def _dependents_stop_within(self, seconds: float) -> bool:
        """Releasing a session frees the locks under it, so it has to wait for their scopes."""
        end = now() + seconds
        scoped = [it for it in self._dependents.copy() if it._scope is not Scope.NONE]
        for dependent in scoped:
            await Deadline(end - now(), dependent._stop).wait(math.inf)
        return all(it._stop.cancelled for it in scoped)

    async def _release_after_dependents(self) -> None:
        await self._dependents_stop_within(math.inf)
        await self._release()

    async def _release(self) -> None:
        if self._session:
            self._session._dependents.discard(self)
        try:
            await self._leave()
            self._is_released = True
        except PawlError as error:
            if error.code == "FENCED":
                self._report_loss()

    async def _hold(self, renewed: float) -> None:
        with runtime.gate:
            runtime.leases.add(self)
        try:
            with self._interrupted_by(self._caller.cancel if self._scope is Scope.LEADER else None):
                await self._keep(renewed)
        except asyncio.CancelledError:
            self._has_loop_ended = True
            raise
        finally:
            is_lost = not self._stop.cancelled or now() >= self.held_until
            self.held_until = -math.inf
            self._lose_dependents()
            if is_lost:
                self._report_loss()

    @contextlib.contextmanager
    def _interrupted_by(self, token: CancelToken | None) -> Iterator[None]:
        cancelled: asyncio.Future[None] = asyncio.Future()
        cancelled.add_done_callback(lambda _: self._interrupt())
        with contextlib.ExitStack() as subscription:
            if token:
                subscription.callback(token._subscribe(cancelled))
            yield

    def _interrupt(self) -> None:
        """Tells the holder to stop. Unless the lock is also lost, it is renewed until then."""
        self._is_interrupted = True
        self._lose_dependents()
        if self._signal_loss:
            self._signal_loss()

    def _lose_dependents(self) -> None:
        for dependent in self._dependents.copy():
            if not dependent._stop.cancelled:
                dependent._report_loss()

    def _report_loss(self) -> None:
        """Does nothing before the grant, or a second time."""
        if self._signal_loss and not self.lost.cancelled:
            self.lost.cancel()
            self._interrupt()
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
            deadline = Deadline(self.held_until - now(), self._stop, self.lost, self._caller.closed)
            await deadline.wait(renew_at - now())
            if os.getpid() != self._pid:
                return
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


# Finds the session behind a guard: by the very object, or by its value within one client. Equal guards of two clients
# may belong to different clusters.
_granted: weakref.WeakValueDictionary[object, Claim] = weakref.WeakValueDictionary()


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
        return self._claim.guard if self.token == self._claim.guard.token else Guard(self._claim.name, self.token)

    @property
    def held(self) -> bool:
        """Whether the lease is still good. This reads the clock, so it is right even directly after a pause."""
        held = self._claim.held
        if not held and self._claim.guard.token:
            self._claim.is_loss_seen = True
        return held


class _AsyncLoss(asyncio.Event):
    """Notes when the application finds it set."""

    def __init__(self, claim: Claim) -> None:
        super().__init__()
        self._claim = claim

    def is_set(self) -> bool:
        if is_set := super().is_set():
            self._claim.is_loss_seen = True
        return is_set

    async def wait(self) -> Literal[True]:
        await super().wait()
        self._claim.is_loss_seen = True
        return True


class _Loss(threading.Event):
    """Notes when the application finds it set."""

    def __init__(self, claim: Claim) -> None:
        super().__init__()
        self._claim = claim

    def is_set(self) -> bool:
        if is_set := super().is_set():
            self._claim.is_loss_seen = True
        return is_set

    def wait(self, timeout: float | None = None) -> bool:
        return super().wait(timeout) and self.is_set()


class AsyncLock(_LockState):
    """A lock for `async with`. The event `lost` is set before the lease ends, if renewal fails.

    The block raises FencedError at its end if the lock was lost, unless the program has already seen that.
    """

    def __init__(self, claim: Claim) -> None:
        self._claim = claim
        self.lost: asyncio.Event = _AsyncLoss(claim)

    async def acquire(self) -> Self:
        """Waits for the lock, and starts renewing it."""
        return await self._enter(Scope.NONE)

    async def _enter(self, scope: Scope) -> Self:
        loop = asyncio.get_running_loop()

        def signal_loss() -> None:
            if asyncio._get_running_loop() is loop:
                self.lost.set()
            elif not loop.is_closed():
                loop.call_soon_threadsafe(self.lost.set)

        await self._claim.acquire(signal_loss, scope)
        return self

    async def release(self) -> None:
        """Releases the lock, and sets `lost` if it had ended. Without a response in five seconds, it expires."""
        await self._claim.release()

    async def proclaim(self, owner: str) -> None:
        """Changes the owner that observers see, without a new election."""
        await self._claim.proclaim(owner)

    async def __aenter__(self) -> Self:
        return await self._enter(Scope.BLOCK)

    async def __aexit__(self, _kind: object = None, error: BaseException | None = None, *_: object) -> None:
        await self.release()
        self._claim.check_block(error)


class Lock(_LockState):
    """A lock for `with`. The event `lost` is set before the lease ends, if renewal fails.

    The block raises FencedError at its end if the lock was lost, unless the program has already seen that.
    """

    def __init__(self, claim: Claim, run: Runner) -> None:
        self._claim = claim
        self._run = run
        self.lost: threading.Event = _Loss(claim)

    def acquire(self) -> Self:
        """Waits for the lock, and starts renewing it."""
        return self._enter(Scope.NONE)

    def _enter(self, scope: Scope) -> Self:
        try:
            self._run(self._claim.acquire(self.lost.set, scope))
        except (KeyboardInterrupt, SystemExit):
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
        return self._enter(Scope.BLOCK)

    def __exit__(self, _kind: object = None, error: BaseException | None = None, *_: object) -> None:
        self.release()
        self._claim.check_block(error)
