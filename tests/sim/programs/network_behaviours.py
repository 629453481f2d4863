"""How UDP, IPv6, the list of interfaces and copies between descriptors behave. See behaviours.py."""

import array
import ctypes
import fcntl
import os
import select
import socket
import struct
import termios
import threading
from socket import AF_INET, AF_INET6, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOCK_DGRAM, SOL_SOCKET

from behaviours import attempt, call, differs, later, libc, new_file, run, waits

CASES = []
case = CASES.append
DATA = bytes(range(256)) * 4096


def has_ipv6():
    return not isinstance(attempt(lambda: socket.socket(AF_INET6).bind(("::1", 0))), str)


def with_ipv6(expected):
    """Containers often lack IPv6. There the simulator is compared with the result of a machine that has it."""
    def decorate(function):
        def wrapper():
            result = function() if has_ipv6() or "ON_LINUX" not in os.environ else expected
            assert result == expected, result
            return result
        wrapper.__name__ = function.__name__
        return wrapper
    return decorate


def udp(address="127.0.0.1", family=AF_INET):
    end = socket.socket(family, SOCK_DGRAM)
    end.bind((address, 0))
    return end


def tcp_pair():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return socket.create_connection(server.getsockname()), server.accept()[0]


def file_with(name, content):
    file = new_file(name)
    os.pwrite(file, content, 0)
    return file


@case
def datagram_boundaries():
    a, b, size = udp(), udp(), array.array("i", [0])
    for data in (b"abc", b"", b"defg", b"hij"):
        a.sendto(data, b.getsockname())
    select.select([b], [], [])
    fcntl.ioctl(b, termios.FIONREAD, size)
    return (size[0], b.recv(2, socket.MSG_PEEK), b.recvfrom(9) == (b"abc", a.getsockname()), b.recv(9),
            b.recvmsg(2)[:3], os.read(b.fileno(), 9), attempt(b.recv, 9, socket.MSG_DONTWAIT),
            attempt(a.sendto, bytes(65508), b.getsockname()), attempt(a.send, b"x"), attempt(a.listen))


@case
def connected_datagrams():
    a, b, stranger = udp("0.0.0.0"), udp(), udp()
    unconnected = attempt(a.getpeername)
    a.connect(b.getsockname())
    stranger.sendto(b"no", a.getsockname())
    later(b.sendto, b"yes", a.getsockname())
    return unconnected, a.getsockname()[0], a.recv(9), a.send(b"x"), b.recv(9), a.getpeername() == b.getsockname()


@case
def closed_port():
    a, closed = udp(), udp()
    a.connect(closed.getsockname())
    closed.close()
    a.send(b"x")
    first = attempt(a.recv, 1)
    a.send(b"x")
    select.select([a], [], [])
    return first, attempt(a.send, b"x")


@case
def datagram_ports():
    a = udp()
    a.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 50_000))
    return (attempt(socket.socket(AF_INET, SOCK_DGRAM).bind, a.getsockname()), waits(0.04, lambda: attempt(a.recv, 1)),
            [a.getsockopt(SOL_SOCKET, it) for it in (socket.SO_TYPE, socket.SO_PROTOCOL)],
            attempt(a.setsockopt, IPPROTO_TCP, socket.TCP_NODELAY, 1))


@case
def a_full_buffer_drops_datagrams():
    a, b = udp(), udp()
    b.setsockopt(SOL_SOCKET, socket.SO_RCVBUF, 100_000)
    for number in range(2000):
        a.sendto(struct.pack("H998x", number), b.getsockname())
    got = []
    while select.select([b], [], [], 0.1)[0]:
        got.append(struct.unpack("H998x", b.recv(1000))[0])
    return 64 < len(got) < 2000, got[:64] == list(range(64))


