"""Prints how another thread ends each call that can wait. The output must be the same on Linux and in pawl-sim.

No result depends on speed: before each step, the waiting thread has ended or sleeps in its call.
"""

import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import threading
import time
from socket import AF_INET, AF_UNIX, SOCK_DGRAM

from behaviours import FUTEX, attempt, libc, new_file, raw, run

CASES = []
case = CASES.append
# More than any buffer takes.
FLOOD = bytes(16 << 20)
BUFFER = ctypes.create_string_buffer(1 << 20)


# Each function below returns a descriptor, a call that waits on it, what would let that call succeed, and what must
# stay open meanwhile.

def tcp_pair():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return socket.create_connection(server.getsockname()), server.accept()[0]


def reading(own, peer):
    return own.detach(), lambda it: raw(libc.read(it, BUFFER, 9)), lambda: attempt(peer.send, b"x"), peer


def writing(own, peer):
    def write(descriptor):
        result = raw(libc.write(descriptor, FLOOD, len(FLOOD)))
        return "some" if result in range(1, len(FLOOD)) else result
    return own.detach(), write, peer.close


def accepting(family, address):
    server, client = socket.socket(family), socket.socket(family)
    server.bind(address)
    server.listen()
    name = server.getsockname()

    def accept(descriptor):
        result = raw(libc.accept(descriptor, None, None))
        return result if isinstance(result, str) else os.close(result) or "accepted"
    return server.detach(), accept, lambda: attempt(client.connect, name), client


def connecting():
    server = socket.create_server(("127.0.0.1", 0), backlog=0)
    first = socket.create_connection(server.getsockname())
    select.select([server], [], [])
    address = struct.pack("=H", AF_INET) + struct.pack(">H4B8x", server.getsockname()[1], 127, 0, 0, 1)
    own = socket.socket()
    return own.detach(), lambda it: raw(libc.connect(it, address, len(address))), server.close, first


def datagram_pair():
    own, peer = socket.socket(AF_INET, SOCK_DGRAM), socket.socket(AF_INET, SOCK_DGRAM)
    own.bind(("127.0.0.1", 0))
    peer.connect(own.getsockname())
    return own, peer


def pipe(wait, end=0):
    ends = os.pipe()
    other = open(ends[1 - end], "rb" if end else "wb", buffering=0)
    return ends[end], wait, other.close


def counter():
    event = os.eventfd(0)
    other = open(os.dup(event), "wb", buffering=0)
    return event, lambda it: raw(libc.read(it, BUFFER, 8)), lambda: other.write(struct.pack("Q", 1))


def polling(wait):
    descriptor, _, *rest = reading(*tcp_pair())
    return descriptor, wait, *rest


def poll(descriptor):
    request = ctypes.create_string_buffer(struct.pack("ihh", descriptor, select.POLLIN, 0))
    result = raw(libc.poll(request, 1, -1))
    events = struct.unpack_from("ihh", request)[2]
    return "NVAL" if events & select.POLLNVAL else "IN" if events & select.POLLIN else result


def select_one(descriptor):
    bits = ctypes.create_string_buffer((1 << descriptor).to_bytes(128, "little"))
    return raw(libc.select(descriptor + 1, bits, None, None, None))


def epoll():
    own, peer = tcp_pair()
    descriptor = libc.epoll_create1(0)
    libc.epoll_ctl(descriptor, 1, own.fileno(), struct.pack("=Iq", select.EPOLLIN, 0))
    return descriptor, lambda it: raw(libc.epoll_wait(it, BUFFER, 1, -1)), lambda: peer.send(b"x"), own


def locking():
    holder = open(new_file("locked"))
    fcntl.flock(holder, fcntl.LOCK_EX)
    return new_file("locked"), lambda it: raw(libc.flock(it, fcntl.LOCK_EX)), holder.close


