"""Keeps the outcome of each finished trial in a file, so that an interrupted benchmark can resume."""

import dataclasses
import hashlib
import json
import pathlib

from bugs_campaign import End, Outcome
from bugs_plan import Trial


class Journal:
    """An outcome is used again only for the same builds, budget, arguments and files of its bug.

    All builds of a comparison belong to the key, because figures are comparable only if the builds took turns.
    """

    def __init__(self, path: pathlib.Path, simulators: list[pathlib.Path], budget: float) -> None:
        self.path = path
        self.setting = {"builds": [hashlib.sha256(path.read_bytes()).hexdigest()[:16] for path in simulators],
                        "budget": budget}
        self.outcomes: dict[str, Outcome] = {}
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a+b") as file:
            file.seek(0)
            lines = file.read().rpartition(b"\n")[0].splitlines()
            # An interruption may have left a part of the last line.
            file.truncate(sum(len(line) + 1 for line in lines))
        for record in map(json.loads, lines):
            outcome = Outcome(End(record["end"]), record["cpu_seconds"], record["violations"])
            self.outcomes[json.dumps(record["trial"])] = outcome

    def key(self, trial: Trial) -> dict[str, object]:
        return {"bug": trial.bug.name, "side": trial.side, "arguments": trial.arguments, "build": trial.build,
                "files": trial.bug.fingerprint(), **self.setting}

    def find(self, trial: Trial) -> Outcome | None:
        return self.outcomes.get(json.dumps(self.key(trial)))

    def add(self, trial: Trial, outcome: Outcome) -> None:
        with self.path.open("a") as file:
            print(json.dumps({"trial": self.key(trial), **dataclasses.asdict(outcome)}), file=file)
