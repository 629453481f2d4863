#!/usr/bin/env python3
"""Every call by which a real node changes its data folder goes wrong once: the process is killed there, the disk fails
(EIO), it is full (ENOSPC), or it takes half of the bytes.

A node alone, so that nobody makes up for what it loses, goes through each phase undisturbed: that lists its calls,
RocksDB's among them (tests/real/failing_calls.cc). Then once more for each call and fault. It must go on, or end with an
exit code of the disk's and say why; and the next start must serve, with every number that was acknowledged. A story whose
fault never struck has failed. What a power cut takes from the cache is tests/campaigns/power_cut.py's matter. One more phase is that of a
member that puts its damaged folder aside.

Exit: 0 all held, 1 something did not, 64 wrong usage.
"""

import collections
import errno
import functools
import os
import pathlib
import re
import signal
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import campaign, nodes, probe  # noqa: E402

ENDS_OF_THE_DISK = (73, 74)
# So many files of rows are merged into one (real/disk/store_options.cc).
TABLES_THAT_MERGE = 8


class Ended(Exception):
    """The process is gone."""


class Life:
    """One process on the folder `home`/node-1, of which numbers up to `last` were acknowledged."""

    def __init__(self, programs, home, last, fault="", members=1):
        self.node = nodes.Cluster(programs / "pawld", programs / "pawl", home, members).nodes[0]
        self.node.log_path = home / "log"
        self.last = last
        self.fault = fault
        self.list = home / "calls"
        self.list.write_text("")
        self.node.start(env={**os.environ, "LD_PRELOAD": str(programs / "failing_calls.so"), "PAWL_CALLS_FAULT": fault,
                             "PAWL_CALLS_FOLDER": str(self.node.data), "PAWL_CALLS_LIST": str(self.list)})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.node.kill()

    def calls(self):
        return self.list.read_text().splitlines()

    def tables(self):
        return len(list((self.node.data / "rows").glob("*.sst")))

    def tables_listed(self):
        """A file of rows counts only once the database's list names it."""
        syncs = [call for call in self.calls() if call.startswith("fdatasync /rows/")]
        return list(zip(syncs, syncs[1:])).count(("fdatasync /rows/#.sst", "fdatasync /rows/MANIFEST-#"))

    def until(self, comes_true, otherwise):
        def look():
            if not self.node.is_running():
                raise Ended()
            try:
                return comes_true()
            except (OSError, probe.RespError):
                return False
        campaign.wait_for(look, otherwise)

    def count_on(self):
        """A call is repeated under its key, by the next life, too; so each number must be the next one."""
        def gets_number():
            number = probe.ask_once(self.node.resp, "SEQ.NEXT", "a", "CREATE", "KEY", f"call-{self.last}")
            campaign.require(number == self.last + 1, f"it hands out {number} after {self.last}")
            return True
        self.until(gets_number, "it does not serve")
        self.last += 1

    def is_struck(self):
        return any(call[0] == "!" for call in self.calls())

    def count_to_the_end(self):
        """Two writes of the log may become one, and then the last one that was listed would not come."""
        for _ in range(4 if self.fault else 1):
            self.count_on()

    def fill_log(self):
        """Entries of somewhat more than 8 MiB in all: a segment ends, and the rows are flushed."""
        def takes_a_megabyte():
            with probe.Connection(self.node.resp, 5) as connection:
                connection.ask("MULTI")
                for _ in range(20):
                    connection.ask("DEL", *["n" * 1000] * 50)
                return connection.ask("EXEC") == [0] * 20
        for _ in range(9):
            self.until(takes_a_megabyte, "it takes no large entry")
        self.count_on()


def first_start(life):
    for _ in range(3):
        life.count_on()
    life.count_to_the_end()


def compaction(life):
    """The log goes on in a segment that is used again and drops its beginning; the database merges its files."""
    life.fill_log()
    # A merge that found no room is tried again later.
    life.until(lambda: life.tables() == 1 or life.is_struck(), "its rows are not merged")
    life.count_to_the_end()


def restart_and_stop(life):
    life.count_to_the_end()
    life.node.process.terminate()
    life.node.process.wait(campaign.PATIENCE_S)


def make_used_folder(programs, home):
    """That of a node which was killed shortly before a merge. Returns the last number."""
    home.mkdir()
    with Life(programs, home, 0) as life:
        for count in range(1, TABLES_THAT_MERGE):
            life.fill_log()
            life.until(lambda: life.tables_listed() == count, "its rows are not flushed")
        life.count_on()
    # Otherwise the node would refuse to start on each copy of this folder.
    (life.node.data / "marks").unlink()
    return life.last


def fate_of(status):
    return "goes on" if status is None else "is killed" if status < 0 else f"ends with {status}"


