"""One number in a file that each write replaces. Usage: snapshot_store.py [BUG]"""

import fcntl
import json
import os
import threading

from common import BUG, serve, sync


def save(number):
    name = "state" if BUG == "overwrites-in-place" else "state.new"
    with open(name, "x" if BUG == "stale-temporary-file" else "w") as file:
        json.dump({"padding": "x" * 2000, "number": number}, file)
        file.flush()
        if BUG != "rename-without-fsync":
            sync(file.fileno())
    if BUG == "unlinks-before-rename" and os.path.exists("state"):
        os.unlink("state")
    if BUG in ("directory-fsync-before-rename", "unlinks-before-rename"):
        sync(DIRECTORY)
    os.rename(name, "state")
    if BUG not in ("no-directory-fsync", "directory-fsync-before-rename"):
        sync(DIRECTORY)


def answer(verb, number=None):
    global value
    if verb == "read":
        return value
    if BUG == "updates-memory-first":
        value = number
    if BUG == "keeps-lock-after-error" and not WRITING.acquire(timeout=0.1):
        raise OSError("another write is under way")
    save(number)
    if BUG == "keeps-lock-after-error":
        WRITING.release()
    value = number
    return True


WRITING = threading.Lock()
DIRECTORY = os.open(".", os.O_RDONLY)
LOCK = open("lock", "x" if BUG == "stale-lock-file" else "w")
fcntl.flock(LOCK, fcntl.LOCK_EX)
sync(DIRECTORY)
value = json.load(open("state"))["number"] if os.path.exists("state") else None
serve(answer)
