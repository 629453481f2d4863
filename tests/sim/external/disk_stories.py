"""Things that programs do to their files just before a power cut. Each story has a directory of its own.

Usage: disk_stories.py prepare | act STORY... | look
"""

import json
import mmap
import os
import sys
import time

PAGE = 4096
OLD, NEW = b"o" * PAGE, b"n" * PAGE


def write(name, data, flags=os.O_TRUNC, offset=0):
    file = os.open(name, os.O_RDWR | os.O_CREAT | flags)
    os.pwrite(file, data, offset)
    return file


def sync_directory(name="."):
    os.fsync(os.open(name, os.O_RDONLY))


def replace():
    write("new", NEW)
    os.rename("new", "file")


def msync_one_page():
    memory = mmap.mmap(os.open("pages", os.O_RDWR), 0)
    memory[:PAGE] = memory[-PAGE:] = NEW
    memory.flush(0, PAGE)


def unlink_and_fill_a_hole():
    os.fsync(write("pages", NEW, 0, PAGE))
    os.unlink("file")
    os.fdatasync(write("pages", NEW, 0))


STORIES = {
    "unsynced": lambda: write("file", NEW, 0),
    "fsync": lambda: os.fsync(write("file", NEW, 0)),
    "append_and_fdatasync": lambda: os.fdatasync(write("file", NEW, os.O_APPEND)),
    "new_file_and_fsync": lambda: os.fsync(write("new", NEW)),
    "new_file_and_directory_fsync": lambda: (write("new", NEW), sync_directory()),
    "replace": replace,
    "replace_and_directory_fsync": lambda: (replace(), sync_directory()),
    "replace_and_both_fsyncs": lambda: (replace(), sync_directory(), os.fsync(os.open("file", os.O_RDONLY))),
    "replace_and_late_directory_fsync": lambda: (replace(), time.sleep(0.11), sync_directory()),
    "replace_and_two_commits": lambda: (replace(), sync_directory(), os.fdatasync(write("pages", NEW, os.O_APPEND))),
    "fsync_and_replace": lambda: (os.fsync(write("new", NEW)), os.rename("new", "file")),
    "rename_to_a_new_name": lambda: (write("new", NEW), os.rename("new", "other"), sync_directory()),
    "unlink": lambda: os.unlink("file"),
    "unlink_and_fsync_of_another_directory": lambda: (os.unlink("file"), os.mkdir("sub"), sync_directory("sub")),
    "rename_and_append": lambda: (os.rename("file", "other"), os.fdatasync(write("pages", NEW, os.O_APPEND))),
    "unlink_and_dsync_append": lambda: (os.unlink("file"), write("pages", NEW, os.O_APPEND | os.O_DSYNC)),
    "unlink_and_overwrite": lambda: (os.unlink("pages"), os.fdatasync(write("file", NEW, 0))),
    "unlink_and_late_overwrite": lambda: (os.unlink("pages"), time.sleep(0.02), os.fdatasync(write("file", NEW, 0))),
    "unlink_late_overwrite_and_fsync": lambda: (os.unlink("pages"), time.sleep(0.02), os.fsync(write("file", NEW, 0))),
    "unlink_and_fill_a_hole": unlink_and_fill_a_hole,
    "rewrite_and_close": lambda: os.close(write("file", NEW)),
    "rewrite_close_and_directory_fsync": lambda: (os.close(write("file", NEW)), sync_directory()),
    "rewrite_and_directory_fsync": lambda: (write("file", NEW), sync_directory()),
    "truncate_and_fsync": lambda: os.fsync(write("file", b"")),
    "msync_one_page": msync_one_page,
    "dsync_one_page": lambda: (write("pages", NEW, 0, 1023 * PAGE), write("pages", NEW, os.O_DSYNC)),
}


def summary(name):
    """A letter for each page, of a long file only the first and the last: old, new, zeros or torn."""
    with open(name, "rb") as file:
        data = file.read()
    pages = [data[at:at + PAGE] for at in range(0, len(data), PAGE)]
    return "".join({OLD: "o", NEW: "n", bytes(PAGE): "0"}.get(page, "t") for page in pages[:1] + pages[1:][-1:])


if __name__ == "__main__":
    verb, *names = sys.argv[1:]
    for story in names or STORIES:
        os.makedirs(story, exist_ok=True)
        os.chdir(story)
        if verb == "prepare":
            os.fsync(write("file", OLD))
            os.fsync(write("pages", OLD * (1024 if story.endswith(("one_page", "overwrite")) else 0)))
            sync_directory(), sync_directory("..")
        elif verb == "act":
            STORIES[story]()
        else:
            files = {name: summary(name) for name in sorted(os.listdir()) if os.path.isfile(name)}
            print("survives", story, json.dumps(" ".join(f"{name}={it}" for name, it in files.items())), flush=True)
        os.chdir("..")
