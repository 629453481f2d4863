"""The options that only one alias of bench/report has. Each selects sections, or sets an option of one section."""

import argparse
import sys
from collections.abc import Callable
from typing import Any

from report_attacks import PORT_OF
from report_sections import ALIASES, SECTIONS

# The arguments for each section, in the order of measurement.
Selection = dict[str, dict[str, Any]]


def note(text: str) -> None:
    print(f"note: {text}", file=sys.stderr)


def attack_list(text: str) -> list[str]:
    if not set(text.split(",")) <= set(PORT_OF):
        raise argparse.ArgumentTypeError(f"the attacks are {', '.join(PORT_OF)}")
    return text.split(",")


def add_alias_options(parser: argparse.ArgumentParser, alias: str, count: Callable[[str], int]) -> None:
    """`count` reads a positive number."""
    if alias == "attack":
        parser.add_argument("--only", dest="attacks", type=attack_list, metavar="ATTACK,...", help="as --attacks")
        parser.add_argument("--no-redis", action="store_true", help="pawl alone, which is the default")
    elif alias == "failover":
        parser.add_argument("--busy", type=count, metavar="SECONDS", help="run section busy instead, for this long")
    elif alias == "groups":
        parser.add_argument("--only", choices=ALIASES[alias], help="run this section")
    elif alias == "restart":
        parser.add_argument("--operations", type=count, metavar="COUNT", help="--keys of section operations")
        parser.add_argument("--names", type=count, metavar="COUNT", help="--keys of section sequences")
        parser.add_argument("--remembered", type=count, nargs="?", const=SECTIONS["records"].defaults()["keys"][0],
                            metavar="COUNT", help="run section records instead, with these --keys")
        parser.add_argument("--rows", action="store_true", help="run section rows instead")


def named_sections(options: argparse.Namespace) -> list[str]:
    """Those on the command line, and those that an option selects."""
    given = vars(options)
    selected = (name for option, name in (("only", given.get("only")), ("busy", "busy"), ("remembered", "records"),
                                          ("rows", "rows")) if given.get(option))
    return [*options.sections, *map(str, selected)]


def apply_alias_options(options: argparse.Namespace, sections: Selection) -> None:
    given = vars(options)
    for option, section in ("operations", "operations"), ("names", "sequences"), ("remembered", "records"):
        if given.get(option) and section in sections:
            sections[section]["keys"] = [given[option]]
        elif given.get(option):
            note(f"--{option} has no effect, because section {section} does not run")
    if given.get("busy"):
        sections["busy"]["seconds"] = options.busy
    if given.get("no_redis"):
        note("Redis is no longer attacked, with or without --no-redis; bench/compare measures pawl against Redis")
    if any((it / "etcd.sh").exists() or (it / "limit").exists() for it in options.peers):
        note("etcd.sh and limit/ are no longer run; section put measures etcd, and section redis a Redis with "
             "two replicas in place of the minimal replicator")
