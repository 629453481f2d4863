"""Client for pawl: gap-free sequences, locks, keys, watches and transactions. Start with Client or AsyncClient."""

from . import conditions, ops, streams
from ._allocator import Allocator, AsyncAllocator
from ._caller import new_idempotency_key
from ._client import AsyncClient, Client
from ._credentials import Tls
from ._deadline import CancelToken
from ._lock import AsyncLock, Lock
from ._mirror import AsyncMirror, Mirror
from ._operation import Operation
from ._state import ConnectionState
from ._transaction import AsyncTransaction, Transaction
from ._watch import AsyncWatch, Watch
from .errors import (AlreadyDoneError, Certainty, CompactedError, ConflictError, ExhaustedError, FencedError,
                     LockHeldError, NotAppliedError, NotFoundError, OutcomeUnknownError, PawlError)
from .results import (Appended, Entry, Event, Guard, Holder, Page, PartitionState, Range, ScriptValue, SequenceInfo,
                      Space, StreamInfo, StreamList, StreamPage, StreamRecord, StreamSettings, TxnResult, WriteResult)

__all__ = [
    "Allocator", "AlreadyDoneError", "Appended", "AsyncAllocator", "AsyncClient", "AsyncLock", "AsyncMirror",
    "AsyncTransaction", "AsyncWatch", "CancelToken", "Certainty", "Client", "CompactedError", "ConflictError",
    "ConnectionState", "Entry", "Event", "ExhaustedError", "FencedError", "Guard", "Holder", "Lock", "LockHeldError",
    "Mirror", "NotAppliedError", "NotFoundError", "Operation", "OutcomeUnknownError", "Page", "PartitionState",
    "PawlError", "Range", "ScriptValue", "SequenceInfo", "Space", "StreamInfo", "StreamList", "StreamPage",
    "StreamRecord", "StreamSettings", "Tls", "Transaction", "TxnResult", "Watch", "WriteResult", "conditions",
    "new_idempotency_key", "ops", "streams",
]
