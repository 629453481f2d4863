"""How clocks, memory, descriptors, the user and the scheduler behave. See behaviours.py."""

import ctypes
import fcntl
import mmap
import os
import resource
import select
import signal
import struct
import termios
import threading
import time
import uuid

from behaviours import attempt, call, differs, in_child, later, libc, run, spawn, waits

CASES = []
case = CASES.append
MADVISE, PRCTL = 28, 157


def interval(first_ms, repeat_ms=0):
    return struct.pack("4q", *divmod(repeat_ms * 10 ** 6, 10 ** 9), *divmod(first_ms * 10 ** 6, 10 ** 9))


def compute(seconds):
    end = time.thread_time() + seconds
    while time.thread_time() < end:
        [time.monotonic() for _ in range(100)]


def private_page():
    page = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
    page[0] = 1
    return page, ctypes.addressof(ctypes.c_char.from_buffer(page))


@case
def clocks():
    before, value = time.time(), ctypes.create_string_buffer(16)
    seconds = [call(201, 0), *((read(), struct.unpack("qq", value)[0])[1]
                               for read in (lambda: call(96, value, 0), lambda: call(228, 0, value)))]
    return ([before - 2 <= it <= time.time() for it in seconds], call(229, 1, value), struct.unpack("qq", value)[0],
            attempt(time.clock_gettime, 99), attempt(time.clock_getres, 99))


@case
def random_ids_of_the_kernel():
    def read(name):
        with open(f"/proc/sys/kernel/random/{name}") as file:
            return uuid.UUID(file.read().removesuffix("\n"))

    return [(read(name).version, read(name) == read(name)) for name in ("uuid", "boot_id")]


@case
def invalid_times():
    second = struct.pack("qq", 0, 10 ** 9)
    return (call(35, second, 0), call(35, struct.pack("qq", -1, 0), 0), call(35, 0, 0), call(230, 1, 0, second, 0),
            attempt(signal.setitimer, signal.ITIMER_REAL, -1), attempt(signal.getitimer, 7), call(283, 99, 0))


@case
def cpu_time():
    """Another thread's work counts for the process, and for neither this thread nor the time asleep."""
    process, thread, used = time.process_time(), time.thread_time(), resource.getrusage(resource.RUSAGE_SELF)
    worker = threading.Thread(target=compute, args=[0.05])
    worker.start()
    worker.join()
    time.sleep(0.5)
    now, own = resource.getrusage(resource.RUSAGE_SELF), time.pthread_getcpuclockid(threading.get_ident())
    child = os.wait4(spawn(lambda: compute(0.05)), 0)[2]
    return (0.05 <= time.process_time() - process < 0.5, time.thread_time() - thread < 0.05,
            thread <= time.clock_gettime(own) <= time.thread_time(), sum(now[:2]) - sum(used[:2]) > 0.04,
            sum(child[:2]) > 0.04, sum(os.times()[2:4]) > 0.02, call(98, 7, bytes(200)))


@case
@in_child
def cpu_timers():
    fired = []
    for which, number in ((signal.ITIMER_VIRTUAL, signal.SIGVTALRM), (signal.ITIMER_PROF, signal.SIGPROF)):
        signal.signal(number, lambda it, _: fired.append(it))
        signal.setitimer(which, 0.05)
        time.sleep(0.1)
        fired.append(signal.getitimer(which)[0] > 0)
        while number not in fired:
            compute(0.001)
    return fired


@case
@in_child
def posix_timers():
    timer, left = ctypes.c_int(), ctypes.create_string_buffer(32)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    call(222, time.CLOCK_MONOTONIC, None, ctypes.byref(timer))
    fired = waits(0.02, lambda: (call(223, timer, 0, interval(20), 0), signal.sigwaitinfo([signal.SIGALRM]).si_code))
    overrun, descriptor = call(225, timer), call(283, time.CLOCK_MONOTONIC, 0)
    call(223, timer, 0, interval(900_000, 7000), 0)
    call(286, descriptor, 0, interval(900_000, 7000), 0)
    settings = [(call(number, it, left), struct.unpack("4q", left)[0], 0 < struct.unpack("4q", left)[2] <= 900)
                for number, it in ((224, timer), (287, descriptor))]
    return fired, overrun, settings, call(226, timer), call(226, timer), call(222, 99, None, ctypes.byref(timer))


