"""What calls return. Each field has the name and meaning of its counterpart in the API's .proto files."""

from dataclasses import dataclass
from typing import Any, Optional, TypeAlias, Union

# A RuntimeError stands for an {err = ...} inside a list; the script itself has committed.
ScriptValue: TypeAlias = Union[None, bool, int, float, bytes, str, RuntimeError, list["ScriptValue"]]


@dataclass(frozen=True)
class Guard:
    """A lock and a fencing token."""

    lock: str
    token: int


@dataclass(frozen=True)
class Holder:
    """The holder of a lock."""

    name: str
    owner: str
    token: int
    left_ms: int


@dataclass(frozen=True)
class SequenceInfo:
    """A sequence. `current` is the last allocated value, or `initial`."""

    name: str
    initial: int
    increment: int
    min: int | None
    max: int | None
    cycle: bool
    follows_clock: bool
    current: int
    revision: int
    incarnation: int


@dataclass(frozen=True)
class Entry:
    """A key with its value and metadata."""

    key: bytes
    value: bytes
    revision: int
    create_revision: int
    version: int
    timestamp: int
    ttl_ms: int
    size: int
    session: Optional[Guard]


@dataclass(frozen=True)
class WriteResult:
    """The result of a write to a key. It is false if a condition did not hold or there was nothing to change."""

    applied: bool
    existed: bool
    revision: int
    timestamp: int
    previous: Optional[Entry]
    key: bytes
    size: int

    def __bool__(self) -> bool:
        return self.applied


@dataclass(frozen=True)
class Page:
    """One page of a scan. `next` is the start of the next page, and empty on the last."""

    entries: list[Entry]
    next: bytes
    revision: int


@dataclass(frozen=True)
class Range:
    """A range of a ranged space. The last one has an empty `end`. `group` is None in a cluster of one group."""

    start: bytes
    end: bytes
    group: int | None
    moving_to: int | None
    keys: int
    bytes: int


@dataclass(frozen=True)
class Space:
    """The revision, history and size of a space."""

    revision: int
    timestamp: int
    first_revision: int
    keys: int
    bytes: int
    history_bytes: int
    manual: bool


@dataclass(frozen=True)
class Event:
    """A change of a key, or with `lost` the loss of one group's ephemeral keys."""

    deleted: bool
    entry: Entry
    previous: Optional[Entry]
    lost: bool = False


@dataclass(frozen=True)
class TxnResult:
    """The results of the branch that ran, one per step. That of a missing sequence is None."""

    took_else: bool
    results: list[Any]


@dataclass(frozen=True)
class StreamSettings:
    """A stream's name and settings. A retention of 0 is no limit."""

    stream: str
    partitions: int
    retention_bytes: int
    retention_ms: int


@dataclass(frozen=True)
class PartitionState:
    """The offsets of a partition. `committed` is that of the request's consumer."""

    partition: int
    first_offset: int
    end_offset: int
    bytes: int
    committed: int


@dataclass(frozen=True)
class StreamInfo:
    """A stream and its partitions."""

    settings: StreamSettings
    partitions: list[PartitionState]


@dataclass(frozen=True)
class StreamList:
    """One page of streams. `next` is the start of the next page, and empty on the last."""

    streams: list[StreamSettings]
    next: str


@dataclass(frozen=True)
class Appended:
    """Where a batch was stored. `offset` is that of its first record."""

    partition: int
    offset: int
    count: int
    timestamp: int


@dataclass(frozen=True)
class StreamRecord:
    """One record of a stream."""

    partition: int
    offset: int
    key: bytes
    value: bytes
    timestamp: int


@dataclass(frozen=True)
class StreamPage:
    """Consecutive records of a partition, and where to continue."""

    records: list[StreamRecord]
    next_offset: int
    state: PartitionState
    stream_id: int = 0
