"""Fails when tests/raft/RULES.md names a file or mutant that is not there, or leaves a story out. Usage: check_raft_map.py ROOT"""

import pathlib
import re
import sys


def main():
    root = pathlib.Path(sys.argv[1])
    page = (root / "tests/raft/RULES.md").read_text()
    named = set(re.findall(r"`([\w/]+\.\w+)`", page))
    found = [f"there is no {name}" for name in sorted(named)
             if not any((root / folder / name).is_file() for folder in (".", "core/raft", "tests/raft"))]
    found += [f"no rule has the story {story.name}" for story in sorted((root / "tests/raft").glob("[a-z]*.txt"))
              if story.name not in named]
    numbers = " ".join(re.findall(r"\| ([\d, ]+) \|$", page, re.MULTILINE)).replace(",", " ").split()
    found += [f"there is no mutant {number}" for number in numbers
              if not any((root / "tests/mutants").glob(f"{int(number):02}_*.patch"))]
    print("\n".join(found + [f"tests/raft/RULES.md: {len(named)} files, {len(numbers)} mutants, {len(found)} complaints"]))
    return 1 if found or not numbers else 0


if __name__ == "__main__":
    sys.exit(main())
