"""Copies of the sources with mutants in them, their builds, and the programs that run from them."""

import contextlib
import dataclasses
import os
import subprocess
import threading
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from .folding import fold
from .patches import ROOT, Failure, Patch

WORK = ROOT / "build/mutants"
# A program that takes longer than this hangs, however busy the machine is.
HANG_SECONDS = 180


@dataclasses.dataclass
class Outcome:
    # The exit code is None if the program hung.
    code: int | None
    output: str


def execute(command: Sequence[str | Path], directory: Path, variables: Mapping[str, str],
            seconds: float | None) -> Outcome:
    try:
        done = subprocess.run(command, cwd=directory, env={**os.environ, **variables}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", timeout=seconds)
    except subprocess.TimeoutExpired:
        return Outcome(None, "")
    return Outcome(done.returncode, done.stdout)


class Tree:
    """A configured copy of the sources, in which `texts` replace some files.

    Its paths and flags are those of the `ci` preset, so the compiler cache serves every unit that is unchanged.
    """

    def __init__(self, source: Path, texts: Mapping[str, str]) -> None:
        self.source = source
        self.build = source / "build/release"
        source.mkdir(parents=True, exist_ok=True)
        # A file whose content is unchanged keeps its time, so that it is not compiled again.
        self.require("rsync", "-rlp", "--checksum", "--delete", "--filter=:- .gitignore",
                     *(f"--exclude=/{name}" for name in ("build", ".git", *texts)), f"{ROOT}/", ".")
        for file, text in texts.items():
            if not (source / file).is_file() or (source / file).read_text() != text:
                (source / file).write_text(text)
        self.require("cmake", "--preset", "ci", "-DPAWL_WERROR=OFF")

    def require(self, *command: str | Path) -> str:
        """Runs a command that must succeed, and returns its output."""
        done = execute(command, self.source, {}, None)
        if done.code != 0:
            raise Failure(f"{' '.join(map(str, command[:2]))} failed in {self.source}:\n{done.output[-4000:]}")
        return done.output

    def compile(self, targets: Iterable[str]) -> None:
        # Without a target, CMake would build everything.
        if names := sorted(set(targets)):
            self.require("cmake", "--build", self.build, "-j", str(os.cpu_count()), "--target", *names)


@dataclasses.dataclass
class Subject:
    """The programs of a tree, with the environment that activates a folded mutant in them."""
    tree: Tree
    variables: dict[str, str] = dataclasses.field(default_factory=lambda: {"PAWL_MUTANT": "0"})

    def pawl_sim(self, *words: str, seconds: float = HANG_SECONDS) -> Outcome:
        return execute([self.tree.build / "bin/pawl-sim", *words], self.tree.source, self.variables, seconds)

    def simulate(self, scenario: str, seed: int, runs: int, *flags: str) -> Outcome:
        return self.pawl_sim("run", f"scenarios/{scenario}.textproto", "--seed", str(seed), "--runs", str(runs),
                             "--no-evidence", *flags)

    def never_ran(self) -> bool:
        """True if the folded mutant's code has not run. A failure then has another cause."""
        return "PAWL_MUTANT_RAN" in self.variables and not os.path.exists(self.variables["PAWL_MUTANT_RAN"])


class Mutants:
    """One tree that holds the given patches, and a second in which those that cannot be folded take turns."""

    def __init__(self, name: str, patches: list[Patch]) -> None:
        texts, self.unfolded = fold(ROOT, patches)
        self.tree = Tree(WORK / name, texts)
        self.healthy = Subject(self.tree)
        self._plain_lock = threading.Lock()

    @contextlib.contextmanager
    def activate(self, patch: Patch, targets: Iterable[str]) -> Iterator[Subject]:
        """The caller has compiled `targets` in the folded tree. An unfolded patch has them compiled here."""
        if patch not in self.unfolded:
            marker = self.tree.build / f"mutant-{patch.number}-ran"
            marker.unlink(missing_ok=True)
            yield Subject(self.tree, {"PAWL_MUTANT": str(patch.number), "PAWL_MUTANT_RAN": str(marker)})
            return
        with self._plain_lock:
            plain = Tree(WORK / "plain", {})
            plain.require("patch", "-p1", "--batch", "--forward", "--no-backup-if-mismatch", "-i", patch.path)
            plain.compile(targets)
            yield Subject(plain)
