"""The programs of docs/recipes.md as they stand there, on three nodes whose leader dies every few seconds,
and at least once while the program of each recipe runs.

Usage: recipes_test.py BIN ROOT default|many-groups|one-node

With one group, each killed leader is that of the recipe's own names. A single node is not killed.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
BIN = pathlib.Path(sys.argv[1]).resolve()
ROOT = pathlib.Path(sys.argv[2])

from cluster import nodes  # noqa: E402

NODE_COUNT, GROUPS = {"default": (3, None), "many-groups": (3, 16), "one-node": (1, None)}[sys.argv[3]]
KILLS_LEADERS = NODE_COUNT > 1

# What the recipes leave to their readers.
STUBS = {
    "make-report": 'sleep 0.2; echo "$1" >> reports',
    "fetch": 'echo begin >> fetches; sleep 0.2; echo end >> fetches',
    "serve": 'while true; do echo "$1" >> served; sleep 0.05; done',
}


class Failed(Exception):
    pass


def expect(what, wanted, got):
    if wanted != got:
        raise Failed(f"{what}\n  wanted: {wanted!r}\n  got:    {got!r}")


class Killer(threading.Thread):
    """Kills the leader again and again, and at once where a recipe has seen no death yet."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster
        self.places = []
        self.has_aimed, self.is_due, self.has_enough, self.is_over = (threading.Event() for _ in range(4))

    def watch(self, place, start):
        """The process that `start` makes, a program of that place's recipe."""
        if not place.deaths and not self.has_aimed.wait(60):
            raise Failed("within a minute: a leader to kill")
        process = start()
        place.programs.append(process)
        if not place.deaths:
            self.is_due.set()
        return process

    def run(self):
        while not self.has_enough.is_set():
            with contextlib.suppress(nodes.ClusterError):
                self.kill_leader()
        # The nodes that this thread started end with it.
        self.is_over.wait()

    def kill_leader(self):
        leader = self.cluster.leader(30)
        self.is_due.clear()
        self.has_aimed.set()
        self.is_due.wait(0.4)
        self.has_aimed.clear()
        if self.has_enough.is_set():
            return
        begun = [(place, list(place.programs)) for place in self.places]
        leader.process.kill()
        for place, programs in begun:
            place.deaths += any(process.poll() is None for process in programs)
        leader.process.wait()
        self.has_enough.wait(0.3)
        leader.start()
        # However slowly it starts, only one node is down at a time.
        while not self.has_enough.is_set() and self.cluster.ask("health").returncode != 0:
            self.cluster.check_alive()
            self.has_enough.wait(0.1)


class Place:
    """A folder with the programs in it, and the way to run them there. Each recipe has its own."""

    def __init__(self, folder, endpoints, killer):
        self.folder, self.killer = folder, killer
        # The recipe's processes, and how many nodes died while one of them ran.
        self.programs, self.deaths = [], 0
        folder.mkdir()
        programs = {name: f"#!/bin/sh\n{body}\n" for name, body in STUBS.items()}
        for body in re.findall(r"```sh\n(.*?)```", (ROOT / "docs" / "recipes.md").read_text(), re.DOTALL):
            programs[re.search(r"^# ([\w-]+)", body, re.MULTILINE).group(1)] = body
        self.recipes = programs.keys() - STUBS.keys()
        for name, body in programs.items():
            (folder / name).write_text(body)
            (folder / name).chmod(0o755)
        self.environment = {**os.environ, "PAWL_ENDPOINTS": endpoints, "PATH": f"{folder}:{BIN}:{os.environ['PATH']}"}

    def start(self, *words, **options):
        def start():
            return nodes.start(words, cwd=self.folder, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, **options)

        is_recipe = self.recipes & set(" ".join(words).split())
        return self.killer.watch(self, start) if KILLS_LEADERS and is_recipe else start()

    def run(self, *words):
        process = self.start(*words)
        out, err = process.communicate(timeout=120)
        return process.returncode, out, err

    def run_all(self, calls):
        """Several at once; their outputs, if all went well."""
        with concurrent.futures.ThreadPoolExecutor(8) as workers:
            done = list(workers.map(lambda call: self.run(*call), calls))
        for call, (code, _, err) in zip(calls, done):
            expect(f"exit code of {call}: {err}", 0, code)
        return [out for _, out, _ in done]

    def lines(self, name):
        path = self.folder / name
        return path.read_text().split("\n")[:-1] if path.exists() else []


