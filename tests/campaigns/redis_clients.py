#!/usr/bin/env python3
"""What applications with the usual client libraries see while nodes are killed, as a table (docs/reference/redis-clients.md).

Each application is a process with one task that takes numbers by INCR, all with the library's own defaults: plain at one
node that does not lead, cluster and sentinel at all three. Each round kills the leader under all of them, and then, under
new ones, the follower that the plain ones use; a killed node stays away for some seconds. After that the whole is done once
more for the cluster mode with nodes that answer MOVED. A pipeline and a MULTI come before and after.

No number may come twice, and none may be missing but where a call had no answer: there the first attempt, or one that the
library made by itself, may have taken one. Those are counted as skipped.

Clients in cluster and sentinel mode are to be served at most 150 ms after the servers are, which a prober without a library
finds out beside them, and to show the application no error but MOVED. What they repeat by themselves is no error.
Whose doing a miss is shows beside it: the same applications see the master of a Redis Cluster die, and that of Redis's Sentinels.

The libraries come from Debian (ci/install clients) and, into a temporary folder, from npm. All takes four minutes.

Exit: 0 all is well, 1 a client did not go on as its mode promises, or late, or with errors, 2 something failed, 64 wrong usage.
"""

import argparse
import binascii
import collections
import dataclasses
import functools
import itertools
import operator
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import client_libraries, nodes, probe, redis_peers  # noqa: E402

CONNECTED_WITHIN_S = 20
SERVED_AGAIN_WITHIN_S = 20
ENDS_WITHIN_S = 20
LATE_MS_MAX = 150
SLOTS = 16384


class Arguments(argparse.ArgumentParser):
    def error(self, message):
        self.print_usage(sys.stderr)
        self.exit(64, f"clients: {message}\n")


def arguments():
    parser = Arguments(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=2, help="how often the leader and a follower are killed (2)")
    parser.add_argument("--away", type=float, default=8.0, help="seconds until a killed node is started again (8)")
    parser.add_argument("--only", choices=client_libraries.NAMES, help="this library alone")
    parser.add_argument("--groups", type=int, default=16, help="of the cluster; the names lie in group 0, whose leader dies (16)")
    parser.add_argument("--redis-py", type=pathlib.Path, metavar="FOLDER", help="a redis-py beside Debian's: pip install -t FOLDER redis")
    parser.add_argument("--mended", action="store_true", help="with the options that take away a library's own pauses")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="folder of the programs")
    parser.add_argument("--folder", type=pathlib.Path, help="where what the applications said stays, and the nodes' logs")
    chosen = parser.parse_args()
    if chosen.rounds < 1 or chosen.groups < 1 or chosen.away <= 0:
        parser.error("at least 1 round and 1 group, and more than 0 seconds away")
    return chosen


# -- an application, and what it said --


@dataclasses.dataclass
class Call:
    """One call of the application: when it began and ended (ms), the numbers it got, or its error."""

    what: str
    began: float
    ended: float
    numbers: list
    error: str


def read_call(line):
    what, began, ended, *said = line.split(maxsplit=3)
    said = said[0].strip() if said else ""
    is_error = said.startswith("!")
    numbers = [] if is_error else [int(word) for word in said.split()]
    return Call(what, float(began), float(ended), numbers, said[2:] if is_error else "")


