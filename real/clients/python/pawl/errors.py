"""Errors, and whether the failed call took effect."""

import enum


class Certainty(enum.Enum):
    """Whether a call took effect, over all of its attempts."""

    DID_NOT_HAPPEN = 1
    MAY_HAVE_HAPPENED = 2
    HAPPENED = 3


class PawlError(Exception):
    """A failed call.

    `code` is a name from error.proto, or UNREACHABLE, CANCELLED or UNKNOWN. After MAY_HAVE_HAPPENED, repeat the call
    with `idempotency_key` to get its result.
    """

    def __init__(self, code: str, detail: str, certainty: Certainty = Certainty.DID_NOT_HAPPEN,
                 idempotency_key: str | None = None, revision: int = 0, took_else: bool = False) -> None:
        super().__init__(code, detail)
        self.code = code
        self.detail = detail
        self.certainty = certainty
        self.idempotency_key = idempotency_key
        self.revision = revision
        self.took_else = took_else

    def __str__(self) -> str:
        return f"{self.code}: {self.detail} ({self.certainty.name.lower().replace('_', ' ')})"


class OutcomeUnknownError(PawlError):
    """The write may have taken effect, or may still do so."""


class AlreadyDoneError(PawlError):
    """The write took effect once, but only its `revision` and `took_else` are available."""


class NotAppliedError(PawlError):
    """The call had no effect and never will."""


class NotFoundError(NotAppliedError):
    """The sequence does not exist, or the lock is free."""


class ExhaustedError(NotAppliedError):
    """The sequence has too few values left, or a limit would be exceeded."""


class ConflictError(NotAppliedError):
    """A transaction's condition is false, or what it read has changed."""


class LockHeldError(NotAppliedError):
    """The lock is held, and the wait is over."""


class FencedError(NotAppliedError):
    """The lock is no longer held under this token."""


class CompactedError(NotAppliedError):
    """The history is gone. `revision` is the earliest available one."""


_CLASSES: dict[str, type[PawlError]] = {
    "NOT_FOUND": NotFoundError, "EXHAUSTED": ExhaustedError, "CONFLICT": ConflictError, "LOCK_HELD": LockHeldError,
    "FENCED": FencedError, "COMPACTED": CompactedError,
}


def _typed(error: PawlError, unknown: bool = False, key: str | None = None) -> PawlError:
    """Turns the last attempt's error into the error of the whole call."""
    kind, certainty = _CLASSES.get(error.code, NotAppliedError), Certainty.DID_NOT_HAPPEN
    if error.certainty is Certainty.HAPPENED:
        kind, certainty = AlreadyDoneError, Certainty.HAPPENED
    elif unknown:
        kind, certainty = OutcomeUnknownError, Certainty.MAY_HAVE_HAPPENED
    return kind(error.code, error.detail, certainty, key, error.revision, error.took_else)