def invoices(place):
    expect("an invoice before the operator has created the sequence", 1, place.run("invoice", "999")[0])
    place.run_all([("pawl", "create-sequence", "invoices")])
    orders = [str(1000 + i) for i in range(12)]
    numbers = [int(out) for out in place.run_all([("invoice", order) for order in orders * 2])]
    expect("an order that asks again", numbers[:12], numbers[12:])
    expect("all numbers, none twice", list(range(1, 13)), sorted(numbers[:12]))
    place.run_all([("pawl", "alter-sequence", "invoices", "--restart", "500")])
    expect("after the restart that docs/recovery.md prescribes", ["500\n"], place.run_all([("invoice", "2000")]))


def ids_in_blocks(place):
    blocks = sorted([int(word) for word in out.split()] for out in place.run_all([("take-ids", "100")] * 8))
    for first, last in blocks:
        expect("the size of a block", 100, last - first + 1)
    for one, other in zip(blocks, blocks[1:]):
        expect("blocks that nobody shares", True, one[1] < other[0])
    place.run_all([("pawl", "alter-sequence", "ids", "--restart", "5000")])
    expect("a block after a restart", ["5000 5009\n"], place.run_all([("take-ids", "10")]))


def one_report_a_day(place):
    place.run_all([("nightly", day) for day in ("2026-12-23", "2026-12-24") for _ in range(3)])
    expect("reports", ["2026-12-23", "2026-12-24"], sorted(place.lines("reports")))


