"""The loads of the performance page, and their harness. Each section starts servers and yields a row per load."""

import contextlib
import csv
import dataclasses
import functools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import steady_state
from cluster import campaign, etcd, nodes, pipeline

ROOT = pathlib.Path(__file__).resolve().parent.parent
GO_PATH = pathlib.Path("/usr/share/gocode")
# What redis-cli and redis-benchmark need for each port of a secured cluster.
REDIS_TLS_FLAGS: dict[int, list[str]] = {}


@dataclasses.dataclass(frozen=True)
class Figure:
    value: float
    cpu_us: float | None = None


@dataclasses.dataclass(frozen=True)
class Row:
    load: str
    ours: Figure
    theirs: Figure
    unit: str = "/s"
    # Of each round.
    ratios: Sequence[float] = ()


@dataclasses.dataclass(frozen=True)
class Settings:
    programs: pathlib.Path
    seconds: float
    key_counts: Sequence[int]
    rounds: int
    # The parts of a section to measure. Empty means all.
    parts: Sequence[str] = ()
    # report_options.py describes these.
    scale: float = 1
    secure: bool = False
    clients: int = 64
    rivals: int = 100
    keepers: int = 16
    leases: int = 10_000
    go_path: pathlib.Path = GO_PATH

    def includes(self, part: str) -> bool:
        return not self.parts or part in self.parts


def scaled(count: int, scale: float) -> int:
    return count if scale == 1 else max(10, int(count * scale))


def median_of(figures: Sequence[Figure]) -> Figure:
    times = [it.cpu_us for it in figures if it.cpu_us is not None]
    return Figure(statistics.median(it.value for it in figures), statistics.median(times) if times else None)


def row_of(title: str, rounds: Sequence[tuple[Figure, Figure]], unit: str = "/s") -> Row:
    return Row(title, median_of([it[0] for it in rounds]), median_of([it[1] for it in rounds]), unit,
               [a.value / b.value for a, b in rounds])


def alternate(settings: Settings, title: str, ours: Callable[[], Figure], theirs: Callable[[], Figure],
              unit: str = "/s") -> Row:
    return row_of(title, [(ours(), theirs()) for _ in range(settings.rounds)], unit)


def run(*command: object, stdin: bytes = b"") -> str:
    done = subprocess.run(list(map(str, command)), input=stdin, capture_output=True, timeout=900)
    campaign.require(done.returncode == 0, f"`{' '.join(done.args)}` failed: {(done.stderr or done.stdout)[-400:]!r}")
    return done.stdout.decode()


def cpu_seconds(pids: Sequence[int]) -> float:
    fields = [pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids]
    return sum(int(it[11]) + int(it[12]) for it in fields) / os.sysconf("SC_CLK_TCK")


