"""Fails where code outside core/machine/legacy knows a feature level that is no longer served.

Usage: check_levels.py ROOT
"""

import pathlib
import re
import sys

sys.dont_write_bytecode = True

from check_includes import sources  # noqa: E402

LEGACY = "core/machine/legacy/"
# These replay old entries and decode their bytes.
TESTS_OF_REPLAY = ("tests/machine/", "tests/wire/")


def old_level_pattern(root):
    """The folder's constants and editions, and any comparison of a level with a number."""
    constants = re.findall(r"constexpr FeatureLevel (\w+)", (root / LEGACY / "former_rules.h").read_text())
    assert constants, "former_rules.h names no level"
    return re.compile(rf"\b(?:{'|'.join(constants)})\b|\bEdition::\w+|level_?(?:\(\))? *(?:[<>]=?|[=!]=) *[1-9]")


def complaints(path, text, pattern):
    if str(path).startswith((LEGACY, *TESTS_OF_REPLAY)):
        return []
    return [f"{path}:{number}: {found[0]}: ask for a named rule of {LEGACY}former_rules.h instead"
            for number, line in enumerate(text.splitlines(), start=1) if (found := pattern.search(line))]


def main():
    root = pathlib.Path(sys.argv[1])
    pattern = old_level_pattern(root)
    files = [path for path in sources(root) if path.parts[0] != "checker"]  # whose levels are those of isolation
    found = [it for path in files for it in complaints(path, (root / path).read_text(errors="replace"), pattern)]
    print("\n".join(found + [f"{len(files)} files, {len(found)} uses of old levels"]))
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
