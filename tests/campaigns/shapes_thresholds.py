"""The sizes of stored data at which code in real/ takes another path, and how shapes.py sees that it crossed each.

Not listed are limits that refuse requests (quotas, queues, message sizes), and those that only a slow disk or network
reaches (the checkpoint's backlog, the pace of compactions, a peer's unsent bytes).
"""

import dataclasses
import json
import re
from collections.abc import Callable

from operated import NAMES, campaign, log_of, require
from shapes_data import KIB, MIB, RANGED_SPACE


@dataclasses.dataclass
class Threshold:
    name: str
    file: str
    definition: str
    # The step of a row after which `is_crossed` must come true: "deletion", "fill", "backup" or "procedure".
    step: str
    is_crossed: Callable
    # The flag that lowers it, with its value.
    flag: str = ""
    applies_to: Callable = lambda row: True


def metric(run, name):
    return run.cluster.metric(run.oldest, name)


def checkpoint_bytes(run):
    total = 0
    for file in (run.oldest.data / "rows").iterdir():
        try:
            total += file.stat().st_size
        except FileNotFoundError:
            pass
    return total


def first_batches(run):
    """The number of the first batch in each journal segment; 0 if it is blank (docs/internals/storage.md)."""
    numbers = []
    for path in (run.oldest.data / "log").glob("*.segment"):
        try:
            with path.open("rb") as file:
                numbers.append(int.from_bytes(file.read(508)[500:], "little"))
        except FileNotFoundError:
            pass
    return [number for number in numbers if number != 0]


def installed_large_snapshots(run):
    """Each node that was new or behind got a snapshot of every group, and the groups hold more than 16 parts."""
    part_bytes = 256 * KIB // run.row.groups
    return metric(run, "pawl_key_bytes") > run.row.groups * 16 * max(part_bytes, 64 * KIB) and all(
        len(set(re.findall(r"installed snapshot group=(\d+)", log_of(node)))) == run.row.groups for node in run.rebuilt)


def evicts_values(run):
    """The oldest values usually suffice, but a value that is read before its eviction stays in the cache."""
    for name in NAMES:
        run.data.verify_large_values(run.oldest, f"{name}/")
        if metric(run, "pawl_cache_misses_total") > 0:
            return True
    return False


def has_compacted_history(run):
    return "compacted" in run.cluster.run(f"get scratch/0 --revision {run.first_revision}").stdout


def has_split_ranges(run):
    return len(json.loads(run.cluster.until(f"--format json range list {RANGED_SPACE}"))["ranges"]) > 1


def has_lowered_flags(row):
    return not row.has_default_flags


THRESHOLDS = [
    Threshold("a part of a snapshot, which real/host/shares.h divides among the groups", "core/node/group/options.h",
              "state_part_bytes = 256U << 10U", "procedure", installed_large_snapshots),
    Threshold("a snapshot whose last part waits for a flush", "real/host/held_parts.h", "kPartsOfLargeState = 16",
              "procedure", installed_large_snapshots),
    Threshold("the log that is kept for a lagging member", "real/options/numbers.h", "log_mb = 32", "procedure",
              lambda run: any("the follower needs compacted entries" in log_of(it) for it in run.cluster.nodes),
              flag="--log-mb 16"),
    Threshold("a journal segment", "real/disk/log_store.h", "kSegmentBytes = 8U << 20U", "fill",
              lambda run: len(first_batches(run)) > 1),
    Threshold("the first segments, after which they are reused", "real/disk/log_store.cc", "kSegmentsAtFirst = 4",
              "fill", lambda run: 1 not in first_batches(run)),
    Threshold("the segments that idle groups may keep from reuse", "real/disk/log_store.cc", "kSegmentsAtRest = 6",
              "fill", lambda run: 1 not in first_batches(run) and metric(run, "pawl_key_bytes") > 7 * 8 * MIB),
    Threshold("the entries after which a checkpoint is flushed", "real/disk/row_writer.cc",
              "kEntryBytesMax = 8U << 20U", "fill", lambda run: checkpoint_bytes(run) > 3 * 8 * MIB),
    Threshold("the journal after which a checkpoint is flushed", "real/disk/row_writer.cc", "kLogBytesMax = 16U << 20U",
              "fill", lambda run: checkpoint_bytes(run) > 16 * MIB),
    Threshold("RocksDB's write buffer, which a snapshot fills", "real/disk/store_options.cc",
              "write_buffer_size = 64U << 20U", "fill", lambda run: checkpoint_bytes(run) > 64 * MIB),
    Threshold("the sequences that a checkpoint tracks by name", "real/disk/newest_sequences.h", "kNamesMax = 1U << 17U",
              "fill", lambda run: metric(run, "pawl_sequences") > 1 << 17,
              applies_to=lambda row: row.has_many_sequences()),
    Threshold("the idempotency records that startup sorts at once", "real/disk/row_reading.cc", "kAtOnce = 1U << 15U",
              "fill", lambda run: metric(run, "pawl_remembered_requests") > 1 << 15),
    Threshold("the cache", "real/options/numbers.h", "cache_mb = 256", "fill", evicts_values, flag="--cache-mb 8"),
    Threshold("the history", "real/options/numbers.h", "history_mb = 256", "deletion", has_compacted_history,
              flag="--history-mb 16", applies_to=has_lowered_flags),
    Threshold("the obsolete rows after which a checkpoint is compacted", "real/disk/volume_monitor.cc",
              "kObsoleteBytesAllowed = 8U << 20U", "deletion", lambda run: checkpoint_bytes(run) < 42 * MIB,
              applies_to=has_lowered_flags),
    Threshold("a range, which splits only among several groups", "real/options/numbers.h", "range_mb = 64", "fill",
              has_split_ranges, flag="--range-mb 1", applies_to=lambda row: row.groups > 1),
    Threshold("a part of a backup", "real/backup/transfer.cc", "kPartBytes = 64U << 10U", "backup",
              lambda run: run.backup.stat().st_size > 64 * KIB),
    Threshold("the bytes after which a backup is synced", "real/backup/file.cc", "kSyncBytes = 1U << 20U", "backup",
              lambda run: run.backup.stat().st_size > MIB),
    Threshold("the values that a restore keeps in memory", "real/backup/value_spill.cc",
              "kResidentValueBytesMax = 32U << 20U", "backup", lambda run: run.backup.stat().st_size > 64 * MIB),
    Threshold("the values that a restore or recovery writes at once", "real/disk/store.cc",
              "kValueBytesAtOnce = 8U << 20U", "fill", lambda run: metric(run, "pawl_key_bytes") > 8 * MIB),
    Threshold("the rows of a group that a restore or recovery writes at once", "real/disk/store.cc",
              "kAtOnce = 10'000", "fill", lambda run: metric(run, "pawl_keys") > 10_000,
              applies_to=lambda row: row.groups == 1),
]
LOWERING_FLAGS = [word for it in THRESHOLDS for word in it.flag.split()]


def check_definitions():
    for it in THRESHOLDS:
        require(it.definition in (campaign.ROOT / it.file).read_text(),
                f"{it.file} no longer has `{it.definition}`; update the threshold, and the data that crosses it")


def expect_crossed(run, step):
    for it in THRESHOLDS:
        if it.step == step and it.applies_to(run.row):
            run.cluster.wait(lambda: it.is_crossed(run), f"the data did not exceed {it.name} ({it.file})")
