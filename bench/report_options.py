"""The command line of bench/report and its aliases. The parameters of a section are its options."""

import argparse
import dataclasses
import inspect
import math
import os
import pathlib
import shutil
import sys
import textwrap
from collections.abc import Callable, Sequence
from typing import Any

from cluster import nodes
from report_aliases import Selection, add_alias_options, apply_alias_options, named_sections, note
from report_attacks import OTHER_ADDRESS, PORT_OF
from report_loads import ROOT
from report_pauses import SCENARIOS
from report_sections import ALIASES, OPTIONAL_SECTIONS, PAGE_SECTIONS, SECTIONS


@dataclasses.dataclass(frozen=True)
class Options:
    programs: pathlib.Path
    sections: Selection
    write: bool
    json: pathlib.Path | None
    # The programs with which every section runs a second time.
    old: pathlib.Path | None


def at_least(least: float, kind: type = int) -> Callable[[str], Any]:
    def number(text: str) -> Any:
        if not least <= kind(text) < math.inf:
            raise argparse.ArgumentTypeError(f"must be at least {least}")
        return kind(text)
    return number


def programs_in(text: str) -> pathlib.Path:
    """A directory of programs, or a source tree in which they are built."""
    built = pathlib.Path(text) / "build/release/bin"
    return built if built.is_dir() else pathlib.Path(text)


SECTION_OPTIONS: dict[str, dict[str, Any]] = {
    "seconds": dict(type=at_least(0.1, float), help="approximate length of each load"),
    "rounds": dict(type=at_least(1), help="repetitions of each load, kill or restart"),
    "keys": dict(type=at_least(1), nargs="+", help="numbers of keys, sequences, leases or requests"),
    "scale": dict(type=at_least(0.001, float), help="factor on the numbers of keys, watchers and records"),
    "secure": dict(action="store_true", default=None, help="run pawl, but not its peers, with TLS and logins"),
    "clients": dict(type=at_least(1), help="concurrent clients; for locks, those with a lock of their own"),
    "rivals": dict(type=at_least(1), help="clients that want the same lock"),
    "keepers": dict(type=at_least(1), help="clients that renew leases"),
    "leases": dict(type=at_least(1), help="leases that they renew"),
    "go_path": dict(type=pathlib.Path, metavar="DIRECTORY", help="GOPATH with etcd's client"),
    "lease": dict(type=at_least(1), metavar="SECONDS", help="length of each lease"),
    "every": dict(type=at_least(1), metavar="SECONDS", help="time between two renewals of a lease"),
    "folder": dict(type=pathlib.Path, metavar="DIRECTORY", help="keep the nodes' data and logs there"),
    "source": dict(choices=(nodes.LOOPBACK, OTHER_ADDRESS), help="address of the attackers that hold connections"),
    "groups": dict(type=at_least(1), nargs="+", help="a cluster with each of these numbers of groups"),
    "signals": dict(choices=("KILL", "STOP", "TERM"), nargs="+", help="signals for the leader"),
    "scenarios": dict(choices=SCENARIOS, nargs="+", help="kinds of partition"),
    "rate": dict(type=at_least(0), help="most calls per second of each client; 0 for no limit"),
    "data_mb": dict(type=at_least(1), help="total size of the values"),
    "cache_mb": dict(type=at_least(1), help="the node's cache"),
    "storage": dict(help="the node's back end"),
    "attacks": dict(choices=PORT_OF, nargs="+", metavar="ATTACK", help=", ".join(PORT_OF)),
    "rest": dict(type=at_least(0, float), help="seconds from the last attack to the measurement of memory"),
}
# Further names that one alias has for an option.
SYNONYMS = {("etcd", "rounds"): ["--turns"], ("restart", "rounds"): ["--kills"], ("leases", "keys"): ["--leases"],
            ("partitions", "scenarios"): ["--stories"], ("attack", "source"): ["--from"]}


def flag_of(name: str) -> str:
    return "--" + name.replace("_", "-")


def describe(name: str) -> str:
    section = SECTIONS[name]
    flags = (f"{flag_of(option)} {' '.join(map(str, value)) if isinstance(value, tuple) else value}"
             for option, value in section.defaults().items() if value is not None and value is not False)
    summary = section.summary or inspect.getdoc(section.measure) or ""
    return f"{'  '.join([name, *flags])}\n{textwrap.indent(summary, '    ')}"


