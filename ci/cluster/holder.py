"""A process that takes a lock again and again, and numbers under it. It may be stopped at any moment, and does not know.

Usage: holder.py FILE NAME ADDRESS[,ADDRESS...] guarded|unguarded

Writes a line for each number, "TOKEN NUMBER BEGAN ENDED LEFT" (times by a clock that all processes share, in ns; LEFT more it will ask
for under this token), and "TOKEN fenced" where it was told that its lock is another's by now.
Ends between two numbers when its standard input is closed.
"""

import pathlib
import random
import select
import sys
import time
import uuid

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

import probe  # noqa: E402

LOCK, SEQUENCE = "held", "numbers-under-it"
LEASE_MS = 400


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
            except OSError:
                self.connection = None
            time.sleep(0.01)

    def take(self):
        """The token of a lock that is held for a lease that began just now."""
        token = self.ask("LOCK.ACQUIRE", LOCK, str(LEASE_MS), "WAIT", "5000", "OWNER", self.name, "KEY", str(uuid.uuid4()))
        while self.ask("LOCK.AWAIT", LOCK, str(token)) != 1:
            pass
        self.ask("LOCK.RENEW", LOCK, str(token), str(LEASE_MS), "KEY", str(uuid.uuid4()))
        return token

    def number(self, token, left):
        guard = ["GUARD", LOCK, str(token)] if self.is_guarded else []
        began = time.monotonic_ns()
        number = self.ask("SEQ.NEXT", SEQUENCE, "CREATE", *guard, "KEY", str(uuid.uuid4()))
        print(token, number, began, time.monotonic_ns(), left, file=self.out, flush=True)

    def run(self):
        while not self.is_over():
            token = 0
            try:
                token = self.take()
                for left in reversed(range(random.randint(1, 200))):
                    self.number(token, left)
                    if self.is_over():
                        return
                if random.random() < 0.7:
                    self.ask("LOCK.RELEASE", LOCK, str(token), "KEY", str(uuid.uuid4()))
            except Fenced:
                print(token, "fenced", file=self.out, flush=True)


def main():
    path, name, addresses, mode = sys.argv[1:]
    places = [(host, int(port)) for host, port in (each.rsplit(":", 1) for each in addresses.split(","))]
    with open(path, "w", encoding="utf-8") as out:
        Holder(out, name, places, mode == "guarded").run()


if __name__ == "__main__":
    main()
