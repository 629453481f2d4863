"""Checks what a program sees of the supervisor. A node runs check() under pawl-sim; any failure ends it."""

import ctypes
import os
import select
import signal
import struct
import threading
import time

libc = ctypes.CDLL(None, use_errno=True)
FUTEX, TIMER_CREATE, TIMER_SETTIME = 202, 222, 223


def takes(seconds, action):
    began = time.monotonic()
    result = action()
    assert abs(time.monotonic() - began - seconds) < 0.02, (seconds, time.monotonic() - began)
    return result


def later(seconds, action):
    thread = threading.Timer(seconds, action)
    thread.start()
    return thread


def timer_setting(first_ms, interval_ms=0):
    return struct.pack("4q", 0, interval_ms * 10 ** 6, 0, first_ms * 10 ** 6)


def check_waits():
    takes(0.3, lambda: time.sleep(0.3))
    assert not takes(0.1, lambda: threading.Event().wait(0.1))
    reader, writer = os.pipe()
    poll, epoll = select.poll(), select.epoll()
    poll.register(reader)
    epoll.register(reader)
    for wait in (lambda s: select.select([reader], [], [], s)[0], lambda s: poll.poll(s * 1000), epoll.poll):
        assert not takes(0.1, lambda: wait(0.1))
        later(0.1, lambda: os.write(writer, b"x"))
        assert takes(0.1, lambda: wait(60))
        assert os.read(reader, 9) == b"x"
    end = time.time() + 0.1
    while time.time() < end:
        pass


def check_full_pipe():
    reader, writer = os.pipe()
    data = os.urandom(300_000)

    def write():
        with open(writer, "wb") as out:
            out.write(data)
    later(0, write)
    with open(reader, "rb") as source:
        assert source.read() == data


def check_timers():
    timer = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
    assert libc.timerfd_settime(timer, 0, timer_setting(100, 40), None) == 0
    assert takes(0.1, lambda: os.read(timer, 8)) == struct.pack("q", 1)
    time.sleep(0.1)
    assert os.read(timer, 8) == struct.pack("q", 2)
    os.close(timer)

    fired = []
    signal.signal(signal.SIGALRM, lambda *_: fired.append(1))
    signal.setitimer(signal.ITIMER_REAL, 0.1)
    takes(0.1, signal.pause)
    timer = ctypes.c_int()
    assert libc.syscall(TIMER_CREATE, time.CLOCK_MONOTONIC, None, ctypes.byref(timer)) == 0
    libc.syscall(TIMER_SETTIME, timer, 0, timer_setting(50), None)
    takes(0.2, lambda: time.sleep(0.2))
    assert len(fired) == 2
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    signal.alarm(1)
    assert takes(1, lambda: signal.sigwait([signal.SIGALRM])) == signal.SIGALRM


def check_futex_requeue():
    wait, wake, compare_and_requeue = 128, 129, 132
    first, second = ctypes.byref(ctypes.c_int()), ctypes.byref(ctypes.c_int())
    waiters = [later(0, lambda: libc.syscall(FUTEX, first, wait, 0, None)) for _ in range(3)]
    time.sleep(0.05)
    assert libc.syscall(FUTEX, first, compare_and_requeue, 1, ctypes.c_long(9), second, 0) == 3
    assert libc.syscall(FUTEX, first, wake, 9) == 0
    assert libc.syscall(FUTEX, second, wake, 9) == 2
    for waiter in waiters:
        waiter.join()


def check():
    assert time.gmtime().tm_year == 2026 and len(os.sched_getaffinity(0)) == 4 and os.listdir() == []
    assert threading.get_native_id() == os.getpid()
    check_waits()
    check_full_pipe()
    check_timers()
    check_futex_requeue()
    os.write(2, b"log" * 100_000 + b"\nall calls behave\n")
