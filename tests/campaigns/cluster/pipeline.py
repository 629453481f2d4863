"""A Redis client whose calls carry keys: many at a time, and asked again until there is an answer."""

import os
import socket
import time

# What did not happen, or may have: under its key it can be asked again.
ASKED_AGAIN = ("NOTLEADER", "LEADERSHIPLOST", "TIMEDOUT", "SHUTTINGDOWN", "OVERLOADED", "LOADING")


def key(ahead_s=0):
    """A UUIDv7, by a clock that is so far ahead."""
    time_part, random_part = f"{int((time.time() + ahead_s) * 1000):012x}", os.urandom(10).hex()
    return f"{time_part[:8]}-{time_part[8:]}-7{random_part[:3]}-8{random_part[3:6]}-{random_part[6:18]}"


def keys(count, ahead_s=0):
    """So many of them, made faster: the clock is read once for a hundred."""
    made = []
    for first in range(0, count, 100):
        head, digits = key(ahead_s)[:15], os.urandom(9 * min(100, count - first)).hex()
        made += [f"{head}{digits[at:at + 3]}-8{digits[at + 3:at + 6]}-{digits[at + 6:at + 18]}" for at in range(0, len(digits), 18)]
    return made


class Client:
    def __init__(self, number, addresses):
        self.addresses, self.at = addresses, number
        self.connection = self.reader = None

    def connect(self):
        self.connection = socket.create_connection(self.addresses[self.at % len(self.addresses)], timeout=2)
        self.reader = self.connection.makefile("rb")

    def ask(self, commands):
        """The answer to each, which is one line, whatever becomes of nodes."""
        answers = [None] * len(commands)
        while left := [i for i, answer in enumerate(answers) if answer is None]:
            try:
                if self.connection is None:
                    self.connect()
                self.connection.sendall("".join(commands[i] + "\r\n" for i in left).encode())
                for i in left:
                    answer = self.reader.readline().decode().strip()
                    if not answer:
                        raise ConnectionError("the node is gone")
                    if not answer.startswith(tuple("-" + code for code in ASKED_AGAIN)):
                        answers[i] = answer
            except OSError:
                self.connection, self.at = None, self.at + 1
            if None in answers:
                time.sleep(0.02)
        return answers
