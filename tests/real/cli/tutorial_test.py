"""The tutorial, word for word, against a real node; what is refused; and three nodes of which the
leader dies between two commands.

Usage: tutorial_test.py BIN ROOT [STORY...]
"""

import contextlib
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
BIN = pathlib.Path(sys.argv[1])

from cluster import nodes  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
# Commands on the command line, their exit codes, and what they print where that matters.
SINGLE = (
    ("--create-sequence invoices --initial-value 1000 --increment 1", 0, "r0 created invoices current 1000 increment 1 max -"),
    ("--list-sequences inv", 0, "r0 invoices current 1000 increment 1 max -"),
    ("--next-sequence invoices --idempotency-key k --format json", 0, '{"name":"invoices","value":1001,"revision":2,"incarnation":1}'),
    ("next-sequence invoices k --format json", 0, '{"name":"invoices","value":1001,"revision":2,"incarnation":1}'),
    ("--reserve-sequence invoices --count 3 --idempotency-key k", 1, None),
    ("--create-sequence invoices --initial-value 0", 1, None),
    ("--next-sequence nobody", 1, None),
    ("--get-sequence nobody", 1, None),
    ("--reserve-sequence invoices --count 0", 1, None),
    ("--reserve-sequence invoices --count -1", 1, None),
    ("--reserve-sequence invoices --count 9223372036854775807", 1, None),
    ("--reserve-sequence invoices --count 9223372036854775808", 64, None),
    ("--next-sequence " + "n" * 1025, 1, None),
    ("--next-sequence", 64, None),
    ("--bogus", 64, None),
    ("batch-sequences invoices 1 nobody 1", 1, None),
    ("batch-sequences invoices 1 invoices", 64, None),
    ("batch-sequences invoices 1 invoices 2", 0, "r2 reserved invoices 1002..1002 count 1\nr2 reserved invoices 1003..1004 count 2"),
    ("transact if invoices value lt 1005 then next-sequence invoices", 0, "then\nr3 reserved invoices 1005..1005 count 1"),
    ("transact if invoices value lt 1005 then next-sequence invoices", 1, None),
    ("transact if invoices value < 1005 then next-sequence invoices else get-sequence invoices and get-sequence nobody --idempotency-key t", 0,
     "else\nr3 get invoices current 1005 increment 1 max -\nmissing nobody"),
    ("transact if nobody incarnation = 0 then else next-sequence invoices --format json", 0, '{"branch":"then","answers":[]}'),
    ("transact if invoices value lt 1005 next-sequence invoices", 64, None),
    ("reserve-sequence invoices 17179869184", 0, "r4 reserved invoices 1006..17179870189 count 17179869184"),
    ("--delete-sequence invoices", 0, "deleted"),
    ("--delete-sequence invoices", 1, None),
)


class Failed(Exception):
    pass


def expect(what, wanted, got):
    if wanted != got:
        raise Failed(f"{what}\n  wanted: {wanted!r}\n  got:    {got!r}")


def pawl(endpoints, words, text=""):
    done = subprocess.run(
        [BIN / "pawl", "--endpoints", endpoints, *words], input=text, capture_output=True, text=True, timeout=60
    )
    return done.returncode, done.stdout, done.stderr


def on_a_terminal(endpoints, lines, **environment):
    """What a person sees who types `lines`, each a pair: what is typed, and how the line reads when it is entered."""
    home = tempfile.mkdtemp(prefix="pawl-home-")
    process, terminal = pty.fork()
    if process == 0:
        os.environ.pop("NO_COLOR", None)
        os.environ.update({"HOME": home, "TERM": "dumb", "INPUTRC": "/dev/null", **environment})
        os.execv(BIN / "pawl", ["pawl", "--endpoints", endpoints])
    seen = b""
    for typed, entered in lines:
        while not seen.endswith(b"pawl> "):
            seen += os.read(terminal, 4096)
        os.write(terminal, typed.encode() + b"\n")
        while not seen.endswith(entered.encode() + b"\r\n"):
            seen += os.read(terminal, 1)
    _, status = os.waitpid(process, 0)
    history = pathlib.Path(home, ".pawl_history").read_text()
    return seen.decode().replace("\r", ""), os.waitstatus_to_exitcode(status), history


def stanzas():
    """The tutorial as (shell form, flags, what it prints)."""
    for stanza in (HERE / "tutorial.txt").read_text().split("\n\n"):
        lines = [line for line in stanza.splitlines() if not line.startswith("#")]
        if lines:
            shell, flags, rule, *printed = lines
            expect(f"the rule below {flags}", "----", rule)
            yield shell, flags, "".join(line + "\n" for line in printed)