@case
def polling_calls():
    reader, writer = os.pipe()
    epoll, events = select.epoll(), ctypes.create_string_buffer(12)
    epoll.register(reader, select.EPOLLIN)

    def bits():
        return ctypes.create_string_buffer((1 << reader).to_bytes(128, "little"))

    def files():
        return ctypes.create_string_buffer(struct.pack("ihh", reader, select.POLLIN, 0))
    results = []
    for wait in (lambda: call(7, files(), 1, -1), lambda: call(271, files(), 1, 0, 0, 8),
                 lambda: call(23, reader + 1, bits(), 0, 0, 0), lambda: call(270, reader + 1, bits(), 0, 0, 0, 0),
                 lambda: call(232, epoll.fileno(), events, 1, -1),
                 lambda: call(281, epoll.fileno(), events, 1, -1, 0, 8)):
        later(os.write, writer, b"x")
        results.append((wait(), os.read(reader, 9)))
    return results


@case
def scattered_transfers():
    file, parts = os.open("scattered", os.O_RDWR | os.O_CREAT), [bytearray(2), bytearray(9)]
    data = ctypes.create_string_buffer(b"abc")
    return call(296, file, struct.pack("PN", ctypes.addressof(data), 3), 1, 1, 0), os.readv(file, parts), parts


@case
def new_descriptors():
    ends = (ctypes.c_int * 2)()
    counters = call(284, 3), os.eventfd(4)
    return (call(22, ends), os.write(ends[1], b"x"), os.read(ends[0], 9), [os.eventfd_read(it) for it in counters],
            select.epoll.fromfd(call(213, 1)).poll(0), select.epoll().poll(0))


@case
def duplicates():
    reader, writer = os.pipe()
    copies = (fcntl.fcntl(writer, fcntl.F_DUPFD, 200), fcntl.fcntl(writer, fcntl.F_DUPFD_CLOEXEC, 200),
              os.dup2(writer, 202), os.dup2(writer, 203, inheritable=False))
    os.close(libc.dup(writer))
    os.close(writer)
    later(call, 436, 200, 203, 0)
    return copies, os.read(reader, 1)


@case
def descriptor_flags():
    reader, _ = os.pipe()
    seen = []
    for change in (lambda: fcntl.ioctl(reader, termios.FIONCLEX), lambda: fcntl.ioctl(reader, termios.FIOCLEX),
                   lambda: fcntl.fcntl(reader, fcntl.F_SETFD, 0),
                   lambda: fcntl.ioctl(reader, termios.FIONBIO, struct.pack("i", 1))):
        change()
        seen.append((fcntl.fcntl(reader, fcntl.F_GETFD), fcntl.fcntl(reader, fcntl.F_GETFL)))
    return seen, attempt(os.read, reader, 1)


@case
def pipe_size():
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    later(fcntl.fcntl, reader, fcntl.F_SETPIPE_SZ, 16384)
    return os.write(writer, bytes(8192)), fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ)


@case
def no_terminal():
    reader, _ = os.pipe()
    return (os.isatty(0), attempt(os.get_terminal_size, reader), attempt(os.tcgetpgrp, reader),
            attempt(os.tcsetpgrp, reader, 1), attempt(os.tcgetpgrp, 900))


@case
def memory_files():
    file = os.memfd_create("sealed", os.MFD_ALLOW_SEALING)
    return (os.write(file, b"abc"), fcntl.fcntl(file, fcntl.F_ADD_SEALS, fcntl.F_SEAL_GROW),
            fcntl.fcntl(file, fcntl.F_GET_SEALS), attempt(os.write, file, b"d"))


@case
def memory_calls():
    memory = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
    memory[0] = 7
    memory.resize(1 << 20)
    page, address = private_page()
    key = call(330, 0, 0)
    return (memory[0], memory.close(), call(324, 0, 0, 0), key, call(329, address, 4096, 3, -1),
            call(331, key if isinstance(key, int) else 1))