def live_through(programs, phase, used, home, fault):
    """Returns the calls that were made, and what became of it. `used`: the folder to begin with and its last number, or None."""
    if used:
        campaign.copy_folder(used[0], home / "node-1")
    with Life(programs, home, used[1] if used else 0, fault) as life:
        try:
            phase(life)
            life.until(lambda: not fault or life.is_struck(), "the fault does not strike")
        except Ended:
            pass
        status = life.node.process.poll()
    calls = life.calls()
    if fault:
        campaign.require(life.is_struck(), "the fault never struck")
    allowed = (-signal.SIGKILL,) if fault.startswith("kill") else ENDS_OF_THE_DISK if fault else ()
    campaign.require(status in (None, 0, *allowed), f"it ends with status {status}:\n{life.node.log_tail(3)}")
    if status in ENDS_OF_THE_DISK:
        said = life.node.log_tail(3)
        campaign.require(any(os.strerror(it) in said for it in (errno.EIO, errno.ENOSPC)), f"it ends and does not say why:\n{said}")
        campaign.require("damaged" not in said, f"it calls sound files damaged, and would be wiped:\n{said}")
    with Life(programs, home, life.last) as again:
        try:
            again.count_on()
            again.count_on()
        except Ended:
            raise nodes.ClusterError(f"the next start fails:\n{again.node.log_tail(3)}") from None
    return calls, fate_of(status)


def make_damaged_folder(programs, home):
    """That of a member of three."""
    home.mkdir()
    cluster = nodes.Cluster(programs / "pawld", programs / "pawl", home, 3)
    try:
        cluster.start()
        campaign.wait_for(lambda: "cluster bootstrap complete" in cluster.nodes[0].log_tail(100), "the cluster does not begin")
    finally:
        cluster.kill()
    with open(cluster.nodes[0].data / "log/000001.segment", "r+b") as segment:
        segment.seek(4096 + 40)
        segment.write(b"rot")
    # Else each copy of it would know that it is one.
    (cluster.nodes[0].data / "marks").unlink()
    return cluster.nodes[0].data


def heal_through(programs, damaged, home, fault):
    """Whatever interrupts it, all that was there lies aside at last, and the empty log is another incarnation's."""
    data = home / "node-1"
    campaign.copy_folder(damaged, data)

    def start(fault):
        with Life(programs, home, 0, fault, members=3) as life:
            try:
                life.until(lambda: "knows a previous data directory" in life.node.log_tail(), "it does not ask to be taken in")
                life.until(lambda: not fault or life.is_struck(), "the fault does not strike")
            except Ended:
                campaign.require(life.is_struck(), f"it ends by itself:\n{life.node.log_tail(3)}")
            status = life.node.process.poll()
        campaign.require(status in (None, -signal.SIGKILL, *ENDS_OF_THE_DISK), f"it ends with status {status}")
        life.node.log_path.unlink()
        return life.calls(), fate_of(status)

    def incarnation(folder):
        return re.search(r"self {[^}]*}", (folder / "members").read_text()).group()

    first = start(fault)
    start("")
    for file in (*damaged.glob("log/*.segment"), *damaged.glob("rows/*")):
        kept = data / "damaged" / file.relative_to(damaged)
        campaign.require(kept.is_file() and kept.read_bytes() == file.read_bytes(), f"{file.name} was not kept")
    campaign.require(incarnation(data / "damaged") == incarnation(damaged) != incarnation(data), "it goes by its old name")
    return first


def list_calls(home, tell):
    with tempfile.TemporaryDirectory(dir=home) as folder:
        return collections.Counter(tell(pathlib.Path(folder), "")[0])


def stories(programs, home):
    """{name: what tells it in a folder}"""
    campaign.require((programs / "failing_calls.so").is_file(), f"{programs} lacks failing_calls.so: build the tests")
    used = (home / "used/node-1", make_used_folder(programs, home / "used"))
    phases = {phase.__name__: functools.partial(live_through, programs, phase, begin)
              for phase, begin in ((first_start, None), (compaction, used), (restart_and_stop, used))}
    phases["healing"] = functools.partial(heal_through, programs, make_damaged_folder(programs, home / "damaged"))
    found = {}
    for name, tell in phases.items():
        calls = list_calls(home, tell) & list_calls(home, tell)
        for call, count in sorted(calls.items()):
            for how in ("kill", "eio", "enospc") + (("short",) if "write " in call else ()):
                for fault in (f"{how} {number} {call}" for number in range(1, count + 1)):
                    found[f"{name}: {fault}"] = lambda folder, tell=tell, fault=fault: tell(folder, fault)[1]
    return found


if __name__ == "__main__":
    sys.exit(campaign.main("failing-calls", __doc__, stories))
