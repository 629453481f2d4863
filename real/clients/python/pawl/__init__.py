"""Client for pawl: gap-free sequences, locks, keys, watches and transactions. Start with Client or AsyncClient."""

from . import conditions, ops
from ._allocator import Allocator, AsyncAllocator
from ._caller import new_idempotency_key
from ._client import AsyncClient, Client
from ._deadline import CancelToken
from ._lock import AsyncLock, Lock
from ._operation import Operation
from ._transaction import AsyncTransaction, Transaction
from ._transport import Tls
from ._watch import AsyncWatch, Watch
from .errors import (AlreadyDoneError, Certainty, CompactedError, ConflictError, ExhaustedError, FencedError,
                     LockHeldError, NotAppliedError, NotFoundError, OutcomeUnknownError, PawlError)
from .results import Entry, Event, Guard, Holder, Page, ScriptValue, SequenceInfo, Space, TxnResult, WriteResult

__all__ = [
    "Allocator", "AlreadyDoneError", "AsyncAllocator", "AsyncClient", "AsyncLock", "AsyncTransaction", "AsyncWatch",
    "CancelToken", "Certainty", "Client", "CompactedError", "ConflictError", "Entry", "Event", "ExhaustedError",
    "FencedError", "Guard", "Holder", "Lock", "LockHeldError", "NotAppliedError", "NotFoundError", "Operation",
    "OutcomeUnknownError", "Page", "PawlError", "ScriptValue", "SequenceInfo", "Space", "Tls", "Transaction",
    "TxnResult", "Watch", "WriteResult", "conditions", "new_idempotency_key", "ops",
]