def kill_pawl_in(group):
    """SIGKILL to the processes of `pawl` in this process group, and not to what they run. Whether there were any."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            # PID (NAME) STATE PARENT GROUP ...
            if match := re.match(rf"(\d+) \(pawl\) \S \d+ {group} ", path.read_text(errors="replace")):
                found.append(int(match[1]))
    for process in found:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, signal.SIGKILL)
    return bool(found)


def a_stand_in(place):
    both = {name: place.start("serve-alone", name, start_new_session=True) for name in ("one", "other")}
    try:
        served = wait_until(lambda: place.lines("served"), "somebody serves")
        first = served[0]
        # The shell, so that it does not begin anew, and then pawl.
        both[first].kill()
        expect("pawl ran under it", True, kill_pawl_in(both[first].pid))
        wait_until(lambda: place.lines("served")[-1] != first, "the stand-in serves")
        time.sleep(1)
        seen = place.lines("served")
        changes = sum(before != after for before, after in zip(seen, seen[1:]))
        expect("never two at once", 1, changes)
    finally:
        for process in both.values():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def one_heartbeat(place):
    work = "take-shards a b c >> shards; echo taken >> shards; sleep 4; until [ -e enough ]; do sleep 0.05; done"
    first = place.start("pawl", "lock", "pool/worker 1", "--", "sh", "-c", work)
    wait_until(lambda: "taken" in place.lines("shards"), "the first worker has its shards")
    expect("all were free", ["a", "b", "c", "taken"], place.lines("shards"))
    expect("a second worker gets none of them", (0, "d\n", ""),
           place.run("pawl", "lock", "pool/worker 2", "--", "take-shards", "a", "b", "c", "d"))
    (place.folder / "enough").touch()
    expect("the first worker ends well", ("", ""), first.communicate(timeout=120))
    expect("and leaves all", (0, "a\nb\nc\n", ""), place.run("pawl", "lock", "pool/worker 3", "--", "take-shards", "a", "b", "c"))


def three_at_a_time(place):
    place.run_all([("fetch-politely", str(i)) for i in range(8)])
    running, most = 0, 0
    for line in place.lines("fetches"):
        running += 1 if line == "begin" else -1
        most = max(most, running)
    expect("all are fetched, three at a time", (0, 16, True), (running, len(place.lines("fetches")), 2 <= most <= 3))


def place_of(said):
    return [int(line.split()[3]) for line in said.splitlines()][:3]


def late_numbers_are_refused(place):
    calls = [("pawl", "--timeout", "60", "lock", "orders/numbering", "--", "number-orders", *(f"{call}-{i}" for i in range(3))) for call in range(4)]
    blocks = sorted([int(line.split()[3]) for line in out.splitlines()] for out in place.run_all(calls))
    expect("numbers of one call stand together", [[3 * i + 1, 3 * i + 2, 3 * i + 3] for i in range(4)], blocks)
    again = place.run("pawl", "--timeout", "60", "lock", "orders/numbering", "--", "number-orders", "0-0", "0-1", "0-2", "0-3")
    expect("a call that is made again", (0, True, " 13"), (again[0], place_of(again[1]) in blocks, again[1].rstrip()[-3:]))
    late = {"PAWL_LOCK": "orders/numbering", "PAWL_LOCK_TOKEN": "1"}
    code, out, err = place.run("env", *(f"{name}={value}" for name, value in late.items()), "number-orders", "late")
    expect("a late holder", (1, "", True), (code, out, "nothing was changed" in err))


def late_writes_are_refused(place):
    write = 'put-config "$PAWL_LOCK_TOKEN" "$PAWL_LOCK_TOKEN"'
    place.run_all([("pawl", "--timeout", "60", "lock", "config", "--", "sh", "-c", write)] * 6)
    tokens = [int(line) for line in place.lines("config")]
    expect("one line each, in the order of their tokens", (6, sorted(tokens)), (len(tokens), tokens))
    code, _, err = place.run("put-config", str(tokens[0]), "late")
    expect(f"a late holder: {err}", (1, 6), (code, len(place.lines("config"))))


def moved_reservations(place):
    guests = ("ann", "ben", "cay")
    place.run_all([("pawl", "set", f"seat-{guest}", guest) for guest in guests])
    moves = {guest: place.start("move-seat", guest, guest, "window") for guest in guests}
    codes = {guest: move.wait(120) for guest, move in moves.items()}
    expect("one guest gets the seat", [0, 1, 1], sorted(codes.values()))
    seats = sorted(f"seat-{guest if code else 'window'}\t{guest}\n" for guest, code in codes.items())
    expect("each guest has one seat", ["".join(seats)], place.run_all([("pawl", "scan", "seat-")]))


def stored_invoices(place):
    orders = [f"order-{i}" for i in range(6)]
    place.run_all([("file-invoice", order, order) for order in orders * 2])
    words = place.run("pawl", "scan", "bills/")[1].split()
    expect("numbers without a gap", [f"bills/{i:06}" for i in range(1, 7)], words[::2])
    expect("one invoice for each order", orders, sorted(words[1::2]))


def rate_limiter(place):
    requests = [place.start("allow", "ann", "3", "1h") for _ in range(6)]
    expect("three of six are allowed", [0, 0, 0, 1, 1, 1], sorted(request.wait(120) for request in requests))
    place.run_all([("allow", "ben", "1", "100ms")])
    wait_until(lambda: place.run("allow", "ben", "1", "100ms")[0] == 0, "the next window begins")


def feature_flags(place):
    place.run_all([("pawl", "set", "dark-mode", "on", "--space", "flags")])
    follower = place.start("sh", "-c", "exec follow-flags > flags")
    try:
        wait_until(lambda: place.lines("flags"), "the flags are read")
        wait_until(lambda: place.deaths or not KILLS_LEADERS, "a leader dies while the flags are followed")
        place.run_all([("pawl", "set", "beta", "on", "--space", "flags")])
        place.run_all([("pawl", "delete", "dark-mode", "--space", "flags")])
        wait_until(lambda: len(place.lines("flags")) >= 3, "the changes arrive")
        expect("flags, then changes", ["dark-mode\ton", "3 set beta\ton", "4 delete dark-mode"], place.lines("flags"))
    finally:
        follower.kill()


def service_registry(place):
    scan = ("pawl", "scan", "services/web/")
    expect("a running instance is listed", ["services/web/host:80\thost:80\n"],
           place.run_all([("register", "web", "host:80", *scan)]))
    wait_until(lambda: place.run(*scan)[:2] == (0, ""), "the stopped instance is gone")


def wait_until(holds, what):
    give_up = time.monotonic() + 60
    while time.monotonic() < give_up:
        if found := holds():
            return found
        time.sleep(0.05)
    raise Failed(f"within a minute: {what}")


def work_queue(place):
    for number in range(1, 7):
        place.run("pawl", "set", "tasks/task_", str(number), "--sequential")
    expect("a worker fails on its task", 1, place.run("pawl", "lock", "tasks/broken", "--", "work-queue", "false")[0])
    workers = [place.start("pawl", "lock", f"tasks/{name}", "--", "work-queue", "echo") for name in "ab"]
    done = [line for worker in workers for line in worker.communicate(timeout=120)[0].split()]
    expect("each task is done once", list("123456"), sorted(done))
    expect("nothing is left", "", place.run("pawl", "scan", "tasks/")[1])


def a_silent_leader_costs_no_lock(place, cluster):
    """It holds its connections and says nothing: who renews must not wait for it as long as the lease lasts."""
    holder = place.start("pawl", "lock", "short", "3s", "--", "sleep", "5")
    wait_until(lambda: place.run("pawl", "get-lock", "short")[0] == 0, "the lock is held")
    leader = cluster.leader(30)
    leader.process.send_signal(signal.SIGSTOP)
    time.sleep(4)
    leader.process.send_signal(signal.SIGCONT)
    expect("the work under it ends well", ("", "", 0), (*holder.communicate(timeout=60), holder.returncode))


RECIPES = (invoices, ids_in_blocks, one_report_a_day, a_stand_in, three_at_a_time, late_writes_are_refused,
           late_numbers_are_refused, moved_reservations, stored_invoices, rate_limiter, feature_flags,
           service_registry, work_queue, one_heartbeat)


def follow(recipe, place):
    recipe(place)
    expect(f"a node died while {recipe.__name__} ran", KILLS_LEADERS, place.deaths > 0)
    print(f"{recipe.__name__}: as written, {place.deaths} leaders killed meanwhile", flush=True)


def main():
    with tempfile.TemporaryDirectory(prefix="pawl-recipes-") as name:
        folder = pathlib.Path(name)
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", folder, NODE_COUNT, GROUPS)
        killer = Killer(cluster)
        try:
            cluster.start()
            cluster.leader(60)
            places = {recipe: Place(folder / recipe.__name__, cluster.endpoints, killer) for recipe in RECIPES}
            killer.places = list(places.values())
            if KILLS_LEADERS:
                killer.start()
            # The last one mostly sleeps: it runs beside the others.
            with concurrent.futures.ThreadPoolExecutor(1) as beside:
                sleeper = beside.submit(follow, RECIPES[-1], places[RECIPES[-1]])
                for recipe in RECIPES[:-1]:
                    follow(recipe, places[recipe])
                sleeper.result()
            killer.has_enough.set()
            if sys.argv[3] == "default":
                a_silent_leader_costs_no_lock(places[RECIPES[0]], cluster)
        except (Failed, nodes.ClusterError) as failure:
            print(failure)
            return 1
        finally:
            killer.has_enough.set()
            killer.is_over.set()
            if killer.is_alive():
                killer.join()
            cluster.kill()
    return 0


if __name__ == "__main__":
    sys.exit(main())