def without_key_notes(errors):
    """The tutorial gives idempotency keys as last arguments."""
    return re.sub(r"pawl: '[^']*' is taken as the idempotency key.*\n", "", errors)


def in_a_shell(endpoints, told):
    commands, printed = zip(*told)
    code, out, err = pawl(endpoints, [], "\n".join(commands) + "\n")
    expect("the shell's answers", "".join(printed), out)
    expect("the shell's exit code", (0, ""), (code, without_key_notes(err)))


@contextlib.contextmanager
def one_node(folder):
    """The endpoint of a node that serves until the end of the block."""
    cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", folder, 1)
    try:
        cluster.start()
        cluster.leader(60)
        yield cluster.endpoints
    finally:
        cluster.kill()


def tutorial_in_the_shell(folder):
    with one_node(folder) as endpoint:
        in_a_shell(endpoint, [(shell, printed) for shell, _, printed in stanzas()])


def tutorial_in_words(folder):
    with one_node(folder) as endpoint:
        for words, _, printed in stanzas():
            code, out, err = pawl(endpoint, words.split())
            expect(words, (0, printed, ""), (code, out, without_key_notes(err)))


def tutorial_in_flags(folder):
    with one_node(folder) as endpoint:
        for _, flags, printed in stanzas():
            expect(flags, (0, printed, ""), pawl(endpoint, flags.split()))


def refusals(folder):
    with one_node(folder) as endpoint:
        for words, wanted_code, wanted in SINGLE:
            code, out, err = pawl(endpoint, words.split())
            expect(f"exit code of {words[:60]} ({err})", wanted_code, code)
            if wanted is not None:
                expect(words, wanted + "\n", out)
            elif not err.strip():
                raise Failed(f"{words[:60]} said nothing about what is wrong")
        for mebibytes in (1, 8):
            code, _, err = pawl(endpoint, [], "next-sequence " + "n" * (mebibytes << 20) + "\n")
            expect(f"a name of {mebibytes} MiB: {err[:200]}", (1, True), (code, "1024" in err))
        code, _, err = pawl(endpoint, [], "next-sequence '" + "\r" * (1 << 20) + "'\n")
        expect(f"carriage returns in a quoted name: {err[:200]}", (1, True), (code, "1024" in err))
        code, out, err = pawl(endpoint, ["--keep-going"], "#" * (16 << 20) + " \ncreate-sequence late\n")
        expect("a line that is too long", (64, "", True), (code, out, "16 MiB" in err))
        code, out, err = pawl(endpoint, [], "delete-sequence a\n")
        expect("delete what is not there", (1, "", "not found\n"), (code, out, err))
        script = "create-sequence s\nnext-sequence nobody\nnext-sequence s\n"
        expect("a script stops", (1, "r0 created s current 0 increment 1 max -\n"), pawl(endpoint, [], script)[:2])
        code, out, _ = pawl(endpoint, ["--keep-going"], script)
        expect("unless it is told not to", (1, True), (code, out.endswith("r1 next s 1\n")))
        with open("/dev/full", "w") as full:
            done = subprocess.run([BIN / "pawl", "--endpoints", endpoint, "next-sequence", "s"], stdout=full, stderr=subprocess.PIPE, text=True)
        expect("a number that cannot be written is said all the same", (74, True), (done.returncode, "r2 next s 2" in done.stderr))


def start_values_and_alterations(folder):
    with one_node(folder) as endpoint:
        def told(words):
            code, out, _ = pawl(endpoint, words.split())
            # Without the revision.
            return out.strip().split(" ", 1)[1] if code == 0 else code

        for words, wanted in (
            ("next-sequence a --initial 1000", 64),
            ("next-sequence a --create --initial many", 64),
            ("next-sequence a k --create --initial 1000", "next a 1001"),
            ("next-sequence a k --create --initial 1000", "next a 1001"),
            ("next-sequence a --create --initial 5", 1),
            ("reserve-sequence a 3 --create --initial 1000", "reserved a 1002..1004 count 3"),
            ("next-sequence b --create", "next b 1"),
            ("alter-sequence a --restart 50", 1),
            ("alter-sequence a --restart 50 --increment 10 --max 60 --cycle --rewind",
             "altered a current 40 increment 10 max 60 cycle"),
            ("next-sequence a", "next a 50"),
            ("alter-sequence a --no-cycle", "altered a current 50 increment 10 max 60"),
            ("alter-sequence a --increment 0", 1),
            ("alter-sequence nobody --restart 1", 1),
        ):
            expect(words, wanted, told(words))


