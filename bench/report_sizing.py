"""The section of bench/report that compares a node's memory with what the sizing page predicts."""

import dataclasses
import pathlib
import subprocess
import time
from collections.abc import Iterator

import steady_state
from cluster import etcd
from report_loads import (Settings, fill_records, go_program, pids_of, pipe, redis_load, resident_mib, running_pawl,
                          scaled, settle)

MIB = 2**20
HISTORY_BYTES = 256 * MIB
# By the workload `overwrite` of etcd_load.
ETCD_REVISIONS_KEPT = 100_000


@dataclasses.dataclass(frozen=True)
class Contents:
    keys: int
    # Of one key and its value.
    bytes_each: int
    overwrites: int = 0
    records: int = 0
    sequences: int = 0

    def predicted_mib(self) -> float:
        """By the table in docs/deploy.md."""
        changes = min(self.overwrites, HISTORY_BYTES // (240 + self.bytes_each))
        return 60 + (self.keys * (135 + self.bytes_each) + changes * (85 + self.bytes_each) + self.records * 100
                     + self.sequences * 130) / MIB


def comparison(title: str, servers: etcd.Servers, contents: Contents) -> str:
    settle(pids_of(servers))
    busy = resident_mib(pids_of(servers)).value
    time.sleep(steady_state.IDLE_SECONDS)
    idle, predicted = resident_mib(pids_of(servers)).value, contents.predicted_mib()
    return f"{title}: {idle:.0f} MiB once idle, {busy:.0f} before; predicted {predicted:.0f} ({predicted / idle:.2f})"


def etcd_puts(settings: Settings, count: int) -> str:
    with go_program("etcd_load") as program, running_pawl(settings, 1) as node:
        steady_state.progress(f"sending {count:,} etcd puts")
        began = time.monotonic()
        subprocess.run([program, "-endpoints", node.addresses[0], "-workload", "overwrite", "-keys", str(count)],
                       stdout=subprocess.DEVNULL, check=True)
        rate = count / (time.monotonic() - began)
        return comparison(f"{count:,} etcd puts on 100 keys, {rate:,.0f} a second", node,
                          Contents(100, 16, min(count, ETCD_REVISIONS_KEPT), min(count, int(120 * rate))))


def sizing(programs: pathlib.Path, scale: float = 1) -> Iterator[str]:
    """The resident memory of one node under each of four loads, beside the prediction. That takes ten minutes."""
    settings = Settings(programs, 0, [], 1)
    with running_pawl(settings, 1) as node:
        port, count = node.cluster.nodes[0].resp[1], scaled(1_000_000, scale)
        pipe(port, (f"SET key:{at:012} {at:0100}" for at in range(count)))
        yield comparison(f"{count:,} keys with 100-byte values", node, Contents(count, 116))
    with running_pawl(settings, 1) as node:
        port, count, overwrites = node.cluster.nodes[0].resp[1], scaled(100_000, scale), scaled(2_000_000, scale)
        pipe(port, (f"INCR counter:{at:012}" for at in range(count)))
        redis_load(port, pids_of(node), "set", 16, count, overwrites)
        yield comparison(f"{count:,} keys and as many counters, {overwrites:,} overwrites", node,
                         Contents(count, 19, overwrites, sequences=count))
    with running_pawl(settings, 1) as node:
        count = scaled(steady_state.WRITE_RECORDS_MAX, scale)
        fill_records(node.cluster.nodes[0].resp[1], count)
        yield comparison(f"{count:,} writes with idempotency keys", node, Contents(1000, 19, count, count))
    yield etcd_puts(settings, scaled(5_000_000, scale))
