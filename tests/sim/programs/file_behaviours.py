"""Prints how files behave. The output must be the same on Linux and in pawl-sim. Run it in an empty directory."""

import ctypes
import fcntl
import mmap
import os
import signal
import stat
import struct
import subprocess
import time

from behaviours import attempt, differs, libc, new_file, raw, run, waits

CASES = []
case = CASES.append
OPEN, STAT, FSTAT, LSTAT, GETDENTS, CREAT, UTIME, MKNOD, UTIMES = 2, 4, 5, 6, 78, 85, 132, 133, 235
FUTIMESAT, FACCESSAT, PREADV, RENAMEAT2, STATX = 261, 269, 295, 316, 332
HERE = -100
UTIME_NOW, UTIME_OMIT = (1 << 30) - 1, (1 << 30) - 2
libc.mmap.restype = ctypes.c_void_p
libc.opendir.restype = libc.readdir.restype = ctypes.c_void_p
libc.telldir.restype = ctypes.c_long


def call(number, *arguments):
    return raw(libc.syscall(number, *(ctypes.c_long(it) if isinstance(it, int) else it for it in arguments)))


def touch(name, content=b""):
    with open(name, "wb") as file:
        file.write(content)
    return name


def in_child(action):
    """Returns a function that waits for the child and gives its result."""
    reader, writer = os.pipe()
    if (child := os.fork()) == 0:
        os.write(writer, repr(attempt(action)).encode())
        os._exit(0)
    os.close(writer)
    return lambda: (os.read(reader, 999).decode(), os.waitpid(child, 0))[0]


def lock(kind=fcntl.F_RDLCK, start=0, size=0):
    return struct.pack("hhqqi4x", kind, os.SEEK_SET, start, size, 0)


@case
def old_name_calls():
    os.mkdir("old")
    made = call(CREAT, b"old/a", 0o600) > 0, call(OPEN, b"old/b", os.O_CREAT | os.O_WRONLY, 0o600) > 0
    os.link("old/a", "old/c")
    os.symlink("nowhere", "old/d")
    os.rename("old/a", "old/b")
    os.rename("old/b", "old/c")
    os.unlink("old/d")
    os.mkdir("old/e//")
    os.rename("old/e/", "old/../old/f/")
    os.rmdir("old/f/")
    return (made, sorted(os.listdir("old")), attempt(os.mkdir, ""), attempt(os.rmdir, "old/."),
            attempt(os.unlink, "old/b/x"), attempt(os.mkdir, "missing/x"), attempt(os.mkdir, "x" * 5000),
            attempt(os.mkdir, "/"), attempt(os.rename, "old", "old/inside"))


@case
def names_in_a_directory():
    os.mkdir("at")
    at = os.open("at", os.O_RDONLY)
    os.mkdir("sub", dir_fd=at)
    touch("at/a", b"a"), touch("at/sub/b", b"b")
    os.link("a", "c", src_dir_fd=at, dst_dir_fd=at)
    os.symlink("a", "d", dir_fd=at)
    os.rename("c", "sub/c", src_dir_fd=at, dst_dir_fd=at)
    no_replace, exchange = (call(RENAMEAT2, at, b"a", at, b"sub/b", flags) for flags in (1, 2))
    os.unlink("sub/c", dir_fd=at)
    return (no_replace, exchange, open("at/a").read(), os.readlink("d", dir_fd=at), sorted(os.listdir("at/sub")),
            attempt(lambda: os.unlink("a", dir_fd=999)))


@case
def opening():
    os.symlink("made-through-link", "dangling")
    os.close(new_file("dangling"))
    touch("kept", b"abc")
    os.close(os.open("kept", os.O_PATH | os.O_TRUNC))
    sizes = [os.stat("kept").st_size, os.fstat(new_file("kept", os.O_TRUNC)).st_size]
    return (os.path.samefile("dangling", "made-through-link"), sizes, attempt(new_file, "."),
            os.write(os.open(os.devnull, os.O_WRONLY | os.O_CREAT | os.O_TRUNC), b"x"))


