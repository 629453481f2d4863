"""Prints how TCP sockets and child processes behave. The output must be the same on Linux's loopback and in pawl-sim.

No result depends on speed: each case waits for the event that it looks at.
"""

import array
import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import termios
import threading
from socket import SOL_SOCKET

from behaviours import attempt, later, libc, raw, run, waits

CASES = []
case = CASES.append


def listener():
    return socket.create_server(("127.0.0.1", 0))


def pair():
    with listener() as server:
        return socket.create_connection(server.getsockname()), server.accept()[0]


def events(end, awaited=0):
    poll = select.poll()
    if awaited:
        poll.register(end, awaited)
        poll.poll()
    poll.register(end, select.POLLIN | select.POLLOUT | select.POLLRDHUP)
    found = sum(bits for _, bits in poll.poll(0))
    return [name for name in ("IN", "OUT", "RDHUP", "HUP", "ERR") if found & getattr(select, "POLL" + name)]


def deaf_address():
    """Bound, so that nobody else gets the port, but not listening."""
    end = socket.socket()
    end.bind(("127.0.0.1", 0))
    return end, end.getsockname()


def connecting(address):
    end = socket.socket()
    end.setblocking(False)
    return end, end.connect_ex(address)


def read_all(end):
    return end.makefile("rb").read()


@case
def refused():
    _, address = deaf_address()
    return attempt(socket.create_connection, address)


@case
def refused_later():
    _, address = deaf_address()
    end, first = connecting(address)
    return first, events(end, select.POLLOUT), [end.getsockopt(SOL_SOCKET, socket.SO_ERROR) for _ in range(2)]


@case
def connected_later():
    server = listener()
    end, first = connecting(server.getsockname())
    return first, events(end, select.POLLOUT), [end.connect_ex(server.getsockname()) for _ in range(2)]


@case
def addresses():
    a, b = pair()
    return a.getsockname() == b.getpeername(), a.getpeername() == b.getsockname(), socket.socket().getsockname()


@case
def address_in_use():
    server = listener()
    return attempt(socket.create_server, server.getsockname()), attempt(server.bind, ("127.0.0.1", 0))


@case
def address_is_free_after_close():
    address = (server := listener()).getsockname()
    server.close()
    return socket.create_server(address).getsockname() == address


@case
def accept_would_block():
    server = listener()
    server.setblocking(False)
    return attempt(server.accept), attempt(socket.socket().accept)


@case
def many_wait_to_be_accepted():
    server = listener()
    clients = [socket.create_connection(server.getsockname()) for _ in range(100)]
    return sorted(server.accept()[1] for _ in clients) == sorted(client.getsockname() for client in clients)


@case
def unconnected():
    return attempt(socket.socket().recv, 1), attempt(socket.socket().send, b"x"), attempt(socket.socket().getpeername)


@case
def options():
    end = listener()
    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return ([end.getsockopt(SOL_SOCKET, name) for name in (socket.SO_TYPE, socket.SO_DOMAIN, socket.SO_ACCEPTCONN)],
            end.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY), attempt(end.getsockopt, SOL_SOCKET, 9999))


@case
def old_accept():
    server = listener()
    with socket.create_connection(server.getsockname()):
        return libc.accept(server.fileno(), None, None) > 0


@case
def reported_options():
    def peer(end):
        return struct.unpack("3i", end.getsockopt(SOL_SOCKET, socket.SO_PEERCRED, 12))
    names = socket.SO_ERROR, socket.SO_TYPE, socket.SO_DOMAIN, socket.SO_PROTOCOL, socket.SO_ACCEPTCONN
    return ([pair()[0].getsockopt(SOL_SOCKET, name) for name in names], peer(pair()[0]),
            peer(socket.socketpair()[0]) == (os.getpid(), os.getuid(), os.getgid()))


@case
def stored_options():
    def stored(level, name, value):
        end, number = socket.socket(), getattr(socket, name)
        return name, attempt(lambda: end.setsockopt(level, number, value) or end.getsockopt(
            level, number, *([] if isinstance(value, int) else [len(value)])))
    seconds = struct.pack("ll", 2, 0)
    return ([stored(SOL_SOCKET, f"SO_{name}", value) for name, value in dict(
                REUSEADDR=5, REUSEPORT=1, KEEPALIVE=5, LINGER=struct.pack("ii", 1, 3), RCVTIMEO=seconds,
                SNDTIMEO=seconds, SNDBUF=9000, RCVBUF=9000, RCVLOWAT=1, BROADCAST=1, OOBINLINE=1, PRIORITY=3).items()],
            [stored(socket.IPPROTO_IP, "IP_TOS", 16), stored(socket.IPPROTO_IP, "IP_BIND_ADDRESS_NO_PORT", 1)],
            [stored(socket.IPPROTO_TCP, f"TCP_{name}", value) for name, value in dict(
                NODELAY=5, CORK=1, QUICKACK=1, NOTSENT_LOWAT=99, DEFER_ACCEPT=1, MAXSEG=500, KEEPIDLE=9, KEEPINTVL=9,
                KEEPCNT=9, USER_TIMEOUT=9).items()],
            [stored(socket.IPPROTO_TCP, f"TCP_{it}", -1) for it in ("MAXSEG", "KEEPIDLE", "KEEPCNT", "USER_TIMEOUT")])


@case
def listeners_share_a_port():
    first = socket.create_server(("127.0.0.1", 0), reuse_port=True)
    second = socket.create_server(first.getsockname(), reuse_port=True)
    clients = [socket.create_connection(first.getsockname()) for _ in range(60)]
    return len(clients), [events(it, select.POLLIN)[0] for it in (first, second)]


