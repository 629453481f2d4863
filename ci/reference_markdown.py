"""What the parts of ci/reference share: Markdown tables, and the error for a source that cannot be read."""

import pathlib
import re
from collections.abc import Iterable, Sequence

ROOT = pathlib.Path(__file__).resolve().parent.parent


class SourceError(Exception):
    pass


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def code_list(names: Iterable[str]) -> str:
    return ", ".join(map(code, names))


def prose(text: str) -> str:
    """Plain text as Markdown. Code spans stay, options become code spans, and other markup is escaped."""
    def convert(match: re.Match[str]) -> str:
        return match["span"] or (code(match["option"]) if match["option"] else "\\" + match[0])

    return re.sub(r"(?P<span>`[^`]*`)|(?P<option>(?<![\w-])--[a-z][a-z0-9-]*)|[*<\\]|(?<!\w)_|\](?=\()", convert, text)


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Leaves out the columns that are empty in every row."""
    body = list(rows)
    if not body:
        raise SourceError(f"found no rows for a table of {', '.join(header)}")
    columns = [i for i in range(len(header)) if any(row[i] for row in body)]
    lines = ["| " + " | ".join(row[i].replace("|", "\\|") for i in columns) + " |" for row in (header, *body)]
    return "\n".join([lines[0], "|---" * len(columns) + "|", *lines[1:]])


def paragraphs(*blocks: str) -> str:
    return "\n\n".join(filter(None, blocks))
