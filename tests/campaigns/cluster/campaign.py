"""Many named stories of real nodes, each in a folder of its own: all of them, or some that are drawn."""

import argparse
import concurrent.futures
import pathlib
import random
import resource
import shutil
import subprocess
import sys
import tempfile
import time

from . import nodes

ROOT = pathlib.Path(__file__).resolve().parents[3]
PATIENCE_S = 60
# Of the clusters that stories are told on (--groups).
groups = None


def require(holds, otherwise):
    if not holds:
        raise nodes.ClusterError(otherwise)


def wait_for(comes_true, otherwise, patience_s=PATIENCE_S):
    give_up = time.monotonic() + patience_s
    while not comes_true():
        require(time.monotonic() < give_up, f"{otherwise} within {patience_s} s")
        time.sleep(0.02)


def copy_folder(data, to):
    """Of a node that does not run. The room that it has put by holds nothing, and a start makes it anew."""
    shutil.copytree(data, to, ignore=shutil.ignore_patterns("reserve"))


def on_three_nodes(story, programs):
    """`story(programs, cluster)` as a story that takes a folder; it starts the nodes itself."""

    def told(folder):
        cluster = nodes.Cluster(programs / "pawld", programs / "pawl", folder, 3, groups)
        try:
            return story(programs, cluster)
        finally:
            cluster.kill()

    return told


def tell(story, home):
    """Whether all held, and a word about it. The folder of a story that failed is kept."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=home))
    try:
        seen = story(folder)
    except (nodes.ClusterError, subprocess.TimeoutExpired) as error:
        return False, f"FAILED: {error}\n  logs and data: {folder}"
    finally:
        nodes.give_back_ports()
    shutil.rmtree(folder)
    return True, seen or "good"


def main(program, description, make_stories, jobs=4):
    """`make_stories(programs, a folder)` gives {name: story}; a story takes a folder, and says what it saw or
    raises ClusterError."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="folder of the programs")
    parser.add_argument("--only", default="", help="stories whose names hold this text")
    parser.add_argument("--draw", type=int, help="so many of them (all)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="by which they are drawn (any)")
    parser.add_argument("--jobs", type=int, default=jobs, help=f"stories at the same time ({jobs})")
    parser.add_argument("--groups", type=int, help="Raft groups of each cluster (pawld's default)")
    global groups
    try:
        asked = parser.parse_args()
        groups = asked.groups
        if asked.jobs < 1 or (asked.draw is not None and asked.draw < 1):
            parser.error("--jobs and --draw are numbers from 1")
        if not (asked.bin / "pawld").is_file():
            parser.error(f"{asked.bin / 'pawld'} is not there: build it first, or give --bin")
    except SystemExit as end:
        return 64 if end.code else 0
    # Every port that a story is given is reserved, by a socket.
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    home = pathlib.Path(tempfile.mkdtemp(prefix=f"pawl-{program}-"))
    try:
        stories = make_stories(asked.bin.resolve(), home)
    except nodes.ClusterError as error:
        print(f"{program}: {error}\n  logs and data: {home}", file=sys.stderr)
        return 1
    names = [name for name in stories if asked.only in name]
    if not names:
        print(f"{program}: no story's name holds `{asked.only}`; one is `{next(iter(stories))}`", file=sys.stderr)
        shutil.rmtree(home)
        return 64
    if asked.draw:
        names = random.Random(asked.seed).sample(names, min(asked.draw, len(names)))
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(asked.jobs) as pool:
        told = pool.map(lambda name: tell(stories[name], home), names)
        for number, (name, (is_good, word)) in enumerate(zip(names, told), 1):
            print(f"{number}/{len(names)} {name}: {word}", flush=True)
            failed += not is_good
    if not failed:
        shutil.rmtree(home)
    print(f"{program}: {len(names)} of {len(stories)} stories told, {failed} failed")
    return 1 if failed else 0
