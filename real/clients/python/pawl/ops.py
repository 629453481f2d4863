"""The operations. Each is also a method of the clients; call it here to make a step for `txn`.

Durations are seconds. Keys and values are bytes, or text that is encoded as UTF-8.
`ephemeral` selects a separate set of keys in the leader's memory, which is lost when the leader changes.
"""

from collections.abc import Iterable
from typing import Any

from . import _wire
from ._operation import Data, Operation, into, milliseconds
from .conditions import Condition
from .results import Entry, Guard, Holder, Page, Range, ScriptValue, SequenceInfo, Space, TxnResult, WriteResult


def create_sequence(name: str, *, initial: int | None = None, increment: int | None = None, min: int | None = None,
                    max: int | None = None, cycle: bool = False, follows_clock: bool = False,
                    expirable: bool = False) -> Operation[SequenceInfo]:
    """Creates a sequence, unless an equal one exists. Its first value is `initial` (0) + `increment` (1).

    It refuses a time to live, unless it is `expirable`.
    """
    return Operation("Sequencer/Create", into(SequenceInfo, "sequence"), name=name, initial=initial,
                     increment=increment, min=min, max=max, cycle=cycle, follows_clock=follows_clock,
                     expirable=expirable)


def next(name: str, *, create: bool = False) -> Operation[int]:
    """Allocates the next value. `create` creates a missing sequence."""
    return Operation("Sequencer/Reserve", lambda reply: int(reply.first), name=name, count=1, create=create)


def reserve(name: str, count: int, *, create: bool = False) -> Operation[range]:
    """Allocates `count` consecutive values, or none."""
    return Operation("Sequencer/Reserve",
                     lambda reply: range(reply.first, reply.last + reply.increment, reply.increment),
                     name=name, count=count, create=create)


def get_sequence(name: str) -> Operation[SequenceInfo]:
    """Reads a sequence, or raises NotFoundError."""
    return Operation("Sequencer/Get", into(SequenceInfo, "sequence"), name=name)


def alter_sequence(name: str, *, restart: int | None = None, increment: int | None = None, min: int | None = None,
                   max: int | None = None, cycle: bool | None = None, rewind: bool = False) -> Operation[SequenceInfo]:
    """Changes the given parameters. `restart` is the next value to allocate. `rewind` allows values to repeat."""
    return Operation("Sequencer/Alter", into(SequenceInfo, "sequence"), name=name, restart=restart,
                     increment=increment, min=min, max=max, cycle=cycle, rewind=rewind)


def delete_sequence(name: str) -> Operation[int]:
    """Deletes a sequence and returns its incarnation, or raises NotFoundError."""
    return Operation("Sequencer/Delete", lambda reply: int(reply.incarnation), name=name)


def list_sequences(prefix: str = "", *, after: str | None = None, limit: int = 100) -> Operation[list[SequenceInfo]]:
    """Lists one page of sequences by name. Pass its last name as `after` until a page is empty."""
    return Operation("Sequencer/List", lambda reply: list(map(into(SequenceInfo), reply.sequences)),
                     prefix=prefix, after=after, limit=limit)


def get_lock(name: str) -> Operation[Holder]:
    """Returns a lock's holder, or raises NotFoundError."""
    return Operation("Locks/Get", into(Holder, "lock"), name=name)


def get(key: Data, *, space: str = "", revision: int = 0, as_of: int = 0,
        ephemeral: bool = False) -> Operation[Entry | None]:
    """Reads a key, now or at an earlier revision or timestamp. Returns None if it is missing."""
    return Operation("Store/Get", lambda reply: _wire.convert(Entry, reply.entry) if reply.HasField("entry") else None,
                     key=key, space=space, revision=revision, as_of=as_of, ephemeral=ephemeral)


def exists(key: Data, *, space: str = "", ephemeral: bool = False) -> Operation[bool]:
    """Tests whether a key exists."""
    return Operation("Store/Exists", lambda reply: bool(reply.exists), key=key, space=space, ephemeral=ephemeral)


def set(key: Data, value: Data, *, space: str = "", if_absent: bool = False, if_present: bool = False,
        if_revision: int | None = None, if_value: Data | None = None, ttl: float | None = None, keep_ttl: bool = False,
        session: Guard | None = None, return_previous: bool = False, append_number: bool = False,
        digits: int = 0, ephemeral: bool = False, sequential: bool = False,
        min_number: int = 0) -> Operation[WriteResult]:
    """Stores a value, which ends after `ttl` or with the lock `session`.

    In a transaction, `append_number` appends the number allocated last to the key, padded to `digits`.
    `sequential` appends the prefix's own next number, which is at least `min_number`.
    """
    return Operation("Store/Set", into(WriteResult), key=key, value=value, space=space, if_absent=if_absent,
                     if_present=if_present, if_revision=if_revision, if_value=if_value,
                     ttl_ms=milliseconds("ttl", ttl), keep_ttl=keep_ttl, session=session,
                     return_previous=return_previous, append_number=append_number, digits=digits,
                     ephemeral=ephemeral, sequential=sequential, min_number=min_number)


def delete(key: Data, *, space: str = "", if_revision: int | None = None, if_value: Data | None = None,
           return_previous: bool = False, ephemeral: bool = False) -> Operation[WriteResult]:
    """Deletes a key."""
    return Operation("Store/Delete", into(WriteResult), key=key, space=space, if_revision=if_revision,
                     if_value=if_value, return_previous=return_previous, ephemeral=ephemeral)


