"""Plants random one-line bugs in core/machine, core/node and core/client, and counts how many the simulator finds.

A mutant is found if a run has a violation, hangs or crashes within its CPU time: half of that goes to the scenario
`everything`, and half to all scenarios. Code that the unmodified program never runs in that time counts as missed.

A seed gives another draw whenever the source changes, so a score can be repeated only from a stored draw. That file has
one JSON object for each mutant. Give each survivor a `kind` there; one that is `equivalent` also needs a `reason`.
"""

import argparse
import collections
import concurrent.futures
import os
import pathlib
import random
import subprocess
import tempfile

from .folding import CORE_HOME
from .patches import ROOT, Failure, UsageError
from .random_mutants import Mutant, draw_mutants
from .stored_draw import (FOUND, GONE, NOT_MEASURED, NOT_REACHED, SURVIVED, Record, find_mutants, read_draw, record_of,
                          write_draw)
from .tree import WORK, Tree

TREE = WORK / "score"
# Unlike the switch of folded patches, this one notes every mutant that a run of the unmodified program reaches.
SWITCH = """
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

bool pawl_mutant(int number) {
  static const int active = std::getenv("PAWL_MUTANT") ? std::atoi(std::getenv("PAWL_MUTANT")) : 0;
  static const char* const reached = std::getenv("PAWL_MUTANTS_REACHED");
  static bool is_noted[COUNT + 1];
  if (reached && !is_noted[number]) {
    is_noted[number] = true;
    ::close(::open((std::string(reached) + "/" + std::to_string(number)).c_str(), O_CREAT | O_WRONLY, 0644));
  }
  return number == active;
}
"""


def add_arguments(parser: argparse.ArgumentParser) -> None:
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--seed", type=int, help="make a new draw")
    source.add_argument("--draw", type=pathlib.Path, metavar="FILE", help="repeat a stored draw")
    parser.add_argument("--save", type=pathlib.Path, metavar="FILE", help="store the draw with its results")
    parser.add_argument("--count", type=int, help="number of mutants in a new draw (100)")
    parser.add_argument("--seconds", type=float, default=60, help="CPU time for each mutant (60)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="(all processors)")
    parser.add_argument("--list", action="store_true", help="only print the mutants and their stored results")


def succeeds(options: argparse.Namespace) -> bool:
    if options.draw and options.count is not None:
        raise UsageError("--count requires --seed")
    count = 100 if options.count is None else options.count
    if min(count, options.seconds, options.jobs) <= 0:
        raise UsageError("--count, --seconds and --jobs must be positive")
    if options.save and not options.save.parent.is_dir():
        raise UsageError(f"--save: there is no directory {options.save.parent}")
    records = read_draw(options.draw) if options.draw else list(map(record_of, draw_mutants(ROOT, options.seed, count)))
    mutants = find_mutants(ROOT, records)
    present = {it.number for it in mutants}
    if options.list:
        print(*mutants, sep="\n")
    results = measure(mutants, options.seconds, options.jobs) if mutants and not options.list else {}
    for it in records:
        it.result = results.get(it.number, it.result) if it.number in present else GONE
        if it.result == FOUND:
            it.kind = it.reason = ""
    if options.save:
        write_draw(options.save, records)
    print_score(records)
    return True


def build(mutants: list[Mutant]) -> None:
    texts = {str(it.site.path): (ROOT / it.site.path).read_text() for it in mutants}
    for it in sorted(mutants, key=lambda it: -it.site.start):
        text = texts[str(it.site.path)]
        texts[str(it.site.path)] = text[:it.site.start] + it.code() + text[it.site.end:]
    texts = {file: "bool pawl_mutant(int);\n" + text for file, text in texts.items()}
    texts[CORE_HOME] = (ROOT / CORE_HOME).read_text() + SWITCH.replace("COUNT", str(max(it.number for it in mutants)))
    Tree(TREE, texts).compile(["pawl-sim"])


def simulate(scenarios: list[str], seed: int, runs: int, environment: dict[str, str],
             seconds: float) -> tuple[str | None, float]:
    """What was found, and the CPU time used. The process gets SIGXCPU if a run hangs."""
    command = ["prlimit", f"--cpu={int(seconds) + 1}:{int(seconds) + 2}", f"--as={8 << 30}", "--core=0",
               str(TREE / "build/release/bin/pawl-sim"), "run", *scenarios, "--seed", str(seed), "--runs", str(runs),
               "--in-process", "--stop", "--no-evidence", "--rerun-every", "0", "--jobs", "1"]
    with subprocess.Popen(command, cwd=TREE, env=os.environ | environment, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace") as process:
        output = process.stdout.read() if process.stdout else ""
        _, status, usage = os.wait4(process.pid, 0)
        code = process.returncode = os.waitstatus_to_exitcode(status)
    violation = next((line for line in output.splitlines() if "VIOLAT" in line), f"exit code {code}")
    return None if code in (0, 2) else violation[:120], usage.ru_utime + usage.ru_stime


def search(environment: dict[str, str], seconds: float) -> tuple[str | None, float]:
    """Alternates between the swarm and the other scenarios, in the same order for every mutant."""
    others = sorted(str(it) for folder in ("scenarios", "scenarios/site") for it in (TREE / folder).glob("*.textproto"))
    random.Random(0).shuffle(others)
    spent, turns = [0.0, 0.0], [0, 0]
    while sum(spent) < seconds:
        side = int(spent[0] > spent[1])
        if side == 0:
            found, used = simulate(["scenarios/everything.textproto"], 1 + 10 * turns[0], 10, environment, seconds / 2)
        else:
            rounds, at = divmod(turns[1], len(others))
            found, used = simulate([others[at]], 1 + 2 * rounds, 2, environment, seconds / 2)
        spent[side] += used
        turns[side] += 1
        if found:
            return found, sum(spent)
    return None, sum(spent)


def reached_mutants(seconds: float) -> set[int]:
    with tempfile.TemporaryDirectory() as folder:
        found, _ = search({"PAWL_MUTANTS_REACHED": folder}, seconds)
        if found:
            raise Failure(f"the unmodified program fails: {found}")
        return {int(it.name) for it in pathlib.Path(folder).iterdir()}


def measure(mutants: list[Mutant], seconds: float, jobs: int) -> dict[int, str]:
    build(mutants)
    reached = reached_mutants(seconds)

    def result_of(mutant: Mutant) -> str:
        if mutant.number not in reached:
            print(f"not reached: {mutant}", flush=True)
            return NOT_REACHED
        found, spent = search({"PAWL_MUTANT": str(mutant.number)}, seconds)
        print(f"found in {spent:.0f} s: {mutant}\n    {found}" if found else f"survived: {mutant}", flush=True)
        return FOUND if found else SURVIVED

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        return dict(zip((it.number for it in mutants), pool.map(result_of, mutants)))


def print_score(records: list[Record]) -> None:
    missed = [it for it in records if it.result in (SURVIVED, NOT_REACHED)]
    for it in missed:
        print(f"{it.result}, {it.kind or 'no kind'}: {it.number} {it.path} `{it.old}` {it.reason}".rstrip())
    count = collections.Counter(it.result for it in records)
    measured = count[FOUND] + len(missed)
    equivalent = sum(it.kind == "equivalent" for it in missed)
    print(f"mutants: {count[FOUND]} of {measured} found, or of {measured - equivalent} without equivalent ones; "
          + ", ".join(f"{count[it]} {it}" for it in (SURVIVED, NOT_REACHED, NOT_MEASURED, GONE)))
