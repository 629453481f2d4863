"""Programs for costs_test.py. Usage: cost_programs.py FUNCTION [ARGUMENT...]"""

import ctypes
import mmap
import os
import select
import signal
import socket
import sys
import threading
import time

PAGE = 4096
LIBC = ctypes.CDLL(None)
LIBC.mmap.restype = ctypes.c_void_p


def store(memory, page):
    memory[page * PAGE] = ord("x")


def in_child(action):
    if (child := os.fork()) == 0:
        action()
        os._exit(0)
    os.waitpid(child, 0)


def unmapped(file, memory, page):
    with mmap.mmap(file, PAGE, offset=page * PAGE) as own:
        store(own, 0)


def remapped(file, memory, page):
    size = os.fstat(file).st_size
    with mmap.mmap(file, PAGE) as own:
        own.resize(size)
        store(own, page)


def made_writable(file, memory, page):
    address = ctypes.c_void_p(LIBC.mmap(None, PAGE, mmap.PROT_READ, mmap.MAP_SHARED, file, ctypes.c_long(page * PAGE)))
    LIBC.mprotect(address, PAGE, mmap.PROT_READ | mmap.PROT_WRITE)
    ctypes.memset(address, ord("x"), 1)
    LIBC.munmap(address, PAGE)


def by_the_kernel(file, memory, page):
    reader, writer = os.pipe()
    os.write(writer, b"x")
    os.readv(reader, [memoryview(memory)[page * PAGE:page * PAGE + 1]])


# Each puts an x at the start of a page.
WAYS_TO_STORE = [
    lambda file, memory, page: store(memory, page),
    lambda file, memory, page: in_child(lambda: store(memory, page)),
    lambda file, memory, page: in_child(lambda: (store(memory, page), os.execv("/bin/true", ["true"]))),
    lambda file, memory, page: in_child(lambda: unmapped(file, memory, page)),
    lambda file, memory, page: (store(memory, page), memory.madvise(mmap.MADV_DONTNEED)),
    lambda file, memory, page: os.pwrite(file, b"x", page * PAGE),
    unmapped, remapped, made_writable, by_the_kernel,
]


def listen():
    with socket.create_server(("", 80)) as listener:
        while True:
            listener.accept()[0].send(b"x")


def stored_pages():
    """Each start syncs one more store, and then makes one that it never syncs. It prints what it finds of both."""
    file = os.open("pages", os.O_RDWR)
    memory = mmap.mmap(file, 0)
    count = len(WAYS_TO_STORE)
    done = int(os.environ["PAWL_START"]) - 1
    print("has", done, "".join(chr(memory[page * PAGE] or ord("-")) for page in range(2 * count)), flush=True)
    if done < count:
        WAYS_TO_STORE[done](file, memory, done)
        os.fsync(file)
        WAYS_TO_STORE[done](file, memory, count + done)
    listen()


def many_syncs():
    file = os.open("pages", os.O_RDWR)
    memory = mmap.mmap(file, 0)
    for page in range(20):
        store(memory, page)
        os.fsync(file)
    listen()


def crowd():
    """Prints how many threads return from each kind of wait, after they have all been idle for long."""
    ended, lock = [], threading.Lock()
    pairs = [socket.socketpair() for _ in range(10)]
    closed = [os.pipe() for _ in range(10)]
    listener = socket.create_server(("127.0.0.1", 0))
    callers = [socket.create_connection(listener.getsockname()) for _ in range(10)]
    connections = [listener.accept()[0] for _ in callers]
    event, never = threading.Event(), threading.Event()
    lock.acquire()
    waits = {
        "lock": lambda index: (lock.acquire(), lock.release()),
        "event": lambda index: event.wait(),
        "timeout": lambda index: never.wait(1),
        "sleep": lambda index: time.sleep(1),
        "pair": lambda index: pairs[index][0].recv(1),
        "tcp": lambda index: connections[index].recv(1),
        "accept": lambda index: listener.accept(),
        "select": lambda index: select.select([callers[index]], [], []),
        "closed": lambda index: os.read(closed[index][0], 1),
        "signal": lambda index: signal.sigwait([signal.SIGUSR1]),
    }
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    threads = [threading.Thread(target=lambda name=name, index=index: (waits[name](index), ended.append(name)))
               for name in waits for index in range(10)]
    for thread in threads:
        thread.start()

    def idle():
        for _ in range(200):
            time.sleep(0.0001)

    idle()
    print("early", len(ended))
    later = []
    for action in (lambda index: pairs[index][1].send(b"x"), lambda index: callers[index].send(b"x"),
                   lambda index: connections[index].shutdown(socket.SHUT_WR),
                   lambda index: later.append(socket.create_connection(listener.getsockname())),
                   lambda index: os.close(closed[index][0]), lambda index: os.write(closed[index][1], b"x"),
                   lambda index: signal.pthread_kill(threads[-1 - index].ident, signal.SIGUSR1),
                   lambda index: index == 0 and (lock.release(), event.set())):
        for index in range(10):
            action(index)
        idle()
    for thread in threads:
        thread.join()
    print("ended", *(f"{name}={ended.count(name)}" for name in waits))


def children(idle_count):
    """Short children beside processes that only wait."""
    silent, _ = os.pipe()
    for _ in range(int(idle_count)):
        if os.fork() == 0:
            select.select([silent], [], [])
    for _ in range(100):
        in_child(lambda: None)
        time.sleep(0.0001)


def turns(mapping_count):
    """Two processes take turns through semaphores in shared memory."""
    unused = [mmap.mmap(-1, PAGE) for _ in range(int(mapping_count))]
    memory = mmap.mmap(-1, PAGE)
    there, back = (ctypes.byref(ctypes.c_char.from_buffer(memory, at)) for at in (0, 64))
    LIBC.sem_init(there, 1, 0), LIBC.sem_init(back, 1, 0)
    is_child = os.fork() == 0
    for _ in range(200):
        (LIBC.sem_wait(there), LIBC.sem_post(back)) if is_child else (LIBC.sem_post(there), LIBC.sem_wait(back))
    return unused


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
