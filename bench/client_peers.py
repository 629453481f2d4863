"""The peers of bench/client_calls: the usual clients of etcd, Redis or ZooKeeper, and their servers."""

import contextlib
import os
import pathlib
import shutil
from collections.abc import Collection, Iterator, Sequence

import drivers
from client_kinds import Fields, Subject, cpu_seconds_of_process, filled
from client_tools import Etcdctl, EtcdGateway
from cluster import campaign, etcd, nodes
from report_loads import ROOT, go_program, run, running_redis
from report_store import JARS, running_zookeeper

SOURCES, BUILT = ROOT / "bench/peers/drivers", ROOT / "build/bench-peers"
PATIENCE_MS = 600_000
CURATOR_JARS = ("curator-client", "curator-framework", "curator-recipes", "guava",
                "jackson-annotations", "jackson-core", "jackson-databind")
# Those of tests/clients/java/driver.
JAVA_FLAGS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")


class Library:
    """A library behind a driver."""

    def __init__(self, name: str, driver: drivers.Driver, endpoints: Sequence[str],
                 lacks: Collection[str] = ()) -> None:
        self.name, self.lacks = name, lacks
        self.client = drivers.Client(driver, endpoints, patience_ms=PATIENCE_MS)

    def supports(self, op: str) -> bool:
        return op not in self.lacks

    def perform(self, op: str, count: int, fields: Fields) -> Fields:
        return dict(self.client(op, repeat=count, **fields))

    def cpu_seconds(self) -> float:
        return cpu_seconds_of_process(self.client.driver.process.pid)


def require_installed(path: str) -> None:
    campaign.require(os.path.exists(path), f"{path} is missing: run `ci/install bench`")


def is_stale(product: pathlib.Path, source: pathlib.Path) -> bool:
    BUILT.mkdir(parents=True, exist_ok=True)
    return not product.exists() or product.stat().st_mtime < source.stat().st_mtime


def hiredis_command() -> list[object]:
    require_installed("/usr/include/hiredis")
    program, source = BUILT / "hiredis_driver", SOURCES / "hiredis_driver.cc"
    if is_stale(program, source):
        run("clang++-19", "-std=c++23", "-O2", "-o", program, source, "-lhiredis")
    return [program]


def curator_command() -> list[object]:
    jars = [*JARS, *(f"/usr/share/java/{it}.jar" for it in CURATOR_JARS)]
    for jar in jars:
        require_installed(jar)
    classes, source = ":".join([*jars, str(BUILT)]), SOURCES / "CuratorDriver.java"
    if is_stale(BUILT / "CuratorDriver.class", source):
        run("javac", "-cp", classes, "-d", BUILT, source)
    return ["java", *JAVA_FLAGS, "-cp", classes, "CuratorDriver"]


def node_command() -> list[object]:
    campaign.require(shutil.which("npm"), "npm is missing: run `ci/install bench`")
    if is_stale(BUILT / "node_modules/.package-lock.json", SOURCES / "package-lock.json"):
        for name in "package.json", "package-lock.json":
            shutil.copy(SOURCES / name, BUILT)
        run("npm", "ci", "--prefix", BUILT, "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts")
    return ["env", f"NODE_PATH={BUILT}/node_modules", "node", SOURCES / "etcd3_driver.cjs"]


def python_command() -> list[object]:
    require_installed("/usr/lib/python3/dist-packages/etcd3")
    return ["/usr/bin/python3", "-B", SOURCES / "etcd3_driver.py"]


@contextlib.contextmanager
def running(client: str) -> Iterator[Subject | None]:
    """The peer of a pawl client, on a new server that has the keys. None if there is no peer."""
    with contextlib.ExitStack() as cleanup:
        def library(name: str, command: list[object], endpoint: str, lacks: Collection[str]) -> Subject:
            driver = cleanup.enter_context(contextlib.closing(drivers.Driver(name, None, command=command)))
            return Library(name, driver, [endpoint], lacks)

        def etcd_gateway() -> EtcdGateway:
            server = cleanup.enter_context(etcd.running(None, 1))
            gateway = EtcdGateway(server.addresses[0], server.processes[0].pid)
            return filled(cleanup.enter_context(contextlib.closing(gateway)))

        def etcd_library(name: str, command: list[object]) -> Subject:
            return library(name, command, etcd_gateway().address, lacks={"script"})

        match client.partition("-")[0]:
            case "cpp":
                port, _ = cleanup.enter_context(running_redis(1))
                yield filled(library("hiredis", hiredis_command(), f"{nodes.LOOPBACK}:{port}", lacks={"watch"}))
            case "java":
                first, *_ = cleanup.enter_context(running_zookeeper()).split(",")
                yield filled(library("Curator", curator_command(), first, lacks={"script", "watch"}))
            case "go":
                require_installed("/usr/share/gocode/src/go.etcd.io/etcd")
                yield etcd_library("etcd's clientv3", [cleanup.enter_context(go_program("etcd_driver"))])
            case "python":
                yield etcd_library("python-etcd3", python_command())
            case "typescript":
                yield etcd_library("npm's etcd3", node_command())
            case "rest":
                yield etcd_gateway()
            case "cli":
                yield Etcdctl("etcdctl", etcd_gateway().address)
            case _:
                yield None
