#!/usr/bin/env python3
"""One client or one clock is wrong, on three real nodes, and nobody else notices.

A bystander takes a number under a key of each kind after every step, and in the end repeats all of them: none is refused, and
each repetition gets its first answer. Twice a second it also asks by `pawl`, and in the end by `pawl lock` and `pawl-load`, which make
their own keys. The room for keys is the smallest that pawld takes.

  client-ahead      a client 55 s ahead, then more keyed calls of right clients than are remembered, then all nodes start again
  leader-ahead      the leader's clock is an hour ahead for half a second, while the room for keys is full
  leader-behind     the leader's clock is 61 s behind, and stays so
  one-free-form     a free-form key is the oldest of all when the room fills
  fills-free-form   a client takes all the room for free-form keys on its own root
  floods-timed      a client makes more calls under timed keys than are remembered, on its own root: it alone is forgotten
  floods-ahead      a client 55 s ahead takes all the room for timed keys, on 2,000 roots: it alone is refused, and right
                    clients on 5,000 other roots are served and remembered
  long-line         10,000 wait for one lock: a hand-over takes at most 3 times as long as in a line of 10; over a leader's death
                    they have it in the order of asking

Not part of ci/test. With --jobs 1 nothing else takes the processor from floods-ahead and long-line, which depend on time.
The wrong clocks are those of tests/real/wrong_clock.cc.
"""

import itertools
import json
import os
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True

from cluster import campaign, probe  # noqa: E402
from cluster.campaign import require  # noqa: E402
from cluster.pipeline import Client, key, keys  # noqa: E402

ROOM, AT_ONCE, WAITERS = 1_000_000, 5_000, 10_000
FLOODED_ROOTS, AHEAD_S = 2_000, 55
# A key that is less far ahead is not refused for it.
NEAR_S = 7.5
DOOR, BEHIND_DOOR = "door/lock", "door/numbers"
SHORT_LINE, TURNS_AT_ONCE, PAIRS, TIMES_SHORT_MAX = 10, 500, 15, 3


def client_of(cluster):
    return Client(cluster.nodes.index(cluster.leader(60)), [node.resp for node in cluster.nodes])


