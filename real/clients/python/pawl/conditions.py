"""Conditions of one-request transactions."""

from dataclasses import dataclass
from typing import Any, Literal

from . import _wire
from ._operation import Data

Relation = Literal["==", "!=", "<", "<=", ">", ">="]
_RELATIONS = {"==": "EQUAL", "!=": "NOT_EQUAL", "<": "LESS", "<=": "LESS_OR_EQUAL", ">": "GREATER",
              ">=": "GREATER_OR_EQUAL"}


@dataclass(frozen=True)
class Condition:
    """A comparison that the cluster evaluates."""

    _fields: dict[str, Any]


def _relation(symbol: str) -> str:
    if symbol not in _RELATIONS:
        raise ValueError(f"the relation must be one of {' '.join(_RELATIONS)}, not {symbol!r}")
    return _RELATIONS[symbol]


def _on_key(key: Data, relation: str, **fields: Any) -> Condition:
    if not key:
        raise ValueError("the key of a condition must not be empty")
    kind = _wire.message_class("KeyCompare")
    return Condition({"key": _wire.build(kind, key=key, relation=_relation(relation), **fields)})


def value(key: Data, relation: Relation, operand: Data, *, space: str = "", ephemeral: bool = False) -> Condition:
    """Compares the bytes of a key's value. False for a missing key."""
    return _on_key(key, relation, value=operand, space=space, ephemeral=ephemeral)


def key(key: Data, field: Literal["number", "revision", "create_revision", "version"], relation: Relation,
        operand: int, *, space: str = "", ephemeral: bool = False) -> Condition:
    """Compares a key's value as a number, or its metadata. A missing key has version and revisions 0."""
    return _on_key(key, relation, target=field.upper(), number=operand, space=space, ephemeral=ephemeral)


def sequence(name: str, field: Literal["value", "revision", "incarnation"], relation: Relation,
             operand: int) -> Condition:
    """Compares a field of a sequence. A missing sequence has incarnation 0."""
    compare = {"what": field.upper(), "relation": _relation(relation), "number": operand}
    return Condition({"sequence": {"name": name, "compare": compare}})
