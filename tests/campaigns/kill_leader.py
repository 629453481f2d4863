#!/usr/bin/env python3
"""Three real nodes hand out numbers while their leader is killed, again and again; then everything is judged.

Each round: SIGKILL to the leader, wait until the others hand out numbers again, start the killed one with the same
command line, wait until it serves. Meanwhile two pawl-loads ask for numbers and record histories: half of the clients
with an idempotency key in every call, half without any. pawl-check judges both, the one without keys while it is
written, and a history that is bad becomes a page to look at. The numbers are counted once more here: none lost, none
repeated, none missing.

Exit: 0 all is well, 1 a promise is broken or the cluster did not recover, 64 wrong usage.
"""

import argparse
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import issued as numbers_of  # noqa: E402
from cluster import nodes, probe  # noqa: E402
from cluster.load import Load  # noqa: E402

PROBE_SEQUENCE = "kill-probe"
FIRST_LEADER_WITHIN_S = 30
SERVED_AGAIN_WITHIN_S = 30
RESTARTED_WITHIN_S = 30
PROGRAMS = ("pawld", "pawl", "pawl-load", "pawl-check")


class Arguments(argparse.ArgumentParser):
    def error(self, message):
        self.print_usage(sys.stderr)
        self.exit(64, f"kill-leader: {message}\n")


def arguments():
    parser = Arguments(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5, help="how often the leader is killed (5)")
    parser.add_argument("--clients", type=int, default=16, help="concurrent clients (16)")
    parser.add_argument("--nodes", type=int, default=3, help="nodes of the cluster (3)")
    parser.add_argument("--groups", type=int, help="Raft groups of the cluster (pawld's default)")
    parser.add_argument("--interval", type=float, default=2.5, help="seconds between two kills, at least (2.5)")
    parser.add_argument("--secure", action="store_true", help="use TLS and access control")
    parser.add_argument("--storage", choices=("rocksdb", "sqlite"), help="back end of the nodes (pawld's default)")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="directory of the programs")
    parser.add_argument("--pawld", type=pathlib.Path, help="pawld to use instead of the one in --bin, such as a sanitizer build")
    parser.add_argument("--folder", type=pathlib.Path, help="keep data, logs and histories here (by default in /tmp, and only after a failure)")
    chosen = parser.parse_args()
    if chosen.rounds < 1 or chosen.clients < 2 or chosen.nodes < 3 or chosen.interval <= 0:
        parser.error("at least 1 round, 2 clients, 3 nodes, and an interval above 0")
    return chosen


def program(chosen, name):
    path = chosen.pawld if name == "pawld" and chosen.pawld else chosen.bin / name
    if not path.is_file():
        raise nodes.ClusterError(f"{path} is not there: build it (cmake --preset release; cmake --build --preset release)")
    return path


def kill_round(cluster, round_number, round_count, probed, sequence):
    """One kill of the leader of `sequence`, one recovery, one line. Adds the numbers that the probe got to `probed`.

    Returns the seconds until the first number, and until the killed node was back.
    """
    cluster.check_alive()
    leader = cluster.leader_of(sequence, SERVED_AGAIN_WITHIN_S)
    survivors = [node for node in cluster.nodes if node is not leader]
    leader.kill()
    served_s, got = probe.first_number(survivors, f"{sequence}/{PROBE_SEQUENCE}", SERVED_AGAIN_WITHIN_S)
    if served_s is None:
        raise nodes.ClusterError(
            f"round {round_number}: leader {leader.id} was killed, and nobody was served within"
            f" {SERVED_AGAIN_WITHIN_S} s\n{cluster.log_tails()}"
        )
    probed.extend((sequence, number) for number in got)
    leader.start()
    restarted_s = probe.wait_until_serving(leader, RESTARTED_WITHIN_S)
    if restarted_s is None:
        raise nodes.ClusterError(
            f"round {round_number}: node {leader.id} does not serve {RESTARTED_WITHIN_S} s after its restart\n"
            f"{leader.log_tail()}"
        )
    print(
        f"  round {round_number}/{round_count}: leader {leader.id} killed, first number after {served_s * 1000:.0f} ms,"
        f" back {restarted_s * 1000:.0f} ms after its restart",
        flush=True,
    )
    return served_s, restarted_s


def kill_rounds(chosen, cluster, loads):
    """All rounds, no closer than the interval. Returns the numbers that the probe got, and what kill_round() says of each round."""
    probed, recoveries = [], []
    began = time.monotonic()
    for i in range(chosen.rounds):
        time.sleep(max(0.0, began + i * chosen.interval - time.monotonic()))
        for load in loads:
            load.check_going(i + 1)
        recoveries.append(kill_round(cluster, i + 1, chosen.rounds, probed, loads[i % len(loads)].sequence))
    return probed, recoveries