def resident_mib(pids: Sequence[int]) -> Figure:
    pages = max(int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
    return Figure(pages * os.sysconf("SC_PAGE_SIZE") / 2**20)


def memory_mb(node: Any, field: str = "VmRSS") -> float:
    words = pathlib.Path(f"/proc/{node.process.pid}/status").read_text().split()
    return int(words[words.index(field + ":") + 1]) * 1024 / 1e6


def cpu_percent(cluster: Any, work: Callable[[], object]) -> str:
    """Each node's use of a core during `work`."""
    pids = [node.process.pid for node in cluster.nodes]
    began, before = time.monotonic(), [cpu_seconds([pid]) for pid in pids]
    work()
    taken = time.monotonic() - began
    return ", ".join(f"{(cpu_seconds([pid]) - used) / taken:.1%}" for pid, used in zip(pids, before))


def settle(pids: Sequence[int]) -> None:
    """Waits up to ten seconds until the servers have finished their background work."""
    for _ in range(50):
        before = cpu_seconds(pids)
        time.sleep(0.2)
        if cpu_seconds(pids) - before <= 0.04:
            return


def timed(settings: Settings, pids: Sequence[int], *command: object) -> Figure:
    """Runs a load that ends with its measurement, and takes the servers' CPU use from the last part of that."""
    samples: list[tuple[float, float]] = []
    with tempfile.TemporaryFile() as output:
        process = nodes.start(list(map(str, command)), stdout=output, stderr=output)
        while process.poll() is None:
            samples.append((time.monotonic(), cpu_seconds(pids)))
            time.sleep(0.02)
        output.seek(0)
        text = output.read().decode()
    campaign.require(process.returncode == 0, f"`{' '.join(process.args)}` failed: {text[-400:]}")
    result = json.loads(text[text.index("{"):])
    campaign.require(result["per_second"] > 0 and not result.get("errors"), f"a load failed: {text[-400:]}")
    first, *_, last = (it for it in samples if 0.1 <= (samples[-1][0] - it[0]) / settings.seconds <= 0.9)
    settle(pids)
    return Figure(result["per_second"], 1e6 * (last[1] - first[1]) / (last[0] - first[0]) / result["per_second"])


def pids_of(servers: etcd.Servers) -> list[int]:
    return [it.pid for it in servers.processes.values()]


@contextlib.contextmanager
def started(cluster: Any, secure: bool) -> Iterator[None]:
    try:
        if secure:
            flags = ["--tls", *cluster.start_secured().tool_flags()]
            REDIS_TLS_FLAGS.update({node.resp[1]: flags for node in cluster.nodes})
        else:
            cluster.start()
        cluster.leader(60)
        yield
    finally:
        cluster.kill()
        for node in cluster.nodes:
            REDIS_TLS_FLAGS.pop(node.resp[1], None)


def logged_in(cluster: Any) -> list[str]:
    """Goes before a command of pawl or store_load, and gives it the certificates of a secured cluster."""
    pairs = (flag.removeprefix("--tls-").partition("=") for flag in cluster.client_flags)
    return ["env", *(f"PAWL_TLS_{kind.upper()}={path}" for kind, _, path in pairs)]


@contextlib.contextmanager
def running_secured_pawl(programs: pathlib.Path, count: int) -> Iterator[etcd.Servers]:
    with tempfile.TemporaryDirectory(prefix="pawl-report-") as directory:
        servers = etcd.Pawl(pathlib.Path(directory), count, programs)
        with started(servers.cluster, secure=True):
            servers.processes = {i: node.process for i, node in enumerate(servers.cluster.nodes) if node.process}
            yield servers


@contextlib.contextmanager
def running_pawl(settings: Settings, count: int = 3, groups: int | None = None) -> Iterator[etcd.Pawl]:
    with (running_secured_pawl(settings.programs, count) if settings.secure
          else etcd.running(settings.programs, count, groups=groups)) as servers:
        assert isinstance(servers, etcd.Pawl)
        campaign.wait_for(lambda: len(set(servers.cluster.group_leaders())) == min(count, groups or 1),
                          "the leaders did not spread")
        yield servers


@contextlib.contextmanager
def running_cluster(programs: pathlib.Path, count: int = 3, groups: int | None = None, flags: Sequence[str] = (),
                    listener: str | None = None, secure: bool = False,
                    kept_in: pathlib.Path | None = None) -> Iterator[Any]:
    """A nodes.Cluster without the etcd API. `listener` is a flag, given last, with a free address for each node.
    With `kept_in`, the data and logs stay in a new directory below it."""
    with contextlib.ExitStack() as stack:
        if kept_in:
            kept_in.mkdir(parents=True, exist_ok=True)
            directory = tempfile.mkdtemp(prefix="pawl-report-", dir=kept_in)
            print(f"data and logs: {directory}", file=sys.stderr)
        else:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="pawl-report-"))
        cluster = nodes.Cluster(programs / "pawld", programs / "pawl", pathlib.Path(directory), count, groups)
        for node in cluster.nodes:
            node.command += [*flags, listener, *etcd.free_addresses(1)] if listener else flags
        with started(cluster, secure):
            yield cluster


