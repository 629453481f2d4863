#!/usr/bin/env python3
"""Processes take turns at a lock and number things under it, and whoever holds it is stopped until its lease is over.

Each round: SIGSTOP to a holder in the middle of its work, every third time SIGKILL, and to the cluster's leader SIGKILL or SIGSTOP, in turns. When
another one has a number the first goes on, and does not know that it is late; or a new process takes its place. Each number depends on
the lock (GUARD). A write is *late* if it began when somebody had had the lock under a larger token. In the end:

  - late writes were tried, by every holder that was stopped, and all were refused; --unguarded shows that this can fail;
  - tokens strictly increase from holding to holding, in the order of time and in that of the numbers;
  - nobody had the lock before the one before had given it back or its lease was over;
  - pawl-check says so of the lock's history, the writes included (fencing-lock), and of the numbers that each came once, in the order
    of real time, but for one that a dying holder may take along (sequencer).

Exit: 0 all is well, 1 one of these does not hold (histories and logs are kept, unless --unguarded), 64 wrong usage.
"""

import argparse
import collections
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
KILLED_EVERY = 3  # rounds: a holder is killed, not stopped
sys.dont_write_bytecode = True

from cluster import holder, holdings, nodes, probe, verdict  # noqa: E402

# `last_line` is what the holder had said when it met its fate.
Round = collections.namedtuple("Round", "last_line holder_fate leader_fate")


class Arguments(argparse.ArgumentParser):
    def error(self, message):
        self.print_usage(sys.stderr)
        self.exit(64, f"late-holders: {message}\n")


def arguments():
    parser = Arguments(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5, help="how often a holder and the leader are stopped or killed (5)")
    parser.add_argument("--holders", type=int, default=4, help="processes that want the lock (4)")
    parser.add_argument("--unguarded", action="store_true", help="numbers do not depend on the lock: this must end badly")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="folder of the programs")
    chosen = parser.parse_args()
    if chosen.rounds < 1 or chosen.holders < 2:
        parser.error("at least 1 round and 2 holders")
    return chosen


