"""How the processes of one host talk: AF_UNIX sockets, shared memory and semaphores. See behaviours.py."""

import array
import ctypes
import mmap
import os
import signal
import socket
import stat
import struct
import time
from socket import AF_UNIX, SOCK_DGRAM, SOL_SOCKET

from behaviours import attempt, call, in_child, later, run, spawn, waits

CASES = []
case = CASES.append
SHMGET, SHMAT, SHMCTL, SEMGET, SEMOP, SEMCTL, SHMDT, SEMTIMEDOP = 29, 30, 31, 64, 65, 66, 67, 220
CREATE, EXCLUSIVE, NO_WAIT, UNDO = 0o1600, 0o2000, 0o4000, 0x1000
REMOVE, SET, STATUS, GET_VALUE, GET_ALL, SET_VALUE, SET_ALL = 0, 1, 2, 12, 13, 16, 17
# Names that the whole machine shares must differ between runs that overlap.
UNIQUE = f"pawl-test-{os.urandom(6).hex()}"
KEY = int.from_bytes(os.urandom(3), "big") + 1


def bound(name, kind=socket.SOCK_STREAM):
    end = socket.socket(AF_UNIX, kind)
    end.bind(name)
    return end


def listening(name):
    end = bound(name)
    end.listen()
    return end


def connected(name, end=None):
    end = end or socket.socket(AF_UNIX)
    end.connect(name)
    return end


@case
def local_streams():
    server, client = listening("stream"), bound("client")
    later(connected, "./stream", client)
    accepted, sender = server.accept()
    client.send(b"x")
    return (accepted.recv(9), sender, accepted.getsockname(), client.getpeername(), oct(os.stat("stream").st_mode),
            socket.socket(AF_UNIX).getsockname(), attempt(server.bind, "other"), os.path.exists("other"))


@case
def local_names():
    open("plain", "w").close()
    listening("closed").close()
    server = listening("before")
    os.rename("before", "after")
    os.symlink("after", "link")
    results = [attempt(lambda: connected(it).getpeername()) for it in ("plain", "closed", "before", "after", "link")]
    os.unlink("after")
    return (results, attempt(bound, "closed"), attempt(bound, "missing/name"), attempt(connected, "link"),
            server.getsockname(), stat.S_ISSOCK(os.stat(bound("n" * 107).getsockname()).st_mode))


@case
def abstract_names():
    name = b"\0" + UNIQUE.encode()
    server = listening(name)
    facts = connected(name).getpeername() == name, attempt(bound, name), attempt(connected, name + b"\0")
    server.close()
    return facts, attempt(connected, name), bound(name).getsockname() == name, len(bound("").getsockname())


@case
def local_backlog():
    server = bound("backlog")
    server.listen(0)
    first, second = connected("backlog"), socket.socket(AF_UNIX)
    second.setblocking(False)
    refused = attempt(second.connect, "backlog")
    later(server.accept)
    return refused, connected("backlog").getpeername(), first.getpeername()


@case
def local_datagrams():
    receiver, named = bound("receiver", SOCK_DGRAM), bound("sender", SOCK_DGRAM)
    named.sendto(b"abc", "receiver")
    socket.socket(AF_UNIX, SOCK_DGRAM).sendmsg([b"d", b"e"], [], socket.MSG_DONTWAIT, "receiver")
    return (receiver.recvmsg(2), receiver.recvfrom(9), attempt(named.sendto, b"x", "missing"),
            connected("receiver", named).send(b"f"), receiver.recvfrom(9))


