"""Writes a program's man page from its --help output. Usage: man_page.py PROGRAM OUTPUT"""

import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

SUMMARIES = {
    "pawl": "command-line client of the pawl coordination service",
    "pawl-check": "check a history for linearizability or transaction isolation",
    "pawl-sim": "deterministic simulator of distributed programs",
    "pawld": "node of the pawl coordination service",
}
# Finds, in a program's help, the commands that have a --help of their own.
COMMANDS = {"pawl": r"^  ([a-z][\w-]*(?: [a-z]+)?) .*\[OPTIONS\]$", "pawl-sim": r"^  ([a-z]+)  ",
            "pawld": r"^  ([a-z]+)  "}
ESCAPES = str.maketrans({"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga", '"': r"\(dq", "^": r"\(ha"})


def output(program: pathlib.Path, *arguments: str) -> str:
    return subprocess.check_output([program.name, *arguments], executable=program, encoding="utf-8")


def escape(text: str) -> str:
    return r"\&" + text.strip().translate(ESCAPES)


def body(text: str, with_headings: bool) -> Iterator[str]:
    """Help text has headings that end in a colon, terms indented by two, and descriptions indented further."""
    in_list = False
    for line in text.strip().splitlines():
        if line.startswith("   "):
            yield escape(line)
        elif line.startswith("  "):
            term, _, description = line.strip().partition("  ")
            yield f".TP\n\\fB{escape(term)}\\fR\n{escape(description)}" + ("" if description else r"\c")
        elif with_headings and line.endswith(":"):
            title, comma, _ = line[:-1].partition(",")
            yield f".SH {title.upper()}" + (f"\n{escape(line)}" if comma else "")
        else:
            if in_list or not line or line[0].isupper():
                yield ".PP"
            if line:
                yield escape(line)
        in_list = line.startswith("  ")


def page(program: pathlib.Path) -> Iterator[str]:
    name = program.name
    text = output(program, "--help-all" if name == "pawl" else "--help")
    description, _, rest = text.partition("Usage: ")
    synopsis, _, rest = rest.partition("\n")
    yield f'.TH {name.upper()} 1 "" "{output(program, "--version").strip()}" "pawl manual"\n.nh\n.ad l'
    yield f".SH NAME\n{name} \\- {SUMMARIES[name]}\n.SH SYNOPSIS\n{escape(synopsis)}\n.SH DESCRIPTION"
    yield from body(description + rest, with_headings=True)
    if name in COMMANDS:
        yield ".SH COMMAND OPTIONS"
        for command in dict.fromkeys(re.findall(COMMANDS[name], text, re.MULTILINE)):
            yield f".SS {escape(f'{name} {command}')}"
            yield from body(output(program, *command.split(), "--help"), with_headings=False)
    yield ".SH SEE ALSO"
    yield ",\n".join(f".BR {other} (1)" for other in SUMMARIES if other != name)
    yield ".PP\nThe manual is in share/doc/pawl under the installation prefix."


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    pathlib.Path(sys.argv[2]).write_text("\n".join(page(pathlib.Path(sys.argv[1]).absolute())) + "\n", encoding="utf-8")