def in_first_group(name, groups):
    """The name under a tag whose slot is of group 0: a Sentinel's master leads that one."""
    tag = next(it for it in itertools.count() if binascii.crc_hqx(b"%d" % it, 0) % SLOTS * groups // SLOTS == 0)
    return f"{{{tag}}}{name}"


class Application:
    counter = itertools.count(1)

    def __init__(self, chosen, library, mode, addresses, folder):
        self.library, self.mode = library, mode
        name = f"{library.name}-{mode}-{next(self.counter)}"
        self.said_path = folder / f"{name}.txt"
        self.complained_path = folder / f"{name}.errors"
        with open(self.said_path, "wb") as said, open(self.complained_path, "wb") as complained:
            self.process = subprocess.Popen(
                [*library.command, library.name, mode, in_first_group(name, chosen.groups),
                 ",".join(f"{host}:{port}" for host, port in addresses)],
                stdin=subprocess.PIPE, stdout=said, stderr=complained,
                env={**os.environ, "NODE_PATH": str(folder / "libraries/node_modules"), "MENDED": "1" * chosen.mended})

    def calls(self, newest=0):
        """All calls, or the `newest` ones."""
        lines = self.said_path.read_text().splitlines(keepends=True)
        return [read_call(line) for line in lines[-newest:] if line.endswith("\n")]

    def has_number_since(self, moment):
        return any(call.what == "incr" and call.numbers and call.began >= moment for call in self.calls(newest=20))

    def is_running(self):
        return self.process.poll() is None

    def end(self):
        """Lets it take its last numbers."""
        self.process.stdin.close()
        try:
            self.process.wait(ENDS_WITHIN_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def complaint(self):
        """The end of what it wrote to its standard error: the cause, and not what followed from it."""
        lines = self.complained_path.read_text(errors="replace").strip().splitlines()
        return lines[-1].rsplit(": ", 1)[-1] if lines else "it said nothing"


def now_ms():
    return time.time() * 1000


def wait_for_numbers(applications, moment, deadline_s):
    """Until each application that runs has got a number in a call that began since `moment`."""
    give_up = time.monotonic() + deadline_s
    waiting = applications
    while waiting and time.monotonic() < give_up:
        waiting = [each for each in waiting if each.is_running() and not each.has_number_since(moment)]
        time.sleep(0.05)


# -- what that means --


@dataclasses.dataclass
class Sight:
    """What one application saw of one kill."""

    pause_ms: float = 0
    # How long after the servers it was served again.
    late_ms: float = 0
    errors: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    skipped: int = 0
    # Why it did not go on as its mode promises, or nothing.
    stuck: str = ""
    # Numbers that came twice or are missing without a reason.
    faults: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Kill:
    """When the signal was sent, when the process was gone, when the others served again, and when it was started again (ms)."""

    began: float
    ended: float = 0
    served: float = 0
    restarted: float = 0


def see_numbers(sight, calls, kill):
    """Looks at every number: each larger than the last, and none missing but where a call had no answer."""
    last, had_error = 0, False
    for call in calls:
        if call.error:
            had_error = True
            continue
        # A pipeline's order is the library's: go-redis sends its commands to any nodes as long as it has no map of them.
        for number in sorted(call.numbers):
            missing = number - last - 1
            if missing < 0:
                sight.faults.append(f"{number} came after {last}")
            elif missing > 0 and (had_error or call.began <= kill.ended and call.ended >= kill.began):
                sight.skipped += missing
            elif missing > 0:
                sight.faults.append(f"{missing} missing before {number}, and every call was answered")
            last, had_error = number, False


def kind_of(error):
    """The code of an answer that is an error, or of the system's; else the library's own words."""
    code = re.search(r"\b([A-Z]{6,}|MOVED)\b", error)
    # Without addresses and what libraries quote.
    return code[0] if code else re.sub(r"( to)? \S+:\d+| `.*", "", error)


def why_stuck(application, calls, kill, waits_for_node):
    """Why an application did not go on as its mode promises, or nothing."""
    answered = [call for call in calls if call.numbers]
    if not answered:
        return f"no number at all: {application.complaint()}"
    if not any(call.began > kill.restarted for call in answered):
        return f"no number any more: {application.complaint()}"
    if not waits_for_node and not any(kill.ended < call.began and call.ended < kill.restarted for call in answered):
        return "no number until the killed node was back"
    failed = [call for call in calls if call.error and call.what != "incr"]
    return f"{failed[0].what}: {failed[0].error}" if failed else ""


def see(application, kill, waits_for_node):
    calls = application.calls()
    sight = Sight(stuck=why_stuck(application, calls, kill, waits_for_node))
    see_numbers(sight, calls, kill)
    answered = [call.ended for call in calls if call.numbers]
    pauses = [later - earlier for earlier, later in itertools.pairwise(answered) if later > kill.began]
    sight.pause_ms = max(pauses, default=0)
    # The call that was under way may have had its answer from the node that died.
    again = next((call.ended for call in calls if call.numbers and call.began > kill.ended), kill.served)
    sight.late_ms = max(0, again - kill.served)
    sight.errors.update(kind_of(call.error) for call in calls if call.error)
    return sight


# -- the rounds --


def when_served(cluster, others, name):
    began = now_ms()
    if isinstance(cluster, redis_peers.Peer):
        cluster.wait_until_served(others, name)
        return now_ms()
    took_s, _ = probe.first_number(others, name, SERVED_AGAIN_WITHIN_S)
    if took_s is None:
        raise nodes.ClusterError(f"nobody serves after a node was killed\n{cluster.log_tails()}")
    return began + took_s * 1000


def kill_under(chosen, cluster, clients, folder, kills_leader):
    """New applications, one kill, and what each of them saw: {(library, mode): Sight}."""
    leader = cluster.leader(SERVED_AGAIN_WITHIN_S)
    follower = next(node for node in cluster.nodes if node is not leader)
    victim = leader if kills_leader else follower
    everywhere = [node.resp for node in cluster.nodes]
    applications = [
        Application(chosen, library, mode, [follower.resp] if mode == "plain" else everywhere, folder)
        for library, mode in clients
    ]
    try:
        wait_for_numbers(applications, 0, CONNECTED_WITHIN_S)
        if slow := [each for each in applications if each.is_running() and not each.calls(newest=1)]:
            raise nodes.ClusterError(f"{slow[0].library.name} has not begun within {CONNECTED_WITHIN_S} s: is the machine busy?")
        time.sleep(0.5)
        kill = Kill(began=now_ms())
        victim.kill()
        kill.ended = now_ms()
        others = [node for node in cluster.nodes if node is not victim]
        kill.served = when_served(cluster, others, in_first_group("prober", chosen.groups))
        time.sleep(chosen.away)
        kill.restarted = now_ms()
        victim.start()
        if probe.wait_until_serving(victim, SERVED_AGAIN_WITHIN_S) is None:
            raise nodes.ClusterError(f"node {victim.id} does not serve after its restart\n{victim.log_tail()}")
        wait_for_numbers(applications, now_ms(), SERVED_AGAIN_WITHIN_S)
        for application in applications:
            application.end()
    finally:
        for application in applications:
            if application.is_running():
                application.process.kill()
    return {
        (application.library, application.mode): see(
            application, kill, waits_for_node=application.mode == "plain" and not kills_leader)
        for application in applications
    }


def pawl(chosen, flags, folder):
    cluster = nodes.Cluster(chosen.bin / "pawld", chosen.bin / "pawl", folder, 3, chosen.groups)
    for node in cluster.nodes:
        node.command += flags
    return cluster


def rounds(chosen, clients, folder, make_cluster, victims):
    """All kills on a cluster of its own: {(library, mode): {"leader": [Sight], "follower": [Sight]}}."""
    folder.mkdir()
    (folder / "libraries").symlink_to(folder.parent / "libraries")
    cluster = make_cluster(folder)
    seen = collections.defaultdict(lambda: {"leader": [], "follower": []})
    try:
        cluster.start()
        for victim in victims if clients else ():
            for client, sight in kill_under(chosen, cluster, clients, folder, victim == "leader").items():
                seen[client][victim].append(sight)
    finally:
        cluster.kill()
    return seen


# -- the table --


def told(sights):
    """A cell: the longest pause, how late it ended, and the errors of each kind; each the most of one kill."""
    for sight in sights:
        if sight.stuck:
            return sight.stuck
    errors = functools.reduce(operator.or_, (sight.errors for sight in sights))
    kinds = ", ".join(f"{count:,} × {kind}" for kind, count in errors.most_common())
    pause_ms, late_ms = max(sight.pause_ms for sight in sights), max(sight.late_ms for sight in sights)
    return f"{pause_ms:,.0f} ms, {late_ms:,.0f} late; {kinds or 'no errors'}"


def misses(mode, sights):
    """What a client of this mode should not have shown."""
    if any(sight.stuck for sight in sights):
        return ["stuck"]
    if mode == "plain":
        return []
    is_late = any(sight.late_ms > LATE_MS_MAX for sight in sights)
    has_errors = any(kind != "MOVED" for sight in sights for kind in sight.errors)
    return ["late"] * is_late + ["errors"] * has_errors


def told_of_redis(mode, sights):
    if not sights:
        return "|"
    twice = ["numbers twice"] * any("came after" in fault for sight in sights for fault in sight.faults)
    return f"{told(sights)} | {', '.join(misses(mode, sights) + twice)}"


def report(clients, seen, at_redis):
    """Prints the table and what is wrong; returns the exit code."""
    print("| library | mode | the leader dies | a follower dies | skipped | misses | Redis's master dies | its misses |")
    print("|---" * 8 + "|")
    faults, has_misses = [], False
    for library, mode in clients:
        sights = seen[library, mode]
        both = sights["leader"] + sights["follower"]
        print(f"| {library.name} {library.version} | {mode} | {told(sights['leader'])} | {told(sights['follower'])} |"
              f" {sum(sight.skipped for sight in both)} | {', '.join(misses(mode, both))} |"
              f" {told_of_redis(mode, at_redis[library, mode]['leader'])} |")
        has_misses = has_misses or bool(misses(mode, both))
        faults += [f"{library.name} {mode}: {fault}" for sight in both for fault in sight.faults]
    for fault in faults:
        print(f"WRONG: {fault}")
    return 2 if faults else 1 if has_misses else 0


def run(chosen, folder):
    if not (chosen.bin / "pawld").is_file():
        raise nodes.ClusterError(f"no pawld in {chosen.bin}: build it (cmake --preset release; cmake --build --preset release)")
    (folder / "libraries").mkdir()
    others = [client_libraries.other_redis_py(chosen.redis_py)] if chosen.redis_py else []
    libraries = [each for each in client_libraries.install(folder / "libraries") + others if chosen.only in (None, each.name)]
    clients = [(library, mode) for library in libraries for mode in library.modes]
    follow, ask_sentinels = ([client for client in clients if client[1] == mode] for mode in ("cluster", "sentinel"))
    victims = ("leader", "follower") * chosen.rounds
    seen = rounds(chosen, clients, folder / "proxy", functools.partial(pawl, chosen, []), victims)
    moved = rounds(chosen, follow, folder / "moved", functools.partial(pawl, chosen, ["--resp-mode", "cluster"]), victims)
    for (library, _), sights in moved.items():
        seen[library, "cluster, MOVED"] = sights
    at_redis = rounds(chosen, follow, folder / "redis-cluster", redis_peers.Cluster, ["leader"])
    at_redis.update(rounds(chosen, ask_sentinels, folder / "redis-sentinels", redis_peers.Sentinels, ["leader"]))
    return report(clients + [(library, "cluster, MOVED") for library, _ in follow], seen, at_redis)


def main():
    chosen = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    folder = (chosen.folder or pathlib.Path(tempfile.mkdtemp(prefix="pawl-clients-"))).resolve()
    folder.mkdir(parents=True, exist_ok=True)
    code = 2
    try:
        code = run(chosen, folder)
    except (nodes.ClusterError, OSError, subprocess.SubprocessError) as error:
        print(f"clients: FAILED: {error}", file=sys.stderr)
    if code == 0 and not chosen.folder:
        shutil.rmtree(folder)
    else:
        print(f"what the applications said, and the nodes' logs: {folder}", file=sys.stderr)
    return code


if __name__ == "__main__":
    sys.exit(main())