@case
@differs((["EINVAL"] * 5, [512, 4096, 0], True, "EINVAL", False, 3, "EINVAL", 3))
def direct_writes():
    """Other file systems differ, so power_cut_test.py runs this on ext4."""
    def attempts():
        file, memory = new_file("direct", os.O_DIRECT), memoryview(mmap.mmap(-1, 8192))
        copy, flags = os.dup(file), fcntl.fcntl(file, fcntl.F_GETFL)
        unaligned = [attempt(os.write, file, memory[:3]), attempt(os.pwrite, file, memory[:512], 100),
                     attempt(os.pwrite, file, memory[1:513], 0), attempt(os.writev, file, [memory[:100]] * 2),
                     attempt(os.pwritev, file, [memory[:512]], 1)]
        aligned = [os.pwrite(file, memory[:512], 512), os.write(file, memory[:4096]), os.write(file, b"")]
        seen = [unaligned, aligned, bool(flags & os.O_DIRECT), attempt(os.write, copy, b"abc")]
        fcntl.fcntl(copy, fcntl.F_SETFL, flags & ~os.O_DIRECT | os.O_NOATIME)
        seen += [bool(fcntl.fcntl(file, fcntl.F_GETFL) & os.O_DIRECT), attempt(os.write, file, b"abc")]
        fcntl.fcntl(copy, fcntl.F_SETFL, os.O_DIRECT)
        return (*seen, attempt(os.write, file, b"abc"), attempt(os.write, new_file("direct", os.O_NOATIME), b"abc"))
    return attempt(attempts)


@case
def nodes():
    os.mknod("plain")
    made = call(MKNOD, b"socket", stat.S_IFSOCK | 0o600, 0)
    return made, [stat.filemode(os.stat(it).st_mode) for it in ("plain", "socket")]


@case
def working_directory():
    start, back = os.getcwd(), os.open(".", os.O_RDONLY)
    os.mkdir("inner")
    os.chdir(start + "/inner")
    inside = os.getcwd() == start + "/inner", os.path.samefile("../" * 40 + start, start)
    os.chdir("/")
    from_root = [os.path.samefile(prefix + start[1:], start) for prefix in ("", "./", "//", "usr/../")]
    os.fchdir(back)
    return inside, from_root, os.getcwd() == start, call(79, ctypes.create_string_buffer(2), 2)


@case
def absolute_links():
    target = os.path.abspath(touch("target", b"abc"))
    os.symlink(target, "absolute")
    return (open("absolute").read(), os.readlink("absolute") == target, os.lstat("absolute").st_size == len(target),
            os.readlink(f"/proc/self/fd/{new_file('absolute')}") == target, attempt(os.readlink, "target"))


@case
def scripts_know_their_path():
    path = os.path.abspath(touch("script", b'#!/bin/sh -e\necho "$0"\n'))
    os.chmod(path, 0o755)
    return subprocess.check_output([path], text=True) == path + "\n"


@case
def listings():
    os.makedirs("many/sub")
    names = {touch(f"many/{number:0200}")[5:] for number in range(300)} | {"sub"}
    entries = list(os.scandir("many"))
    agree = all(it.inode() == os.lstat(it.path).st_ino and it.is_dir() == (it.name == "sub") for it in entries)
    stream = ctypes.c_void_p(libc.opendir(b"many"))
    places = [(libc.telldir(stream), ctypes.string_at(libc.readdir(stream) + 19)) for _ in range(303)]
    ended = libc.readdir(stream)
    libc.seekdir(stream, ctypes.c_long(places[200][0]))
    resumed = ctypes.string_at(libc.readdir(stream) + 19) == places[200][1]
    buffer = ctypes.create_string_buffer(99)
    old = [call(GETDENTS, os.open("many/sub", os.O_RDONLY), buffer, size) for size in (8, 99)]
    removed = [os.unlink(it.path) for it in os.scandir("many") if it.is_file()]
    return (sorted(it.name for it in entries) == sorted(names), agree, ended, resumed, old, len(removed),
            os.listdir("many"), call(GETDENTS, new_file("plain"), buffer, 99))


@case
def status():
    file = new_file(touch("status", bytes(5000)))
    first, buffer = os.stat("status"), ctypes.create_string_buffer(256)

    def identity(number, *arguments, layout="QQ"):
        return call(number, *arguments, buffer), struct.unpack_from(layout, buffer)
    same = [identity(*it) == (0, (first.st_dev, first.st_ino))
            for it in ((STAT, b"status"), (LSTAT, b"status"), (FSTAT, file))]
    extended = identity(STATX, HERE, b"status", 0, 0xfff, layout="32xQQ") == (0, (first.st_ino, 5000))
    reader, _ = os.pipe()
    return (same, extended, first.st_blocks, os.path.samefile("/usr", "/usr/bin/.."), os.path.samefile("/usr", "/etc"),
            os.readlink(f"/proc/self/fd/{reader}") == f"pipe:[{os.fstat(reader).st_ino}]",
            os.fstat(reader).st_ino == os.fstat(os.pipe()[0]).st_ino)


