"""What the clients have been told, and what of it must survive a restore.

Sequences, counters, etcd versions and stream offsets all count 1, 2, 3, so one history with the model `sequencer`
checks them all. Data loss starts a new generation of names. The old sequences stay in use, but only have to be unique.
"""

import collections
import dataclasses
import itertools
import json

from clients import Failure
from report import check, now, record


@dataclasses.dataclass
class Loss:
    prefix: str
    at: float
    # What was acknowledged until then is in the backup. None: nothing is certain.
    kept_until: float | None
    sequences: list[str]


class Books:
    def __init__(self):
        self.losses = []
        self.history_may_be_compacted = False
        # By name, when each value was acknowledged.
        self.issued = collections.defaultdict(dict)
        self.sequences = []
        # By stream and offset.
        self.records = {}
        self.processes = itertools.count()
        self.idle_processes = []

    @property
    def generation(self):
        return len(self.losses)

    def name(self, rest):
        return f"g{self.generation}/{rest}"

    def is_current(self, name):
        return name.startswith(self.name(""))

    def lose_data(self, kept_until):
        self.history_may_be_compacted = True
        self.losses.append(Loss(self.name(""), now(), kept_until, list(self.sequences)))
        return self.losses[-1]

    async def count(self, function, name, call):
        """Records `call` as a `next` or `read` of the name. Returns its number, or None if it failed."""
        is_recorded = self.is_current(name)
        event = {"f": function, "key": name}
        if is_recorded:
            event["process"] = self.idle_processes.pop() if self.idle_processes else next(self.processes)
            record(type="invoke", **event)
        try:
            number = int((await call())["value"] or 0)
            outcome = {"type": "ok", "value": number}
        except Failure as failure:
            number = None
            outcome = {"type": "info" if failure.may_have_happened else "fail", "error": str(failure)}
        if is_recorded:
            if not self.is_current(name):
                outcome = {"type": "info", "error": "the cluster was lost"}
            record(**event, **outcome)
            self.idle_processes.append(event["process"])
        if function == "next" and number is not None and (name in self.sequences or self.is_current(name)):
            check("no number repeats", number not in self.issued[name], f"{name} issued {number} twice")
            self.issued[name][number] = now()
        return number

    def highest(self, name, until=float("inf")):
        return max((number for number, at in self.issued[name].items() if at <= until), default=0)

    async def create_streams(self, cluster):
        await cluster.until("stream", "create", self.name("stream"))

    async def check_restored(self, loss, cluster):
        if loss.kept_until is None:
            return
        listing = await cluster.until("--format", "json", "scan", f"{loss.prefix}counter/")
        values = {entry["key"]: int(entry["value"]) for entry in map(json.loads, listing.output.splitlines())}
        for name in list(self.issued):
            if name.startswith(f"{loss.prefix}counter/"):
                wanted = self.highest(name, loss.kept_until)
                check("a backup is complete", values.get(name, 0) >= wanted, f"{name}: {values.get(name)} < {wanted}")
        listing = await cluster.until("--format", "json", "scan", f"{loss.prefix}account/")
        balances = [int(json.loads(line)["value"]) for line in listing.output.splitlines()]
        check("a backup is complete", sum(balances) == 0, f"the restored accounts hold {balances}")
