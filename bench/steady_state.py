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


def is_history_full(cluster: Any) -> bool:
    described = cluster.ask("get-space")
    campaign.require(described.returncode == 0, f"get-space failed: {described.stderr}")
    return int(json.loads(described.stdout).get("first_revision", 0)) > 0


def fill_history(cluster: Any, write: Callable[[], object]) -> None:
    """Calls `write` until each write drops an older change."""
    progress("filling the history")
    while not is_history_full(cluster):
        write()
    # The groups do not all reach their limits at the same time.
    write()


def fill_etcd_space(write: Callable[[], object]) -> None:
    """Calls `write` until the port's idempotency records expire. It must compact, because that space never does."""
    progress("filling the history and the etcd port's idempotency records")
    began = time.monotonic()
    while time.monotonic() - began < PORT_KEY_SECONDS:
        write()
