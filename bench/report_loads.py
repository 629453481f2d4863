"""The measurements of bench/report. Each section starts default servers and yields a row per load."""

import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from cluster import campaign, etcd, nodes

ROOT = pathlib.Path(__file__).resolve().parent.parent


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


@dataclasses.dataclass(frozen=True)
class Settings:
    programs: pathlib.Path
    seconds: float
    key_counts: Sequence[int]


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
    campaign.require(process.returncode == 0, f"{command[0]} failed: {text[-400:]}")
    result = json.loads(text[text.index("{"):])
    campaign.require(result["per_second"] > 0 and not result.get("errors"), f"{command[0]} failed: {text[-400:]}")
    first, *_, last = (it for it in samples if 0.1 <= (samples[-1][0] - it[0]) / settings.seconds <= 0.9)
    settle(pids)
    return Figure(result["per_second"], 1e6 * (last[1] - first[1]) / (last[0] - first[0]) / result["per_second"])


def pids_of(servers: etcd.Servers) -> list[int]:
    return [it.pid for it in servers.processes.values()]


@contextlib.contextmanager
def running_pawl(settings: Settings) -> Iterator[etcd.Pawl]:
    with etcd.running(settings.programs, 3) as servers:
        assert isinstance(servers, etcd.Pawl)
        campaign.wait_for(lambda: len(set(servers.cluster.group_leaders())) == 3, "the leaders did not spread")
        yield servers


@contextlib.contextmanager
def running_redis() -> Iterator[tuple[int, list[int]]]:
    [port] = nodes.free_ports(1)
    with tempfile.TemporaryDirectory(prefix="pawl-report-") as directory:
        server = nodes.start(["redis-server", "--port", str(port), "--bind", nodes.LOOPBACK, "--save", "", "--dir",
                              directory, "--appendonly", "yes", "--appendfsync", "always"], stdout=subprocess.DEVNULL)
        try:
            ping = ["redis-cli", "-p", str(port), "PING"]
            campaign.wait_for(lambda: b"PONG" in subprocess.run(ping, capture_output=True).stdout, "no Redis")
            yield port, [server.pid]
        finally:
            server.kill()
            server.wait()


def redis_load(port: int, pids: Sequence[int], command: str, pipeline: int, names: int, requests: int) -> Figure:
    before = cpu_seconds(pids)
    output = run("redis-benchmark", "-p", port, "-t", command, "-c", 50, "-P", pipeline, "-n", requests, "--csv",
                 *(["-r", names] if names > 1 else []))
    settle(pids)
    per_second = float(output.splitlines()[-1].split(",")[1].strip('"'))
    return Figure(per_second, 1e6 * (cpu_seconds(pids) - before) / requests)


def against_redis(settings: Settings) -> Iterator[Row]:
    with running_pawl(settings) as pawl, running_redis() as redis:
        servers = [(pawl.cluster.nodes[0].resp[1], pids_of(pawl)), redis]

        def compare(title: str, command: str, pipeline: int, names: int, per_second: int) -> Row:
            requests = int(per_second * settings.seconds)
            ours, theirs = (redis_load(port, pids, command, pipeline, names, requests) for port, pids in servers)
            return Row(title + (", pipelined" if pipeline > 1 else ""), ours, theirs)

        def fill(command: str, numbers: range) -> None:
            for port, pids in servers:
                run("redis-cli", "-p", port, "--pipe", stdin="".join(command.format(it) for it in numbers).encode())
                settle(pids)

        yield compare("`INCR` on one name", "incr", 16, 1, 400_000)
        yield compare("`INCR` on one name", "incr", 1, 1, 30_000)
        for filled, count in zip([0, *settings.key_counts], settings.key_counts):
            fill("SET key:{:012} xxx\r\n", range(filled, count))
            fill("INCR counter:{:012}\r\n", range(filled, count))
            ours, theirs = (resident_mib(pids) for _, pids in servers)
            yield Row(f"Memory of a node, {count:,} keys and as many counters", ours, theirs, "MiB")
            yield compare(f"`INCR` on {count:,} names", "incr", 16, count, 150_000)
            yield compare(f"`SET` on {count:,} keys", "set", 16, count, 100_000)
            yield compare(f"`SET` on {count:,} keys", "set", 1, count, 20_000)
            yield compare(f"`GET` on {count:,} keys", "get", 16, count, 300_000)


