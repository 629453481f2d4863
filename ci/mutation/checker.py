"""Runs each mutant of tests/checker/mutants until one of the programs in its field `Tests:` fails.

The command fails if a patch cannot be folded, if a mutant survives, or if its code never runs.
The logs are in build/mutants/checker-logs.
"""

import argparse
import concurrent.futures
import os
import time

from .patches import ROOT, Failure, Patch, UsageError
from .tree import WORK, Mutants, Subject, execute

PATCHES = ROOT / "tests/checker/mutants"
LOGS = WORK / "checker-logs"
# Each fuzzer gets enough cases to find its mutants many times. The flag selects the part that follows a colon.
FUZZERS = {"fuzz_decide": (300_000, "--path"), "fuzz_histories": (30_000, "--model")}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("names", nargs="*", metavar="NAME", help="a part of the file's name, also in unproved/ (all)")


def succeeds(options: argparse.Namespace) -> bool:
    paths = {path for name in options.names for path in PATCHES.rglob(f"*{name}*") if path.suffix == ".patch"}
    patches = [Patch(path) for path in sorted(paths if options.names else PATCHES.glob("*.patch"))]
    if not patches:
        raise UsageError("tests/checker/mutants has no mutant of that name")
    mutants = Mutants("checker", patches)
    if mutants.unfolded:
        raise Failure("these must change whole statements or one expression: " +
                      " ".join(patch.name for patch in mutants.unfolded))
    tests = sorted({test for patch in patches for test in patch.fields["Tests"].split()})
    mutants.tree.compile(test.partition(":")[0] for test in tests)
    LOGS.mkdir(exist_ok=True)

    def is_killed(patch: Patch) -> bool:
        began = time.monotonic()
        with mutants.activate(patch, ()) as subject:
            killer = next((test for test in patch.fields["Tests"].split() if fails(subject, test, patch.name)), None)
            verdict = "NEVER RAN" if subject.never_ran() else "killed" if killer else "SURVIVED"
            print(f"{patch.name:<50} {verdict:<10} {killer or '-':<28} {time.monotonic() - began:.0f}", flush=True)
            return bool(killer) and not subject.never_ran()

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for test, has_failed in zip(tests, pool.map(lambda it: fails(mutants.healthy, it, f"healthy-{it}"), tests)):
            if has_failed:
                raise Failure(f"{test} fails without a mutant; see {LOGS}/healthy-{test}.log")
        print(f"{'mutant':<50} {'verdict':<10} {'killed by':<28} seconds", flush=True)
        killed = sum(pool.map(is_killed, patches))
    print(f"mutants: {killed} of {len(patches)} killed in the checker")
    return killed == len(patches)


def fails(subject: Subject, test: str, log_name: str) -> bool:
    program, _, part = test.partition(":")
    command = [f"bin/{program}"]
    if program in FUZZERS:
        cases, flag = FUZZERS[program]
        command += ["--cases", str(cases), "--seed", "1", *([flag, part] if part else [])]
    done = execute(command, subject.tree.build, {"PAWL_FUZZ_HISTORIES": "2000", **subject.variables}, 300)
    (LOGS / f"{log_name}.log").write_text(done.output)
    return done.code != 0