class Bystander:
    def __init__(self, programs, cluster):
        self.programs, self.endpoints = programs, cluster.endpoints
        self.client, self.told = client_of(cluster), {}
        self.pawl_calls, self.pawl_due = 0, 0

    def asks(self):
        for its_key in (key(), f"order-{len(self.told)}"):
            command = f"SEQ.NEXT bystander KEY {its_key}"
            self.told[command] = self.client.ask([command])[0]
            require(self.told[command] == f":{len(self.told)}", f"call {len(self.told)} of the bystander was told {self.told[command]}")
        if time.monotonic() >= self.pawl_due:
            self.asks_by_pawl()

    def run(self, program, *words):
        done = subprocess.run([self.programs / program, "--endpoints", self.endpoints, *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
        require(done.returncode == 0, f"{program} {' '.join(words)} ended with status {done.returncode}: {done.stderr}{done.stdout}")
        return done.stdout

    def asks_by_pawl(self):
        said = self.run("pawl", "next-sequence", "by-pawl")
        self.pawl_calls, self.pawl_due = self.pawl_calls + 1, time.monotonic() + 0.5
        require(said.split()[-1] == str(self.pawl_calls), f"call {self.pawl_calls} of pawl was told {said}")

    def asks_by_all_programs(self):
        self.asks_by_pawl()
        self.run("pawl", "lock", "by-pawl", "--", "true")
        load = json.loads(self.run("pawl-load", "--keys", "on", "--ops", str(AT_ONCE), "--seconds", "60", "--json"))
        require(load["ok"] == AT_ONCE and not load["errors"], f"{load['ok']} of {AT_ONCE} calls of pawl-load were served: {load['errors']}")

    def repeats_all(self):
        self.asks()
        self.asks_by_all_programs()
        for (command, first), again in zip(self.told.items(), self.client.ask(list(self.told))):
            require(again == first, f"{command} was told {first}, and now {again}")
        return f"{len(self.told)} calls of the bystander answered, and repeated with the same answers; {self.pawl_calls} of pawl"


def clock_file(node):
    return node.data.with_suffix(".clock")


def begin(programs, cluster):
    for node in cluster.nodes:
        clock_file(node).write_bytes(bytes(8))
        node.command += ["--remembered-keys", str(ROOM)]
        node.start(env={**os.environ, "LD_PRELOAD": str(programs / "wrong_clock.so"), "PAWL_CLOCK_AHEAD": str(clock_file(node))})
    for name in ("bystander", "by-pawl", "crowd", "wrong", BEHIND_DOOR):
        probe.ask_once(cluster.leader(60).resp, "SEQ.CREATE", name)
    return Bystander(programs, cluster)


def crowd(cluster, bystander, count):
    """Right clients, so many calls."""
    client = client_of(cluster)
    for _ in range(count // AT_ONCE):
        refusals = [it for it in client.ask([f"SEQ.NEXT crowd KEY {key()}" for _ in range(AT_ONCE)]) if it[0] != ":"]
        require(not refusals, f"{len(refusals)} right calls were refused: {refusals[:1]}")
        bystander.asks()


def client_ahead(programs, cluster):
    bystander = begin(programs, cluster)
    answers = client_of(cluster).ask([f"SEQ.NEXT {name} KEY {key(ahead_s=AHEAD_S)}" for name in ("wrong", "crowd") * 500])
    require(all(it[0] == ":" for it in answers), f"a clock that is ahead within bounds was refused: {answers[-1]}")
    crowd(cluster, bystander, ROOM + ROOM // 10)
    cluster.kill()
    cluster.start()
    crowd(cluster, bystander, ROOM // 10)
    return bystander.repeats_all()


def put_clock_off(node, ahead_s):
    with clock_file(node).open("r+b") as file:
        file.write(ahead_s.to_bytes(8, sys.byteorder, signed=True))
    shown = int(probe.ask_once(node.resp, "TIME")[0]) - time.time()
    require(abs(shown - ahead_s) < 5, f"the clock of node {node.id} is {shown:.0f} s ahead, not {ahead_s}")


def leader_ahead(programs, cluster):
    bystander = begin(programs, cluster)
    crowd(cluster, bystander, ROOM)
    leader = cluster.sole_leader(60)
    put_clock_off(leader, 3600)
    answer = client_of(cluster).ask([f"SEQ.NEXT wrong KEY {key(ahead_s=3600)}"])[0]
    require(answer.startswith("-KEYFROMFUTURE"), f"a key by the leader's wrong clock was told {answer}")
    bystander.asks_by_pawl()
    until = time.monotonic() + 0.5
    while time.monotonic() < until:
        crowd(cluster, bystander, AT_ONCE)
    put_clock_off(leader, 0)
    crowd(cluster, bystander, ROOM // 10)
    return bystander.repeats_all()


def leader_behind(programs, cluster):
    bystander = begin(programs, cluster)
    leader = cluster.sole_leader(60)
    put_clock_off(leader, -61)
    crowd(cluster, bystander, ROOM // 10)
    require(cluster.leader(60) is leader, "another node leads: the wrong clock was not put to the test")
    return bystander.repeats_all()


def one_free_form(programs, cluster):
    bystander = begin(programs, cluster)
    require(client_of(cluster).ask(["SEQ.NEXT wrong KEY first-of-all"]) == [":1"], "a free-form key was refused")
    crowd(cluster, bystander, ROOM + ROOM // 10)
    require(client_of(cluster).ask(["SEQ.NEXT wrong KEY first-of-all"]) == [":1"], "a free-form key was forgotten early")
    return bystander.repeats_all()


def fills_free_form(programs, cluster):
    bystander, client, refusals = begin(programs, cluster), client_of(cluster), set()
    for first in range(0, ROOM + ROOM // 10, AT_ONCE):
        answers = client.ask([f"SEQ.NEXT wrong KEY k{number}" for number in range(first, first + AT_ONCE)])
        refusals |= {it.split()[0] for it in answers if it[0] != ":"}
        bystander.asks()
    require(refusals == {"-KEYSFULL"}, f"who took all the room was told {refusals or 'nothing'}")
    return bystander.repeats_all()


def flood(cluster, bystander, names, count, ahead_s):
    """The wrong client, so many calls on these names in turn. The codes by which some were refused."""
    client, refusals, in_turn = client_of(cluster), set(), itertools.cycle(names)
    for _ in range(count // AT_ONCE):
        answers = client.ask([f"SEQ.NEXT {name} CREATE KEY {its_key}" for its_key, name in zip(keys(AT_ONCE, ahead_s), in_turn)])
        refusals |= {it.split()[0] for it in answers if it[0] != ":"}
        bystander.asks()
    return refusals


def floods_timed(programs, cluster):
    bystander, client = begin(programs, cluster), client_of(cluster)
    # The oldest of all keys are those of right clients.
    right, wrong = [f"SEQ.NEXT crowd KEY {key()}" for _ in range(AT_ONCE)], [f"SEQ.NEXT wrong KEY {key()}"]
    answers = client.ask(right + wrong)
    require(all(it[0] == ":" for it in answers), "calls were refused before the flood")
    flood(cluster, bystander, [f"wrong/{number}" for number in range(10)], ROOM + ROOM // 10, 0)
    crowd(cluster, bystander, ROOM // 10)
    *again, wrong_again = client.ask(right + wrong)
    require(again == answers[:-1], f"right calls from before the flood are told something else now, the first {again[0]}")
    require(wrong_again.startswith("-KEYEXPIRED"), f"the first call of who flooded is told {wrong_again}: it did not pay")
    return bystander.repeats_all()


def floods_ahead(programs, cluster):
    bystander, began = begin(programs, cluster), time.monotonic()
    refusals = flood(cluster, bystander, [f"wrong-{number}" for number in range(FLOODED_ROOTS)], ROOM + ROOM // 20, AHEAD_S)
    flood_s = time.monotonic() - began
    # So many roots that some share with the wrong ones whatever roots can share.
    client, right = client_of(cluster), [f"SEQ.NEXT right-{number} CREATE KEY {key()}" for number in range(AT_ONCE)]
    for calls in ("calls", "repetitions"):
        others = [it for it in client.ask(right) if it != ":1"]
        require(not others, f"{len(others)} of {len(right)} right {calls} on roots of their own were told {others[:1]}")
    bystander.asks_by_all_programs()
    crowd(cluster, bystander, ROOM // 20)
    spent_s = time.monotonic() - began
    require(spent_s < AHEAD_S - NEAR_S, f"after {spent_s:.0f} s the first keys were not far ahead any more: nothing was put to the test")
    require(refusals == {"-KEYSFULL"}, f"who took all the room was told {refusals or 'nothing'}")
    return f"flooded in {flood_s:.0f} s; {bystander.repeats_all()}"


def line_up(client, lock, count):
    """The tokens of so many more who want the lock."""
    answers = client.ask([f"LOCK.ACQUIRE {lock} 600000 QUEUE 600000 KEY {key()}" for _ in range(count)])
    refusals = [it for it in answers if it[0] != ":"]
    require(not refusals, f"{len(refusals)} got no place in line: {refusals[:1]}")
    return [int(it[1:]) for it in answers]


def hand_over(client, holders):
    """Seconds until all of these (lock, token) have given it to the next in line."""
    commands = [f"LOCK.RELEASE {lock} {token} KEY {key()}" for lock, token in holders]
    began = time.monotonic()
    answers = client.ask(commands)
    spent_s = time.monotonic() - began
    require(set(answers) == {"+OK"}, f"holders that gave their locks back were told {set(answers)}")
    return spent_s


def compare_lines(client, tokens):
    """Long and short lines take turns; the long one is filled up, so it never is shorter than `tokens`, which are kept up to date."""
    pairs = []
    for pair in range(PAIRS):
        locks = [f"door/short-{pair}-{number}" for number in range(TURNS_AT_ONCE // SHORT_LINE)]
        in_short = [(lock, token) for lock in locks for token in line_up(client, lock, SHORT_LINE + 1)[:-1]]
        tokens += line_up(client, DOOR, TURNS_AT_ONCE)
        require(tokens == sorted(set(tokens)), "tokens do not grow in the order of asking")
        pairs.append((hand_over(client, [(DOOR, token) for token in tokens[:TURNS_AT_ONCE]]), hand_over(client, in_short)))
        del tokens[:TURNS_AT_ONCE]
    long_us, short_us = (statistics.median(side) / TURNS_AT_ONCE * 1e6 for side in zip(*pairs))
    times = statistics.median(long_s / short_s for long_s, short_s in pairs)
    said = f"a hand-over takes {long_us:.1f} us in the long line, {short_us:.1f} us in a short one: {times:.2f} times"
    require(times <= TIMES_SHORT_MAX, f"{said}, more than {TIMES_SHORT_MAX}")
    return said


def long_line(programs, cluster):
    bystander, client = begin(programs, cluster), client_of(cluster)
    tokens = line_up(client, DOOR, 1)
    for _ in range(WAITERS // 1000):
        tokens += line_up(client, DOOR, 1000)
        bystander.asks()
    compared = compare_lines(client, tokens)
    cluster.leader_of("door", 60).kill()
    began = time.monotonic()
    for first in range(0, WAITERS, TURNS_AT_ONCE):
        # A guard holds for the holder alone: the one behind it in line gets nothing yet.
        turns = [(token, f"SEQ.NEXT {BEHIND_DOOR} GUARD {DOOR} {behind} KEY {key()}", f"SEQ.NEXT {BEHIND_DOOR} GUARD {DOOR} {token} KEY {key()}",
                  f"LOCK.RELEASE {DOOR} {token} KEY {key()}") for token, behind in itertools.pairwise(tokens[first:first + TURNS_AT_ONCE + 1])]
        answers = client.ask([command for _, *commands in turns for command in commands])
        for place, (token, *_) in enumerate(turns):
            early, number, released = answers[3 * place:3 * place + 3]
            require((early.split()[0], number, released) == ("-FENCED", f":{first + place + 1}", "+OK"),
                    f"in the turn of token {token}: {early}, {number}, {released}")
    return f"{compared}; {WAITERS} turns in {time.monotonic() - began:.1f} s; {bystander.repeats_all()}"


def stories(programs, _home):
    told = (client_ahead, leader_ahead, leader_behind, one_free_form, fills_free_form, floods_timed, floods_ahead, long_line)
    return {story.__name__.replace("_", "-"): campaign.on_three_nodes(story, programs) for story in told}


if __name__ == "__main__":
    sys.exit(campaign.main("poison", __doc__, stories))