@contextlib.contextmanager
def go_program(name: str) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="pawl-report-") as directory:
        run("env", "GO111MODULE=off", "GOFLAGS=", "GOPATH=/usr/share/gocode",
            "go", "build", "-o", f"{directory}/{name}", ROOT / "bench/peers" / name / "main.go")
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

        yield Row("Write pause when the leader is killed", pause(pawl), pause(peer), "ms")
        for count in settings.key_counts:
            for servers in pawl, peer:
                run(*command(servers, "fill", "-keys", count))
                settle(pids_of(servers))
            for title, workload in ("Put", "put"), ("Range", "range"), ("Compare-and-swap", "cas"):
                ours, theirs = (timed(settings, pids_of(it), *command(it, workload)) for it in (pawl, peer))
                yield Row(f"{title}, {count:,} keys stored", ours, theirs)
            ours, theirs = (Figure(1000 * json.loads(run(*command(it, "list", "-keys", count)))["seconds"])
                            for it in (pawl, peer))
            yield Row(f"Listing {count:,} keys", ours, theirs, "ms")


def native_api(settings: Settings) -> Iterator[Row]:
    with go_program("etcd_locks") as locks, running_pawl(settings) as pawl, etcd.running(None, 3) as peer:
        endpoints = {"etcd": ",".join(peer.addresses)}

        def command(system: str, workload: str, *flags: object) -> list[object]:
            return [settings.programs / "store_load", system, workload, "--seconds", settings.seconds,
                    "--endpoints", endpoints.get(system, pawl.cluster.endpoints), *flags]

        def load(system: str, workload: str, *flags: object) -> Figure:
            return timed(settings, pids_of(peer if system == "etcd" else pawl), *command(system, workload, *flags))

        def result(system: str, workload: str, *flags: object) -> Any:
            return json.loads(run(*command(system, workload, *flags)) or "null")

        keys = ("--keys", 10_000)
        accounts = ("--prefix", "account-", "--across-groups", len(pawl.cluster.group_leaders()))
        for system in "etcd", "pawl-exchange":
            result(system, "fill", *keys)
            result(system, "open-accounts", *keys, *accounts)
        for title, workload in ("Put", "put"), ("Get", "get"):
            theirs = load("etcd", workload, *keys)
            yield Row(title, load("pawl-unary", workload, *keys), theirs)
            yield Row(f"{title}, batched", load("pawl-exchange", workload, *keys), theirs)
        for title, count in ("Transfer across groups", 10_000), ("Transfer among 10 hot accounts", 10):
            ours, theirs = (load(it, "transfer", "--keys", count, *accounts) for it in ("pawl-unary", "etcd"))
            yield Row(title, ours, theirs)
        ours, theirs = (Figure(result(it, "watch", "--clients", 1000, "--keys", 1)["p99_ms"])
                        for it in ("pawl-unary", "etcd"))
        yield Row("1,000 watchers of one key, p99", ours, theirs, "ms")
        for title, mode, etcd_mode, clients in (("Lock and unlock", "apart", "apart", 64),
                                                ("One lock, 100 contenders", "one", "one", 100),
                                                ("Renewing 10,000 leases", "renew", "stream", 16)):
            flags = ["--clients", clients, "--seconds", settings.seconds, *["--leases", 10_000] * (mode == "renew")]
            ours = timed(settings, pids_of(pawl), settings.programs / "pawl-load", "--json", "--locks", mode,
                         "--endpoints", pawl.cluster.endpoints, *flags)
            theirs = timed(settings, pids_of(peer), locks, "--locks", etcd_mode,
                           "--endpoints", endpoints["etcd"], *flags)
            yield Row(title, ours, theirs)


SECTIONS: dict[str, tuple[str, Callable[[Settings], Iterator[Row]]]] = {
    "redis": ("Redis", against_redis),
    "etcd": ("etcd", etcd_api),
    "grpc": ("etcd", native_api),
}