WAITS = {
    "tcp read": lambda: reading(*tcp_pair()),
    "tcp write": lambda: writing(*tcp_pair()),
    "tcp accept": lambda: accepting(AF_INET, ("127.0.0.1", 0)),
    "tcp connect": connecting,
    "udp read": lambda: reading(*datagram_pair()),
    "unix read": lambda: reading(*socket.socketpair()),
    "unix write": lambda: writing(*socket.socketpair()),
    "unix accept": lambda: accepting(AF_UNIX, ""),
    "unix datagram read": lambda: reading(*socket.socketpair(AF_UNIX, SOCK_DGRAM)),
    "pipe read": lambda: pipe(lambda it: raw(libc.read(it, BUFFER, 9))),
    "pipe write": lambda: pipe(lambda it: 0 < libc.write(it, FLOOD, len(FLOOD)) < len(FLOOD), 1),
    "eventfd read": counter,
    "poll": lambda: polling(poll),
    "select": lambda: polling(select_one),
    "epoll_wait": epoll,
    "flock": locking,
}


def interrupt(thread, restarts):
    signal.siginterrupt(signal.SIGUSR1, not restarts)
    signal.pthread_kill(thread.ident, signal.SIGUSR1)


def replace(descriptor):
    with open(os.devnull) as other:
        os.dup2(other.fileno(), descriptor)


ENDS = {
    "close": lambda it, _: os.close(it),
    "dup2": lambda it, _: replace(it),
    "SHUT_RD": lambda it, _: raw(libc.shutdown(it, socket.SHUT_RD)),
    "SHUT_WR": lambda it, _: raw(libc.shutdown(it, socket.SHUT_WR)),
    "SHUT_RDWR": lambda it, _: raw(libc.shutdown(it, socket.SHUT_RDWR)),
    "signal": lambda _, thread: interrupt(thread, False),
    "SA_RESTART": lambda _, thread: interrupt(thread, True),
}


def settle(thread):
    """Returns whether the thread still waits. In the simulator, it has run by the time that a sleep ends."""
    time.sleep(0.003)
    while "ON_LINUX" in os.environ and thread.is_alive():
        try:
            with open(f"/proc/self/task/{thread.native_id}/syscall") as call:
                if call.read().split()[0] not in ("running", "-1", str(FUTEX)) and is_asleep(thread):
                    break
        except OSError:
            pass
        time.sleep(0.001)
    return thread.is_alive()


def is_asleep(thread):
    """Under strace, it may also be stopped at a call."""
    with open(f"/proc/self/task/{thread.native_id}/stat") as state:
        return state.read().rpartition(")")[2].split()[0] == "S"


def outcome(wait_name, end_name):
    descriptor, wait, release, *_ = WAITS[wait_name]()
    results = []
    thread = threading.Thread(target=lambda: results.append(wait(descriptor)), daemon=True)
    thread.start()
    assert settle(thread), (wait_name, results)
    ending = ENDS[end_name](descriptor, thread)
    goes_on = settle(thread)
    if goes_on:
        release()
    thread.join()
    if end_name != "close":
        os.close(descriptor)
    return f"{end_name} {ending}: {'later' if goes_on else 'at once'} {results[0]}"


@case
def ends_of_waits():
    signal.signal(signal.SIGUSR1, lambda *_: None)
    return "".join(f"\nbehaviour {wait}, {outcome(wait, end)}" for wait in WAITS for end in ENDS)


@case
def a_closed_socket_stays_open_for_its_reader():
    own, peer = tcp_pair()
    descriptor = own.detach()
    thread = threading.Thread(target=libc.read, args=(descriptor, BUFFER, 9))
    thread.start()
    settle(thread)
    os.close(descriptor)
    settle(thread)
    before = attempt(peer.recv, 1, socket.MSG_DONTWAIT), attempt(os.fstat, descriptor)
    peer.send(b"x")
    thread.join()
    return before, BUFFER.raw[:1], peer.recv(1)


@case
def a_closed_timer_fires_for_its_reader():
    timer, results = libc.timerfd_create(time.CLOCK_MONOTONIC, 0), []
    libc.timerfd_settime(timer, 0, struct.pack("4q", 0, 200_000_000, 0, 200_000_000), None)

    def read_until_closed():
        while raw(libc.read(timer, BUFFER, 8)) == 8:
            results.append(True)
    thread = threading.Thread(target=read_until_closed)
    thread.start()
    settle(thread)
    os.close(timer)
    thread.join()
    return results[:1]


if __name__ == "__main__":
    run(CASES)