@case
def credentials():
    server = listening("credentials")
    child = spawn(lambda: connected("credentials").recv(1) and 0)
    accepted = server.accept()[0]
    peer = struct.unpack("3i", accepted.getsockopt(SOL_SOCKET, socket.SO_PEERCRED, 12))
    accepted.close()
    os.waitpid(child, 0)
    one, other = socket.socketpair()
    other.setsockopt(SOL_SOCKET, socket.SO_PASSCRED, 1)
    own = struct.pack("3i", os.getpid(), os.getuid(), os.getgid())
    one.sendmsg([b"a"], [(SOL_SOCKET, socket.SCM_CREDENTIALS, own)])
    one.send(b"b")
    assert other.getsockopt(SOL_SOCKET, socket.SO_PASSCRED) == 1
    return peer == (child, os.getuid(), os.getgid()), [other.recvmsg(1, 99)[1][0][2] == own for _ in range(2)]


@case
def passed_descriptors():
    one, other = socket.socketpair()
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = socket.create_connection(server.getsockname())
        with server.accept()[0] as accepted:
            socket.send_fds(one, [b"x"], [accepted.fileno()])
    passed = socket.socket(fileno=socket.recv_fds(other, 1, 1)[1][0])
    return passed.getpeername() == client.getsockname(), passed.send(b"y"), client.recv(9)


@case
def memory_directory():
    name = f"/dev/shm/{UNIQUE}"
    file = os.open(name, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600)
    os.posix_fallocate(file, 0, 4096)
    os.link(name, name + "-link")
    os.unlink(name)
    os.chmod(name := name + "-link", 0o640)
    os.waitpid(spawn(lambda: mmap.mmap(os.open(name, os.O_RDWR), 4096).write(b"abc") and 0), 0)
    status = os.stat(name)
    return (mmap.mmap(file, 4096)[:4], oct(status.st_mode), status.st_uid == os.getuid(), os.access(name, os.W_OK),
            status.st_dev == os.stat("/dev/shm").st_dev != os.stat("/usr").st_dev, os.path.realpath(name) == name,
            os.path.basename(name) in os.listdir("/dev/shm"), os.unlink(name))


def segment_status(segment):
    status = ctypes.create_string_buffer(112)
    if error := call(SHMCTL, segment, STATUS, status):
        return error
    key, user, mode, size, creator, attached = struct.unpack_from("iI12xH26xQ24xi4xQ", status)
    return key == KEY, user == os.getuid(), oct(mode), size, creator == os.getpid(), attached


@case
def shared_segments():
    missing, segment = call(SHMGET, KEY, 100, 0), call(SHMGET, KEY, 100, CREATE)
    lookups = call(SHMGET, KEY, 0, 0) == segment, call(SHMGET, KEY, 101, 0), call(SHMGET, KEY, 1, CREATE | EXCLUSIVE)
    address = call(SHMAT, segment, 0, 0)
    os.waitpid(spawn(lambda: ctypes.memset(call(SHMAT, segment, 0, 0), segment_status(segment)[-1] + 1, 1) and 0), 0)
    call(SHMCTL, segment, SET, struct.pack("iII8xH90x", 0, os.getuid(), os.getgid(), 0o640))
    return (missing, lookups, ctypes.string_at(address, 2), segment_status(segment), call(SHMCTL, segment, REMOVE, 0),
            segment_status(segment), call(SHMGET, KEY, 0, 0), call(SHMDT, address + 4096), call(SHMDT, address),
            segment_status(segment), call(SHMGET, 0, 0, CREATE))


@case
def semaphore_values():
    ids, values = call(SEMGET, KEY, 2, CREATE), array.array("H", [3, 4])
    status, place = ctypes.create_string_buffer(104), values.buffer_info()[0]
    return (call(SEMGET, KEY, 3, 0), call(SEMGET, KEY, 0, 0) == ids, call(SEMCTL, ids, 0, SET_ALL, place),
            call(SEMCTL, ids, 1, SET_VALUE, 9), call(SEMCTL, ids, 1, SET_VALUE, 99999), call(SEMCTL, ids, 0, GET_VALUE),
            call(SEMCTL, ids, 2, GET_VALUE), call(SEMCTL, ids, 0, GET_ALL, place), values.tolist(),
            call(SEMCTL, ids, 0, STATUS, status), struct.unpack_from("80xQ", status), call(SEMCTL, ids, 0, SET, status),
            call(SEMCTL, ids, 0, REMOVE), call(SEMCTL, ids, 0, GET_VALUE))


