"""Finds a failing run of each mutant of the core, and checks that `pawl-sim minimize` makes it small.

At most 20 choices may remain for 75 % of the mutants, and at most 40 for 95 %. A range that is narrowed to one number
counts as one choice. Figure 8 of the Raft paper must become a text test of the core. A mutant that only lowers the
activity has no run to minimise, and is not counted. All mutants take about an hour.
"""

import argparse
import re
import statistics
import tempfile
import time
from pathlib import Path

from .patches import Failure, Patch, add_only_argument, choose
from .search import BATCH_RUNS, search
from .tree import Mutants, Subject

SHARE_BY_CHOICES = {20: 0.75, 40: 0.95}
SEEDS_MAX = 400
FIGURE_8_MUTANT = 4


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add_only_argument(parser)
    parser.add_argument("--every", type=int, default=1, metavar="N", help="take every Nth mutant (1)")
    parser.add_argument("--seconds", type=float, default=60, help="time for each mutant (60)")
    parser.add_argument("--jobs", type=int, default=2, help="runs at the same time (2)")


def succeeds(options: argparse.Namespace) -> bool:
    patches = choose(options.only, lambda it: it.touches("core/") and "Test" not in it.fields)[::max(1, options.every)]
    mutants = Mutants("folded", patches)
    mutants.tree.compile(["pawl-sim"])
    print(f"{'mutant':<40} {'scenario':<12} {'seed':>5} {'at first':>8} {'small':>6} {'events':>7} {'runs':>6}      s")
    sizes, failures = [], 0
    for patch in patches:
        print(f"{patch.name:<40} ", end="", flush=True)
        try:
            with mutants.activate(patch, ["pawl-sim"]) as subject:
                if run := find_failing_run(subject, patch):
                    sizes.append(remaining_choices(subject, patch, run, options))
                elif search(subject, patch.scenarios(), options.seconds).is_low_activity:
                    print("low activity only: nothing to minimise")
                else:
                    raise Failure("no run fails")
        except Failure as error:
            print(error)
            failures += 1
    total = len(sizes) + failures
    counts = {bound: sum(size <= bound for size in sizes) for bound in SHARE_BY_CHOICES}
    print(f"mutants: median {statistics.median(sizes) if sizes else '-'}",
          *(f"{counts[bound]} of {total} in at most {bound} choices (wanted {share:.0%})"
            for bound, share in SHARE_BY_CHOICES.items()), sep=", ")
    return not failures and all(counts[bound] >= share * total for bound, share in SHARE_BY_CHOICES.items())


def find_failing_run(subject: Subject, patch: Patch) -> tuple[str, str] | None:
    """Returns a scenario and a seed. Unlike `search`, it goes on after runs with low activity."""
    for seed in range(1, SEEDS_MAX, BATCH_RUNS):
        for scenario in patch.scenarios():
            output = subject.simulate(scenario, seed, BATCH_RUNS, "--stop").output
            if found := re.search(r"^VIOLATION seed (\d+): ", output, re.MULTILINE):
                return scenario, found[1]
    return None


def remaining_choices(subject: Subject, patch: Patch, run: tuple[str, str], options: argparse.Namespace) -> int:
    scenario, seed = run
    command = ["minimize", f"scenarios/{scenario}.textproto", "--seed", seed, "--no-evidence"]
    began = time.monotonic()

    def minimize(seconds: float) -> list[int]:
        done = subject.pawl_sim(*command, "--seconds", str(seconds), "--jobs", str(options.jobs),
                                seconds=seconds * 5 + 60)
        found = re.search(r"(\d+) of them non-default, \d+ events -> (\d+) choices, (\d+) events \((\d+) runs",
                          done.output)
        if done.code != 1 or not found:
            raise Failure(f"{scenario} seed {seed}: {done.output[-500:]}")
        return [int(number) for number in found.groups()]

    # Most runs are small within seconds, and would spend the remaining time on one choice less.
    before, after, events, runs = minimize(options.seconds / 15)
    if after > max(SHARE_BY_CHOICES):
        before, after, events, runs = minimize(max(1, options.seconds - (time.monotonic() - began) - 1))
    spent = time.monotonic() - began
    if patch.number == FIGURE_8_MUTANT:
        with tempfile.TemporaryDirectory() as directory:
            test = Path(directory) / "core.txt"
            subject.pawl_sim(*command, "--seconds", "15", "--test", str(test))
            if not test.is_file() or "committed-entries-stay" not in test.read_text():
                raise Failure(f"{scenario} seed {seed}: no text test of the core")
    print(f"{scenario:<12} {seed:>5} {before:>8} {after:>6} {events:>7} {runs:>6} {spent:>6.1f}", flush=True)
    return after
