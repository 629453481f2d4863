"""Searches for each mutant of core/raft by model checking alone.

The models have three nodes and no clocks, so they cannot show every bug. At least 20 mutants must be killed, or all
that --only names. The number of actions is that of the shortest way to the violation.
"""

import argparse
import re
import time

from .patches import Failure, add_only_argument, choose
from .tree import Mutants, Subject

KILLED_MIN = 20


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add_only_argument(parser)
    parser.add_argument("--states", type=int, default=200_000, help="most states to visit in each model (200000)")
    parser.add_argument("--worlds", metavar="NAME,...", help="the models, in this order (all)")


def succeeds(options: argparse.Namespace) -> bool:
    patches = choose(options.only, lambda patch: patch.touches("core/raft/"))
    mutants = Mutants("folded", patches)
    mutants.tree.compile(["pawl-sim"])
    listing = mutants.healthy.pawl_sim("explore", "--list").output
    worlds = options.worlds.split(",") if options.worlds else re.findall(r"^\S+", listing, re.MULTILINE)
    if finding := explore(mutants.healthy, worlds, options.states)[0]:
        raise Failure(f"model checking fails without a mutant: {finding}")
    killed = 0
    print(f"{'mutant':<40} {'killed by':<44} {'actions':>7} {'states':>10} {'s':>6}", flush=True)
    for patch in patches:
        began = time.monotonic()
        with mutants.activate(patch, ["pawl-sim"]) as subject:
            finding, actions, states = explore(subject, worlds, options.states)
            finding = None if subject.never_ran() else finding
        killed += bool(finding)
        print(f"{patch.name:<40} {finding or 'not seen here':<44} {actions:>7} {states:>10} "
              f"{time.monotonic() - began:>6.1f}", flush=True)
    wanted = len(patches) if options.only else KILLED_MIN
    print(f"mutants: {killed} of {len(patches)} killed by model checking, at least {wanted} wanted")
    return killed >= wanted


def explore(subject: Subject, worlds: list[str], states_max: int) -> tuple[str | None, int, int]:
    """Returns the first finding, the number of actions that lead to it, and the number of states visited."""
    states = 0
    for world in worlds:
        done = subject.pawl_sim("explore", world, "--states", str(states_max))
        states += sum(map(int, re.findall(r"(\d+) states, ", done.output)[:1]))
        if found := re.search(r"^VIOLATION after (\d+) steps: ([^:]+):", done.output, re.MULTILINE):
            return f"{found[2]} ({world})", int(found[1]), states
        if done.code != 0:
            return f"exit {done.code} ({world})", 0, states
    return None, 0, states
