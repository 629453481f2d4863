"""Adapts the links of the installed manual, which were written for the source tree.

Usage: manual_links.py SOURCE PREFIX
"""

import os
import pathlib
import re
import sys

MANUAL = "share/doc/pawl/"
# Pairs of a path in the source tree and a place where it may be installed.
PLACES = (("", MANUAL), ("LICENSE", MANUAL + "copyright"), ("", "share/pawl/"), ("real/", "share/pawl/"),
          ("tests/package/", "share/pawl/examples/"), ("sim/examples/", "share/pawl/examples/"),
          ("sim/programs/clients/shipped/", "share/pawl/examples/clients/"), ("", "include/pawl/"))
CODE_OR_LINK = re.compile(r"```.*?```|`[^`]*`|\[(?P<text>[^][]*)\]\((?P<path>[^)\s#:]+)(?P<anchor>#[^)\s]*)?\)",
                          re.DOTALL)


def installed_place(path: str, prefix: pathlib.Path) -> pathlib.Path | None:
    places = (prefix / (new + path.removeprefix(old)) for old, new in PLACES if path.startswith(old))
    return next((place for place in places if place.exists()), None)


def adapted(text: str, directory: pathlib.Path, prefix: pathlib.Path) -> str:
    """`directory` is that of the page, relative to the source tree."""
    def replace(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        path = os.path.normpath(directory / match["path"])
        if place := installed_place(path, prefix):
            return f"[{match['text']}]({os.path.relpath(place, prefix / MANUAL / directory)}{match['anchor'] or ''})"
        if path.endswith(match["text"].strip("`/")):
            return f"`{path}` (in the source tree)"
        return f"{match['text']} (`{path}` in the source tree)"

    return CODE_OR_LINK.sub(replace, text)


def main(source: pathlib.Path, prefix: pathlib.Path) -> None:
    for installed in (prefix / MANUAL).rglob("*.md"):
        page = installed.relative_to(prefix / MANUAL)
        # An earlier version may have left pages behind.
        if (source / page).exists():
            installed.write_text(adapted((source / page).read_text("utf-8"), page.parent, prefix), "utf-8")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