def no_colour(folder):
    with one_node(folder) as endpoint:
        lines = [(line, line) for line in ("help", "status", "next-sequence nobody", "next-sequence a --create", "quit")]
        for wish in ({}, {"NO_COLOR": "1"}):
            seen, _, _ = on_a_terminal(endpoint, lines, TERM="xterm-256color", **wish)
            expect(f"colours with {wish}", [], re.findall(r"\x1b\[[0-9;]*m", seen))


def terminal(folder):
    with one_node(folder) as endpoint:
        expect("create", 0, pawl(endpoint, ["create-sequence", "invoices-2026"])[0])
        lines = [(line, line) for line in ("next-sequence nobody", "get-sequence", "get-sequence größe")]
        # A tab completes commands, and names that the cluster knows.
        lines.append(("next-se\tinv\t", "next-sequence invoices-2026 "))
        lines.append(("quit", "quit"))
        seen, code, history = on_a_terminal(endpoint, lines)
        expect("the terminal's prompt", True, seen.startswith("pawl> next-sequence nobody\nnot-found: "))
        expect("what was completed", True, "\nr1 next invoices-2026 1\n" in seen)
        expect("history", "".join(entered + "\n" for _, entered in lines), history)
        expect("exit code after quit", 0, code)


def locks(folder):
    with one_node(folder) as endpoint:
        expect("lock", (0, "locked a token 1 lease 60000 ms\n", ""), pawl(endpoint, ["lock", "a", "60s"]))
        code, out, err = pawl(endpoint, ["lock", "a", "60s"])
        expect("a lock that is held", (1, "", True),
               (code, out, err.startswith("lock-held: somebody holds the lock under token 1")))
        code, _, err = pawl(endpoint, ["unlock", "a"])
        expect(f"unlock without a token: {err}", (64, True), (code, "--token" in err))
        code, out, _ = pawl(endpoint, ["get-lock", "a", "--format", "json"])
        held = json.loads(out)
        expect(f"it is held for another minute: {out}", True, 50_000 < held.pop("left_ms") <= 60_000)
        expect("get-lock", (0, {"name": "a", "owner": "", "token": 1, "lease_ms": 60000, "slots": 1}), (code, held))
        expect("unlock", (0, "unlocked\n", ""), pawl(endpoint, ["unlock", "a", "--token", "1"]))
        expect("unlock again", 1, pawl(endpoint, ["unlock", "a", "--token", "1"])[0])
        expect("get-lock", (1, "", "not found\n"), pawl(endpoint, ["get-lock", "a"]))


def commands_under_locks(folder):
    with one_node(folder) as endpoint:
        under = ["lock", "job", "2s", "--"]
        told = pawl(endpoint, [*under, "sh", "-c", 'echo "$PAWL_LOCK $PAWL_LOCK_TOKEN"; exit 7'])
        expect("the command's words, output and exit code", (7, "job 1\n", ""), told)
        expect("a command that is not there", 127, pawl(endpoint, [*under, "nobody-has-this"])[0])
        # Two at once: one after the other, though the first takes longer than a lease.
        script = f"echo begin >> {folder}/told; sleep 3; echo end >> {folder}/told"
        both = [
            subprocess.Popen([BIN / "pawl", "--endpoints", endpoint, "--timeout", "30", *under, "sh", "-c", script])
            for _ in range(2)
        ]
        expect("exit codes", [0, 0], [each.wait(60) for each in both])
        expect("who ran when", "begin\nend\nbegin\nend\n", (folder / "told").read_text())
        expect("afterwards it is free", 1, pawl(endpoint, ["get-lock", "job"])[0])


