"""What the lines of holders (holder.py) prove: as histories for pawl-check, and by plain counting, which is independent of it."""

import collections
import itertools

from cluster import holder

# It had the lock at `had_at`, and nobody else can have had it from then to `sure_until`.
Holding = collections.namedtuple("Holding", "token had_at sure_until lines")
# What each answer is to a fencing lock. A write that was done says what a renewal says: the lock was held under that token.
FUNCTIONS = {"held": "acquire", "renewed": "renew", "numbered": "renew", "released": "release"}


def holdings_in(said):
    """In the order of their tokens. `said` has the lines of each holder."""
    groups = []
    for line in itertools.chain(*said):
        if line.kind == "held":
            groups.append([])
        groups[-1].append(line)
    return sorted(Holding(lines[0].token, lines[0].ended, sure_until(lines), lines) for lines in groups)


def sure_until(lines):
    """A lease counts from before it was asked for."""
    lease_ends = max(line.began for line in lines if line.kind in ("held", "renewed")) + holder.LEASE_MS * 1_000_000
    return min([lease_ends, *(line.began for line in lines if line.kind == "released")])


def numbered(holdings):
    """The writes that were done, in the order of their numbers."""
    return sorted((line for each in holdings for line in each.lines if line.kind == "numbered"), key=lambda line: line.number)


def late_writes(holdings):
    """Those that began when somebody had had the lock under a larger token already."""
    late, overtaken_at = [], float("inf")
    for each in reversed(holdings):
        late += [line for line in each.lines if line.kind in ("numbered", "fenced") and line.began > overtaken_at]
        overtaken_at = min(overtaken_at, each.had_at)
    return late


def faults(holdings):
    """What is wrong, one sentence of each kind; empty when nothing is."""
    late = late_writes(holdings)
    kinds = (
        [] if late else ["no late write was tried"],
        [f"a late write under token {line.token} got number {line.number}" for line in late if line.kind == "numbered"],
        [f"number {line.number} went to the holder under token {line.token} after a later holder, under {before.token}, had one"
         for before, line in itertools.pairwise(numbered(holdings)) if line.token < before.token],
        [f"token {each.token} was given twice" for before, each in itertools.pairwise(holdings) if each.token == before.token],
        [f"token {each.token} was asked for when the larger {later.token} had been held"
         for each, later in itertools.combinations(holdings, 2) if later.had_at < each.lines[0].began],
        [f"the lock was held under token {later.token} while it was promised under {each.token}"
         for each, later in itertools.combinations(holdings, 2) if later.had_at < each.sure_until],
    )
    return [said[0] + (f" (and {len(said) - 1} more)" if said[1:] else "") for said in kinds if said]


def write_lock_history(holdings, file):
    """For the model `fencing-lock`. A lease that ran out is a release that nobody saw, not before the lease was over."""
    end = max(line.ended for each in holdings for line in each.lines)
    calls = []
    for each in holdings:
        calls += [(FUNCTIONS[line.kind], line.began, "nil" if line.kind == "held" else line.token, line.ended, "ok", line.token)
                  for line in each.lines if line.kind in FUNCTIONS]
        if each.lines[-1].kind != "released":
            calls.append(("release", each.sure_until, each.token, max(end, each.sure_until) + 1, "info", each.token))
    write_calls(calls, file)


def write_number_history(holdings, last, last_words, file):
    """For the model `sequencer`; in the end somebody reads `last`. `last_words` has the last line of each holder that was killed:
    it may have taken one more number along, which nobody hears of."""
    end = max(line.ended for each in holdings for line in each.lines)
    calls = [("next", line.began, "nil", line.ended, "ok", line.number) for line in numbered(holdings)]
    calls += [("next", line.ended, "nil", end + 1, "info", "nil") for line in last_words]
    write_calls([*calls, ("read", end + 2, "nil", end + 3, "ok", last)], file)


def write_calls(calls, file):
    """As Jepsen writes them, each a process of its own."""
    events = []
    for process, (function, began, argument, ended, outcome, answer) in enumerate(calls):
        events += [(began, "invoke", function, process, argument), (ended, outcome, function, process, answer)]
    for at, kind, function, process, value in sorted(events):
        file.write(f"{{:type :{kind}, :f :{function}, :process {process}, :time {at}, :value {value}}}\n")
