"""The client of all these servers. It knows nothing of their bugs. Usage: driver.py WORKLOAD HOST..."""

import itertools
import json
import os
import random
import socket
import struct
import sys
import time

WORKLOAD, *HOSTS = sys.argv[1:]
links = {}


def exchange(*requests):
    """Sends the requests without waiting, the last one after a pause, and yields the answers."""
    host = random.choice(HOSTS)
    try:
        if host not in links:
            link = socket.create_connection((host, 7000), 0.7)
            links[host] = link, link.makefile()
        link, replies = links[host]
        for number, request in enumerate(requests):
            time.sleep(0.01 if number == 2 else 0)
            link.sendall(request)
        for _ in requests:
            yield json.loads(replies.readline())
    except (OSError, ValueError):
        for part in links.pop(host, ()):
            part.close()
        raise


def call(function, value=None):
    def note(kind, **fields):
        line = json.dumps({"type": kind, "f": function, "value": value, **fields})
        os.write(HISTORY, line.encode() + b"\n")
    note("invoke")
    try:
        [result] = exchange(f"{function} {value or ''}\n".encode())
    except (OSError, ValueError) as error:
        note("fail" if function == "read" else "info", error=repr(error))
        return False
    note("ok", value=value or result)
    return True


def check_sums():
    bodies = [random.randbytes(random.choice([9, 900, 9000])) for _ in range(3)]
    try:
        for body, total in zip(bodies, exchange(*(struct.pack("!I", len(body)) + body for body in bodies))):
            assert total == sum(body), "the answer belongs to other bytes"
    except (OSError, ValueError):
        return


HISTORY = os.open(os.environ["PAWL_HISTORY"], os.O_WRONLY | os.O_APPEND | os.O_CREAT)
is_well = True
for number in itertools.count(int(os.environ["INDEX"]) * 100_000):
    time.sleep(random.uniform(0, 0.3))
    if WORKLOAD == "sums":
        check_sums()
    elif WORKLOAD == "generate":
        call("generate")
    else:
        # After a failure, a write could hide that an earlier one is lost.
        is_well = call(WORKLOAD, number) if is_well and random.random() < 0.75 else call("read")