@contextlib.contextmanager
def running_redis(count: int) -> Iterator[tuple[int, list[int]]]:
    """A primary and its replicas."""
    ports, pids = nodes.free_ports(count), []
    with contextlib.ExitStack() as stack:
        for port in ports:
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="pawl-report-"))
            replica = ["--replicaof", nodes.LOOPBACK, str(ports[0])] if port != ports[0] else []
            server = stack.enter_context(nodes.start(
                ["redis-server", "--port", str(port), "--bind", nodes.LOOPBACK, "--save", "", "--dir", directory,
                 "--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", "0", *replica],
                stdout=subprocess.DEVNULL))
            stack.callback(server.kill)
            pids.append(server.pid)

        def is_ready() -> bool:
            info = subprocess.run(["redis-cli", "-p", str(ports[0]), "INFO", "replication"], capture_output=True).stdout
            return b"role:master" in info and info.count(b"state=online") == count - 1

        campaign.wait_for(is_ready, "Redis did not start")
        yield ports[0], pids


def pipe(port: int, commands: Iterable[str]) -> None:
    run("redis-cli", "-p", port, *REDIS_TLS_FLAGS.get(port, []), "--pipe",
        stdin="".join(f"{it}\r\n" for it in commands).encode())


def redis_benchmark(port: int, *flags: object) -> dict[str, str]:
    """The columns of its result, such as rps and p99_latency_ms."""
    output = run("redis-benchmark", "-p", port, *REDIS_TLS_FLAGS.get(port, []), "--csv", *flags)
    return list(csv.DictReader(output.splitlines()))[-1]


def redis_load(port: int, pids: Sequence[int], command: str, depth: int, names: int, requests: int) -> Figure:
    before = cpu_seconds(pids)
    result = redis_benchmark(port, "-t", command, "-c", 50, "-P", depth, "-n", requests,
                             *(["-r", names] if names > 1 else []))
    settle(pids)
    return Figure(float(result["rps"]), 1e6 * (cpu_seconds(pids) - before) / requests)


def fill_records(port: int, count: int = steady_state.WRITE_RECORDS_MAX) -> None:
    """Overwrites a thousand keys, each time with a new idempotency key."""
    for done in range(0, count, 100_000):
        if done % 1_000_000 == 0:
            steady_state.progress(f"{done:,} of {count:,} idempotency records")
        keys = pipeline.keys(min(100_000, count - done))
        pipe(port, (f"SET filler:{at % 1000:09} xxx KEY {key}" for at, key in enumerate(keys)))


def against_redis(settings: Settings, node_count: int) -> Iterator[Row]:
    with running_pawl(settings, node_count) as pawl, running_redis(node_count) as redis:
        # Clients go to the primary of Redis, and so to pawl's leader.
        node = pawl.cluster.leader_of("key", 20)
        servers = [(node.resp[1], pids_of(pawl)), redis]

        def memory(title: str, idle_seconds: float) -> Row:
            time.sleep(idle_seconds)
            ours, theirs = (resident_mib(pids) for _, pids in servers)
            return Row(title, ours, theirs, "MiB")

        def compare(title: str, command: str, depth: int, names: int, per_second: int) -> Row:
            requests = int(per_second * settings.seconds)
            ours, theirs = (functools.partial(redis_load, *it, command, depth, names, requests) for it in servers)
            return alternate(settings, title + (", pipelined" if depth > 1 else ""), ours, theirs)

        def fill(command: str, numbers: range) -> None:
            for port, pids in servers:
                pipe(port, map(command.format, numbers))
                settle(pids)

        yield compare("`INCR` on one name", "incr", 16, 1, 400_000)
        for filled, count in zip([0, *settings.key_counts], settings.key_counts):
            fill("SET key:{:012} xxx", range(filled, count))
            fill("INCR counter:{:012}", range(filled, count))
            steady_state.fill_history(pawl.cluster,
                                      functools.partial(redis_load, *servers[0], "set", 16, count, 200_000))
            yield compare(f"`INCR` on {count:,} names", "incr", 16, count, 150_000)
            yield compare(f"`SET` on {count:,} keys", "set", 16, count, 100_000)
            yield memory(f"Memory of a busy node, {count:,} keys and as many counters", 0)
            yield memory("Memory of that node, once idle", steady_state.IDLE_SECONDS)
            yield compare(f"`SET` on {count:,} keys", "set", 1, count, 20_000)
            yield compare(f"`GET` on {count:,} keys", "get", 16, count, 300_000)
            yield compare(f"`GET` on {count:,} keys", "get", 1, count, 30_000)