def make_parser(alias: str | None, offered: Sequence[str], description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog=f"bench/{alias or 'report'}", allow_abbrev=False, formatter_class=argparse.RawDescriptionHelpFormatter,
        description="Runs these sections of bench/report." if alias else description,
        epilog="\n".join(map(describe, offered)))
    parser.add_argument("sections", nargs="*", metavar="SECTION", help=", ".join(offered))
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="directory of programs")
    for name, details in SECTION_OPTIONS.items():
        if any(name in SECTIONS[it].defaults() for it in offered):
            parser.add_argument(flag_of(name), *SYNONYMS.get((alias or "", name), []), **details)
    parser.add_argument("--old", type=programs_in, metavar="DIRECTORY",
                        help="an earlier release's pawld and pawl, or its built tree: section incr compares with it; "
                        "without that section, each runs again with it")
    parser.add_argument("--peers", type=pathlib.Path, nargs="+", default=[], metavar="DIRECTORY",
                        help="where to look for redis-server and etcd before PATH")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write all results to this file")
    parser.set_defaults(write=False)
    if alias:
        add_alias_options(parser, alias, at_least(1))
    else:
        parser.add_argument("--write", action="store_true", help="also update the page and its chart")
    return parser


def select(parser: argparse.ArgumentParser, options: argparse.Namespace, alias: str | None) -> Selection:
    sections: Selection = {it: {} for it in named_sections(options) or (ALIASES[alias] if alias else PAGE_SECTIONS)}
    for option in SECTION_OPTIONS:
        if (value := getattr(options, option, None)) is None:
            continue
        if not (users := [it for it in sections if option in SECTIONS[it].defaults()]):
            # Release 0.2.0 accepted these with any section.
            if not alias and option not in ("seconds", "keys"):
                parser.error(f"{flag_of(option)} is not an option of the selected sections: {', '.join(sections)}")
            note(f"{flag_of(option)} has no effect on the selected sections: {', '.join(sections)}")
        for name in users:
            sections[name][option] = value
    apply_alias_options(options, sections)
    if options.old and "incr" in sections:
        sections["incr"]["old"] = options.old
    return sections


def find_programs(parser: argparse.ArgumentParser, options: argparse.Namespace, sections: Selection) -> None:
    needs = {"pawld", "pawl", *(program for it in sections for program in SECTIONS[it].needs)}
    own = needs & {"pawld", "pawl", "pawl-load", "store_load"}
    if options.peers and not (all(it.is_dir() for it in options.peers) and needs & {"redis-server", "etcd"}):
        parser.error("--peers takes directories, and requires a section that runs Redis or etcd")
    os.environ["PATH"] = os.pathsep.join([*(str(it.resolve()) for it in options.peers), os.environ["PATH"]])
    if missing := sorted(it for it in own if not (options.bin / it).is_file()):
        parser.error(f"programs are missing: run `ci/build release {' '.join(missing)}`")
    if missing := sorted(it for it in needs - own if not shutil.which(it)):
        parser.error(f"{', '.join(missing)} not found: run `ci/install bench`")
    if options.old and not all((options.old / it).is_file() for it in ("pawld", "pawl")):
        parser.error(f"--old: {options.old} does not hold pawld and pawl")


def parse_options(description: str) -> Options:
    """An alias passes `--alias NAME` first."""
    words = sys.argv[1:]
    alias = words[1] if len(words) > 1 and words[0] == "--alias" and words[1] in ALIASES else None
    offered = [*ALIASES[alias], *OPTIONAL_SECTIONS.get(alias, ())] if alias else list(SECTIONS)
    parser = make_parser(alias, offered, description)
    options, unknown = parser.parse_known_intermixed_args(words[2:] if alias else words)
    if unknown:
        parser.error(f"{unknown[0]} is not supported; the usage above lists the options")
    if not set(options.sections) <= set(offered):
        parser.error(f"the sections are {', '.join(offered)}")
    if options.write and options.sections:
        parser.error(f"--write measures {', '.join(PAGE_SECTIONS)}, and takes no section")
    if options.json and (options.json.is_dir() or not os.access(options.json.parent, os.W_OK)):
        parser.error(f"--json: cannot write {options.json}")
    sections = select(parser, options, alias)
    find_programs(parser, options, sections)
    return Options(options.bin, sections, options.write, options.json, None if "incr" in sections else options.old)
