"""The suite's side of the driver protocol, which README.md describes."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import signal
import subprocess
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
from cluster import nodes  # noqa: E402

LANGUAGES = ("python", "python-asyncio", "typescript", "cpp", "dotnet", "dotnet-grpc", "go", "java", "cli")
REST_LANGUAGES = ("dotnet", "go", "java")
# The deadline of calls that must succeed.
TIMEOUT_MS = 60_000
BUILD_TIMEOUT_S = 600
# gRPC would log each of the handshakes that are meant to fail.
ENVIRONMENT = {"GRPC_VERBOSITY": "NONE", **os.environ}


def wait_for(condition, otherwise, interval=0.05):
    deadline = time.monotonic() + TIMEOUT_MS / 1000
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(otherwise)
        time.sleep(interval)


def add_arguments(parser, languages=LANGUAGES):
    parser.add_argument("languages", nargs="+", choices=languages)
    parser.add_argument("--bin", type=pathlib.Path, default=HERE.parents[1] / "build/release/bin",
                        help="directory of the programs")
    parser.add_argument("--ports", type=int, nargs=2, metavar=("FIRST", "END"),
                        default=(nodes.PORTS.start, nodes.PORTS.stop), help="range of ports to listen on")


def make_cluster(options, directory, count, cleanup):
    """Nodes with a REST port, not yet started."""
    nodes.PORTS = range(*options.ports)
    directory.mkdir()
    cluster = nodes.Cluster(options.bin / "pawld", options.bin / "pawl", directory, count).shard()
    cleanup.callback(cluster.kill)
    for node in cluster.nodes:
        node.serve_rest()
    return cluster


def wait_until_healthy(cluster):
    for command in "health", "scan":
        wait_for(lambda: cluster.ask(command).returncode == 0, f"`pawl {command}` kept failing")


def command_of(language, programs):
    if language == "cpp":
        return [os.environ.get("PAWL_CPP_DRIVER", programs / "pawl-client-driver")]
    directory, *variants = language.split("-")
    return [HERE / directory / "driver", programs.resolve(), *(f"--{it}" for it in variants)]


class CallError(Exception):
    """An error that a library reported."""

    def __init__(self, request, error):
        super().__init__(f"{request} failed: {error}")
        self.code, self.certainty, self.key = error["code"], error.get("certainty"), error.get("idempotency_key")


class Call(concurrent.futures.Future):
    """A request, with the events that have arrived for it."""

    def __init__(self, request):
        super().__init__()
        self.request = request
        self.events = []

    def result(self, timeout=None):
        timeout = timeout or max(TIMEOUT_MS, self.request.get("timeout_ms", 0)) / 1000 + 10
        if not concurrent.futures.wait([self], timeout).done:
            raise AssertionError(f"no response to {self.request}")
        return super().result()


class Driver:
    """One driver process, by default that of the language's library. Any thread may use it."""

    def __init__(self, language, programs, variables=None, wrapper=(), command=None):
        self.language, self.programs = language, programs
        self.log = []
        self.ids = itertools.count(1)
        self.calls = {}
        self.writing = threading.Lock()
        self.process = subprocess.Popen([*wrapper, *(command or command_of(language, programs))], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, encoding="utf-8", start_new_session=True,
                                        env=ENVIRONMENT | (variables or {}))
        threading.Thread(target=self.read_responses, daemon=True).start()

    def read_responses(self):
        try:
            for line in self.process.stdout:
                message = json.loads(line)
                if "log" in message:
                    self.log.append(message["log"])
                    continue
                call = self.calls[message["id"]]
                if "event" in message:
                    call.events.append(message["event"])
                elif "error" in message:
                    call.set_exception(CallError(call.request, message["error"]))
                else:
                    call.set_result(message["ok"])
        finally:
            for call in list(self.calls.values()):
                if not call.done():
                    call.set_exception(AssertionError(f"the {self.language} driver stopped responding"))

    def send(self, request):
        call = Call({"id": next(self.ids), **request})
        self.calls[call.request["id"]] = call
        with self.writing:
            print(json.dumps(call.request), file=self.process.stdin, flush=True)
        return call

    def endpoints(self, cluster):
        return [node.rest if self.language in REST_LANGUAGES else node.grpc for node in cluster.nodes]

    def close(self):
        if self.process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


def start_drivers(options, cluster, cleanup):
    """One after the other, because two drivers may build in the same directory."""
    drivers = []
    for language in dict.fromkeys(options.languages):
        driver = cleanup.enter_context(contextlib.closing(Driver(language, options.bin)))
        Client(driver, driver.endpoints(cluster)).close()
        drivers.append(driver)
    return drivers


class Client:
    """One instance of a library's client. Calling it performs an operation and returns the result."""

    def __init__(self, driver, endpoints, ordered=True, patience_ms=TIMEOUT_MS, **options):
        self.patience_ms = patience_ms
        self.driver, self.name = driver, f"client-{next(driver.ids)}"
        self.connect_call = self.start("connect", endpoints=endpoints, ordered=ordered, timeout_ms=None, **options)
        self.connect_call.result(BUILD_TIMEOUT_S)

    def start(self, op, **fields):
        request = {"op": op, "client": self.name, "timeout_ms": self.patience_ms, **fields}
        self.last_call = call = self.driver.send({name: it for name, it in request.items() if it is not None})
        return call

    def __call__(self, op, **fields):
        return self.start(op, **fields).result()

    def number(self, op, **fields):
        return int(self(op, **fields)["value"])

    def transfer(self, source, target, **fields):
        return self.start("transfer", **{"from": source, "to": target}, **fields)

    def watch(self, prefix, after):
        return self.start("watch", prefix=prefix, after=str(after), timeout_ms=None)

    def lock(self, name, lease_ms=5 * TIMEOUT_MS, wait_ms=None, **fields):
        """By default the lease outlasts every deadline, so that its expiry cannot hide a lock that was left behind."""
        wait_ms = self.patience_ms if wait_ms is None else wait_ms
        handle = f"lock-{next(self.driver.ids)}"
        return self.start("lock", name=name, handle=handle, lease_ms=lease_ms, wait_ms=wait_ms, **fields)

    def unlock(self, lock):
        return self("unlock", handle=lock.request["handle"])

    def cancel(self, call):
        self("cancel", target=call.request["id"])

    def close(self):
        self("close")