def count_numbers(cluster, load):
    """Counts what was handed out. Returns (what the history says, sentences of what is wrong)."""
    with open(load.history, encoding="utf-8") as lines:
        issued = numbers_of.read_history(lines)
    leader = cluster.leader(SERVED_AGAIN_WITHIN_S)
    last_issued = int(probe.ask_once(leader.resp, "GET", load.sequence))
    wrong = numbers_of.faults(issued, first=1, last_issued=last_issued)
    if issued.acknowledged_ops < 100:
        wrong.append(f"hardly anything was asked for: {issued.acknowledged_ops} operations acknowledged, at least 100 needed")
    return issued, [f"{load.sequence}: {sentence}" for sentence in wrong]


def judge(chosen, cluster, loads, probed, recoveries):
    """The verdict's lines, and whether all is well."""
    counts, wrong, verdicts = [], [], []
    for load in loads:
        issued, faults = count_numbers(cluster, load)
        counts.append(issued)
        wrong += faults
        verdicts.append(load.judge.conclude())
    if len(set(probed)) != len(probed):
        wrong.append(f"{PROBE_SEQUENCE}: repeated: the probe between the rounds got {sorted(probed)}")
    unclean = cluster.stop()
    if unclean:
        wrong.append(f"shutdown: nodes {unclean} did not end with status 0 after SIGTERM\n{cluster.log_tails()}")
    served, restarted = zip(*recoveries)
    lines = [
        f"kill-leader: {chosen.rounds} rounds, {chosen.clients} clients,"
        f" {sum(each.acknowledged_ops for each in counts)} operations and {sum(each.numbers() for each in counts)} numbers"
        f" acknowledged, {sum(each.unknown_ops for each in counts)} operations of unknown outcome,"
        f" longest pause {max(each.longest_pause_ns for each in counts) / 1e6:.0f} ms",
        f"  first number after a kill: p50 {statistics.median(served) * 1000:.0f} ms, max {max(served) * 1000:.0f} ms",
        f"  a killed node is back after its restart: {restarted[0] * 1000:.0f} ms in the first round,"
        f" {restarted[-1] * 1000:.0f} ms in the last, max {max(restarted) * 1000:.0f} ms",
        "  numbers: " + ("none lost, none repeated, none missing" if not wrong else "BROKEN"),
        *(f"    {sentence}" for sentence in wrong),
        *(f"  {line}" for _, said in verdicts for line in said),
    ]
    return lines, not wrong and all(is_linearizable for is_linearizable, _ in verdicts)


def run(chosen, folder):
    for name in PROGRAMS:
        program(chosen, name)
    cluster = nodes.Cluster(program(chosen, "pawld"), program(chosen, "pawl"), folder, chosen.nodes, chosen.groups)
    cluster.use_storage(chosen.storage)
    keyed_count = chosen.clients // 2
    loads = [
        Load(program(chosen, "pawl-load"), program(chosen, "pawl-check"), cluster, keys, clients)
        for keys, clients in (("on", keyed_count), ("off", chosen.clients - keyed_count))
    ]
    try:
        if chosen.secure:
            cluster.start_secured()
        else:
            cluster.start()
        leader = cluster.leader(FIRST_LEADER_WITHIN_S)
        print(f"kill-leader: {chosen.nodes} nodes, leader {leader.id}, directory {folder}", flush=True)
        seconds = int(chosen.rounds * chosen.interval) + 3
        for load in loads:
            load.start(seconds)
        time.sleep(1.0)
        probed, recoveries = kill_rounds(chosen, cluster, loads)
        for load in loads:
            load.wait(seconds + 120)
        return judge(chosen, cluster, loads, probed, recoveries)
    finally:
        for load in loads:
            load.stop()
        cluster.kill()


def main():
    chosen = arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    folder = chosen.folder or pathlib.Path(tempfile.mkdtemp(prefix="pawl-kill-leader-"))
    if (folder / "node-1").exists():
        print(f"kill-leader: {folder} holds another run's nodes; give a fresh --folder", file=sys.stderr)
        return 64
    folder.mkdir(parents=True, exist_ok=True)
    try:
        lines, is_well = run(chosen, folder)
    except (nodes.ClusterError, ValueError, OSError, subprocess.TimeoutExpired, probe.RespError) as error:
        lines, is_well = [f"kill-leader: FAILED: {error}"], False
    if chosen.folder or not is_well:
        lines.append(f"  histories: {folder}/history-*.edn, report: {folder}/report.txt, logs: {folder}/node-*.log")
    (folder / "report.txt").write_text("\n".join(lines) + "\n")
    print("\n".join(lines), flush=True)
    if is_well and not chosen.folder:
        shutil.rmtree(folder)
    return 0 if is_well else 1


if __name__ == "__main__":
    sys.exit(main())