def elections(folder):
    with one_node(folder) as endpoint:
        def start(*words):
            return subprocess.Popen([BIN / "pawl", "--endpoints", endpoint, *words], stdout=subprocess.PIPE, text=True)

        watcher = start("watch-lock", "chief", "--times", "5")
        expect("nobody leads yet", "free chief\n", watcher.stdout.readline())
        # The command runs until the watcher has seen it: a holder between two polls is not shown.
        os.mkfifo(folder / "seen")
        first = start("elect", "chief", "2s", "--owner", "one", "--", "grep", "absent", f"{folder}/seen")
        expect("one was elected", "held chief token 1 lease 2000 ms owner one\n", watcher.stdout.readline())
        (folder / "seen").write_text("")
        expect("exit code of the command", 1, first.wait(60))
        expect("and is done", "free chief\n", watcher.stdout.readline())
        code, out, _ = pawl(endpoint, ["lock", "chief", "60s", "--owner", "two"])
        expect("lock", 0, code)
        token = out.split()[3]
        expect(f"a larger token: {out}", True, int(token) > 1)
        expect("two is elected", f"held chief token {token} lease 60000 ms owner two\n", watcher.stdout.readline())
        pawl(endpoint, ["extend-lock", "chief", "60s", "--token", token, "--owner", "two, at work"])
        expect("and says what it does", f"held chief token {token} lease 60000 ms owner two, at work\n", watcher.stdout.readline())
        expect("exit code of a watch that has seen enough", 0, watcher.wait(60))
        # Its token has nothing to do with those of another root.
        code, out, err = pawl(endpoint, ["lock", "a", "--guard", f"chief:{token}"])
        expect("a session's lock", (0, f"locked a token N lease 0 ms session chief:{token}\n", ""),
               (code, re.sub(r"token [1-9]\d*", "token N", out), err))
        pawl(endpoint, ["unlock", "chief", "--token", token])
        expect("ends with it", 1, pawl(endpoint, ["get-lock", "a"])[0])
        code, _, err = pawl(endpoint, ["lock", "a", "--guard", f"chief:{token}", "--", "true"])
        expect(f"a command under two locks: {err}", (64, True), (code, "run the command under the guard lock" in err))


