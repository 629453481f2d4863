"""Prints how system calls behave. The output must be the same on Linux and under the supervisor.

No result depends on speed: waits have lower bounds only. Run it in an empty directory.
calls_test.py runs every file *behaviours.py. The rows of the table of system calls name their functions.
"""

import ctypes
import errno
import fcntl
import functools
import mmap
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

libc = ctypes.CDLL(None, use_errno=True)
libc.syscall.restype = ctypes.c_long
FUTEX, WAIT, WAKE = 202, 128, 129
CASES = []
case = CASES.append


def attempt(action, *arguments):
    try:
        return action(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def raw(result):
    return result if result >= 0 else errno.errorcode[ctypes.get_errno()]


def waits(seconds, action):
    began = time.monotonic()
    return action(), time.monotonic() - began >= seconds


def later(action, *arguments):
    threading.Timer(0.01, action, arguments).start()


def run(cases):
    """Runs those that the command line names, or all."""
    os.write(2, b"behaviour start: \n")
    for each in cases:
        if each.__name__ in sys.argv or len(sys.argv) == 1:
            os.write(2, f"behaviour {each.__name__}: {each()}\n".encode())


def differs(expected):
    """For a case whose result in the simulator is meant to be `expected`, whatever it is on Linux."""
    def decorate(function):
        @functools.wraps(function)
        def wrapper():
            result = function()
            return expected if "ON_LINUX" in os.environ else result
        return wrapper
    return decorate


def call(number, *arguments):
    """A system call that the C library or Python would not make in this form."""
    return raw(libc.syscall(number, *(ctypes.c_long(it) if isinstance(it, int) else it for it in arguments)))


def spawn(action):
    """Returns the ID of a child process that exits with the result of `action`."""
    if (child := os.fork()) == 0:
        try:
            os._exit(action() or 0)
        except BaseException:
            sys.excepthook(*sys.exc_info())
            os._exit(99)
    return child


def in_child(function):
    """For a case that changes its process."""
    @functools.wraps(function)
    def wrapper():
        reader, writer = os.pipe()
        child = spawn(lambda: os.write(writer, str(function()).encode()) and 0)
        os.close(writer)
        assert os.waitpid(child, 0) == (child, 0)
        result = os.read(reader, 9999).decode()
        os.close(reader)
        return result
    return wrapper


def new_file(name, flags=0):
    return os.open(name, os.O_RDWR | os.O_CREAT | flags)


@case
def timeouts():
    reader, _ = os.pipe()
    poll, epoll = select.poll(), select.epoll()
    poll.register(reader)
    epoll.register(reader)
    return [waits(0.02, wait) for wait in (
        lambda: time.sleep(0.02), lambda: select.select([reader], [], [], 0.02), lambda: poll.poll(20),
        lambda: epoll.poll(0.02), lambda: signal.sigtimedwait([signal.SIGUSR2], 0.02))]


@case
def pipe_ends():
    reader, writer = os.pipe2(os.O_NONBLOCK)
    empty = attempt(os.read, reader, 1)
    full = os.write(writer, bytes(100_000)), attempt(os.write, writer, b"x")
    os.close(writer)
    return empty, full, len(os.read(reader, 100_000)), os.read(reader, 1)


@case
def broken_pipe():
    reader, writer = os.pipe()
    later(lambda: (os.read(reader, 1), os.close(reader)))
    return 0 < os.write(writer, bytes(200_000)) < 200_000, attempt(os.write, writer, b"x")


@case
def blocking_writes_are_whole():
    reader, writer = os.pipe()
    got = []
    thread = threading.Thread(target=lambda: got.append(open(reader, "rb").read()))
    thread.start()
    counts = os.write(writer, b"a" * 200_000), os.writev(writer, [b"b" * 100_000, b"", b"c" * 100_000])
    os.close(writer)
    thread.join()
    return counts, got == [b"a" * 200_000 + b"b" * 100_000 + b"c" * 100_000]


@case
def socket_pair():
    one, other = socket.socketpair()
    empty = attempt(one.recv, 1, socket.MSG_DONTWAIT)
    other.send(b"a")
    later(other.send, b"b")
    whole = one.recv(1, socket.MSG_PEEK), one.recv(2, socket.MSG_WAITALL)
    later(other.shutdown, socket.SHUT_WR)
    return empty, whole, one.recv(1)


@case
def edge_trigger():
    event, epoll = os.eventfd(0), select.epoll()
    epoll.register(event, select.EPOLLIN | select.EPOLLET)
    later(os.eventfd_write, event, 3)
    return len(epoll.poll()), len(epoll.poll(0)), os.eventfd_read(event)


@case
def bad_descriptors():
    poll = select.poll()
    poll.register(900)
    return attempt(os.read, 900, 1), attempt(os.write, 900, b"x"), attempt(os.fsync, 900), poll.poll(0)


@case
def duplicates_share_flags():
    reader, _ = os.pipe()
    copy = os.dup(reader)
    fcntl.fcntl(copy, fcntl.F_SETFL, os.O_NONBLOCK)
    return attempt(os.read, reader, 1)


@case
def futexes():
    word = ctypes.byref(ctypes.c_int(1))
    timeout = struct.pack("qq", 0, 10_000_000)
    return (raw(libc.syscall(FUTEX, word, WAIT, 0, None)), raw(libc.syscall(FUTEX, word, WAKE, 1)),
            waits(0.01, lambda: raw(libc.syscall(FUTEX, word, WAIT, 1, timeout))))


@case
def timer_descriptor():
    timer = libc.timerfd_create(time.CLOCK_MONOTONIC, os.O_NONBLOCK)
    unset = attempt(os.read, timer, 8)
    libc.timerfd_settime(timer, 0, struct.pack("4q", 0, 0, 0, 10_000_000), None)
    select.select([timer], [], [])
    return unset, os.read(timer, 8), attempt(os.read, timer, 8)


@case
def signals_interrupt():
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
    reader, _ = os.pipe()
    results = raw(libc.pause()), raw(libc.usleep(900_000_000)), raw(libc.read(reader, bytes(1), 1))
    signal.setitimer(signal.ITIMER_REAL, 0)
    return results, signal.alarm(50), signal.alarm(0) > 0


@case
def blocked_signals_wait():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)
    return signal.sigpending(), signal.sigwait([signal.SIGUSR1]), attempt(os.kill, 4_500_000, 0)