def sixteen_groups(settings: Settings) -> Iterator[Row]:
    with running_pawl(settings, groups=16) as many, running_pawl(settings, groups=1) as one:
        def compare(title: str, measure: Callable[[etcd.Pawl], Figure]) -> Row:
            return alternate(settings, title, lambda: measure(many), lambda: measure(one))

        def redis_set(servers: etcd.Pawl, depth: int, per_second: int) -> Figure:
            return redis_load(servers.cluster.leader_of("key", 20).resp[1], pids_of(servers), "set", depth, 100_000,
                              int(per_second * settings.seconds))

        def store(servers: etcd.Pawl, workload: str, keys: int) -> list[object]:
            return [settings.programs / "store_load", "pawl-unary", workload, "--seconds", settings.seconds,
                    "--endpoints", servers.cluster.endpoints, "--keys", keys,
                    *["--prefix", "account-", "--across-groups", 16] * (workload != "put")]

        yield compare("Redis `SET`", lambda it: redis_set(it, 1, 20_000))
        yield compare("Redis `SET`, pipelined", lambda it: redis_set(it, 16, 100_000))
        for servers in many, one:
            run(*store(servers, "open-accounts", 10_000))
        for title, workload, keys in (("gRPC put", "put", 10_000), ("Transfer", "transfer", 10_000),
                                      ("Transfer among 10 hot accounts, in one request", "move", 10)):
            yield compare(title, lambda it: timed(settings, pids_of(it), *store(it, workload, keys)))


@contextlib.contextmanager
def go_program(name: str, go_path: pathlib.Path = GO_PATH) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="pawl-report-") as directory:
        run("env", "GO111MODULE=off", "GOFLAGS=", f"GOPATH={go_path.resolve()}",
            "go", "build", "-o", f"{directory}/{name}", *(ROOT / "bench/peers" / name).glob("*.go"))
        yield f"{directory}/{name}"


def etcd_api(settings: Settings) -> Iterator[Row]:
    with go_program("etcd_load") as program, running_pawl(settings) as pawl, etcd.running(None, 3) as peer:
        def command(servers: etcd.Servers, workload: str, *flags: object) -> list[object]:
            return [program, "-endpoints", ",".join(servers.addresses), "-workload", workload,
                    "-length", f"{settings.seconds}s", *flags]

        def pause(servers: etcd.Servers) -> Figure:
            leader = servers.leader()
            output = run(*command(servers, "pause", "-kill", servers.processes[leader].pid))
            servers.kill(leader)
            servers.start(leader)
            servers.wait_until_serving()
            return Figure(json.loads(output)["pause_ms"])

        def compare(title: str, measure: Callable[[etcd.Servers], Figure], unit: str = "/s") -> Row:
            return alternate(settings, title, lambda: measure(pawl), lambda: measure(peer), unit)

        if not settings.parts:
            steady_state.fill_etcd_space(lambda: run(*command(pawl, "overwrite", "-keys", 200_000)))
        # etcd is fastest on a small store.
        for title, workload in ("Put", "put"), ("Range", "range"), ("Compare-and-swap", "cas"):
            if settings.includes(workload):
                yield compare(title, lambda it: timed(settings, pids_of(it),
                                                      *command(it, workload, "-clients", settings.clients)))
        if settings.includes("pause"):
            yield compare("Write pause when the leader is killed", pause, "ms")
        for count in settings.key_counts:
            for servers in pawl, peer:
                run(*command(servers, "fill", "-keys", count))
                settle(pids_of(servers))
            yield compare(f"Listing {count:,} keys",
                          lambda it: Figure(1000 * json.loads(run(*command(it, "list", "-keys", count)))["seconds"]),
                          "ms")


