"""Formats the outcomes of the benchmark as tables in Markdown."""

import statistics

from bugs_campaign import End, Outcome
from bugs_manifest import HALVES, Bug
from bugs_plan import Trial

Results = list[tuple[Trial, Outcome]]
# A geometric mean needs positive numbers, and /proc counts in hundredths of a second.
LEAST_SECONDS = 0.01


def table(rows: list[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(row)} |" for row in [rows[0], ["---"] * len(rows[0]), *rows[1:]])


def headings(names: list[str], builds: int) -> list[str]:
    return names if builds == 1 else [f"{name} ({build})" for build in "AB" for name in names]


def list_table(bugs: list[Bug]) -> str:
    return table([["Bug", "Kind", "Half", "Summary"], *([f"`{bug.name}`", bug.kind, bug.half, bug.summary]
                                                        for bug in bugs)])


def finds(outcomes: list[Outcome]) -> int:
    return sum(outcome.end == End.FOUND for outcome in outcomes)


def share(outcomes: list[Outcome]) -> str:
    return f"{finds(outcomes)} of {len(outcomes)}"


def mean_seconds(outcomes: list[Outcome], budget: float) -> float:
    return statistics.fmean(max(outcome.cpu_seconds, LEAST_SECONDS) if outcome.end == End.FOUND else budget
                            for outcome in outcomes)


def defaults_table(results: Results, builds: int, budget: float) -> str:
    bugs = {trial.bug.name: trial.bug for trial, _ in results}
    outcomes = {name: [[outcome for trial, outcome in results if (trial.bug.name, trial.build) == (name, build)]
                       for build in range(builds)] for name in bugs}
    rows = [["Bug", "Kind", "Half", *headings(["Found", "Trials", "Mean"], builds)]]
    for name, bug in bugs.items():
        rows.append([f"`{name}`", bug.kind, bug.half])
        for own in outcomes[name]:
            trials = ", ".join(f"{outcome.cpu_seconds:.1f}" if outcome.end == End.FOUND else "–" for outcome in own)
            rows[-1] += [share(own), trials, f"{mean_seconds(own, budget):.1f}"]
    totals = [["Half", *headings(["Found", "Geometric mean"], builds)]]
    comparisons = []
    for half in HALVES:
        if not (members := [outcomes[name] for name, bug in bugs.items() if bug.half == half]):
            continue
        totals.append([half])
        for of_build in zip(*members):
            mean = statistics.geometric_mean(mean_seconds(own, budget) for own in of_build)
            totals[-1] += [share([outcome for own in of_build for outcome in own]), f"{mean:.1f}"]
        if builds == 2 and (ratios := [mean_seconds(a, budget) / mean_seconds(b, budget)
                                       for a, b in members if finds(a) and finds(b)]):
            comparisons.append(f"In the {half} half, B is {statistics.geometric_mean(ratios):.2f} times as fast as A"
                               f" on the bugs that both find ({len(ratios)}).")
    legend = f"The figures are CPU seconds until the verdict. A dash is a miss, and counts as {budget:.1f}."
    return "\n\n".join([table(rows), table(totals), legend, *comparisons])


def describe(trial: Trial, outcome: Outcome) -> str:
    return "accused" if trial.side == "repaired" and outcome.end == End.FOUND else outcome.end


def verdicts_table(results: Results, builds: int) -> str:
    rows: dict[tuple[str, str], list[str]] = {(trial.bug.name, trial.side): [] for trial, _ in results}
    for trial, outcome in sorted(results, key=lambda result: result[0].build):
        rows[trial.bug.name, trial.side] += [describe(trial, outcome), f"{outcome.cpu_seconds:.1f}"]
    return table([["Bug", "Side", *headings(["Result", "CPU seconds"], builds)],
                  *([f"`{name}`", side, *cells] for (name, side), cells in rows.items())])
