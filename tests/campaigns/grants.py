#!/usr/bin/env python3
"""Takes and gives back as many locks as asked for, while leaders are killed and stopped, and looks at every token.

Two clients want 1,000 of 6,000 locks at a time, each call under a key that it repeats until there is an answer. In the end no
token was given twice on one lock, and pawl-check says of the history of each lock whether it is one that a fencing lock can have.

Exit: 0 all is well, 1 a token of a lock came twice or a lock did what none may, 64 wrong usage.
"""

import argparse
import collections
import multiprocessing
import pathlib
import queue
import random
import shutil
import signal
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import nodes, verdict  # noqa: E402
from cluster.pipeline import Client, key  # noqa: E402

LOCKS, AT_ONCE, LEASE_MS = 6_000, 1_000, 60_000

# Times are in nanoseconds of the machine's monotonic clock, which all clients share.
Grant = collections.namedtuple("Grant", "lock token asked_at had_at given_back_from given_back_at is_given_back")


def take_and_give_back(number, addresses, wanted, told):
    client, chance, grants = Client(number, addresses), random.Random(number), []
    while len(grants) < wanted:
        names = chance.sample(range(LOCKS), AT_ONCE)
        asked_at = time.monotonic_ns()
        answers = client.ask([f"LOCK.ACQUIRE lock-{name} {LEASE_MS} KEY {key()}" for name in names])
        had_at = time.monotonic_ns()
        held = [(name, int(answer[1:])) for name, answer in zip(names, answers) if answer.startswith(":")]
        given_back_from = time.monotonic_ns()
        answers = client.ask([f"LOCK.RELEASE lock-{name} {token} KEY {key()}" for name, token in held])
        given_back_at = time.monotonic_ns()
        grants += [Grant(name, token, asked_at, had_at, given_back_from, given_back_at, answer == "+OK")
                   for (name, token), answer in zip(held, answers)]
    told.put(grants)


def disturb(cluster, number):
    leader = cluster.leader(20)
    if number % 2 == 0:
        leader.kill()
        time.sleep(0.5)
        leader.start()
    else:
        leader.process.send_signal(signal.SIGSTOP)
        time.sleep(1)
        leader.process.send_signal(signal.SIGCONT)


def write_history(grants, file):
    """As Jepsen writes it; each grant is a process of its own. A lease that ran out ended at a time that nobody saw."""
    for process, grant in enumerate(grants):
        ended = "ok" if grant.is_given_back else "info"
        for at, kind, function, token in (
            (grant.asked_at, "invoke", "acquire", "nil"),
            (grant.had_at, "ok", "acquire", grant.token),
            (grant.given_back_from, "invoke", "release", grant.token),
            (grant.given_back_at, ended, "release", grant.token),
        ):
            file.write(f"{{:type :{kind}, :f :{function}, :process {process}, :time {at}, :value [{grant.lock} {token}]}}\n")


def judge(grants, pawl_check, folder):
    """Whether all is well, and lines that say so or why not."""
    tokens = collections.Counter((grant.lock, grant.token) for grant in grants)
    twice = sum(count > 1 for count in tokens.values())
    history = folder / "locks.edn"
    with history.open("w") as file:
        write_history(grants, file)
    is_well, lines = verdict.Judge(pawl_check, history, "fencing-lock", ("--tuples", "yes", "--order", "time")).conclude()
    return is_well and not twice, [f"{twice or 'no'} tokens were given twice on one lock", *lines]


def run(chosen, folder):
    cluster = nodes.Cluster(chosen.bin / "pawld", chosen.bin / "pawl", folder, 3)
    clients = []
    try:
        cluster.start()
        cluster.leader(20)
        told, began = multiprocessing.Queue(), time.monotonic()
        addresses = [node.resp for node in cluster.nodes]
        clients = [multiprocessing.Process(target=take_and_give_back, args=(number, addresses, chosen.grants // 2, told))
                   for number in range(2)]
        for client in clients:
            client.start()
        grants, disturbed = [], 0
        while len(grants) < chosen.grants // 2 * 2:
            try:
                grants += told.get(timeout=3)
            except queue.Empty:
                if not grants:
                    disturb(cluster, disturbed)
                    disturbed += 1
        print(f"grants: {len(grants)} in {time.monotonic() - began:.0f} s, {(disturbed + 1) // 2} leaders killed and {disturbed // 2} stopped")
        is_well, lines = judge(grants, chosen.bin / "pawl-check", folder)
        print("\n".join(lines))
        return is_well
    finally:
        for client in clients:
            client.kill()
        cluster.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--grants", type=int, default=100_000, help="how many (100000)")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="folder of the programs")
    try:
        chosen = parser.parse_args()
    except SystemExit as end:
        return 64 if end.code else 0
    folder = pathlib.Path(tempfile.mkdtemp(prefix="pawl-grants-"))
    try:
        if run(chosen, folder):
            shutil.rmtree(folder)
            return 0
    except (nodes.ClusterError, OSError) as error:
        print(f"grants: FAILED: {error}")
    print(f"grants: everything is left in {folder}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
