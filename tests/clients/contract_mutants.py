#!/usr/bin/python3
"""Removes the behaviour of each row of the contract from a copy of one library, and checks that the row then fails.

Usage: contract_mutants.py [--check | OPTIONS OF conformance.py]     --check only tests that the edits apply.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from contract_cases import CONTRACT

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Row: the file below real/clients, a text in it, and its replacement.
MUTANTS = {
    "lock_after_the_loss_signal": ("python/pawl/_lock.py", "if not self._awaits_release:", "if True:"),
    "renewal_refused_for_a_while": ("python/pawl/_lock.py", "renew_at = now() + self._lease / 16", "return"),
    "renewal_refused_for_good": (
        "python/pawl/_lock.py", "renew_at = now() + self._lease / 16", "renewed, renew_at = now(), now() + 0.5"),
    "release_after_a_change_of_password": ("go/retry.go", "&& c.endpoints.reload(target)", "&& false"),
    "release_of_a_broken_lock": ("python/pawl/_lock.py", 'if error.code == "FENCED":', "if not error:"),
    "release_whose_response_is_lost": (
        "python/pawl/_lock.py", '("Release"), deadline', '("Release"), deadline, keyed=False'),
    "name_with_frozen_addresses": ("go/nodes.go", "len(addresses) == len(families)", "true"),
    "lock_on_a_name_with_a_frozen_address": ("go/nodes.go", "len(addresses) == len(families)", "true"),
    "name_that_moves": ("python/pawl/_nodes.py", "now() + _LOOKUP_INTERVAL_SECONDS", "math.inf"),
    "certificate_of_a_name": ("python/pawl/_connection.py", "if node.target != node.endpoint:", "if False:"),
    "port_of_the_other_api": ("go/other_port.go", r"\x04", "something else"),
    "other_ports": ("go/other_port.go", "only GET and HEAD", "something else"),
    "block_that_has_not_seen_its_loss": ("python/pawl/_lock.py", "has_failed or has_lasted or", "True or"),
    "block_that_has_seen_its_loss": ("python/pawl/_lock.py", " or self.is_loss_seen", ""),
    "login_in_the_clear": ("go/config.go", "hosts = append(hosts, proxy.Hostname())", "_ = proxy"),
    "ignored_error_of_a_write": ("go/interactive.go", "t.failedWrite = err", "_ = err"),
    "ignored_error_of_a_read": ("python/pawl/_transaction.py", "if writes and self", "if self"),
    "time_to_live_of_zero": ("python/pawl/_operation.py", "0 < seconds", "0 <= seconds"),
    "empty_watch_key": ("python/pawl/_watch.py", "if key is not None and not key:", "if False:"),
    "empty_idempotency_key": ("go/idempotency.go", 'if w.key == "" {', 'if len(options) == 0 {'),
    "replay_from_a_deleted_sequence": ("python/pawl/_caller.py", "if numbers.incarnation_ended:", "if False:"),
    "increment_without_a_delta": ("python/pawl/ops.py", "delta: int = 1", "delta: int = 0"),
}


def is_detected(tree, row, options):
    file, old, new = MUTANTS[row]
    path, language = tree / "real/clients" / file, file.partition("/")[0]
    original = path.read_text()
    path.write_text(original.replace(old, new))
    done = subprocess.run([sys.executable, "-B", tree / "tests/clients/conformance.py", language, "--only",
                           f"contract_{row}", "--slow", "--bin", ROOT / "build/release/bin", *options],
                          capture_output=True, text=True, env=os.environ | {"TMPDIR": str(tree)})
    path.write_text(original)
    if f"skipped {language}." in done.stdout:
        print(f"skipped {row}", flush=True)
        return True
    has_failed = f"FAILED {language}.contract_{row} " in done.stdout
    print(f"detected {row} in {language}" if has_failed else f"MISSED {row}\n{done.stdout}{done.stderr}", flush=True)
    return has_failed


def main():
    stale = [row for row, (file, old, _) in MUTANTS.items()
             if (ROOT / "real/clients" / file).read_text().count(old) != 1]
    if stale := stale + sorted(CONTRACT.keys() ^ MUTANTS.keys()):
        sys.exit(f"contract_mutants: no edit applies for: {' '.join(stale)}")
    if sys.argv[1:] == ["--check"]:
        return
    with tempfile.TemporaryDirectory(prefix="pawl-mutants-") as directory:
        tree = pathlib.Path(directory)
        for part in "tests/clients", "real/clients/go", "real/clients/python":
            shutil.copytree(ROOT / part, tree / part)
        if missed := [row for row in CONTRACT if not is_detected(tree, row, sys.argv[1:])]:
            sys.exit(f"contract_mutants: FAILED: {' '.join(missed)}")


if __name__ == "__main__":
    main()
