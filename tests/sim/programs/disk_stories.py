"""Things that programs do to their files just before a power cut. Each story has a directory of its own.

Usage: disk_stories.py prepare | act STORY... | look | serve STORY
"""

import _socket
import mmap
import os
import struct
import sys
import time

PAGE = 4096
OLD, NEW = b"o" * PAGE, b"n" * PAGE
IO_SETUP, IO_GETEVENTS, IO_SUBMIT = 206, 208, 209
AIO_PWRITE, AIO_FSYNC, AIO_FDSYNC = 1, 2, 3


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


def submit(operation, file, data=b"", flags=0):
    """Makes one request through Linux's asynchronous I/O, and waits for it."""
    import ctypes
    call, context, event = ctypes.CDLL(None).syscall, ctypes.c_ulong(), ctypes.create_string_buffer(32)
    address = ctypes.cast(data, ctypes.c_void_p).value if data else 0
    request = ctypes.c_char_p(struct.pack("=12xIH2xIQQ24x", flags, operation, file, address, len(data)))
    one = ctypes.c_long(1)
    assert call(IO_SETUP, one, ctypes.byref(context)) == 0
    assert call(IO_SUBMIT, context, one, ctypes.byref(request)) == 1
    assert call(IO_GETEVENTS, context, one, one, event, None) == 1
    [result] = struct.unpack("=16xq8x", event)
    if result < 0:
        raise OSError(-result, os.strerror(-result))
    assert result == len(data)


def after_unlink(overwrite):
    """The overwrite comes in a later tick of the kernel's clock, so it changes the file's time."""
    return lambda: (os.unlink("pages"), time.sleep(0.02), overwrite())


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
    "late_fdatasync_overwrite": after_unlink(lambda: os.fdatasync(write("file", NEW, 0))),
    "late_fsync_overwrite": after_unlink(lambda: os.fsync(write("file", NEW, 0))),
    "late_dsync_overwrite": after_unlink(lambda: write("file", NEW, os.O_DSYNC)),
    "late_sync_overwrite": after_unlink(lambda: write("file", NEW, os.O_SYNC)),
    "late_aio_fdatasync_overwrite": after_unlink(lambda: submit(AIO_FDSYNC, write("file", NEW, 0))),
    "late_aio_fsync_overwrite": after_unlink(lambda: submit(AIO_FSYNC, write("file", NEW, 0))),
    "late_aio_dsync_overwrite": after_unlink(lambda: submit(AIO_PWRITE, write("file", b"", 0), NEW, os.RWF_DSYNC)),
    "late_aio_sync_overwrite": after_unlink(lambda: submit(AIO_PWRITE, write("file", b"", 0), NEW, os.RWF_SYNC)),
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


def prepare(story):
    os.fsync(write("file", OLD))
    os.fsync(write("pages", OLD * (1024 if story.endswith(("one_page", "overwrite")) else 0)))
    sync_directory(), sync_directory("..")


def act(story):
    STORIES[story]()


def look(story):
    files = " ".join(f"{name}={summary(name)}" for name in sorted(os.listdir()) if os.path.isfile(name))
    print(f'survives {story} "{files}"', flush=True)


def in_child(step, story):
    """The files that a step leaves open are closed when it ends."""
    if os.fork() == 0:
        step(story)
        os._exit(0)
    assert os.wait()[1] == 0


def serve(story):
    """Does all that one boot does. Starting Python is most of its cost, so that happens once, with few modules."""
    if os.environ["PAWL_START"] != "1":
        look(story)
    for name in os.listdir():
        (os.rmdir if os.path.isdir(name) else os.unlink)(name)
    in_child(prepare, story)
    os.sync()
    in_child(act, story)
    listener = _socket.socket()
    listener.bind(("", 80))
    listener.listen()
    while True:
        os.write(listener._accept()[0], b"x")


if __name__ == "__main__":
    verb, *names = sys.argv[1:]
    for story in names or STORIES:
        os.makedirs(story, exist_ok=True)
        os.chdir(story)
        {"prepare": prepare, "act": act, "look": look, "serve": serve}[verb](story)
        os.chdir("..")