@case
def many_datagrams():
    a, b = udp(), udp()
    a.connect(b.getsockname())
    buffers = [ctypes.create_string_buffer(it, 3) for it in (b"abc", b"def", b"", b"")]
    vectors = [ctypes.create_string_buffer(struct.pack("PN", ctypes.addressof(it), 3)) for it in buffers]
    sent, got = (ctypes.create_string_buffer(b"".join(struct.pack("16xPN32x", ctypes.addressof(it), 1) for it in part))
                 for part in (vectors[:2], vectors[2:]))
    return (call(307, a.fileno(), sent, 2, 0), call(299, b.fileno(), got, 2, 0, 0), [it.raw for it in buffers[2:]],
            struct.unpack_from("56xI60xI", got))


@case
def arrival_address():
    a, b = udp(), udp("0.0.0.0")
    b.setsockopt(IPPROTO_IP, 8, 1)
    a.sendto(b"x", ("127.0.0.2", b.getsockname()[1]))
    return b.recvmsg(9, 99)[1]


@case
@with_ipv6((["::1", "::ffff:127.0.0.1"], "EADDRINUSE", "ECONNREFUSED", None, "EADDRNOTAVAIL"))
def both_versions():
    both = socket.create_server(("::", 0), family=AF_INET6, dualstack_ipv6=True)
    # A port that is free for IPv6 alone may be in use for IPv4.
    with socket.create_server(("::", 0), family=AF_INET6, dualstack_ipv6=True) as probe:
        port, other_port = both.getsockname()[1], probe.getsockname()[1]
    peers = [socket.create_connection((host, port)) and both.accept()[1][0] for host in ("::1", "127.0.0.1")]
    with socket.create_server(("::", other_port), family=AF_INET6):
        return (peers, attempt(socket.socket().bind, ("0.0.0.0", port)),
                attempt(socket.create_connection, ("127.0.0.1", other_port)),
                socket.socket().bind(("0.0.0.0", other_port)),
                attempt(socket.socket(AF_INET6).bind, ("2001:db8::1", 0)))


@case
@with_ipv6(("::1", "::ffff:127.0.0.1", b"back", 20))
def datagrams_over_ipv6():
    a, b, old = udp("::1", AF_INET6), udp("::", AF_INET6), udp()
    b.setsockopt(IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
    a.sendto(b"x", ("::1", b.getsockname()[1]))
    _, control, _, first = b.recvmsg(9, 99)
    old.sendto(b"x", ("127.0.0.1", b.getsockname()[1]))
    b.sendto(b"back", second := b.recvfrom(9)[1])
    return first[0], second[0], old.recv(9), len(control[0][2])


@case
@differs(([(0, 1)] * 3 + [(6, 1), (60, 1), (64, 1), (1, 1), (1, 1), (0, 1), (0, 1), (0, 1), (64, 1), (1, 1), (1, 1),
                          (0, 1)], b"reno", [10, 1]))
def tuning_options():
    """The initial values are Linux's defaults, which a machine may have changed."""
    end = socket.socket(AF_INET6 if has_ipv6() else AF_INET)
    values = []
    for level, names in ((IPPROTO_TCP, (10, 23, 30, 7, 8)), (IPPROTO_IP, (2, 10, 49, 8)),
                         (IPPROTO_IPV6, (26, 49, 16, 18, 29, 67))):
        for name in names:
            before = attempt(end.getsockopt, level, name)
            attempt(end.setsockopt, level, name, 1)
            values.append((before, attempt(end.getsockopt, level, name)))
    end.setsockopt(IPPROTO_TCP, socket.TCP_CONGESTION, b"reno")
    states = [it.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1)[0]
              for it in (socket.create_server(("127.0.0.1", 0)), tcp_pair()[0])]
    return values, end.getsockopt(IPPROTO_TCP, socket.TCP_CONGESTION, 16).rstrip(b"\0"), states


@case
def interface_requests():
    end, entries = udp(), ctypes.create_string_buffer(4000)

    def ask(command, size):
        return attempt(lambda: fcntl.ioctl(end, command, b"lo".ljust(40, b"\0"))[16:16 + size].hex())
    fcntl.ioctl(end, 0x8912, struct.pack("iP", len(entries), ctypes.addressof(entries)))
    return (entries.raw[:24].hex(), socket.if_indextoname(socket.if_nametoindex("lo")),
            [ask(*it) for it in ((0x8913, 2), (0x8915, 8), (0x891b, 8), (0x8919, 8), (0x8921, 4), (0x8927, 8))],
            attempt(fcntl.ioctl, end, 0x8913, b"missing".ljust(40, b"\0")))