class Holders:
    """The processes, by the names under which they hold the lock."""

    def __init__(self, cluster, count, mode):
        self.cluster = cluster
        self.addresses = ",".join(f"{host}:{port}" for host, port in (node.resp for node in cluster.nodes))
        self.mode = mode
        self.files, self.processes, self.lines, self.offsets = {}, {}, {}, {}
        for _ in range(count):
            self.start()

    def start(self):
        name = f"holder-{len(self.files) + 1}"
        self.files[name], self.lines[name], self.offsets[name] = self.cluster.folder / name, [], 0
        self.files[name].touch()
        self.processes[name] = subprocess.Popen(
            [sys.executable, holder.__file__, self.files[name], name, self.addresses, self.mode], stdin=subprocess.PIPE)

    def said(self, name):
        """Its whole lines."""
        with self.files[name].open("rb") as file:
            file.seek(self.offsets[name])
            whole = file.read().split(b"\n")[:-1]
        self.offsets[name] += sum(len(text) + 1 for text in whole)
        self.lines[name] += [holder.read_line(text.decode()) for text in whole]
        return self.lines[name]

    def newest(self):
        """(line, name) of the largest number so far, or (None, None)."""
        last = [(next((line for line in reversed(self.said(name)) if line.kind == "numbered"), None), name) for name in self.files]
        return max((each for each in last if each[0]), key=lambda each: each[0].number, default=(None, None))

    def successor(self, token, since):
        """The same, if it is under a larger token and was asked for after `since`; else None."""
        line, name = self.newest()
        return (line, name) if line.token > token and line.began > since else None

    def will_ask_again(self, token, name):
        """One request may be under way already, so it takes two that are left."""
        last = self.said(name)[-1]
        return last.kind == "numbered" and last.token == token and last.left >= 2

    def has_asked_again(self, token, name, since):
        return any(line.token == token and line.began > since for line in self.said(name))

    def stop_one_at_work(self):
        """(token, name), or None. Much of the time the lock is with one who is done with it, and who would never be late."""
        line, name = self.newest()
        if name not in self.processes or not self.will_ask_again(line.token, name):
            return None
        process = self.processes[name]
        process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        if self.will_ask_again(line.token, name):
            return line.token, name
        process.send_signal(signal.SIGCONT)
        return None

    def wait_until(self, what, attempt):
        give_up = time.monotonic() + 30
        while not (result := attempt()):
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise nodes.ClusterError(f"{name} ended by itself with status {process.returncode}")
            if time.monotonic() > give_up:
                raise nodes.ClusterError(f"30 s have passed, and it is not so that {what}\n{self.cluster.log_tails()}")
            time.sleep(0.002)
        return result

    def end(self):
        for process in self.processes.values():
            process.send_signal(signal.SIGCONT)
            process.stdin.close()
        for name, process in self.processes.items():
            if process.wait(60) != 0:
                raise nodes.ClusterError(f"{name} ended with status {process.returncode}")

    def kill_one(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.communicate()

    def kill(self):
        for process in self.processes.values():
            process.kill()


def play_round(cluster, holders, number):
    token, late = holders.wait_until("a holder is at work", holders.stop_one_at_work)
    played = Round(holders.said(late)[-1], "stopped" if number % KILLED_EVERY else "killed", "killed" if number % 2 else "stopped")
    if played.holder_fate == "killed":
        holders.kill_one(late)
    cluster.check_alive()
    leader = cluster.leader_of(holder.LOCK.partition("/")[0], 30)
    if played.leader_fate == "killed":
        leader.kill()
    else:
        leader.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, leader.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
    # What is asked for from now on is answered by another leader.
    gone_at = time.monotonic_ns()
    line, following = holders.wait_until("the next holder has a number", lambda: holders.successor(token, gone_at))
    time.sleep(random.uniform(0, 0.2))
    if played.holder_fate == "killed":
        holders.start()
    else:
        holders.processes[late].send_signal(signal.SIGCONT)
    if played.leader_fate == "killed":
        leader.start()
        probe.wait_until_serving(leader, 30)
    else:
        leader.process.send_signal(signal.SIGCONT)
    print(f"  round {number}: {late} was {played.holder_fate} under token {token}, leader {leader.id} {played.leader_fate},"
          f" {following} went on under {line.token}", flush=True)
    if played.holder_fate == "stopped":
        holders.wait_until("the late holder has asked again", lambda: holders.has_asked_again(token, late, gone_at))
    return played


def judge(chosen, held, last, rounds, folder):
    """Sentences of what is wrong."""
    wrong = holdings.faults(held)
    stopped = {each.last_line.token for each in rounds if each.holder_fate == "stopped"}
    if untold := stopped - {line.token for line in holdings.late_writes(held) if line.kind == "fenced"}:
        wrong.append(f"late, and not told so: the holders under the tokens {sorted(untold)}")
    with (folder / "lock.edn").open("w", encoding="utf-8") as file:
        holdings.write_lock_history(held, file)
    with (folder / "numbers.edn").open("w", encoding="utf-8") as file:
        holdings.write_number_history(held, last, [each.last_line for each in rounds if each.holder_fate == "killed"], file)
    for history, model, otherwise in (("lock.edn", "fencing-lock", "the lock did what none may"),
                                      ("numbers.edn", "sequencer", "numbers are lost, repeated or out of order")):
        is_linearizable, lines = verdict.Judge(chosen.bin / "pawl-check", folder / history, model).conclude()
        print("\n".join(lines), flush=True)
        if not is_linearizable:
            wrong.append(otherwise)
    return wrong


def what_happened(held, rounds):
    of_leaders = collections.Counter(each.leader_fate for each in rounds)
    of_holders = collections.Counter(each.holder_fate for each in rounds)
    late = holdings.late_writes(held)
    released = sum(each.lines[-1].kind == "released" for each in held)
    return (f"{len(rounds)} rounds; leaders: {of_leaders['killed']} killed, {of_leaders['stopped']} stopped;"
            f" holders: {of_holders['killed']} killed, {of_holders['stopped']} stopped\n"
            f"  {len(holdings.numbered(held))} numbers in {len(held)} holdings, of which {released} were given back\n"
            f"  {sum(line.kind == 'fenced' for line in late)} of {len(late)} late writes refused, under {len({line.token for line in late})} tokens")


def run(chosen, folder):
    cluster = nodes.Cluster(chosen.bin / "pawld", chosen.bin / "pawl", folder, 3)
    holders = None
    try:
        cluster.start()
        cluster.leader(30)
        holders = Holders(cluster, chosen.holders, "unguarded" if chosen.unguarded else "guarded")
        rounds = [play_round(cluster, holders, number) for number in range(1, chosen.rounds + 1)]
        holders.end()
        held = holdings.holdings_in(holders.said(name) for name in holders.files)
        last = int(probe.ask_once(cluster.leader(30).resp, "GET", holder.SEQUENCE))
        wrong = judge(chosen, held, last, rounds, folder)
        print(f"late-holders: {what_happened(held, rounds)}")
        for sentence in wrong or ["every number once, tokens strictly increase, and the lock was never held twice"]:
            print(f"  {'WRONG: ' if wrong else ''}{sentence}")
        return not wrong
    finally:
        if holders:
            holders.kill()
        cluster.kill()


def main():
    chosen = arguments()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="pawl-late-holders-"))
    try:
        is_well = run(chosen, folder)
    except (nodes.ClusterError, OSError, subprocess.TimeoutExpired, probe.RespError) as error:
        print(f"late-holders: FAILED: {error}")
        is_well = False
    if is_well or chosen.unguarded:
        shutil.rmtree(folder)
    else:
        print(f"late-holders: everything is left in {folder}")
    return 0 if is_well else 1


if __name__ == "__main__":
    sys.exit(main())