def times(folder):
    with one_node(folder) as endpoint:
        before = time.time_ns() // 1000
        told = [int(pawl(endpoint, ["timestamp"])[1].split()[3]) for _ in range(3)]
        expect("times grow", True, before <= told[0] < told[1] < told[2] <= time.time_ns() // 1000)
        expect("the same key, the same time", *[pawl(endpoint, ["timestamp", "t", "k"]) for _ in range(2)])


def a_short_wait_bears_a_slow_node(folder):
    cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", folder, 1)
    try:
        cluster.start()
        cluster.leader(60)
        node = cluster.nodes[0].process
        node.send_signal(signal.SIGSTOP)
        asker = subprocess.Popen([BIN / "pawl", "--endpoints", cluster.endpoints, "lock", "a", "60s", "--wait", "100ms"],
                                 stdout=subprocess.PIPE, text=True)
        time.sleep(0.7)
        node.send_signal(signal.SIGCONT)
        expect("a free lock is taken", True, asker.communicate(timeout=60)[0].startswith("locked a"))
    finally:
        cluster.kill()


def waiting_in_line(folder):
    with one_node(folder) as endpoint:
        expect("lock", 0, pawl(endpoint, ["lock", "a", "60s"])[0])
        code, _, err = pawl(endpoint, ["lock", "a", "1s", "--wait", "300ms"])
        expect(f"a wait that is over: {err}", (1, True), (code, err.startswith("lock-held: the lock was still held")))
        waiting = []
        for number in range(5):
            words = ["lock", "a", "--wait", "50s", "--owner", f"waiter-{number}", "--",
                     "sh", "-c", f"echo {number} $PAWL_LOCK_TOKEN >> {folder}/grants"]
            waiting.append(subprocess.Popen([BIN / "pawl", "--endpoints", endpoint, *words]))
            while f"waiter-{number}" not in pawl(endpoint, ["list-locks"])[1]:
                expect(f"exit code of waiter {number} while the lock is held", None, waiting[-1].poll())
        pawl(endpoint, ["unlock", "a", "--token", "1"])
        expect("exit codes", [0] * 5, [each.wait(60) for each in waiting])
        # Tokens are assigned on joining the queue, so only the order in which the commands ran shows the grant order.
        order, tokens = zip(*(map(int, line.split()) for line in (folder / "grants").read_text().splitlines()))
        expect("grants in the order of asking", (0, 1, 2, 3, 4), order)
        expect("tokens grow with each grant", sorted(set(tokens)), list(tokens))


def who_is_told_to_end_leaves_the_line(folder):
    with one_node(folder) as endpoint:
        pawl(endpoint, ["lock", "a", "60s"])
        for end in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            waiting = subprocess.Popen([BIN / "pawl", "--endpoints", endpoint, "lock", "a", "--", "true"])
            while "waits" not in pawl(endpoint, ["list-locks"])[1]:
                time.sleep(0.02)
            waiting.send_signal(end)
            expect(f"exit code after {end.name}", 128 + end, waiting.wait(60))
            expect(f"the line after {end.name}", False, "waits" in pawl(endpoint, ["list-locks"])[1])


def a_lost_lock_ends_its_command(folder):
    cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", folder, 1)
    try:
        cluster.start()
        cluster.leader(60)
        words = ["lock", "job", "1s", "--", "sh", "-c", f"echo begin > {folder}/told; exec sleep 60"]
        holder = subprocess.Popen([BIN / "pawl", "--endpoints", cluster.endpoints, *words], stderr=subprocess.PIPE, text=True)
        while not (folder / "told").exists():
            time.sleep(0.01)
        cluster.kill()
        _, err = holder.communicate(timeout=30)
        expect(f"exit code when nobody renews the lock: {err}", (75, True), (holder.returncode, "cannot be renewed" in err))
    finally:
        cluster.kill()


def nothing_outlives_its_lock(folder):
    work = folder / "work"
    script = f"(while true; do echo x >> {work}; sleep 0.02; done) & wait"

    def expect_rest(what):
        before = work.stat().st_size
        time.sleep(0.3)
        expect(f"{what}: what the command had started works on", before, work.stat().st_size)

    def begin(cluster):
        work.write_text("")
        holder = subprocess.Popen([BIN / "pawl", "--endpoints", cluster.endpoints, "lock", "job", "1s", "--", "sh", "-c", script],
                                  stderr=subprocess.PIPE, text=True)
        while not work.stat().st_size:
            time.sleep(0.01)
        return holder

    cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", folder, 1)
    try:
        cluster.start()
        cluster.leader(60)
        holder = begin(cluster)
        holder.kill()
        holder.wait()
        time.sleep(0.1)
        expect_rest("pawl was killed")
        holder = begin(cluster)
        cluster.kill()
        holder.communicate(timeout=30)
        expect("exit code", 75, holder.returncode)
        expect_rest("the lock was lost")
    finally:
        cluster.kill()


def leader_dies(folder):
    cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", folder, 3)
    try:
        cluster.start()
        cluster.leader(60)
        expect("create", 0, pawl(cluster.endpoints, ["create-sequence", "orders"])[0])
        expect("first", "r1 next orders 1\n", pawl(cluster.endpoints, ["next-sequence", "orders", "k1"])[1])
        for endpoint in cluster.endpoints.split(","):
            while not (told := json.loads(pawl(endpoint, ["--format", "json", "status"])[1]))["nodes"][0]["leader"]:
                time.sleep(0.01)
            expect("the leader, as one node knows it", told["nodes"][0]["leader"], told["leader"])
            expect("digits of the cluster's name", 32, len(told["nodes"][0]["cluster_name"]))
        cluster.leader_of("orders", 60).kill()
        expect("after the leader died", "r2 next orders 2\n", pawl(cluster.endpoints, ["--timeout", "50", "next-sequence", "orders"])[1])
        expect("a repetition", "r1 next orders 1\n", pawl(cluster.endpoints, ["next-sequence", "orders", "k1"])[1])
        for node in cluster.nodes:
            if node.is_running():
                node.kill()
        # An attempt that the deadline ends while it still connects may have arrived, as far as pawl knows (2): on a busy
        # machine that happens now and then, but not again and again.
        for _ in range(5):
            code, _, err = pawl(cluster.endpoints, ["--timeout", "1", "next-sequence", "orders"])
            if code != 2:
                break
        expect(f"nobody serves: {err}", (69, True), (code, err.startswith("unreachable:")))
    finally:
        cluster.kill()


STORIES = (tutorial_in_the_shell, tutorial_in_words, tutorial_in_flags, refusals, terminal, locks, commands_under_locks, waiting_in_line, a_short_wait_bears_a_slow_node, who_is_told_to_end_leaves_the_line, elections, times, a_lost_lock_ends_its_command, nothing_outlives_its_lock,
           start_values_and_alterations, no_colour, leader_dies)


def main():
    for story in [it for it in STORIES if it.__name__ in sys.argv[3:]] or STORIES:
        with tempfile.TemporaryDirectory(prefix="pawl-cli-") as folder:
            try:
                story(pathlib.Path(folder))
            except (Failed, nodes.ClusterError) as failure:
                print(f"{story.__name__}: {failure}")
                return 1
        print(f"{story.__name__}: as written")
    return 0


if __name__ == "__main__":
    sys.exit(main())