def extend(key: Data, ttl: float | None, *, space: str = "", ephemeral: bool = False) -> Operation[WriteResult]:
    """Sets a key's time to live. None removes it."""
    return Operation("Store/Extend", into(WriteResult), key=key, space=space, ttl_ms=milliseconds("ttl", ttl),
                     persist=ttl is None, ephemeral=ephemeral)


def increment(key: Data, delta: int = 1, *, space: str = "", ephemeral: bool = False) -> Operation[int]:
    """Adds to the integer in a key and returns the sum. A missing key counts as 0."""
    return Operation("Store/Increment", lambda reply: int(reply.number), key=key, delta=str(delta), space=space,
                     ephemeral=ephemeral)


def append(key: Data, value: Data, *, space: str = "", offset: int | None = None,
           ephemeral: bool = False) -> Operation[WriteResult]:
    """Appends to a value, or overwrites it from `offset` on."""
    return Operation("Store/Append", into(WriteResult), key=key, value=value, space=space, offset=offset,
                     ephemeral=ephemeral)


def scan_page(prefix: Data = b"", *, start: Data = b"", end: Data = b"", space: str = "", limit: int = 1000,
              revision: int = 0, as_of: int = 0, omit_values: bool = False, ephemeral: bool = False) -> Operation[Page]:
    """Lists up to `limit` keys in byte order, from `start` to before `end`."""
    return Operation("Store/Scan", into(Page), prefix=prefix, start=start, end=end, space=space, limit=limit,
                     revision=revision, as_of=as_of, omit_values=omit_values, ephemeral=ephemeral)


def delete_range(prefix: Data = b"", *, start: Data = b"", end: Data = b"", space: str = "",
                 ephemeral: bool = False, within_history: bool = False) -> Operation[int]:
    """Deletes a prefix or range atomically, and returns the number of keys.

    With `within_history`, it fails with a conflict if the keys would not fit in the history. That is not allowed in a
    transaction.
    """
    return Operation("Store/DeleteRange", lambda reply: int(reply.deleted), prefix=prefix, start=start, end=end,
                     space=space, ephemeral=ephemeral, within_history=within_history)


def get_space(space: str = "", *, ephemeral: bool = False) -> Operation[Space]:
    """Returns the revision, history and size of a space."""
    return Operation("Store/GetSpace", into(Space), space=space, ephemeral=ephemeral)


def compact(space: str, revision: int = 0, *, manual: bool | None = None) -> Operation[Space]:
    """Discards a named space's history before `revision`. `manual` keeps history until it is compacted."""
    return Operation("Store/Compact", into(Space), space=space, revision=revision, manual=manual)


def list_ranges(space: str) -> Operation[list[Range]]:
    """Lists the ranges of a space whose name begins with "ranged:"."""
    return Operation("Store/ListRanges", lambda reply: [_wire.convert(Range, it) for it in reply.ranges], space=space)


def split_range(space: str, key: Data, *, group: int | None = None) -> Operation[int]:
    """Starts a new range at the key, and optionally moves it. Returns the number of ranges."""
    return Operation("Store/SplitRange", lambda reply: int(reply.ranges), space=space, key=key, group=group)


def merge_ranges(space: str, key: Data) -> Operation[int]:
    """Removes the boundary at the key. Returns the number of ranges."""
    return Operation("Store/MergeRanges", lambda reply: int(reply.ranges), space=space, key=key)


def move_range(space: str, key: Data, *, group: int | None = None, cancel: bool = False) -> Operation[int]:
    """Starts or cancels a move of the range that contains the key. Returns the number of moving ranges."""
    return Operation("Store/MoveRange", lambda reply: int(reply.moving), space=space, key=key, group=group,
                     cancel=cancel)


def txn(*, when: Iterable[Condition] = (), then: Iterable[Operation[object]] = (),
        otherwise: Iterable[Operation[object]] | None = None) -> Operation[TxnResult]:
    """Runs `then` atomically if all conditions hold. If not, runs `otherwise` or, without it, raises ConflictError."""
    branches = list(then), list(otherwise or ())
    steps, else_steps = ([_wire.step(step._request) for step in branch] for branch in branches)

    def decode(reply: Any) -> TxnResult:
        return TxnResult(reply.took_else, [None if result.HasField("error") else step._decode_step(result)
                                           for step, result in zip(branches[reply.took_else], reply.results)])

    return Operation("Store/Txn", decode, conditions=[condition._fields for condition in when], steps=steps,
                     else_branch=None if otherwise is None else _wire.message_class("TxnBranch")(steps=else_steps))


def run_script(source: str, keys: Iterable[Data] = (), args: Iterable[Data] = (), *, space: str = "",
               ephemeral: bool = False) -> Operation[ScriptValue]:
    """Runs a Lua script as one transaction. Lua strings return as bytes, and {ok = ...} as str."""
    return Operation("Scripts/Run", lambda reply: _script_value(reply.value), source=source, keys=_encode_all(keys),
                     args=_encode_all(args), space=space, ephemeral=ephemeral)


def _encode_all(items: Iterable[Data]) -> list[bytes]:
    if isinstance(items, (str, bytes)):
        raise TypeError("keys and args must be lists, not single strings")
    return [item.encode() if isinstance(item, str) else item for item in items]


def _script_value(value: Any) -> ScriptValue:
    kind = value.WhichOneof("kind")
    if kind == "list":
        return [_script_value(item) for item in value.list.values]
    if kind == "error":
        return RuntimeError(value.error)
    return getattr(value, kind) if kind else None
