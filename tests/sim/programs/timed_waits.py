"""Waits that a fault makes longer or shorter. Usage: timed_waits.py jumps | keepalive [HOST]"""

import ctypes
import errno
import os
import select
import signal
import socket
import struct
import sys
import threading
import time
from time import CLOCK_MONOTONIC, CLOCK_REALTIME

from behaviours import FUTEX, attempt, call, libc

SECONDS = 10
ABSOLUTE, CANCEL_ON_SET = 1, 2
WAIT_BITSET, ON_WALL_CLOCK, TIMER_CREATE, TIMER_SETTIME = 9, 256, 222, 223
# With TFD_TIMER_CANCEL_ON_SET: the calls, their errors, and whether the last one waits for the wall clock.
CANCELLATIONS = {
    "set read read": (" read=ECANCELED", True),
    "set poll set read": (" set=ECANCELED", True),
    "set poll unflagged read": ("", True),
    "set unflagged read": ("", True),
    "set sleep disarm nonblocking read read": (" read=ECANCELED read=EAGAIN", False),
    "set poll unflagged set read": (" set=ECANCELED", True),
    "disarm sleep read": (" read=ECANCELED", False),
    "expired sleep read nonblocking read": (" read=ECANCELED read=EAGAIN", False),
    "sleep expired read": ("", False),
    "relative read": ("", False),
    "monotonic read": ("", False),
}


def timespec(clock, is_absolute, seconds=SECONDS):
    return struct.pack("qq", *divmod(time.clock_gettime_ns(clock) * is_absolute + seconds * 10 ** 9, 10 ** 9))


def futex(clock, is_absolute):
    operation = WAIT_BITSET | ON_WALL_CLOCK * (clock == CLOCK_REALTIME) if is_absolute else 0
    call(FUTEX, bytes(4), operation, 0, timespec(clock, is_absolute), None, -1)


def sleep(clock, is_absolute):
    libc.clock_nanosleep(clock, is_absolute, timespec(clock, is_absolute), None)


def timerfd(clock, is_absolute):
    timer = libc.timerfd_create(clock, 0)
    libc.timerfd_settime(timer, is_absolute, bytes(16) + timespec(clock, is_absolute), None)
    os.read(timer, 8)


def timer(clock, is_absolute):
    number, own = signal.SIGRTMIN + 2 * clock + is_absolute, ctypes.c_int()
    call(TIMER_CREATE, clock, struct.pack("qii48x", 0, number, 0), ctypes.byref(own))
    call(TIMER_SETTIME, own.value, is_absolute, bytes(16) + timespec(clock, is_absolute), None)
    signal.sigwait([number])


def cancellation(story):
    """Makes the story's calls on one timerfd, and returns their errors. The clock jumps within 5 s."""
    clock = CLOCK_MONOTONIC if "monotonic" in story else CLOCK_REALTIME
    timer, deadline, flagged = libc.timerfd_create(clock, 0), timespec(clock, True), ABSOLUTE | CANCEL_ON_SET

    def arm(flags, value):
        if libc.timerfd_settime(timer, flags, bytes(16) + value, None) != 0:
            raise OSError(ctypes.get_errno(), "timerfd_settime")
    calls = {"set": lambda: arm(flagged, deadline), "monotonic": lambda: arm(flagged, deadline),
             "unflagged": lambda: arm(ABSOLUTE, deadline), "disarm": lambda: arm(flagged, bytes(16)),
             "expired": lambda: arm(flagged, timespec(clock, True, 0)),
             "relative": lambda: arm(CANCEL_ON_SET, timespec(clock, False)), "read": lambda: os.read(timer, 8),
             "poll": lambda: select.select([timer], [], []), "sleep": lambda: time.sleep(SECONDS),
             "nonblocking": lambda: os.set_blocking(timer, False)}
    errors = []
    for name in story.split():
        try:
            calls[name]()
        except OSError as error:
            errors.append(f"{name}={errno.errorcode[error.errno]}")
    return errors


def jumps():
    def measure(wait, clock, is_absolute):
        began = time.monotonic()
        wait(clock, is_absolute)
        report(began, wait.__name__, ("wall", "monotonic")[clock], ("relative", "absolute")[is_absolute])

    def tell(story):
        report(time.monotonic(), f"{story}:", *cancellation(story))

    def report(began, *words):
        os.write(2, f"waited {' '.join(words)} {round(time.monotonic() - began)} s\n".encode())
    signal.pthread_sigmask(signal.SIG_BLOCK, range(signal.SIGRTMIN, signal.SIGRTMIN + 4))
    threads = [threading.Thread(target=measure, args=(wait, clock, is_absolute))
               for wait in (futex, sleep, timerfd, timer) for clock in (CLOCK_REALTIME, CLOCK_MONOTONIC)
               for is_absolute in (0, 1)] + [threading.Thread(target=tell, args=(story,)) for story in CANCELLATIONS]
    for thread in threads:
        thread.start()
    return threads


def silent_peer():
    """On Linux, a filter makes the peer drop every packet."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        own, peer = socket.create_connection(server.getsockname()), server.accept()[0]
    attach_filter, drop_all = 26, ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0))
    peer.setsockopt(socket.SOL_SOCKET, attach_filter, struct.pack("HP", 1, ctypes.addressof(drop_all)))
    return own, peer


def keepalive(host=None):
    """Probes begin after 1 s and follow each second. In the simulator, a partition makes `host` silent."""
    def measure(count, user_timeout_ms):
        own, _ = (socket.create_connection((host, 80)), None) if host else silent_peer()
        began = time.monotonic()
        for name, value in ((socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, count),
                            (socket.TCP_USER_TIMEOUT, user_timeout_ms)):
            own.setsockopt(socket.IPPROTO_TCP, name, value)
        own.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        select.select([own], [], [])
        waited = int(time.monotonic() - began + 0.1)
        os.write(2, f"waited {count} {user_timeout_ms} {attempt(own.recv, 1)} {waited} s\n".encode())
    for setting in (2, 0), (9, 2500), (9, 1), (1, 3500):
        threading.Thread(target=measure, args=setting).start()


if __name__ == "__main__":
    {"jumps": jumps, "keepalive": keepalive}[sys.argv[1]](*sys.argv[2:])
