"""Checks that every patch still applies. It builds nothing."""

import argparse

from .patches import ROOT, Failure, Patch


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """This command has no options."""


def succeeds(options: argparse.Namespace) -> bool:
    paths = sorted(ROOT.glob("tests/**/mutants/**/*.patch"))
    applied = 0
    for path in paths:
        try:
            Patch(path).locate(ROOT)
            applied += 1
        except Failure as error:
            print(f"{path.parent.relative_to(ROOT)}/{error}")
    print(f"mutants: {applied} of {len(paths)} patches apply")
    return 0 < applied == len(paths)
