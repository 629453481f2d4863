"""Searches for a mutant in the simulator: by its oracles, its activity thresholds and its coverage points."""

import collections
import dataclasses
import math
import re
import tempfile
import threading
from pathlib import Path

from .patches import Failure, Patch, all_scenarios
from .tree import Subject

BATCH_RUNS = 20
# Coverage is compared in so many runs of the mutant's own scenarios, and then of all scenarios.
COVERAGE_RUNS = (60, 300)
# A rarer coverage point can be missed by chance: one that 4 of 300 runs hit is missed by one campaign in 50.
RELIABLE_HITS = 12


@dataclasses.dataclass
class Search:
    """What a search found, if anything, and what it cost."""
    finding: str | None = None
    # The oracle is set if the finding is a violation.
    oracle: str | None = None
    is_low_activity: bool = False
    runs: int = 0
    cpu_seconds: float = 0


def cpu_seconds_in(output: str) -> float:
    found = re.search(r"\(([\d.]+) s of processor\)", output)
    return float(found[1]) if found else 0


def search(subject: Subject, scenarios: list[str], seconds: float, runs_max: float = math.inf,
           oracle_off: str | None = None) -> Search:
    """Runs the scenarios in turn until one fails. Low activity counts only if all oracles are on."""
    flags = ["--stop", *(["--oracles-off", oracle_off] if oracle_off else [])]
    result = Search()
    seed = 1
    while result.cpu_seconds < seconds and result.runs < runs_max:
        for scenario in scenarios:
            done = subject.simulate(scenario, seed, BATCH_RUNS, *flags)
            found = re.search(r"^VIOLATION seed (\d+): (\S+) at", done.output, re.MULTILINE)
            result.cpu_seconds += cpu_seconds_in(done.output)
            result.runs += int(found[1]) - seed + 1 if found else BATCH_RUNS
            # Each batch is judged alone, because some healthy runs have low activity, too.
            low_runs = len(re.findall(r"^(?:LOW|UNKNOWN) +seed", done.output, re.MULTILINE))
            if found:
                result.finding, result.oracle = f"oracle {found[2]} ({scenario})", found[2]
            elif done.code not in (0, 2):
                result.finding = f"{'does not end' if done.code is None else f'exit {done.code}'} ({scenario})"
            elif low_runs >= BATCH_RUNS // 2 and oracle_off is None:
                result.finding, result.is_low_activity = f"floor ({scenario})", True
            if result.finding:
                return result
        seed += BATCH_RUNS
    return result


def count_hits(subject: Subject, scenarios: list[str], runs: int, cost: Search) -> collections.Counter[str]:
    """Counts the runs that hit each coverage point, and adds their number and time to `cost`."""
    share = math.ceil(runs / len(scenarios))
    hits: collections.Counter[str] = collections.Counter()
    for scenario, seed in ((it, seed) for it in scenarios for seed in range(1, share + 1, BATCH_RUNS)):
        with tempfile.TemporaryDirectory() as directory:
            table = Path(directory) / "marks.tsv"
            done = subject.simulate(scenario, seed, min(BATCH_RUNS, share + 1 - seed), "--marks-out", str(table))
            if not table.is_file():
                raise Failure(f"{scenario} wrote no coverage (exit code {done.code}): {done.output[-300:]}")
            cost.cpu_seconds += cpu_seconds_in(done.output)
            for name, second, third in (line.split("\t") for line in table.read_text().splitlines()):
                # The line of a fault has a phase in its second column.
                hits.update({name: int(second)} if second.isdigit() else {f"{name} while {second}": int(third)})
    cost.runs += share * len(scenarios)
    return hits


class Coverage:
    """Compares mutants with the coverage of the unmodified simulator, which is measured once."""

    def __init__(self, healthy: Subject) -> None:
        self._healthy = healthy
        self._hits: dict[tuple[int, str], collections.Counter[str]] = {}
        self._lock = threading.Lock()

    def find_missed_point(self, subject: Subject, patch: Patch, result: Search) -> None:
        for scenarios, runs in zip((patch.scenarios(), all_scenarios()), COVERAGE_RUNS):
            key = runs, " ".join(scenarios)
            with self._lock:
                if key not in self._hits:
                    self._hits[key] = count_hits(self._healthy, scenarios, runs, Search())
            hits = count_hits(subject, scenarios, runs, result)
            if missed := [name for name, count in self._hits[key].items() if count >= RELIABLE_HITS and not hits[name]]:
                # A named point says more than a fault in a phase.
                result.finding = "mark " + min(missed, key=lambda name: (" while " in name, name))
                return
