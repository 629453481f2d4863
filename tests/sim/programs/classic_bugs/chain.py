"""One number in a chain of two: n1 numbers the writes, and n2 serves the reads. Usage: chain.py [BUG]"""

import os
import threading

from common import BUG, Cell, ask, serve

STATE = Cell("state", [0, None])


def replicate(version, number):
    for _ in range(3):
        try:
            return ask("n2", "apply", version, number, timeout=0.15)
        except (OSError, ValueError):
            continue
    if BUG != "gives-up-and-acknowledges":
        raise OSError("the tail does not answer")
    return True


def head(verb, number=None):
    if verb == "read":
        return STATE.value[1] if BUG == "reads-from-head" else ask("n2", "read", timeout=0.3)
    STATE.set([STATE.value[0] + 1, number], is_synced=BUG != "version-not-durable")
    if BUG == "asynchronous-replication":
        threading.Thread(target=replicate, args=STATE.value).start()
        return True
    return replicate(*STATE.value)


def tail(verb, version=0, number=None):
    if verb == "read":
        return STATE.value[1]
    if version > STATE.value[0] or BUG == "applies-late-duplicates":
        STATE.set([version, number], is_synced=BUG != "replica-without-fsync")
    return True


serve(head if os.environ["HOST"] == "n1" else tail)