@case
def socket_pairs_time_out():
    a, _ = socket.socketpair()
    for name in (socket.SO_RCVTIMEO, socket.SO_SNDTIMEO):
        a.setsockopt(SOL_SOCKET, name, struct.pack("ll", 0, 50_000))
    return waits(0.04, lambda: attempt(a.recv, 1)), waits(0.04, lambda: a.send(bytes(20 << 20)) < 20 << 20)


@case
def nothing_is_urgent():
    a, b = pair()
    a.send(b"x")
    return (attempt(b.recv, 1, socket.MSG_OOB), attempt(b.recv, 1, socket.MSG_ERRQUEUE), b.recv(1),
            attempt(socket.socket().shutdown, socket.SHUT_WR))


@case
def half_close():
    a, b = pair()
    a.send(b"x")
    a.shutdown(socket.SHUT_WR)
    return b.recv(9), b.recv(9), events(b), b.send(b"y"), a.recv(9), attempt(a.send, b"z")


@case
def write_after_peer_closed():
    a, b = pair()
    b.close()
    first = events(a, select.POLLRDHUP), attempt(a.send, b"x")
    events(a, select.POLLHUP)
    return first, attempt(a.send, b"x")


@case
def close_with_unread_data():
    a, b = pair()
    a.send(b"x")
    events(b, select.POLLIN)
    b.close()
    return attempt(a.recv, 1), attempt(a.recv, 1)


@case
def linger_zero():
    a, b = pair()
    b.setsockopt(SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    b.close()
    return attempt(a.recv, 1)


@case
def listener_closed_with_backlog():
    server = listener()
    a = socket.create_connection(server.getsockname())
    events(server, select.POLLIN)
    server.close()
    return attempt(a.recv, 1)


@case
def peek_and_count():
    a, b = pair()
    a.send(b"abc")
    count = array.array("i", [0])
    peeked = b.recv(2, socket.MSG_PEEK)
    fcntl.ioctl(b, termios.FIONREAD, count)
    return peeked, count[0], b.recvfrom(9)


@case
def vectors():
    a, b = pair()
    return a.sendmsg([b"ab", b"", b"cd"]), os.writev(a.fileno(), [b"e", b"f"]), b.recvmsg(6, 99, socket.MSG_WAITALL)


@case
def receive_timeout():
    a, _ = pair()
    a.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 50_000))
    return waits(0.04, lambda: attempt(a.recv, 1)), attempt(a.recv, 1, socket.MSG_DONTWAIT)


@case
def wait_all_ends_with_the_stream():
    a, b = pair()
    a.send(b"a")
    later(lambda: (a.send(b"bc"), a.close()))
    return b.recv(2, socket.MSG_WAITALL), b.recv(5, socket.MSG_WAITALL)


@case
def large_blocking_send():
    a, b = pair()
    data, got = os.urandom(3 << 20), []
    reader = threading.Thread(target=lambda: got.append(read_all(b)))
    reader.start()
    sent = a.send(data)
    a.close()
    reader.join()
    return sent, got == [data]


@case
def back_pressure():
    a, b = pair()
    a.setblocking(False)
    sent = 0
    while select.select([], [a], [], 0.1)[1]:
        sent += a.send(bytes(65536))
    a.close()
    return sent == len(read_all(b))


@case
def edge_trigger():
    a, b = pair()
    poll = select.epoll()
    poll.register(b, select.EPOLLIN | select.EPOLLET)
    return a.send(b"x"), len(poll.poll()), len(poll.poll(0)), a.send(b"y"), len(poll.poll())


@case
def duplicate_keeps_open():
    a, b = pair()
    copy = b.dup()
    b.close()
    before = select.select([a], [], [], 0.05)[0]
    copy.close()
    return before, events(a, select.POLLIN)


@case
def child_keeps_open():
    a, b = pair()
    if (child := os.fork()) == 0:
        b.send(b.recv(1))
        os._exit(3)
    b.close()
    a.send(b"x")
    peeked = os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    return a.recv(1), a.recv(1), peeked.si_pid == child, peeked.si_status, os.waitpid(child, 0) == (child, 3 << 8)


@case
def signal_interrupts_accept():
    def stop(*_):
        raise InterruptedError(4, "")
    server = listener()
    signal.signal(signal.SIGALRM, stop)
    return attempt(lambda: (signal.setitimer(signal.ITIMER_REAL, 0.02), server.accept()))


@case
def discarding_reads():
    client, server = pair()
    client.sendall(b"a" * 40_000 + b"bc")
    buffer = ctypes.create_string_buffer(b"kept")
    counts = [raw(libc.recv(server.fileno(), place, size, socket.MSG_TRUNC | flags)) for place, size, flags in (
        (None, 39_990, socket.MSG_WAITALL), (buffer, 4, socket.MSG_WAITALL), (None, 1, socket.MSG_PEEK),
        (None, 6, socket.MSG_WAITALL))]
    rest = server.recv(2, socket.MSG_WAITALL)
    return counts, buffer.value, rest, raw(libc.recv(server.fileno(), None, 9, socket.MSG_TRUNC | socket.MSG_DONTWAIT))


@case
def user_timeouts():
    def impatient():
        end = socket.socket()
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 300)
        return end
    full = socket.create_server(("127.0.0.1", 0), backlog=0)
    flooding, waiting = impatient(), impatient()
    flooding.connect(full.getsockname())
    select.select([full], [], [])
    return (waits(0.25, lambda: attempt(waiting.connect, full.getsockname())),
            waits(0.25, lambda: attempt(flooding.sendall, bytes(16 << 20))))


run(CASES)
