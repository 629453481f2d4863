"""Runs one campaign of the simulator within a budget of CPU time, and watches its output for a verdict."""

import contextlib
import dataclasses
import enum
import os
import pathlib
import select
import signal
import subprocess
import tempfile
from typing import Callable

from bugs_install import Installation
from bugs_manifest import BenchmarkError

POLL_SECONDS = 0.25
MEMORY_DIRECTORY = "/dev/shm"
PLENTY_BYTES = 4 << 30


class End(enum.StrEnum):
    FOUND = "found"
    PASSED = "passed"
    OTHER_VIOLATION = "other violation"
    UNKNOWN = "unknown"
    OUT_OF_TIME = "out of time"


ENDS_BY_STATUS = {0: End.PASSED, 1: End.OTHER_VIOLATION, 2: End.UNKNOWN}


@dataclasses.dataclass(frozen=True)
class Outcome:
    end: End
    cpu_seconds: float
    # If the end is FOUND, the last of these is the one that was sought.
    violations: list[str]


def process_tree(pid: int) -> dict[int, float]:
    """Returns the CPU seconds of a process and of each descendant. Each includes those of its reaped children."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return {}
    tree = {pid: sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")}
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):
                for child in pathlib.Path(f"/proc/{pid}/task/{thread}/children").read_text().split():
                    tree |= process_tree(int(child))
    return tree


def watch(process: subprocess.Popen[bytes], is_sought: Callable[[str], bool], budget: float,
          log: pathlib.Path) -> Outcome:
    assert process.stdout
    violations: list[str] = []
    spent, unfinished_line = 0.0, b""
    with log.open("wb", buffering=0) as sink:
        while True:
            is_readable = bool(select.select([process.stdout], [], [], POLL_SECONDS)[0])
            data = os.read(process.stdout.fileno(), 1 << 16) if is_readable else b""
            sink.write(data)
            # A sample misses a process that is reaped meanwhile, so the sum can fall.
            spent = max(spent, sum(process_tree(process.pid).values()))
            if spent > budget:
                return Outcome(End.OUT_OF_TIME, budget, violations)
            *lines, unfinished_line = (unfinished_line + data).split(b"\n")
            for line in lines:
                if line.startswith(b"VIOLATION "):
                    violations.append(line.decode(errors="replace"))
                    if is_sought(violations[-1]):
                        return Outcome(End.FOUND, spent, violations)
            if is_readable and not data:
                break
    if process.wait() not in ENDS_BY_STATUS:
        output = log.read_text(errors="replace")[-3000:]
        raise BenchmarkError(f"the simulator exited with status {process.returncode}:\n{output}")
    return Outcome(ENDS_BY_STATUS[process.returncode], spent, violations)


def scratch_parent() -> str | None:
    """Prefers memory for the simulated disks, as the simulator does when it chooses."""
    if "TMPDIR" in os.environ or not os.access(MEMORY_DIRECTORY, os.W_OK):
        return None
    volume = os.statvfs(MEMORY_DIRECTORY)
    is_usable = volume.f_bavail * volume.f_frsize >= PLENTY_BYTES and not volume.f_flag & os.ST_NOEXEC
    return MEMORY_DIRECTORY if is_usable else None


def run_campaign(simulator: pathlib.Path, arguments: list[str], installation: Installation,
                 is_sought: Callable[[str], bool], budget: float, log: pathlib.Path) -> Outcome:
    """Every campaign begins with an empty cache of prepared disks, so that none gains from an earlier one."""
    log.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="pawl-bugs-", dir=scratch_parent()) as scratch:
        command = [str(simulator), "run", *arguments, "--jobs", "1", "--out", f"{scratch}/evidence"]
        environment = {**installation.environment, "TMPDIR": scratch, "PAWL_SIM_CACHE": f"{scratch}/cache"}
        with subprocess.Popen(command, cwd=installation.directory, env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                return watch(process, is_sought, budget, log)
            finally:
                # After SIGTERM the simulator would spend seconds more on its run and its summary.
                if process.returncode is None:
                    for pid in process_tree(process.pid):
                        with contextlib.suppress(ProcessLookupError):
                            os.kill(pid, signal.SIGKILL)
