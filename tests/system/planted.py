#!/usr/bin/python3
"""Plants bugs in a copy of the server and the client libraries, and runs the three-node scenario on each.

The server's bugs share one build, in which $PLANTED_BUG chooses one. Exits with 1 if an edit no longer applies.
"""

import argparse
import json
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
WORK = ROOT / "build/planted"
TREE = WORK / "tree"
PRELUDE = """#include <cstdlib>
#include <string_view>
#undef PLANTED
#define PLANTED(name) (std::getenv("PLANTED_BUG") && std::getenv("PLANTED_BUG") == std::string_view(name))
"""
# The file below real/, a text in it, and its replacement. In the server, BUG is true while this bug is on.
BUGS = {
    "journal_is_not_synced": ("disk/segment_files.cc", "flags |= O_DSYNC |", "flags |= (BUG ? 0 : O_DSYNC) |"),
    "reply_before_the_write": (
        "disk/disk_writer.cc", "  if (auto written = log_.write(writes); !written) {\n"
        "    failed_(std::move(written.error()));\n    return false;\n  }\n  persisted_(whole);",
        "  if (BUG) persisted_(whole);\n  if (auto written = log_.write(writes); !written) {\n"
        "    failed_(std::move(written.error()));\n    return false;\n  }\n  if (!BUG) persisted_(whole);"),
    "small_files_are_not_synced": ("disk/durable_file.cc", "&& ::fsync(file) == 0", "&& (BUG || ::fsync(file) == 0)"),
    "name_of_a_journal_file_is_not_synced": (
        "disk/segment_files.cc", "if (written) written = sync_folder", "if (written && !BUG) written = sync_folder"),
    "name_of_the_data_directory_is_not_synced": (
        "disk/durable_file.cc", "while (directory.has_relative_path())",
        "while (!BUG && directory.has_relative_path())"),
    "checksum_of_a_backup_is_skipped": ("backup/frames.cc", "if (checksum != wire::", "if (!BUG && checksum != wire::"),
    "redis_port_drops_the_idempotency_key": (
        "redis/sequence_command.cc", "return {options.key, machine::SequenceReserve{",
        "return {BUG ? std::nullopt : options.key, machine::SequenceReserve{"),
    "script_drops_the_idempotency_key": (
        "scripts/job.cc", ".idempotency_key = job.idempotency_key,",
        ".idempotency_key = BUG ? std::nullopt : job.idempotency_key,"),
    "go_retries_under_a_new_key": (
        "clients/go/retry.go", "\t\t\tcall.write.record(result)\n",
        "\t\t\tcall.write.record(result)\n\t\t\tcall.write.key = c.NewIdempotencyKey()\n"),
    "python_releases_a_lock_at_the_loss": ("clients/python/pawl/_lock.py", "if not self._awaits_release:", "if True:"),
    "typescript_resumes_a_watch_too_early": (
        "clients/typescript/src/watch.ts", "if (event === events.at(-1)) this.#cursor = cursor;", "void cursor;"),
    "typescript_trusts_a_lease_too_long": ("clients/typescript/src/lock.ts", "LOST_AFTER = 0.85", "LOST_AFTER = 1.85"),
}


def is_in_library(name):
    return BUGS[name][0].startswith("clients/")


def prepare_tree(library_bug=None):
    """Files that have not changed keep their times, so little is built again."""
    staged = WORK / "staged"
    shutil.rmtree(staged, ignore_errors=True)
    shutil.copytree(ROOT, staged, symlinks=True, ignore=lambda directory, _: (
        ["build", ".git"] if directory == str(ROOT) else ["__pycache__"]))
    for name, (file, old, new) in BUGS.items():
        path = staged / "real" / file
        if not is_in_library(name):
            path.write_text(PRELUDE + path.read_text().replace(old, new.replace("BUG", f'PLANTED("{name}")')))
        elif name == library_bug:
            path.write_text(path.read_text().replace(old, new))
    subprocess.run(["rsync", "-rlpc", "--delete", "--exclude=/build", f"{staged}/", TREE], check=True)


def build_server():
    prepare_tree()
    subprocess.run(["cmake", "--preset", "release", "--log-level=WARNING"], cwd=TREE, check=True)
    subprocess.run(["cmake", "--build", "--preset", "release", "--target", "pawld_portable"], cwd=TREE, check=True)


def hunt(name, arguments):
    prepare_tree(name)
    server, results = WORK / f"pawld-{name}", WORK / f"{name}.json"
    server.write_text(f'#!/bin/sh\nPLANTED_BUG={name} exec {TREE}/build/release/portable/pawld_portable "$@"\n')
    server.chmod(0o755)
    results.unlink(missing_ok=True)
    subprocess.run(["env", f"PAWL_BIN={arguments.bin.resolve()}", f"PAWLD={server}", TREE / "tests/system/sim", "run",
                    TREE / "tests/system/three_nodes.textproto", "--seconds", str(arguments.seconds), "--stop",
                    "--no-evidence", "--oracles-off", "deterministic", "--json", results], stdout=subprocess.DEVNULL)
    campaign = json.loads(results.read_text())["campaigns"][0]
    found = campaign["bad_runs"][0] if campaign["violations"] else None
    print(f"{name}: {campaign['runs']} seeds, {campaign['processor_s']:.0f} s: {str(found or 'not found')[:250]}",
          flush=True)
    return bool(found)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="only these bugs")
    parser.add_argument("--seconds", type=int, default=300, help="for each bug, on one core (300)")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="has pawl-sim and pawl")
    parser.add_argument("--check", action="store_true", help="only test that the edits apply")
    arguments = parser.parse_args()
    if unknown := set(arguments.names) - set(BUGS):
        parser.error(f"no such bug: {min(unknown)}")
    if stale := [name for name, (file, old, _) in BUGS.items() if (ROOT / "real" / file).read_text().count(old) != 1]:
        sys.exit(f"planted: these edits no longer apply: {', '.join(stale)}")
    if not arguments.check:
        build_server()
        found = [hunt(name, arguments) for name in arguments.names or BUGS]
        print(f"planted: {sum(found)} of {len(found)} found")


if __name__ == "__main__":
    main()
