"""Measures the CPU seconds until a known bug is found.

`plain` runs seeds with the default faults. `storms` leaves out the calm runs, the long outages, the synced starts, the
pacing and the holds. `sites` runs one seed with the defaults of --each-site, and further ones with all faults at random
visits.
"""

import argparse
import itertools
import os
import pathlib
import re
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from classic_bugs_test import write_scenario  # noqa: E402
from cluster_bugs import CLUSTER_BUGS, write_cluster_bug  # noqa: E402
from harness import EXAMPLES  # noqa: E402

# The release, the scenario in known-bugs, another workload for it, and what the verdict says. etcd 3.4 has the bug of
# the first start too, so the verdict must tell them apart.
SERVER_BUGS = {
    "etcd-first-start": ("etcd-3.4.16", "etcd-first-start", "", "n1 did not become ready"),
    "etcd-10219": ("etcd-3.4.7", "etcd-join", "", "n2 exited with status 2"),
    "etcd-14370": ("etcd-3.4.16", "etcd-first-start", "", "not linearizable"),
    "etcd-14370-lock": ("etcd-3.4.16", "etcd-first-start", 'workload: "lock" client: "etcd"',
                        "(?:linearizable|answers) at"),
    "etcd-17780": ("etcd-3.4.16", "etcd-17780", "", "the revision went"),
    "redis-10737": ("redis-7.0.0", "redis-10737", "", "the counter was saved"),
}
# Those of classic_bugs that plain seeds from 1 missed in 20 runs or in ten CPU seconds.
PLANTED_BUGS = {
    "no-fsync-after-recovery": "log_store.c", "ignores-full-disk": "log_store.c",
    "unlinks-before-rename": "snapshot_store.py", "updates-memory-first": "snapshot_store.py",
    "keeps-lock-after-error": "snapshot_store.py",
    "keeps-buffer-of-closed-client": "frames.pl", "dies-of-sigpipe": "frames.pl", "leaks-connections": "frames.pl",
    "dies-of-a-reset": "frames.pl",
    "reads-from-head": "chain.py", "applies-late-duplicates": "chain.py", "gives-up-and-acknowledges": "chain.py",
}
BUGS = [*SERVER_BUGS, *PLANTED_BUGS, *CLUSTER_BUGS]
# Tune the defaults only on the first half. The other shows whether a gain is general.
HALVES = {"tuned": BUGS[::2], "held out": BUGS[1::2]}
ONLY_STORMS = "holds { runs_percent: 0 } mix { calm_percent: 0 outage_percent: 0 synced_percent: 0 paced_percent: 0"
FIRST_SEED = 101
SEEDS_PER_TRIAL = 1000


def cpu_of_children():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def cpu_of_tree(pid):
    """Of a running process and its descendants, with those that have ended."""
    try:
        ticks = sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        children = " ".join(path.read_text() for path in pathlib.Path(f"/proc/{pid}/task").glob("*/children"))
    except OSError:
        return 0
    return ticks / os.sysconf("SC_CLK_TCK") + sum(cpu_of_tree(child) for child in children.split())


def prepare(pawl_sim, bug, directory, servers):
    """Returns the scenario, the environment and the verdict that counts."""
    if bug in PLANTED_BUGS:
        write_scenario(directory, PLANTED_BUGS[bug], bug)
        return directory / "s.textproto", {"PATH": "/usr/bin:/bin"}, ""
    if bug in CLUSTER_BUGS:
        return *write_cluster_bug(pawl_sim, CLUSTER_BUGS[bug], directory, servers), CLUSTER_BUGS[bug].verdict
    release, name, workload, verdict = SERVER_BUGS[bug]
    shutil.copytree(EXAMPLES, directory, dirs_exist_ok=True)
    scenario = directory / f"findings/known-bugs/{name}.textproto"
    # The lengths, disks and faults of these files were chosen for their bugs.
    text = re.sub(r"(?m)^(span|disk|fault|each_site:|site_filter:) .*\n", "", scenario.read_text())
    if workload:
        text = re.sub(r"(?m)^driver .*", f"driver {{ {workload} interval_ms: 150 }}", text)
    scenario.write_text(text)
    return scenario, {"PATH": f"{servers / release}/bin:/usr/bin:/bin"}, verdict


