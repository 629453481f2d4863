"""Runs each mutant of tests/mutants until an oracle, a coverage point or its named test detects it.

The command fails if a mutant survives or its code never runs, if a stored failure in scenarios/regressions no longer
fails, or if the unmodified code fails. With --alone, it also fails if another oracle than `Oracles-off:` detects a
mutant, or, without --only, if an oracle is the only detector of none.
"""

import argparse
import concurrent.futures
import dataclasses
import functools
import re

from .named_test import failure_of, targets_of
from .patches import PATCHES, ROOT, Failure, Patch, add_only_argument, all_patches, choose
from .search import BATCH_RUNS, Coverage, Search, search
from .tree import Mutants, Subject

KILLED = PATCHES / "KILLED.md"


@dataclasses.dataclass
class Verdict:
    result: Search
    # This says why the mutant does not count as killed.
    problem: str | None = None
    # This names the oracle without which the mutant survives.
    only_oracle: str = ""

    def __str__(self) -> str:
        return self.problem or self.result.finding or ""


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add_only_argument(parser)
    parser.add_argument("--of", choices=("core", "sim", "all"), default="all", help="where the bugs are (all)")
    parser.add_argument("--seconds", type=float, default=60, help="CPU time for each mutant (60)")
    parser.add_argument("--alone", action="store_true", help="repeat each search without the oracle that ended it")
    parser.add_argument("--jobs", type=int, default=2, help="mutants at the same time (2)")
    parser.add_argument("--record", action="store_true", help="write the results into tests/mutants/KILLED.md")


def succeeds(options: argparse.Namespace) -> bool:
    patches = choose(options.only, lambda it: options.of in ("all", "sim" if it.is_of_simulator else "core"))
    mutants = Mutants("folded", patches)
    targets = {patch: needed_targets(mutants, patch) for patch in patches}
    mutants.tree.compile(set().union(*targets.values()))
    coverage = Coverage(mutants.healthy)

    def verdict_of(patch: Patch) -> Verdict:
        try:
            with mutants.activate(patch, targets[patch]) as subject:
                verdict = judge(subject, patch, options.seconds, coverage)
                if options.alone and not verdict.problem:
                    find_only_oracle(subject, patch, options.seconds, verdict)
                return verdict
        except Failure as error:
            return Verdict(Search(), f"NOT JUDGED: {error}")

    verdicts = []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        require_health(mutants.healthy, patches, pool)
        print(f"{'mutant':<40} {'killed by':<58} {'runs':>6} {'cpu s':>6}  found by it alone", flush=True)
        for patch, it in zip(patches, pool.map(verdict_of, patches)):
            verdicts.append(it)
            print(f"{patch.name:<40} {it!s:<58} {it.result.runs:>6} {it.result.cpu_seconds:>6.1f}  {it.only_oracle}",
                  flush=True)
            if options.record:
                record(patch, it)
    unneeded = all_oracles() - {it.only_oracle for it in verdicts} if options.alone and not options.only else set()
    for oracle in sorted(unneeded):
        print(f"mutants: no mutant needs the oracle {oracle}")
    killed = sum(not it.problem for it in verdicts)
    seconds = sum(it.result.cpu_seconds for it in verdicts)
    print(f"mutants: {killed} of {len(patches)} killed, {seconds:.0f} s of simulation")
    return killed == len(patches) and not unneeded


def needed_targets(mutants: Mutants, patch: Patch) -> set[str]:
    of_test = targets_of(mutants.tree, patch.fields["Test"]) if "Test" in patch.fields else set()
    is_simulated = "Test" not in patch.fields or "Oracles-off" in patch.fields or patch.number in regressions()
    return of_test | {"pawl-sim"} if is_simulated else of_test


