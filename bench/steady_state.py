"""Brings a cluster into the state that it has after hours of writes, which a benchmark must measure."""

import json
import sys
import time
from collections.abc import Callable
from typing import Any

from cluster import campaign

# How long pawld remembers the idempotency keys of its etcd port, and a little more.
PORT_KEY_SECONDS = 125
# An idle node has given its memory back by then.
IDLE_SECONDS = 15
# Each takes three of the default --remembered-keys.
WRITE_RECORDS_MAX = 10_000_000 // 3


def progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def is_history_full(cluster: Any, space: str = "") -> bool:
    described = cluster.ask("get-space", *(["--space", space] if space else []))
    campaign.require(described.returncode == 0, f"get-space failed: {described.stderr}")
    return int(json.loads(described.stdout).get("first_revision", 0)) > 0


def fill_history(cluster: Any, write: Callable[[], object], space: str = "", seconds_min: float = 0) -> None:
    """Calls `write` until each write to the space drops an older change, and for at least `seconds_min`."""
    progress("filling the history")
    began = time.monotonic()
    while not is_history_full(cluster, space) or time.monotonic() - began < seconds_min:
        write()
    # The groups do not all reach their limits at the same time.
    write()
