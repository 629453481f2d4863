"""A file of random mutants with their results, one JSON object on each line."""

import dataclasses
import difflib
import json
import pathlib

from .patches import Failure
from .random_mutants import Mutant, on_one_line, sites_in

FOUND, SURVIVED, NOT_REACHED, NOT_MEASURED, GONE = "found", "survived", "not reached", "not measured", "gone"
# No oracle sees the bug; no scenario runs into it; it only costs time or memory; it changes nothing.
KINDS = ("oracle", "scenario", "cost", "equivalent")


@dataclasses.dataclass
class Record:
    """A mutant in a stored draw. It has no line number, so that it outlasts edits of its file."""
    number: int
    path: str
    old: str
    new: str | None
    context: str
    result: str = NOT_MEASURED
    kind: str = ""
    reason: str = ""


def record_of(mutant: Mutant) -> Record:
    site = mutant.site
    return Record(mutant.number, str(site.path), on_one_line(site.old), mutant.new and on_one_line(mutant.new),
                  site.context)


def find_mutants(root: pathlib.Path, records: list[Record]) -> list[Mutant]:
    """Those of the stored mutants whose condition or statement is still in its file."""
    found: list[Mutant] = []
    for record in records:
        path = pathlib.Path(record.path)
        sites = [it for it in (sites_in(root, path) if (root / path).is_file() else ())
                 if on_one_line(it.old) == record.old and all(it != other.site for other in found)]
        if sites:
            closest = max(sites, key=lambda it: difflib.SequenceMatcher(None, it.context, record.context).ratio())
            found.append(Mutant(record.number, closest, record.new))
    return found


def read_draw(path: pathlib.Path) -> list[Record]:
    try:
        lines = path.read_text(encoding="utf-8-sig").splitlines()
        records = [Record(**json.loads(line)) for line in lines if line.strip()]
    except (OSError, ValueError, TypeError) as error:
        raise Failure(f"{path}: {error}")
    if not records or [it.number for it in records] != list(range(1, len(records) + 1)):
        raise Failure(f"{path}: the mutants must be numbered from 1")
    for it in records:
        if it.kind not in ("", *KINDS):
            raise Failure(f"{path}: mutant {it.number}: the kind must be one of {', '.join(KINDS)}")
        if it.kind == "equivalent" and not it.reason:
            raise Failure(f"{path}: mutant {it.number} is equivalent, but has no reason")
    return records


def write_draw(path: pathlib.Path, records: list[Record]) -> None:
    path.write_text("".join(json.dumps(dataclasses.asdict(it)) + "\n" for it in records))