def native_api(settings: Settings) -> Iterator[Row]:
    lock_client = (go_program("etcd_load", settings.go_path) if settings.includes("locks")
                   else contextlib.nullcontext(""))
    with lock_client as locks, running_pawl(settings) as pawl, etcd.running(None, 3) as peer:
        endpoints = {"etcd": ",".join(peer.addresses)}

        def command(system: str, workload: str, *flags: object) -> list[object]:
            return [*logged_in(pawl.cluster), settings.programs / "store_load", system, workload,
                    "--seconds", settings.seconds, "--endpoints", endpoints.get(system, pawl.cluster.endpoints), *flags]

        def load(system: str, workload: str, *flags: object) -> Figure:
            return timed(settings, pids_of(peer if system == "etcd" else pawl), *command(system, workload, *flags))

        def result(system: str, workload: str, *flags: object) -> Any:
            return json.loads(run(*command(system, workload, *flags)) or "null")

        if not settings.parts:
            # That fills the history too.
            fill_records(pawl.cluster.nodes[0].resp[1])
            settle(pids_of(pawl))
        key_count, watchers = scaled(10_000, settings.scale), scaled(1000, settings.scale)
        keys = ("--keys", key_count)
        accounts = ("--prefix", "account-", "--across-groups", len(pawl.cluster.group_leaders()))
        for system in "etcd", "pawl-exchange":
            result(system, "fill", *keys)
            result(system, "open-accounts", *keys, *accounts)

        def compare(title: str, system: str, *words: Any) -> Row:
            return alternate(settings, title, lambda: load(system, *words), lambda: load("etcd", *words))

        def watch(system: str) -> Figure:
            return Figure(result(system, "watch", "--clients", watchers, "--keys", 1)["p99_ms"])

        if settings.includes("keys"):
            for title, workload in ("Put", "put"), ("Get", "get"):
                yield compare(title, "pawl-unary", workload, *keys)
                yield compare(f"{title}, batched", "pawl-exchange", workload, *keys)
        if settings.includes("transfers"):
            for title, count in ("Transfer", key_count), ("Transfer among 10 hot accounts", 10):
                yield compare(title, "pawl-unary", "transfer", "--keys", count, *accounts)
        if settings.includes("watch"):
            yield alternate(settings, f"{watchers:,} watchers of one key, p99", lambda: watch("pawl-unary"),
                            lambda: watch("etcd"), "ms")
        if not settings.includes("locks"):
            return
        for title, mode, clients in (("Lock and unlock", "apart", settings.clients),
                                     (f"One lock, {settings.rivals} contenders", "one", settings.rivals),
                                     (f"Renewing {settings.leases:,} leases", "renew", settings.keepers)):
            # pawl logs the first renewal of each lease, so a short run would measure little else.
            seconds = settings.seconds * (4 if mode == "renew" else 1)
            flags = ["--clients", clients, "--seconds", seconds, *["--leases", settings.leases] * (mode == "renew")]
            yield alternate(settings, title,
                            lambda: timed(settings, pids_of(pawl), settings.programs / "pawl-load", "--json", "--locks",
                                          mode, "--endpoints", pawl.cluster.endpoints, *flags),
                            lambda: timed(settings, pids_of(peer), locks, "-workload", mode, "-clients", clients,
                                          "-endpoints", endpoints["etcd"], "-length", f"{seconds}s",
                                          "-leases", settings.leases))