@case
def memory_advice():
    dont_need, dont_fork, do_fork, wipe_on_fork, keep_on_fork = 4, 10, 11, 18, 19
    page, address = private_page()

    def in_a_child(advice):
        call(MADVISE, address, 4096, advice)
        return os.waitpid(spawn(lambda: page[0] if call(MADVISE, address, 4096, 0) == 0 else 2), 0)[1] >> 8
    return ([call(MADVISE, address, 4096, advice) for advice in (0, 1, 2, 3, 16, 17)],
            [in_a_child(advice) for advice in (dont_fork, do_fork, wipe_on_fork, keep_on_fork, dont_need)])


@case
@differs("({0}, 1, 1)")
@in_child
def hints():
    """They succeed whatever the real machine allows, and change nothing."""
    page, address = private_page()
    file = os.open("hinted", os.O_RDWR | os.O_CREAT)
    results = {*(call(MADVISE, address, 4096, advice) for advice in (8, 14, 15, 20, 21)),
               *(call(number, address, 4096, 0) for number in (149, 325, 150)), call(151, 2), call(152),
               *(call(PRCTL, option, 0, 0, 0, 0) for option in (4, 0x59616d61, 24, 27, 29, 41, 42, 47, 0x53564d41)),
               call(72, file, 1036, struct.pack("Q", 2)), call(314, 0, struct.pack("II40x", 48, 3), 0),
               call(251, 1, 0, 3 << 13), call(252, 1, 0)}
    return results, page[0], call(PRCTL, 3)


@case
def random_bytes():
    with open("/dev/urandom", "rb", buffering=0) as device:
        return [(len(read(40)), read(16) != read(16)) for read in (os.getrandom, device.read)]


@case
@differs(("Linux", "check", "6.1.0", 8 << 30))
def machine():
    figures = ctypes.create_string_buffer(128)
    libc.sysinfo(figures)
    return *os.uname()[:3], struct.unpack_from("5q", figures)[4]


@case
@differs(({1000}, []))
def user():
    return {os.getuid(), os.geteuid(), os.getgid(), os.getegid(), *os.getresuid(), *os.getresgid()}, os.getgroups()


@case
@differs("({0}, 1000, 1000)")
@in_child
def changing_the_user():
    results = {call(116, 0, 0), *(call(number, 5, 5, 5) for number in (123, 122, 106, 114, 119, 105, 113, 117))}
    return results, os.geteuid(), os.getegid()


@case
@differs("(0, 537396514, 0, False, 0, 0)")
@in_child
def no_capabilities():
    header, sets = (ctypes.c_int * 2)(), (ctypes.c_int * 6)(*[1] * 6)
    return (call(125, header, 0), header[0], call(125, header, sets), any(sets), call(126, header, sets),
            call(PRCTL, 23, 0))


@case
def last_capability():
    return next(result for number in range(100) if isinstance(result := call(PRCTL, 23, number), str))


@case
def status_and_content_agree():
    def agree(path):
        with open(path, "rb") as file:
            status, opened, size = os.stat(path), os.fstat(file.fileno()), len(file.read())
        # The files of /proc and /sys need not tell their sizes.
        return (status.st_size == opened.st_size == size or not path.startswith("/etc"), status.st_nlink,
                status.st_mode == opened.st_mode, os.access(path, os.R_OK),
                os.access(path, os.X_OK) == bool(status.st_mode & 0o111))
    return [agree(path) for path in ("/etc/hosts", "/etc/passwd", "/etc/group", "/etc/nsswitch.conf", "/proc/meminfo",
                                     "/proc/self/limits", "/sys/devices/system/cpu/online")]


@case
@in_child
def scheduler():
    last, cpu = max(os.sched_getaffinity(0)), ctypes.c_int()
    os.sched_setaffinity(0, [last])
    os.setpriority(os.PRIO_PROCESS, 0, 25)
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    os.sched_setparam(os.getpid(), os.sched_param(0))
    return (os.sched_yield(), os.sched_getaffinity(os.getpid()) == {last}, call(309, ctypes.byref(cpu), 0, 0),
            cpu.value == last, attempt(os.sched_setaffinity, 0, []), attempt(os.sched_getaffinity, 4_500_000),
            os.waitpid(spawn(lambda: os.getpriority(os.PRIO_PROCESS, 0)), 0)[1] >> 8, os.sched_getscheduler(0),
            os.sched_getparam(0), os.sched_rr_get_interval(0) < 1, os.sched_get_priority_min(os.SCHED_FIFO),
            os.sched_get_priority_max(os.SCHED_FIFO))


run(CASES)
