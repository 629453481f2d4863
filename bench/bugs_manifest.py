"""Reads the manifests of the benchmark's bugs. bench/README.md describes their keys."""

import dataclasses
import hashlib
import pathlib
import re
import tomllib
from typing import Any, Mapping

PUBLISHED = pathlib.Path(__file__).resolve().parents[1] / "sim/examples/findings/published"
KINDS = ("cluster", "library", "server", "configuration", "planted")
HALVES = ("tuning", "held-out")
SIDES = ("faulty", "repaired")
SIDE_KEYS = {"debian": list, "conda": list, "npm": list, "copy": list, "init": str, "edits": list, "build": str}
BUG_KEYS = {"report": str, "summary": str, "kind": str, "known_before_split": bool, "verdicts": list, "has_twin": bool,
            "scenario": str, "aimed": str, "aimed_extends_scenario": bool, "aimed_flags": str,
            "faulty": dict, "repaired": dict, **SIDE_KEYS}


class BenchmarkError(Exception):
    """A bug cannot be read, installed or run."""


@dataclasses.dataclass(frozen=True)
class Side:
    """What the faulty or the repaired side of a bug is made of."""

    name: str
    debian: list[str]
    conda: list[str]
    npm: list[str]
    copy: list[pathlib.Path]
    init: str
    edits: list[list[str]]
    builds: list[str]


@dataclasses.dataclass(frozen=True)
class Bug:
    directory: pathlib.Path
    kind: str
    summary: str
    half: str
    verdicts: list[re.Pattern[str]]
    scenario: str
    aimed: str | None
    aimed_extends_scenario: bool
    aimed_flags: list[str]
    sides: dict[str, Side]

    @property
    def name(self) -> str:
        return self.directory.name

    def is_shown_by(self, violation: str) -> bool:
        return any(verdict.search(violation) for verdict in self.verdicts)

    def fingerprint(self) -> str:
        """Returns a hash that changes with the manifest and with each file of the bug."""
        digest = hashlib.sha256()
        for source in [self.directory, *(path for side in self.sides.values() for path in side.copy)]:
            for path in sorted([source, *source.rglob("*")]):
                if path.is_file() and "__pycache__" not in path.parts:
                    digest.update(bytes(path.relative_to(source.parent)) + hashlib.sha256(path.read_bytes()).digest())
        return digest.hexdigest()[:16]


def half_by_hash(name: str) -> str:
    return HALVES[hashlib.sha256(name.encode()).digest()[0] % 2]


def check_keys(table: dict[str, Any], types: Mapping[str, type]) -> None:
    for key, value in table.items():
        if key not in types:
            raise ValueError(f"unknown key `{key}`")
        if not isinstance(value, types[key]):
            raise ValueError(f"`{key}` must be of type {types[key].__name__}")


def read_side(directory: pathlib.Path, manifest: dict[str, Any], name: str) -> Side:
    own = manifest.get(name, {})
    check_keys(own, SIDE_KEYS)

    def joined(key: str) -> list[Any]:
        return [*manifest.get(key, []), *own.get(key, [])]

    copies = [(directory / path).resolve() for path in joined("copy")]
    for path in copies:
        if not path.exists():
            raise ValueError(f"{path} does not exist")
    if any(not isinstance(edit, list) or len(edit) != 3 for edit in joined("edits")):
        raise ValueError("an edit must be a list of a file, a pattern and a replacement")
    return Side(name, joined("debian"), joined("conda"), joined("npm"), copies,
                own.get("init", manifest.get("init", "")), joined("edits"),
                [table["build"] for table in (manifest, own) if "build" in table])


def read_bug(directory: pathlib.Path) -> Bug:
    try:
        manifest = tomllib.loads((directory / "bug.toml").read_text())
        check_keys(manifest, BUG_KEYS)
        for key in "summary", "kind", "verdicts":
            if not manifest.get(key):
                raise ValueError(f"`{key}` is missing")
        if manifest["kind"] not in KINDS:
            raise ValueError(f"`kind` must be one of {', '.join(KINDS)}")
        sides = SIDES if manifest.get("has_twin", True) else SIDES[:1]
        return Bug(
            directory=directory, kind=manifest["kind"], summary=manifest["summary"],
            half="tuning" if manifest.get("known_before_split") else half_by_hash(directory.name),
            verdicts=[re.compile(verdict) for verdict in manifest["verdicts"]],
            scenario=manifest.get("scenario", "scenario.textproto"),
            aimed=manifest.get("aimed", "aimed.textproto" if (directory / "aimed.textproto").exists() else None),
            aimed_extends_scenario=manifest.get("aimed_extends_scenario", False),
            aimed_flags=manifest.get("aimed_flags", "--seed 1 --runs 1").split(),
            sides={name: read_side(directory, manifest, name) for name in sides})
    except (ValueError, re.error) as error:
        raise BenchmarkError(f"{directory / 'bug.toml'}: {error}") from error


def read_bugs(directory: pathlib.Path) -> list[Bug]:
    bugs = [read_bug(manifest.parent) for manifest in directory.glob("*/bug.toml")]
    return sorted(bugs, key=lambda bug: (KINDS.index(bug.kind), bug.name))