def interface_addresses():
    entry = ctypes.c_void_p()
    assert libc.getifaddrs(ctypes.byref(entry)) == 0
    entry = entry.value
    while entry:
        entry, name, _, address = struct.unpack("PPIP", ctypes.string_at(entry, 32))
        raw = ctypes.string_at(address, 24) if address else b"\0"
        if raw[0] in (AF_INET, AF_INET6):
            yield ctypes.string_at(name).decode(), socket.inet_ntop(raw[0], raw[4:8] if raw[0] == AF_INET else raw[8:])


@case
def loopback_is_listed():
    return socket.if_nameindex()[0], next(interface_addresses())


@case
@differs([("lo", "127.0.0.1"), ("eth0", "10.0.0.3"), ("lo", "::1"), ("eth0", "fd00::3")])
def all_interfaces():
    return list(interface_addresses())


@case
def send_files():
    source, target, (a, b), got = file_with("source", DATA), new_file("target"), tcp_pair(), []
    reader = threading.Thread(target=lambda: got.append(b.makefile("rb").read()))
    reader.start()
    sent = os.sendfile(a.fileno(), source, 1, 1 << 30)
    a.close()
    reader.join()
    return (sent, got == [DATA[1:]], os.sendfile(target, source, None, 3), os.sendfile(target, source, None, 2),
            os.pread(target, 9, 0), os.sendfile(target, source, len(DATA), 9), attempt(os.sendfile, 900, source, 0, 1),
            attempt(os.sendfile, target, source, -1, 1),
            attempt(os.sendfile, new_file("log", os.O_APPEND), source, 0, 1))


@case
def splices():
    (a, b), (reader, writer), file = tcp_pair(), os.pipe(), file_with("spliced", b"abc")
    empty = attempt(lambda: os.splice(reader, file, 9, flags=os.SPLICE_F_NONBLOCK))
    later(a.send, b"hello")
    moved = (os.splice(b.fileno(), writer, 99), os.splice(reader, file, 2, offset_dst=3),
             os.splice(reader, b.fileno(), 99), os.splice(file, writer, 99, 1))
    a.shutdown(socket.SHUT_WR)
    return (empty, moved, a.recv(9), os.read(reader, 9), os.splice(b.fileno(), writer, 9),
            attempt(os.splice, file, b.fileno(), 1), attempt(os.splice, reader, file, 1, 0))


@case
def copy_ranges():
    source, target = file_with("original", DATA), new_file("copy")
    return (os.copy_file_range(source, target, 100_000), os.copy_file_range(source, target, 3, 1, 0),
            os.pread(target, 5, 0), os.lseek(source, 0, os.SEEK_CUR), os.pread(target, 1 << 20, 3) == DATA[3:100_000],
            attempt(os.copy_file_range, source, os.pipe()[1], 1))


def process_file(name):
    with open(f"/proc/{name}") as file:
        return file.read()


@case
def process_files():
    own = os.getpid()
    fields = process_file(f"{own}/stat").rpartition(")")[2].split()
    status = dict(line.split(":", 1) for line in process_file("self/status").splitlines())
    return (os.readlink("/proc/self") == str(own), fields[0], len(fields) >= 50, int(fields[21]) > 0,
            [int(it) for it in fields[1:4]] == [os.getppid(), os.getpgrp(), os.getsid(0)], int(status["Pid"]) == own,
            len(process_file("self/statm").split()), os.path.realpath(f"/proc/{own}/cwd") == os.getcwd(),
            "Max open files " in process_file("self/limits"), " /dev/shm " in process_file("mounts"),
            " /proc " in process_file("self/mountinfo"), "[stack]" in process_file("self/maps"),
            float(process_file("uptime").split()[0]) > 0, attempt(process_file, "4500000/stat"))


run(CASES)
