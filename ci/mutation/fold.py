"""Folds patches into the sources in a directory, and prints those that need a build of their own."""

import argparse
from pathlib import Path

from .folding import fold
from .patches import Patch


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("tree", type=Path, help="a copy of the sources, which is changed")
    parser.add_argument("patches", type=Path, nargs="+")


def succeeds(options: argparse.Namespace) -> bool:
    texts, unfolded = fold(options.tree, [Patch(path) for path in options.patches])
    for file, text in texts.items():
        (options.tree / file).write_text(text)
    for patch in unfolded:
        print(patch.path.name)
    return True
