"""The command line of bench/report. The parameters of a section are its options."""

import argparse
import dataclasses
import inspect
import math
import os
import pathlib
import shutil
import textwrap
from collections.abc import Callable
from typing import Any

from cluster import nodes
from report_attacks import OTHER_ADDRESS, PORT_OF
from report_loads import ROOT
from report_pauses import SCENARIOS
from report_sections import PAGE_SECTIONS, SECTIONS

# The arguments for each section, in the order of measurement.
Selection = dict[str, dict[str, Any]]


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


def flag_of(name: str) -> str:
    return "--" + name.replace("_", "-")


def describe(name: str) -> str:
    section = SECTIONS[name]
    flags = (f"{flag_of(option)} {' '.join(map(str, value)) if isinstance(value, tuple) else value}"
             for option, value in section.defaults().items() if value is not None and value is not False)
    summary = section.summary or inspect.getdoc(section.measure) or ""
    return f"{'  '.join([name, *flags])}\n{textwrap.indent(summary, '    ')}"


def make_parser(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="bench/report", allow_abbrev=False, formatter_class=argparse.RawDescriptionHelpFormatter,
        description=description, epilog="\n".join(map(describe, SECTIONS)))
    parser.add_argument("sections", nargs="*", metavar="SECTION", help=", ".join(SECTIONS))
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="directory of programs")
    for name, details in SECTION_OPTIONS.items():
        parser.add_argument(flag_of(name), **details)
    parser.add_argument("--old", type=programs_in, metavar="DIRECTORY",
                        help="an earlier release's pawld and pawl, or its built tree: section incr compares with it; "
                        "without that section, each runs again with it")
    parser.add_argument("--peers", type=pathlib.Path, nargs="+", default=[], metavar="DIRECTORY",
                        help="where to look for redis-server and etcd before PATH")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write all results to this file")
    parser.add_argument("--write", action="store_true", help="also update the page and its chart")
    return parser


def select(parser: argparse.ArgumentParser, options: argparse.Namespace) -> Selection:
    sections: Selection = {it: {} for it in options.sections or PAGE_SECTIONS}
    for option in SECTION_OPTIONS:
        if (value := getattr(options, option)) is None:
            continue
        if not (users := [it for it in sections if option in SECTIONS[it].defaults()]):
            parser.error(f"{flag_of(option)} is not an option of the selected sections: {', '.join(sections)}")
        for name in users:
            sections[name][option] = value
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
    parser = make_parser(description)
    options, unknown = parser.parse_known_intermixed_args()
    if unknown:
        parser.error(f"{unknown[0]} is not supported; the usage above lists the options")
    if not set(options.sections) <= set(SECTIONS):
        parser.error(f"the sections are {', '.join(SECTIONS)}")
    if options.write and options.sections:
        parser.error(f"--write measures {', '.join(PAGE_SECTIONS)}, and takes no section")
    if options.json and (options.json.is_dir() or not os.access(options.json.parent, os.W_OK)):
        parser.error(f"--json: cannot write {options.json}")
    sections = select(parser, options)
    find_programs(parser, options, sections)
    return Options(options.bin, sections, options.write, options.json, None if "incr" in sections else options.old)
