"""The calls that bench/client_calls measures, as requests of the driver protocol (tests/clients/README.md)."""

import time
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar

Fields = dict[str, Any]

SMALL, LARGE = "v" * 100, "v" * 100_000
LISTED = [f"listed/{it:05}" for it in range(2000)]
UPDATED = [f"updated/{it}" for it in range(100)]
# etcd takes at most 128 steps in a transaction.
FILL_STEPS = 100


@dataclass(frozen=True)
class Kind:
    """`expected` has fields of the result. `units` is the number of keys in one call, if the figure is for each."""

    op: str
    fields: Fields
    expected: Fields = field(default_factory=dict)
    units: int = 1


# In this order, because the writes lengthen the history that the watch reads, and the large ones push it out.
KINDS = {
    "watch, per change": Kind("watch", {"prefix": "listed/", "after": "0", "count": len(LISTED)},
                              {"value": LISTED[-1]}, len(LISTED)),
    "scan, per key": Kind("scan", {"prefix": "listed/", "page": 1000},
                          {"items": [[it, SMALL] for it in LISTED]}, len(LISTED)),
    "get": Kind("get", {"key": "small"}, {"value": SMALL}),
    "set": Kind("set", {"key": "small", "value": SMALL}),
    "next": Kind("next", {"name": "numbers"}),
    "compare and set": Kind("swap", {"key": "small", "expected": SMALL, "value": SMALL}, {"swapped": True}),
    "script": Kind("script", {"source": "return redis.call('get', KEYS[1])", "keys": ["small"], "args": []},
                   {"value": SMALL}),
    # A scope ends once its file exists.
    "lock and unlock": Kind("scope", {"name": "lock", "kind": "block", "lease_ms": 60_000, "until_file": "/"}),
    "transfer": Kind("transfer", {"from": "alice", "to": "bob"}),
    "transaction, per key": Kind(
        "steps", {"steps": [step for key in UPDATED for step in ({"key": key}, {"key": key, "value": SMALL})]},
        {"values": [SMALL] * len(UPDATED)}, len(UPDATED)),
    "get 100 kB": Kind("get", {"key": "large"}, {"value": LARGE}),
    "set 100 kB": Kind("set", {"key": "large", "value": LARGE}),
}


class Subject(Protocol):
    """A client that is connected to its server."""

    name: str

    def supports(self, op: str) -> bool: ...

    def perform(self, op: str, count: int, fields: Fields) -> Fields:
        """Makes the call `count` times, and returns the last result."""

    def cpu_seconds(self) -> float: ...


AnySubject = TypeVar("AnySubject", bound=Subject)


def filled(subject: AnySubject) -> AnySubject:
    """Stores what the calls read."""
    values = dict.fromkeys([*LISTED, *UPDATED, "small"], SMALL) | {"large": LARGE, "alice": "0", "bob": "0"}
    steps = [{"key": key, "value": value} for key, value in values.items()]
    for at in range(0, len(steps), FILL_STEPS):
        subject.perform("steps", 1, {"steps": steps[at:at + FILL_STEPS]})
    subject.perform("create", 1, {"name": "numbers"})
    return subject


def cpu_seconds_of_process(pid: int) -> float:
    """Reads the clock that clock_getcpuclockid() names on Linux. /proc counts only in steps of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)