@case
def signal_descriptor():
    mask = struct.pack("Q", 1 << signal.SIGUSR1 - 1) + bytes(120)
    descriptor, epoll = libc.signalfd(-1, mask, 0), select.epoll()
    epoll.register(descriptor, select.EPOLLIN)
    later(signal.pthread_kill, threading.get_ident(), signal.SIGUSR1)
    return len(epoll.poll()), os.read(descriptor, 128)[0]


@case
def children():
    sleeper = subprocess.Popen(["sleep", "1000"])
    running = sleeper.poll()
    sleeper.kill()
    shell = subprocess.run(["sh", "-c", "echo $PPID; exit 3"], capture_output=True)
    return running, sleeper.wait(), shell.returncode, int(shell.stdout) == os.getpid(), attempt(os.wait)


@case
def offsets():
    file, appender = new_file("offsets"), new_file("offsets", os.O_APPEND)
    os.write(file, b"abc")
    os.pwrite(file, b"x", 5)
    os.pwrite(appender, b"y", 0)
    os.fsync(file)
    os.truncate("offsets", 8)
    return os.pread(file, 99, 0), os.lseek(file, 0, os.SEEK_CUR), attempt(os.write, os.open("offsets", 0), b"x")


@case
def allocation():
    file = new_file("allocated")
    os.posix_fallocate(file, 10, 5000)
    os.posix_fallocate(file, 0, 10)
    return (os.fstat(file).st_size, attempt(os.posix_fallocate, file, 0, 0),
            attempt(os.posix_fallocate, os.open("allocated", os.O_RDONLY), 0, 9000))


@case
def mappings():
    file = new_file("mapped")
    os.ftruncate(file, 4096)
    memory = mmap.mmap(file, 4096)
    memory[:3] = b"abc"
    memory.flush()
    return (os.pread(file, 4, 0), mmap.mmap(file, 4096, prot=mmap.PROT_READ)[:4],
            mmap.mmap(file, 4096, mmap.MAP_PRIVATE)[:4])


@case
def names():
    os.makedirs("a/b")
    os.close(new_file("a/b/file"))
    os.link("a/b/file", "a/link")
    os.symlink("b", "a/symlink")
    os.rename("a/b", "c")
    return (attempt(os.mkdir, "a"), attempt(os.rmdir, "c"), attempt(os.unlink, "missing"), sorted(os.listdir("a")),
            attempt(new_file, "c/file", os.O_EXCL), os.stat("a/link").st_nlink, attempt(os.stat, "a/symlink"))


if __name__ == "__main__":
    run(CASES)
