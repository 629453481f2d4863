"""Things that programs do after the sync of a new page has failed. Each story has a file of its own.

Usage: failed_syncs.py fail STORY | act STORY | look | repeat
"""

import mmap
import os
import sys
import time

from behaviours import attempt
from disk_stories import NEW, PAGE, summary


def read_directly(file):
    memory = mmap.mmap(-1, PAGE)
    os.readv(os.open(f"/proc/self/fd/{file}", os.O_RDONLY | os.O_DIRECT), [memory])
    return "n" if memory[:] == NEW else "0"


STORIES = {
    "retry": lambda file: None,
    "append": lambda file: os.pwrite(file, NEW, PAGE),
    "rewrite": lambda file: os.pwrite(file, NEW, 0),
    "rewrite_one_byte": lambda file: os.pwrite(file, b"n", 9),
    "evict": lambda file: os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED),
    "read_directly": read_directly,
}


def fails(name):
    file = os.open(name, os.O_RDWR | os.O_CREAT)
    os.write(file, NEW)
    try:
        os.fsync(file)
    except OSError:
        return True
    finally:
        os.close(file)
    return False


def act(name):
    file = os.open(name, os.O_RDWR)
    seen = attempt(STORIES[name.partition(".")[0]], file)
    os.fsync(file)
    os.fsync(os.open(".", os.O_RDONLY))
    print("shows", name, seen if isinstance(seen, str) else attempt(summary, name), flush=True)


def look():
    for name in filter(os.path.isfile, os.listdir()):
        print("survives", name, summary(name), flush=True)


def repeat():
    """Waits for failures, and follows each with the next story. It ends on a disk that keeps failing."""
    while True:
        count = len(os.listdir())
        name = f"{list(STORIES)[count % len(STORIES)]}.{count}"
        if fails(name):
            time.sleep(0.05)
            act(name)
        else:
            os.unlink(name)
            time.sleep(0.01)


if __name__ == "__main__":
    verb, *names = sys.argv[1:]
    {"fail": lambda name: print(fails(name)), "act": act, "look": look, "repeat": repeat}[verb](*names)