def require_health(healthy: Subject, patches: list[Patch], pool: concurrent.futures.Executor) -> None:
    """A failure with a mutant means something only if the same check passes without it."""
    def check_test(test: str) -> None:
        if failure := failure_of(healthy, test):
            raise Failure(f"{test} fails without a mutant: {failure}")

    def check_scenario(scenario: str) -> None:
        done = healthy.simulate(scenario, 1, BATCH_RUNS)
        if done.code not in (0, 2) or done.output.count("LOW ") > BATCH_RUNS // 4:
            raise Failure(f"{scenario} fails without a mutant:\n{done.output}")

    list(pool.map(check_test, {it.fields["Test"] for it in patches if "Test" in it.fields}))
    list(pool.map(check_scenario, {name for it in patches if "Test" not in it.fields for name in it.scenarios()}))


def judge(subject: Subject, patch: Patch, seconds: float, coverage: Coverage) -> Verdict:
    for scenario, oracle in regressions().get(patch.number, []):
        if f": {oracle} at" not in subject.simulate(scenario, 1, 1).output:
            return Verdict(Search(), f"NO LONGER FAILS: {scenario}")
    if test := patch.fields.get("Test"):
        result = Search(failure_of(subject, test) and f"gate {test}")
    elif patch.is_of_simulator:
        result = search(subject, patch.scenarios(), seconds, BATCH_RUNS * len(patch.scenarios()))
        if not result.finding:
            coverage.find_missed_point(subject, patch, result)
    else:
        result = search(subject, patch.scenarios(), seconds, oracle_off=patch.fields.get("Without"))
    return Verdict(result, "NEVER RAN" if subject.never_ran() else None if result.finding else "SURVIVED")


def find_only_oracle(subject: Subject, patch: Patch, seconds: float, verdict: Verdict) -> None:
    """Searches three times as long without the oracle that the patch names, or else the one that killed it."""
    named = patch.fields.get("Oracles-off")
    if oracle := named or (None if patch.is_of_simulator else verdict.result.oracle):
        other = search(subject, patch.scenarios(), seconds, max(200, 3 * verdict.result.runs), oracle).finding
        if not other:
            verdict.only_oracle = oracle
        elif named:
            verdict.problem = f"NOT {oracle} ALONE: {other}"


@functools.cache
def regressions() -> dict[int, list[tuple[str, str]]]:
    """Returns the scenario and the oracle of each stored failure, by the number of its mutant."""
    numbers = {patch.number for patch in all_patches()}
    stored: dict[int, list[tuple[str, str]]] = {}
    for path in sorted(ROOT.glob("scenarios/regressions/*.textproto")):
        found = re.search(r"^# Mutant (\d+), oracle (\S+)$", path.read_text(), re.MULTILINE)
        if not found or int(found[1]) not in numbers:
            raise Failure(f"{path.relative_to(ROOT)} must name an existing mutant, as `# Mutant NUMBER, oracle NAME`")
        stored.setdefault(int(found[1]), []).append((f"regressions/{path.stem}", found[2]))
    return stored


def all_oracles() -> set[str]:
    text = "".join((ROOT / "sim" / path).read_text() for path in ("oracle/findings.h", "pawl/oracle/rules.h"))
    return set(re.findall(r'^inline constexpr std::string_view k\w+ = "([a-z-]+)"', text, re.MULTILINE))


def record(patch: Patch, verdict: Verdict) -> None:
    """Replaces the mutant's row in KILLED.md, and drops the rows of deleted mutants."""
    head, *old_rows = re.split(r"^(?=\| \d+ \|)", KILLED.read_text(), flags=re.MULTILINE)
    rows = {int(row.split()[1]): row for row in old_rows}
    seconds = f"{verdict.result.cpu_seconds:.1f}" if verdict.result.cpu_seconds else ""
    cells = patch.number, patch.title, str(verdict).splitlines()[0], verdict.result.runs or "", seconds
    rows[patch.number] = f"| {' | '.join(map(str, cells))} | {verdict.only_oracle} |\n"
    KILLED.write_text(head + "".join(rows.get(it.number, "") for it in all_patches()))
