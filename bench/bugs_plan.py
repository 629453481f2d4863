"""Lists the campaigns of each mode of the benchmark, in the order in which they run."""

import dataclasses

from bugs_campaign import End, Outcome
from bugs_manifest import Bug

SEEDS_PER_TRIAL = 1000
FIRST_SEED = 101
DEFAULT_FAULTS = ["--nemesis", "all"]


@dataclasses.dataclass(frozen=True)
class Trial:
    bug: Bug
    side: str
    # This is the position of the simulator on the command line.
    build: int
    label: str
    arguments: list[str]

    def is_sought(self, violation: str) -> bool:
        """Any violation accuses a repaired side."""
        return self.side == "repaired" or self.bug.is_shown_by(violation)

    def is_as_expected(self, outcome: Outcome) -> bool:
        return outcome.end == (End.PASSED if self.side == "repaired" else End.FOUND)


def take_turns(rounds: list[list[Trial]], builds: int) -> list[Trial]:
    """Repeats each trial for every build. The build that goes first changes with each bug and with each round."""
    return [dataclasses.replace(trial, build=(round_number + position + turn) % builds)
            for round_number, trials in enumerate(rounds)
            for position, trial in enumerate(trials)
            for turn in range(builds)]


def default_trials(bugs: list[Bug], builds: int, trials: int) -> list[Trial]:
    def trial(bug: Bug, number: int) -> Trial:
        seeds = ["--seed", str(FIRST_SEED + number * SEEDS_PER_TRIAL), "--runs", str(SEEDS_PER_TRIAL)]
        return Trial(bug, "faulty", 0, f"trial-{number + 1}", [bug.scenario, *DEFAULT_FAULTS, *seeds])

    return take_turns([[trial(bug, number) for bug in bugs] for number in range(trials)], builds)


def aimed_trials(bugs: list[Bug], builds: int) -> list[Trial]:
    return take_turns([[Trial(bug, side, 0, "aimed", [bug.aimed, *bug.aimed_flags])
                        for bug in bugs if bug.aimed for side in bug.sides]], builds)


def twin_trials(bugs: list[Bug], builds: int) -> list[Trial]:
    return take_turns([[Trial(bug, "repaired", 0, "defaults", [bug.scenario, *DEFAULT_FAULTS])
                        for bug in bugs if "repaired" in bug.sides]], builds)
