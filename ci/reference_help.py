"""The parts of the reference that come from the programs' help: flags, commands and their options."""

import dataclasses
import os
import pathlib
import re
import subprocess
from collections.abc import Iterable, Sequence

from reference_markdown import SourceError, code, code_list, paragraphs, prose, table

# A term is indented by two spaces. Its description follows after two more, and goes on in the deeper lines below.
ROW = re.compile(r"^  (\S(?:\S| (?! ))*)(.*(?:\n {3}.*)*)", re.MULTILINE)
SECTION = re.compile(r"^(\S.*):\n((?: .*\n?)+)", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Row:
    term: str
    description: str


def run(programs: pathlib.Path, program: str, *arguments: str, check: bool = True) -> str:
    """Without the caller's PAWL_ variables, which could show as defaults."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PAWL_")}
    return subprocess.run([program, *arguments], executable=programs / program, env=environment, check=check,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", timeout=120).stdout


def row_of(term: str, description: str) -> Row:
    """Removes what the versions of CLI11 print differently: validators, defaults and relations between options."""
    term = re.sub(r":\{.*?\}| (REQUIRED|Needs:|Excludes:).*", "", term)
    default = re.search(r"(?:=| \[)([^\]\s]+)\]?$", term)
    text = " ".join(description.split()) + (f" [{default[1]}]" if default else "")
    return Row(term[:default.start()] if default else term, text)


def sections_of(help_text: str) -> dict[str, list[Row]]:
    return {title: [row_of(*it) for it in ROW.findall(body)] for title, body in SECTION.findall(help_text)}


def option_table(rows: Iterable[Row]) -> str:
    return table(("Option", "Meaning"), ((code(it.term), prose(it.description)) for it in rows))


def sentence(summary: str) -> str:
    return prose(summary[0].upper() + summary[1:]) + "."


def text_block(text: str) -> str:
    return "```text\n" + "\n".join(line.rstrip() for line in text.strip().splitlines()) + "\n```"


def flag_cells(row: Row) -> Sequence[str]:
    match = re.fullmatch(r"(.*?)(?: \((\d+ to \d+)(, reloads)?\))?(?: \[([^\[\]]*)\])?", row.description)
    assert match
    meaning, bounds, reloads, default = match.groups(default="")
    return code(row.term.split()[0]), prose(default), bounds, "yes" if reloads else "", prose(meaning)


def server_flags(programs: pathlib.Path) -> str:
    header = ("Flag", "Default", "Range", "Reloads", "Meaning")
    return paragraphs(*(paragraphs(f"### {title}", table(header, map(flag_cells, rows)))
                        for title, rows in sections_of(run(programs, "pawld", "--help")).items()
                        if rows[0].term.startswith("-")))


def server_commands(programs: pathlib.Path) -> str:
    return paragraphs(*(paragraphs(f"### pawld {it.term}", sentence(it.description),
                                   text_block(run(programs, "pawld", it.term, "--help")))
                        for it in sections_of(run(programs, "pawld", "--help"))["Commands"]))


def client_options(programs: pathlib.Path) -> str:
    help_text = run(programs, "pawl", "--help-all")
    exit_codes = help_text[help_text.index("Exit codes:"):]
    return paragraphs(option_table(sections_of(help_text)["Options"]), text_block(exit_codes))


def client_commands(programs: pathlib.Path) -> str:
    """By the topics of `pawl --help`. The commands of `range` and `stream` have a help each."""
    listing = run(programs, "pawl", "--help-all")
    topics = re.findall(r"^  ([A-Z]\w+)  +(.*(?:\n {3}.*)*)", run(programs, "pawl", "--help"), re.MULTILINE)
    blocks = []
    for topic, words in topics:
        blocks.append(f"## {topic}")
        for word in words.split():
            for command in re.findall(rf"^  ({word} [a-z]+) .*\[OPTIONS\]$", listing, re.MULTILINE) or [word]:
                help_text = run(programs, "pawl", *command.split(), "--help")
                # CLI11 writes the help of `certs`.
                options = [it for rows in sections_of(help_text).values() for it in rows if it.description]
                blocks += [f"### pawl {command}", option_table(options) if word == "certs" else text_block(help_text)]
    return paragraphs(*blocks)


def simulator_commands(programs: pathlib.Path) -> str:
    """An option that several commands share stands in full only under the first."""
    overview = run(programs, "pawl-sim", "--help")
    blocks, described = [], dict[Row, str]()
    for command in sections_of(overview)["Commands"]:
        help_text = run(programs, "pawl-sim", command.term, "--help")
        sections = sections_of(help_text)
        usage = [*re.findall(r"^Usage: (.*)", help_text, re.MULTILINE), *(it.term for it in sections.pop("Example"))]
        blocks += [f"### pawl-sim {command.term}", sentence(command.description), text_block("\n".join(usage))]
        shared: dict[str, list[str]] = {}
        for title, rows in sections.items():
            own = [it for it in rows if it not in described or not it.term.startswith("-")]
            for row in (it for it in rows if it not in own):
                shared.setdefault(described[row], []).append(row.term.split()[0])
            blocks += ["" if title == "Options" else f"{title}:", option_table(own)] if own else []
            described |= dict.fromkeys(own, command.term)
        blocks += [f"As for [`{other}`](#pawl-sim-{other}): {code_list(names)}." for other, names in shared.items()]
    return paragraphs(*blocks, "### Exit codes", text_block(overview[overview.index("Exit codes:"):]))


def checker_options(programs: pathlib.Path) -> str:
    help_text = run(programs, "pawl-check", "--help")
    sections = sections_of(help_text)
    footer = help_text.partition("Options:\n")[2].partition("\n\n")[2]
    return paragraphs(option_table(sections["Positionals"] + sections["Options"]), text_block(footer))


def oracle_names(programs: pathlib.Path) -> list[str]:
    """pawl-sim lists them when it refuses an unknown one."""
    refusal = run(programs, "pawl-sim", "run", "--oracles-off", "?", check=False)
    if not (names := re.search(r"the oracles are: (.*)", refusal)):
        raise SourceError(f"pawl-sim did not list its oracles: {refusal}")
    return names[1].split(", ")