@case
@differs((4096, 3, False, False))
def the_disk_is_an_ext4_of_its_own():
    os.makedirs("tree/branch")
    tree = os.stat("tree")
    return tree.st_size, tree.st_nlink, *(tree.st_dev == os.stat(it).st_dev for it in ("/dev/shm", "/usr"))


@case
def volume():
    return os.statvfs(".").f_namemax, os.fstatvfs(new_file("plain")).f_bavail > 0, attempt(os.statvfs, "missing")


@case
def modes():
    before = os.umask(0o077)
    file = new_file("mode")
    os.umask(before)
    seen = [oct(os.stat("mode").st_mode)]
    for change in (lambda: os.chmod("mode", 0o640), lambda: os.fchmod(file, 0o604),
                   lambda: os.chmod("mode", 0o600, dir_fd=os.open(".", os.O_RDONLY))):
        change()
        seen.append(oct(os.stat("mode").st_mode))
    return (seen, os.access("mode", os.W_OK), os.access("mode", os.X_OK, effective_ids=True),
            call(FACCESSAT, HERE, b"missing", 0), attempt(os.chmod, "missing", 0), attempt(os.fchmod, 999, 0))


@case
def owners():
    file = new_file("owned")
    return (os.chown("owned", -1, -1), os.fchown(file, os.getuid(), -1), os.lchown("owned", -1, -1),
            attempt(lambda: os.chown("missing", -1, -1, dir_fd=os.open(".", os.O_RDONLY))),
            attempt(os.fchown, 999, -1, -1), os.stat("owned").st_uid == os.getuid())


@case
def set_times():
    file = new_file("times")
    os.symlink("times", "times-link")

    def after(result):
        return result, os.stat("times").st_atime_ns, os.stat("times").st_mtime_ns
    return (after(os.utime("times-link", ns=(1_000_000_001, -1_500_000_000))),
            after(call(UTIME, b"times", struct.pack("2q", 3, 4))),
            after(call(UTIMES, b"times", struct.pack("4q", 5, 1, 6, 2))),
            after(call(FUTIMESAT, HERE, b"times", struct.pack("4q", 7, 0, 8, 0))),
            after(raw(libc.futimens(file, struct.pack("4q", 0, UTIME_OMIT, 9, 0)))),
            after(raw(libc.futimens(file, struct.pack("4q", 0, -5, 1, 0)))),
            after(os.utime("times-link", (11, 12), follow_symlinks=False)), os.lstat("times-link").st_mtime,
            libc.futimens(file, struct.pack("4q", 0, UTIME_OMIT, 0, UTIME_NOW)), os.stat("times").st_mtime > 1e9)


@case
def times_follow_changes():
    """Which of the times of modification and of change move, for the file and for its directory."""
    os.mkdir("clock")
    file = new_file("clock/file")

    def times():
        time.sleep(0.02)
        return [value for it in (os.fstat(file), os.stat("clock")) for value in (it.st_mtime_ns, it.st_ctime_ns)]

    def moves(action):
        before = times()
        action()
        return "".join("+" if new > old else "=" if new == old else "-" for old, new in zip(before, times()))
    directory = os.open("clock", os.O_RDONLY)
    return [moves(action) for action in (
        lambda: os.write(file, b"x"), lambda: os.write(file, b""), lambda: os.ftruncate(file, 9),
        lambda: os.fchmod(file, 0o600), lambda: os.utime(file), lambda: os.link("clock/file", "clock/link"),
        lambda: os.unlink("clock/link"), lambda: os.unlink("clock/file"), lambda: os.fsync(directory),
        lambda: os.fchmod(file, 0o601), lambda: os.write(file, b"x"))]


@case
def reading():
    file = new_file(touch("read", b"abcdef"))
    buffer = ctypes.create_string_buffer(2)
    vector = struct.pack("PQ", ctypes.addressof(buffer), 2)
    os.posix_fadvise(file, 0, 6, os.POSIX_FADV_DONTNEED)
    os.posix_fadvise(file, 0, 6, os.POSIX_FADV_RANDOM)
    libc.readahead(file, 0, 6)
    return (os.pread(file, 2, 1), call(PREADV, file, vector, 1, 3, 0), buffer.raw, call(277, file, 0, 6, 2),
            [os.lseek(file, 1, whence) for whence in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END)])


@case
def eviction():
    file = new_file(touch("evicted", b"abcdef"))
    return [attempt(os.posix_fadvise, it, 0, size, os.POSIX_FADV_DONTNEED)
            for it, size in ((file, 0), (file, -1), (900, 0))], os.pread(file, 9, 0)