@case
@in_child
def semaphore_waits():
    ids = call(SEMGET, 0, 2, CREATE)

    def operate(*operations, number=SEMOP, timeout=0):
        return call(number, ids, b"".join(struct.pack("Hhh", *it) for it in operations), len(operations), timeout)
    refused = operate((0, 1, 0), (1, -1, NO_WAIT)), call(SEMCTL, ids, 0, GET_VALUE), operate((2, 1, 0))
    late = waits(0.02, lambda: operate((0, -1, 0), number=SEMTIMEDOP, timeout=struct.pack("qq", 0, 20_000_000)))
    holder = spawn(lambda: operate((0, 1, UNDO), (1, 1, 0)) or time.sleep(1000))
    taken = operate((1, -1, 0))
    later(os.kill, holder, signal.SIGKILL)
    return refused, late, taken, operate((0, 0, 0)), call(SEMCTL, ids, 0, REMOVE)


@case
def named_pipes():
    os.mkfifo("pipe")
    alone = attempt(os.open, "pipe", os.O_WRONLY | os.O_NONBLOCK)

    def write(delay):
        time.sleep(delay)
        with open("pipe", "wb") as end:
            end.write(bytes(100_000))
    sizes = []
    for writer_delay, reader_delay in ((0, 0.02), (0.02, 0)):
        writer = spawn(lambda: write(writer_delay))
        time.sleep(reader_delay)
        with open(os.path.abspath("pipe"), "rb") as end:
            sizes.append(len(end.read()))
        os.waitpid(writer, 0)
    return alone, sizes, stat.filemode(os.stat("pipe").st_mode), os.close(os.open("pipe", os.O_RDWR))


@case
def watches():
    modify, closed, moved, created, deleted = 2, 8, 0xc0, 0x100, 0x200
    os.mkdir("watched")
    os.close(call(253))
    watcher, events = call(294, 0), []
    watch = call(254, watcher, os.path.abspath("watched").encode(), modify | closed | moved | created | deleted)

    def change():
        with open("watched/a", "w") as file:
            file.write("x")
        os.rename("watched/a", "watched/b")
        os.unlink("watched/b")
        call(255, watcher, watch)
    later(change)
    while not events or events[-1][0] != 0x8000:
        data = os.read(watcher, 4096)
        while data:
            _, mask, cookie, size = struct.unpack_from("iIII", data)
            events.append((mask, data[16:16 + size].rstrip(b"\0"), cookie))
            data = data[16 + size:]
    return watch, [it[:2] for it in events], events[3][2] == events[4][2] != 0, call(254, watcher, b"missing", modify)


@case
def asynchronous_io():
    context, counter, file = ctypes.c_ulong(), os.eventfd(0), os.open("async", os.O_RDWR | os.O_CREAT | os.O_DSYNC)
    data, events = ctypes.create_string_buffer(b"abcd"), ctypes.create_string_buffer(32)
    call(206, 8, ctypes.byref(context))

    def perform(operation, size, offset, descriptor=file):
        place = ctypes.addressof(data) if size else 0
        request = ctypes.create_string_buffer(
            struct.pack("Q8xHxxIQQq8xII", 7, operation, descriptor, place, size, offset, 1, counter))
        if (error := call(209, context.value, 1, struct.pack("P", ctypes.addressof(request)))) != 1:
            return error
        return os.eventfd_read(counter), call(208, context.value, 1, 1, events, 0), struct.unpack("Q8xq8x", events)
    return (perform(1, 4, 2), perform(2, 0, 0), perform(0, 4, 3), data.value, perform(0, 1, 0, 900),
            waits(0.01, lambda: call(208, context.value, 1, 1, events, struct.pack("qq", 0, 10_000_000))),
            call(207, context.value), call(207, context.value))


run(CASES)
