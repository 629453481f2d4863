"""The patch of a mutant: its header, its changes, and where they apply."""

import argparse
import dataclasses
import itertools
import re
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PATCHES = ROOT / "tests/mutants"


class Failure(Exception):
    """The mutants cannot be judged, for example because a patch does not apply or the build fails."""


class UsageError(Exception):
    """The command line is invalid."""


@dataclasses.dataclass
class Change:
    """Adjacent lines that a patch replaces."""
    file: str
    # The old lines of the whole hunk, and the index at which they began when the patch was made.
    hunk: list[str]
    hunk_start: int
    # The index of the first replaced line in `hunk`.
    offset: int
    old: list[str]
    new: list[str]

    def start_in(self, lines: list[str]) -> int:
        """Takes the nearest match of the hunk. Like patch(1), it ignores up to two lines of context at each end."""
        trailing = len(self.hunk) - self.offset - len(self.old)
        for fuzz in range(3):
            skipped = min(fuzz, self.offset)
            wanted = self.hunk[skipped:len(self.hunk) - min(fuzz, trailing)]
            found = [at for at in range(len(lines) - len(wanted) + 1) if lines[at:at + len(wanted)] == wanted]
            if found:
                return min(found, key=lambda at: abs(at - self.hunk_start)) - skipped + self.offset
        raise Failure(f"{self.file} lacks the hunk that begins with: {self.hunk[0]}")


class Patch:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.name = path.stem
        self.number = int(path.name.split("_")[0])
        header, *files = re.split(r"^--- a/.*\n\+\+\+ b/", path.read_text(), flags=re.MULTILINE)
        self.title = header.partition("\n")[0].partition(": ")[2].rstrip(".")
        self.fields: dict[str, str] = dict(re.findall(r"^(.*?): (.*)$", header, re.MULTILINE))
        self.changes = [change for text in files for change in changes_in(text)]
        self.is_of_simulator = self.fields.get("Of") == "sim"

    def touches(self, directory: str) -> bool:
        return any(change.file.startswith(directory) for change in self.changes)

    def scenarios(self) -> list[str]:
        return self.fields.get("Scenarios", "").split() or all_scenarios()

    def locate(self, tree: Path) -> list[tuple[Change, int]]:
        """Returns each change with the index of its first line in the tree's file."""
        try:
            if not self.changes:
                raise Failure("the patch changes nothing")
            return [(it, it.start_in((tree / it.file).read_text().split("\n"))) for it in self.changes]
        except (Failure, FileNotFoundError) as error:
            raise Failure(f"{self.path.name}: {error}") from None


def changes_in(diff: str) -> list[Change]:
    """Parses the diff of one file. Its first line is the file's name."""
    file, *hunks = re.split(r"^@@ -(?=\d)", diff, flags=re.MULTILINE)
    changes = []
    for text in hunks:
        head, *lines = (line or " " for line in text.splitlines())
        hunk = [line[1:] for line in lines if line[0] != "+"]
        offset = 0
        for is_context, group in itertools.groupby(lines, lambda line: line[0] == " "):
            block = list(group)
            old = [line[1:] for line in block if line[0] != "+"]
            if not is_context:
                new = [line[1:] for line in block if line[0] == "+"]
                changes.append(Change(file.strip(), hunk, int(re.split("[, ]", head)[0]) - 1, offset, old, new))
            offset += len(old)
    return changes


def all_scenarios() -> list[str]:
    return sorted(path.stem for path in ROOT.glob("scenarios/*.textproto"))


def all_patches() -> list[Patch]:
    return sorted(map(Patch, PATCHES.glob("[0-9]*.patch")), key=lambda patch: patch.number)


def add_only_argument(parser: argparse.ArgumentParser) -> None:
    def numbers(text: str) -> set[int]:
        return {int(number) for number in text.split(",")}

    parser.add_argument("--only", type=numbers, metavar="N,...", help="numbers of mutants (all)")


def choose(only: set[int] | None, is_suitable: Callable[[Patch], bool]) -> list[Patch]:
    chosen = [patch for patch in all_patches() if is_suitable(patch) and (only is None or patch.number in only)]
    missing = sorted((only or set()) - {patch.number for patch in chosen})
    if missing or not chosen:
        raise UsageError(f"tests/mutants has no such mutant for this command: {missing}")
    return chosen