@case
def holes():
    file = new_file(touch("holes", b"abcdef"))
    return [attempt(os.lseek, file, offset, whence) for whence in (os.SEEK_DATA, os.SEEK_HOLE) for offset in (2, 6)]


@case
def sizes():
    file = new_file("sizes")

    def after(result):
        return result, os.fstat(file).st_size, os.fstat(file).st_blocks

    def allocate(mode, offset, size):
        return raw(libc.fallocate(file, mode, ctypes.c_long(offset), ctypes.c_long(size)))
    return (after(os.ftruncate(file, 9000)), after(allocate(0, 0, 16384)), after(allocate(3, 100, 9000)),
            after(os.truncate("sizes", 10)), after(allocate(1, 0, 8192)), after(allocate(0, 0, 0)),
            attempt(os.truncate, "missing", 0), attempt(os.truncate, ".", 0), attempt(os.ftruncate, 999, 0))


@case
def syncs():
    file = new_file(touch("synced", bytes(8192)))
    address = libc.mmap(None, 8192, mmap.PROT_READ, mmap.MAP_SHARED, file, 0)
    protected = [libc.mprotect(ctypes.c_void_p(address), 8192, it) for it in (mmap.PROT_READ, 3)]
    mmap.mmap(-1, 4096).flush()
    everything = call(306, 999), os.sync()
    return (os.fsync(file), os.fdatasync(file), protected, everything, attempt(os.fsync, os.open(".", os.O_PATH)),
            [raw(libc.msync(ctypes.c_void_p(address + offset), 4096, flags))
             for offset, flags in ((4096, 4), (1, 4), (0, 5), (0, 1))],
            os.write(new_file("synced", os.O_DSYNC | os.O_APPEND), b"abc"))


@case
def whole_file_locks():
    held = new_file("lock")
    fcntl.flock(held, fcntl.LOCK_EX)
    refused = attempt(fcntl.flock, new_file("lock"), fcntl.LOCK_SH | fcntl.LOCK_NB)
    waiter = in_child(lambda: (fcntl.flock(new_file("lock"), fcntl.LOCK_SH), os.pread(held, 9, 0)))
    time.sleep(0.25)
    os.write(held, b"done")
    fcntl.flock(held, fcntl.LOCK_UN)
    return refused, waiter(), attempt(fcntl.flock, 999, fcntl.LOCK_EX)


@case
def signal_interrupts_lock():
    def stop(*_):
        raise InterruptedError(4, "")
    fcntl.flock(new_file("busy"), fcntl.LOCK_EX)
    signal.signal(signal.SIGALRM, stop)
    return waits(0.02, lambda: attempt(lambda: (signal.setitimer(signal.ITIMER_REAL, 0.02),
                                                fcntl.flock(new_file("busy"), fcntl.LOCK_EX))))


@case
def process_locks():
    file, parent = new_file("ranges"), os.getpid()
    fcntl.fcntl(file, fcntl.F_SETLK, lock(fcntl.F_WRLCK, 0, 1))
    found = in_child(lambda: struct.unpack("24xi4x", fcntl.fcntl(file, fcntl.F_GETLK, lock())) == (parent,))()
    reader, writer = os.pipe()

    def take(start):
        """Of two processes that wait for each other, the later one is refused, and gives up its own lock."""
        result = attempt(fcntl.fcntl, file, fcntl.F_SETLKW, lock(fcntl.F_WRLCK, start, 1))
        fcntl.fcntl(file, fcntl.F_SETLK, lock(fcntl.F_UNLCK))
        return isinstance(result, str)
    other = in_child(lambda: (fcntl.fcntl(file, fcntl.F_SETLK, lock(fcntl.F_WRLCK, 1, 1)), os.write(writer, b"x"),
                              take(0))[-1])
    os.read(reader, 1)
    return found, sorted([repr(take(1)), other()])


@case
def open_file_locks():
    held = new_file("open")
    fcntl.fcntl(held, fcntl.F_OFD_SETLK, lock(fcntl.F_WRLCK))
    holder = struct.unpack("24xi4x", fcntl.fcntl(new_file("open"), fcntl.F_OFD_GETLK, lock(fcntl.F_RDLCK)))
    waiter = in_child(lambda: (os.close(held), fcntl.fcntl(new_file("open"), fcntl.F_OFD_SETLKW, lock(fcntl.F_WRLCK)),
                               os.path.exists("released"))[-1])
    time.sleep(0.05)
    touch("released")
    os.close(held)
    return holder, waiter()


if __name__ == "__main__":
    run(CASES)
