"""A counter that workers read and write under a lease. n1 grants leases, n2 stores the counter and checks fencing
tokens, and n3 and n4 are workers. Usage: leases.py [BUG]"""

import os
import time

from common import BUG, Cell, ask, serve

LEASE_SECONDS = 0.2
STATE = Cell("state", [0, 0])
expires = 0


def grant(verb, token=0):
    global expires
    if verb == "release":
        expires = 0 if token == STATE.value[0] else expires
        return True
    if time.monotonic() < expires:
        return None
    STATE.set([STATE.value[0] + 1, 0])
    expires = time.monotonic() + (1e9 if BUG == "lease-never-expires" else LEASE_SECONDS)
    return STATE.value[0]


def store(verb, token, number=None):
    newest, counter = STATE.value
    if token < newest and BUG != "no-fencing":
        raise ValueError("the lease has passed to another worker")
    if verb == "write":
        STATE.set([token, number])
    elif BUG != "reads-do-not-fence":
        STATE.set([token, counter])
    return counter


def work(_):
    deadline = time.monotonic() + 0.4
    while (token := ask("n1", "acquire")) is None:
        if time.monotonic() > deadline:
            raise ValueError("the lease is taken")
        time.sleep(0.05)
    number = ask("n2", "read", token, timeout=2) + 1
    time.sleep(0.05)
    ask("n2", "write", token, number, timeout=2)
    ask("n1", "release", token)
    return number


serve({"n1": grant, "n2": store}.get(os.environ["HOST"], work))