def search(command, environment, verdict, seconds):
    """The CPU seconds until the verdict is printed, or None; and whether more seeds could help."""
    with tempfile.NamedTemporaryFile("r") as output, open(output.name, "a") as sink:
        with subprocess.Popen(command, env=environment, stdout=sink, stderr=sink) as process:
            begin, text = cpu_of_children(), ""
            while True:
                has_ended = process.poll() is not None
                spent = cpu_of_children() - begin if has_ended else cpu_of_tree(process.pid)
                text += output.read()
                is_found = re.search(f"VIOLATION .*{verdict}", text)
                if is_found or has_ended or spent > seconds:
                    break
                time.sleep(0.3)
            process.terminate()
    if has_ended and process.returncode not in (0, 1, 2):
        sys.exit(text)
    return spent if is_found and spent <= seconds else None, "passes no site" not in text


def keep_only_storms(scenario):
    text = scenario.read_text()
    spared = re.search(r'spare: "\w+"', text)
    scenario.write_text(re.sub(r"(?m)^mix .*\n", "", text) + f"\n{ONLY_STORMS} {spared[0] if spared else ''} }}\n")


def trial(arguments, bug, first_seed):
    pawl_sim = arguments.pawl_sim.resolve()
    with tempfile.TemporaryDirectory() as directory:
        scenario, environment, verdict = prepare(pawl_sim, bug, pathlib.Path(directory), arguments.servers.resolve())
        if arguments.way == "storms":
            keep_only_storms(scenario)
        command = [pawl_sim, "run", scenario, "--no-evidence", "--oracles-off", "deterministic", "--jobs", "1"]
        if arguments.way != "sites":
            flags = f"--nemesis all --seed {first_seed} --runs {SEEDS_PER_TRIAL}"
            return search([*command, *flags.split()], environment, verdict, arguments.seconds)[0]
        begin = cpu_of_children()
        for seed in itertools.count(first_seed):
            flags = f"--seed {seed} --nemesis none --each-site"
            if seed > first_seed:
                flags += " --site-faults all --site-visits random"
            before = cpu_of_children() - begin
            spent, can_go_on = search([*command, *flags.split()], environment, verdict, arguments.seconds - before)
            if spent is not None:
                return before + spent
            if not can_go_on or cpu_of_children() - begin >= arguments.seconds:
                return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("pawl_sim", type=pathlib.Path)
    parser.add_argument("way", choices=("plain", "storms", "sites"))
    parser.add_argument("servers", type=pathlib.Path, help="holds a prefix for each release, such as etcd-3.4.7")
    parser.add_argument("--seconds", type=float, default=300, help="CPU seconds of a trial (default 300)")
    parser.add_argument("--trials", type=int, default=3)
    parser.add_argument("--bugs", nargs="+", choices=BUGS, metavar="BUG", default=BUGS)
    arguments = parser.parse_args()
    releases = [SERVER_BUGS[bug][0] if bug in SERVER_BUGS else CLUSTER_BUGS[bug].release
                for bug in arguments.bugs if bug not in PLANTED_BUGS]
    for release in filter(None, releases):
        if not (arguments.servers / release / "bin").is_dir():
            sys.exit(f"{arguments.servers / release}/bin is missing; install that release there")
    results = {}
    for bug in arguments.bugs:
        results[bug] = [trial(arguments, bug, FIRST_SEED + n * SEEDS_PER_TRIAL) for n in range(arguments.trials)]
        print(bug, *("missed" if spent is None else f"{spent:.1f}" for spent in results[bug]), flush=True)
    for name, bugs in {"all": BUGS, **HALVES}.items():
        trials = [spent for bug in bugs for spent in results.get(bug, [])]
        costs = [2 * arguments.seconds if spent is None else max(spent, 0.1) for spent in trials]
        if costs:
            print(f"{name}: {len(trials) - trials.count(None)} of {len(trials)} trials found their bug; geometric mean,"
                  f" with a miss as {2 * arguments.seconds:g}: {statistics.geometric_mean(costs):.1f}")


if __name__ == "__main__":
    main()
