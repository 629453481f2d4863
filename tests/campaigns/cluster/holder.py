"""A process that takes a lock again and again, and numbers under it. It may be stopped at any moment, and does not know.

Usage: holder.py FILE NAME ADDRESS[,ADDRESS...] guarded|unguarded

Writes a line for each answer, "KIND TOKEN BEGAN ENDED NUMBER LEFT" (times by a clock that all processes share, in ns). KIND is `held`, `renewed`,
`released`, or of a write `numbered` or `fenced`; LEFT more writes it will try under this token. It believes only the fifth FENCED.
Ends between two numbers when its standard input is closed.
"""

import collections
import contextlib
import pathlib
import random
import select
import sys
import time
import uuid

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

from cluster import pipeline, probe  # noqa: E402

LOCK, SEQUENCE = "held/lock", "held/numbers"
LEASE_MS = 400
REFUSALS_MAX = 5

Line = collections.namedtuple("Line", "kind token began ended number left")


def read_line(text):
    kind, *numbers = text.split()
    return Line(kind, *map(int, numbers))


class Fenced(Exception):
    pass


class Holder:
    def __init__(self, out, name, addresses, is_guarded):
        self.out, self.name, self.addresses, self.is_guarded = out, name, addresses, is_guarded
        self.connection = None

    def is_over(self):
        return bool(select.select([sys.stdin], [], [], 0)[0])

    def ask(self, *words):
        """Until there is an answer: every change has a key, so that it has effect once however often it is asked for."""
        while True:
            try:
                if self.connection is None:
                    self.connection = probe.Connection(random.choice(self.addresses), 1.0)
                return self.connection.ask(*words)
            except probe.RespError as error:
                if str(error).startswith("FENCED"):
                    raise Fenced from error
                if not str(error).startswith(pipeline.ASKED_AGAIN):
                    raise
            except OSError:
                self.connection = None
            time.sleep(0.01)

    def tell(self, kind, token, began, number=0, left=0):
        print(kind, token, began, time.monotonic_ns(), number, left, file=self.out, flush=True)

    def take(self):
        """The token of a lock that is held for a lease that began just now."""
        began = time.monotonic_ns()
        token = self.ask("LOCK.ACQUIRE", LOCK, str(LEASE_MS), "QUEUE", "5000", "OWNER", self.name, "KEY", str(uuid.uuid4()))
        while self.ask("LOCK.AWAIT", LOCK, str(token)) != 1:
            pass
        self.tell("held", token, began)
        began = time.monotonic_ns()
        self.ask("LOCK.RENEW", LOCK, str(token), str(LEASE_MS), "KEY", str(uuid.uuid4()))
        self.tell("renewed", token, began)
        return token

    def write(self, token, left):
        """Whether it got a number."""
        guard = ["GUARD", LOCK, str(token)] if self.is_guarded else []
        began = time.monotonic_ns()
        try:
            number = self.ask("SEQ.NEXT", SEQUENCE, "CREATE", *guard, "KEY", str(uuid.uuid4()))
        except Fenced:
            self.tell("fenced", token, began, left=left)
            return False
        self.tell("numbered", token, began, number, left)
        return True

    def work(self, token):
        refusals = 0
        for left in reversed(range(random.randint(1, 200))):
            refusals += not self.write(token, left)
            if refusals == REFUSALS_MAX or self.is_over():
                return
        if random.random() < 0.7:
            began = time.monotonic_ns()
            self.ask("LOCK.RELEASE", LOCK, str(token), "KEY", str(uuid.uuid4()))
            self.tell("released", token, began)

    def run(self):
        while not self.is_over():
            with contextlib.suppress(Fenced):
                self.work(self.take())


def main():
    path, name, addresses, mode = sys.argv[1:]
    places = [(host, int(port)) for host, port in (each.rsplit(":", 1) for each in addresses.split(","))]
    with open(path, "w", encoding="utf-8") as out:
        Holder(out, name, places, mode == "guarded").run()


if __name__ == "__main__":
    main()
