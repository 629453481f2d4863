"""The sections of bench/report."""

import dataclasses
import functools
import inspect
import pathlib
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import report_attacks
import report_groups
import report_loads
import report_pauses
import report_restarts
import report_service
import report_sizing
import report_store
from report_loads import GO_PATH, Row, Settings

Measure = Callable[..., Iterator[Row | str]]
Load = Callable[[Settings], Iterator[Row]]


@dataclasses.dataclass(frozen=True)
class Section:
    # Takes the directory of the programs. Its other parameters are the section's options.
    measure: Measure
    needs: Sequence[str] = ()
    peer: str = ""
    summary: str = ""

    def defaults(self) -> dict[str, Any]:
        return {it.name: it.default for it in list(inspect.signature(self.measure).parameters.values())[1:]}


def with_sizes(load: Load) -> Measure:
    def measure(programs: pathlib.Path, seconds: float = 3, rounds: int = 3,
                keys: Sequence[int] = (100_000,)) -> Iterator[Row]:
        return load(Settings(programs, seconds, sorted(set(keys)), rounds))
    return measure


def parts_of(load: Load, *parts: str) -> Measure:
    def measure(programs: pathlib.Path, seconds: float = 3, rounds: int = 3) -> Iterator[Row]:
        return load(Settings(programs, seconds, [], rounds, parts))
    return measure


def etcd_workload(part: str) -> Measure:
    def measure(programs: pathlib.Path, seconds: float = 3, rounds: int = 3, clients: int = 64) -> Iterator[Row]:
        return report_loads.etcd_api(Settings(programs, seconds, [], rounds, [part], clients=clients))
    return measure


def store_workload(part: str) -> Measure:
    def measure(programs: pathlib.Path, seconds: float = 3, rounds: int = 3, scale: float = 1,
                secure: bool = False) -> Iterator[Row]:
        return report_loads.native_api(Settings(programs, seconds, [], rounds, [part], scale, secure))
    return measure


def locks(programs: pathlib.Path, seconds: float = 3, rounds: int = 3, clients: int = 64, rivals: int = 100,
          keepers: int = 16, leases: int = 10_000, go_path: pathlib.Path = GO_PATH) -> Iterator[Row]:
    return report_loads.native_api(Settings(programs, seconds, [], rounds, ["locks"], clients=clients, rivals=rivals,
                                            keepers=keepers, leases=leases, go_path=go_path))


REDIS_TOOLS = ("redis-benchmark", "redis-cli")
REDIS = ("redis-server", *REDIS_TOOLS)
ETCD = ("etcd", "go")
GRPC = (*ETCD, "store_load", "pawl-load")
ETCD_WORKLOADS = ("put", "range", "cas")

PAGE_SECTIONS = {
    "redis-one": Section(with_sizes(functools.partial(report_loads.against_redis, node_count=1)), REDIS, "Redis",
                         "The Redis protocol on one node, against one Redis."),
    "redis": Section(with_sizes(functools.partial(report_loads.against_redis, node_count=3)), REDIS, "Redis",
                     "The Redis protocol on three nodes, against a Redis with two replicas."),
    "etcd": Section(with_sizes(report_loads.etcd_api), ETCD, "etcd", "The etcd API against etcd."),
    "grpc": Section(parts_of(report_loads.native_api), [*GRPC, "redis-cli"], "etcd", "The gRPC API against etcd."),
    "groups": Section(parts_of(report_loads.sixteen_groups), [*REDIS_TOOLS, "store_load"], "One group",
                      "Three nodes with --groups 16, against three with one group."),
}
SECTIONS = {
    **PAGE_SECTIONS,
    **{part: Section(etcd_workload(part), ETCD, "etcd", "A row of section etcd.") for part in ETCD_WORKLOADS},
    "pause": Section(parts_of(report_loads.etcd_api, "pause"), ETCD, "etcd", "A row of section etcd."),
    **{part: Section(store_workload(part), ["etcd", "store_load"], "etcd", "Rows of section grpc.")
       for part in ("keys", "transfers", "watch")},
    "locks": Section(locks, GRPC, "etcd", "Rows of section grpc."),
    "ephemeral": Section(report_store.ephemeral, ["store_load"], "Persistent keys"),
    "sequential": Section(report_store.sequential, ["store_load", "java", "javac"], "ZooKeeper"),
    "streams": Section(report_store.streams, ["store_load", *REDIS], "Redis"),
    "set": Section(report_store.pipelined_set, REDIS, "Redis"),
    "incr": Section(report_store.incr, REDIS_TOOLS, "--old"),
    "memory": Section(report_store.memory, REDIS_TOOLS),
    "sizing": Section(report_sizing.sizing, [*REDIS_TOOLS, "go"]),
    "backup": Section(report_store.backup, ["store_load"]),
    "idle": Section(report_groups.idle),
    "balance": Section(report_groups.balance),
    "share": Section(report_groups.share, REDIS_TOOLS),
    "speed": Section(report_groups.speed, REDIS_TOOLS, "One group"),
    "apart": Section(report_groups.apart, REDIS_TOOLS, "One group"),
    "operations": Section(report_restarts.after_operations, ["pawl-load"]),
    "sequences": Section(report_restarts.with_sequences, REDIS_TOOLS),
    "records": Section(report_restarts.with_records, REDIS_TOOLS),
    "rows": Section(report_restarts.with_rows, REDIS_TOOLS),
    "cache": Section(report_restarts.beyond_cache),
    "failover": Section(report_pauses.failover, ["pawl-load"]),
    "busy": Section(report_pauses.busy, ["pawl-load"]),
    "partitions": Section(report_pauses.partitions, ["pawl-load"]),
    "overload": Section(report_service.overload, ["pawl-load"]),
    "leases": Section(report_service.leases),
    "pipelines": Section(report_service.pipelines, peer="`INCR` only"),
    "attack": Section(report_attacks.attack, REDIS_TOOLS),
}
