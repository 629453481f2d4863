"""How processes, threads and signals behave. See behaviours.py."""

import ctypes
import fcntl
import mmap
import os
import resource
import select
import signal
import socket
import struct
import termios
import threading
import time
from signal import SIGCHLD, SIGCONT, SIGKILL, SIGSTOP, SIGTERM, SIGUSR1

from behaviours import FUTEX, WAIT, WAKE, attempt, call, differs, in_child, later, libc, raw, run, spawn

CASES = []
case = CASES.append
PRCTL = 157


def sleeper(prepare=lambda: None):
    """A child that has prepared itself, and waits for its end."""
    reader, writer = os.pipe()
    child = spawn(lambda: (prepare(), os.write(writer, b"x"), time.sleep(1000)))
    os.read(reader, 1)
    return child


def status_of(child, options=0):
    return os.waitpid(child, options)[1]


def block(*signals):
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    return ctypes.create_string_buffer(struct.pack("Q", sum(1 << it - 1 for it in signals)), 128)


def until(condition):
    while not condition():
        time.sleep(0.002)


def setting(option):
    value = ctypes.c_int(-1)
    return call(PRCTL, option, ctypes.byref(value)), value.value


@case
def fork_call():
    if (child := call(57)) == 0:
        os._exit(7)
    return status_of(child), call(56, 0x800, 0, 0, 0, 0), attempt(os.wait)


@case
def thread_ids():
    ids = []
    thread = threading.Thread(target=lambda: ids.append(call(186)))
    thread.start()
    thread.join()
    until(lambda: call(234, os.getpid(), ids[0], 0) == "ESRCH")
    return call(186) == os.getpid() != ids[0]


@case
def execute_beside_threads():
    def execute():
        os.execve(os.open("/bin/sh", os.O_RDONLY), ["sh", "-c", f"test $$ = {os.getpid()} && exit 5"], {})

    def beside(first, second):
        threading.Thread(target=time.sleep, args=[1000]).start()
        threading.Thread(target=first).start()
        second()
    wait = threading.Event().wait
    return [status_of(spawn(lambda: beside(*order))) for order in ((execute, wait), (wait, execute))]


@case
def zombies():
    child = spawn(lambda: 4)
    seen = os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    return (seen.si_pid == child, seen.si_uid == os.getuid(), seen.si_code, seen.si_status, os.kill(child, SIGTERM),
            os.getpgid(child) == os.getpgrp(), status_of(child), attempt(os.kill, child, 0))


@case
def killed_while_it_has_threads():
    child = sleeper(lambda: [threading.Thread(target=time.sleep, args=[1000]).start() for _ in range(3)])
    os.kill(child, SIGKILL)
    return status_of(child), status_of(spawn(lambda: os.kill(os.getpid(), SIGKILL)))


@case
def process_groups():
    leader, member, other = sleeper(os.setpgrp), sleeper(), sleeper()
    os.setpgid(member, leader)
    facts = (os.getpgid(member) == leader, os.getpgid(other) == os.getpgrp(), attempt(os.setpgid, other, member),
             attempt(os.setpgid, os.getppid(), 0), attempt(os.setpgid, other, -1), attempt(os.killpg, member, 0))
    os.killpg(leader, SIGTERM)
    ended = status_of(leader), status_of(member), os.waitpid(other, os.WNOHANG)
    os.kill(other, SIGKILL)
    return facts, ended, status_of(other), attempt(os.killpg, leader, 0)


@case
def waiting_for_groups():
    apart, own = sleeper(os.setpgrp), spawn(lambda: 1)
    first = os.waitpid(0, 0)[0] == own, attempt(os.waitpid, 0, 0), os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG)
    os.kill(apart, SIGKILL)
    return (first, os.waitid(os.P_PGID, apart, os.WEXITED | os.WNOWAIT).si_code, os.waitpid(-apart, 0)[0] == apart,
            attempt(os.waitpid, -1, 0x400), attempt(os.waitid, os.P_ALL, 0, 0))


@case
@in_child
def sessions():
    before, member = os.getsid(0), sleeper()
    os.setsid()
    facts = (os.getsid(0) == os.getpgrp() == os.getpid() != before, os.getsid(member) == before, attempt(os.setsid),
             attempt(os.setpgid, member, 0), attempt(os.setpgid, 0, 0))
    os.kill(member, SIGKILL)
    return facts


@case
def orphans():
    reader, writer = os.pipe()

    def orphan(parent):
        until(lambda: os.getppid() != parent)
        os.write(writer, b"adopted")
    status_of(spawn(lambda: spawn(lambda parent=os.getpid(): orphan(parent)) and 0))
    return os.read(reader, 9), attempt(os.wait)


@case
@in_child
def subreaper():
    before = setting(37)
    call(PRCTL, 36, 1)
    adopter = os.getpid()
    status_of(spawn(lambda: spawn(lambda: until(lambda: os.getppid() == adopter) or 6) and 0))
    return before, setting(37), os.wait()[1]


@case
@in_child
def parent_death_signal():
    call(PRCTL, 36, 1)
    status_of(spawn(lambda: sleeper(lambda: call(PRCTL, 1, SIGUSR1)) and 0))
    return os.wait()[1], setting(2), call(PRCTL, 1, 99), call(PRCTL, 1, SIGUSR1), setting(2)


@case
@in_child
def stop_and_continue():
    block(SIGCHLD)
    reader, writer = os.pipe()
    go, trigger = os.pipe()
    child = spawn(lambda: os.read(go, 1) and os.write(writer, b"x") and time.sleep(1000))
    os.kill(child, SIGSTOP)
    stopped = status_of(child, os.WUNTRACED), signal.sigwaitinfo([SIGCHLD]).si_code
    os.write(trigger, b"x")
    silent = select.select([reader], [], [], 0.05)[0], os.waitpid(child, os.WUNTRACED | os.WNOHANG)
    os.kill(child, SIGCONT)
    continued = status_of(child, os.WCONTINUED), signal.sigwaitinfo([SIGCHLD]).si_code, os.read(reader, 1)
    os.kill(child, SIGSTOP)
    status_of(child, os.WUNTRACED)
    os.kill(child, SIGKILL)
    return stopped, silent, continued, status_of(child)


@case
def terminal_stops():
    def stop_itself(prepare, is_blocked=False):
        prepare()
        if is_blocked:
            block(signal.SIGTSTP)
        os.kill(os.getpid(), signal.SIGTSTP)
        signal.pthread_sigmask(signal.SIG_SETMASK, [])
    statuses = []
    for arguments in ([os.setpgrp], [os.setpgrp, True], [os.setsid],
                      [lambda: (os.setpgrp(), signal.signal(signal.SIGTSTP, lambda *_: os._exit(3)))]):
        child = spawn(lambda: signal.signal(signal.SIGTSTP, signal.SIG_DFL) and 0 or stop_itself(*arguments))
        statuses.append(status_of(child, os.WUNTRACED))
        if os.WIFSTOPPED(statuses[-1]):
            os.kill(child, SIGCONT)
            statuses.append(status_of(child))
    return statuses


@case
@in_child
def stopped_orphans_are_hung_up():
    def leave_a_stopped_child():
        os.setsid()
        signal.signal(signal.SIGHUP, signal.SIG_DFL)
        os.kill(child := sleeper(os.setpgrp), SIGSTOP)
        status_of(child, os.WUNTRACED)
    call(PRCTL, 36, 1)
    return status_of(spawn(leave_a_stopped_child)), os.wait()[1]


@case
@in_child
def ignored_children():
    signal.signal(SIGCHLD, signal.SIG_IGN)
    spawn(lambda: time.sleep(0.01))
    return attempt(os.wait)


@case
@in_child
def trap_actions():
    seen = []
    signal.signal(signal.SIGTRAP, lambda *_: seen.append("handled"))
    signal.raise_signal(signal.SIGTRAP)
    signal.signal(signal.SIGTRAP, signal.SIG_IGN)
    signal.raise_signal(signal.SIGTRAP)
    action = ctypes.create_string_buffer(32)
    return seen, call(13, signal.SIGTRAP, 0, action, 8), action.raw[:8], call(13, signal.SIGTRAP, 8, 0, 8)


@case
@in_child
def signal_senders():
    own, mask = os.getpid(), block(SIGUSR1, SIGCHLD, signal.SIGPIPE)
    queued = struct.pack("iiixxxxiIq", SIGUSR1, 0, -1, own, os.getuid(), 9).ljust(128, b"\0")
    reader, writer = os.pipe()
    os.close(reader)
    descriptor, seen = call(282, -1, mask, 8), []
    for send in (lambda: os.kill(own, SIGUSR1), lambda: call(200, own, SIGUSR1), lambda: call(234, own, own, SIGUSR1),
                 lambda: call(129, own, SIGUSR1, queued), lambda: call(297, own, own, SIGUSR1, queued),
                 lambda: attempt(os.write, writer, b"x")):
        send()
        info = signal.sigwaitinfo([SIGUSR1, signal.SIGPIPE])
        send()
        _, error, code, sender, user = struct.unpack_from("IiiII", os.read(descriptor, 128))
        seen.append((info.si_errno, error, code, info.si_pid == sender == own, info.si_uid == user == os.getuid()))
    child = spawn(lambda: 3)
    _, _, code, sender, *_, status = struct.unpack_from("IiiIIiIIIIi", os.read(descriptor, 128))
    return seen, code, sender == child, status, call(234, os.getppid(), own, 0), attempt(os.kill, own, 99)


@case
@in_child
def signals_by_descriptor():
    own = os.getpid()
    block(SIGUSR1)
    directory, seen = os.open("/proc/self", os.O_DIRECTORY), []
    queued = struct.pack("iiixxxxiIq", SIGUSR1, 0, -1, own, os.getuid(), 9).ljust(128, b"\0")
    for request in None, queued:
        result = call(424, directory, SIGUSR1, request, 0)
        info = signal.sigwaitinfo([SIGUSR1])
        seen.append((result, info.si_code, info.si_pid == own))
    seen += [call(424, directory, *rest) for rest in ((0, None, 0), (99, None, 0), (signal.SIGUSR2, queued, 0))]
    for path, flags in ("/proc/self/fd", 0), ("/proc/self", os.O_PATH), (".", 0):
        seen.append(call(424, os.open(path, flags), 0, None, 0))
    child = spawn(lambda: time.sleep(60))
    directory = os.open(f"/proc/{child}", os.O_DIRECTORY)
    for flags in os.WNOWAIT, 0:
        seen += [call(424, directory, SIGKILL, None, 0), os.waitid(os.P_PID, child, os.WEXITED | flags).si_status]
    return seen, call(424, directory, 0, None, 0), call(424, 999, 0, None, 0)


@case
@in_child
def handlers_see_the_sender():
    seen = []
    handler = ctypes.CFUNCTYPE(None, ctypes.c_int, ctypes.POINTER(ctypes.c_int), ctypes.c_void_p)(
        lambda _, info, __: seen.append((info[1], info[2], info[4] == os.getpid())))
    libc.sigaction(SIGUSR1, struct.pack("P128xi12x", ctypes.cast(handler, ctypes.c_void_p).value, 4), None)
    libc.kill(os.getpid(), SIGUSR1)
    call(234, os.getpid(), os.getpid(), SIGUSR1)
    return seen


@case
@in_child
def suspend():
    signal.signal(SIGUSR1, lambda *_: None)
    block(SIGUSR1)
    later(os.kill, os.getpid(), SIGUSR1)
    return raw(libc.sigsuspend(bytes(128))), signal.sigpending()


@case
@in_child
def signal_stack():
    stack, old = ctypes.create_string_buffer(1 << 16), ctypes.create_string_buffer(24)
    libc.sigaltstack(struct.pack("PiN", ctypes.addressof(stack), 0, len(stack)), None)
    return libc.sigaltstack(None, old), struct.unpack("PiN", old)[2], call(219)


@case
@in_child
def io_signals():
    one, other = socket.socketpair()
    signal.signal(signal.SIGIO, lambda *_: None)
    fcntl.ioctl(one, termios.FIOASYNC, struct.pack("i", 1))
    fcntl.fcntl(one, fcntl.F_SETOWN, os.getpid())
    writer = spawn(lambda: [(time.sleep(0.01), other.send(b"x")) for _ in range(100_000)])
    interrupted = raw(libc.usleep(900_000_000)), raw(libc.pause())
    os.kill(writer, SIGKILL)
    return (interrupted, fcntl.fcntl(one, fcntl.F_GETOWN) == call(72, one.fileno(), fcntl.F_GETOWN) == os.getpid(),
            attempt(fcntl.fcntl, one, fcntl.F_SETOWN, 4_500_000))


@case
def futex_queues():
    wait_bits, wake_bits, requeue, compare_and_requeue = 137, 138, 131, 132
    first, second = ctypes.byref(ctypes.c_int()), ctypes.byref(ctypes.c_int())
    waiters = [threading.Thread(target=call, args=(FUTEX, first, *arguments))
               for arguments in ((wait_bits, 0, None, None, 1), (WAIT, 0, None))]
    for waiter in waiters:
        waiter.start()
        until(lambda: call(FUTEX, first, requeue, 0, 9, second) == 1)
    results = (call(FUTEX, second, compare_and_requeue, 0, 9, first, 5), call(FUTEX, first, WAKE, 9),
               call(FUTEX, second, compare_and_requeue, 0, 9, first, 0), call(FUTEX, first, wake_bits, 9, 0, 0, 2),
               call(FUTEX, first, WAKE, 9))
    for waiter in waiters:
        waiter.join()
    return results


def address_in(memory):
    return ctypes.byref(ctypes.c_char.from_buffer(memory))


@case
def shared_semaphore():
    file = os.memfd_create("semaphore")
    os.ftruncate(file, 8192)
    semaphore = address_in(mmap.mmap(file, 4096, offset=4096))
    libc.sem_init(semaphore, 1, 0)

    def post():
        time.sleep(0.1)
        return libc.sem_post(ctypes.byref(ctypes.c_char.from_buffer(mmap.mmap(file, 8192), 4096)))
    child = spawn(post)
    return libc.sem_wait(semaphore), status_of(child)


@case
def robust_mutex():
    mutex, attributes = address_in(mmap.mmap(-1, 4096)), ctypes.create_string_buffer(8)
    libc.pthread_mutexattr_setpshared(attributes, 1)
    libc.pthread_mutexattr_setrobust(attributes, 1)
    libc.pthread_mutex_init(mutex, attributes)
    results = []
    for end, number in ((lambda: None, SIGKILL), (lambda: None, SIGTERM), (lambda: later(os._exit, 0), 0)):
        holder = sleeper(lambda: (libc.pthread_mutex_lock(mutex), end()))
        later(attempt, os.kill, holder, number)
        results.append((libc.pthread_mutex_lock(mutex), libc.pthread_mutex_consistent(mutex),
                        libc.pthread_mutex_unlock(mutex), status_of(holder)))
    return results


@case
def spinning_threads():
    code = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, mmap.PROT_READ | mmap.PROT_WRITE | mmap.PROT_EXEC)
    # int spin(int* flag) { do { for (int i = 3; i > 0; --i) _mm_pause(); } while (*flag == 0); return *flag; }
    # The second form has no-operations in place of the pause.
    results = []
    for wait in ("f390", "9090"):
        code[:18] = bytes.fromhex(f"b903000000 {wait} ffc9 75fa 8b07 85c0 74ef c3")
        spin = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
        flag = ctypes.c_int()
        later(setattr, flag, "value", 7)
        results.append(spin(ctypes.addressof(flag)))
    return results


@case
def spinning_with_a_counter_and_a_lock():
    code = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, mmap.PROT_READ | mmap.PROT_WRITE | mmap.PROT_EXEC)
    # long spin(long* w) { do { lock; ++w[1]; lock; w[2] |= 1; lock; w[2] &= 0; } while (w[0] == 0); return w[0]; }
    code[:27] = bytes.fromhex("f048834708 01 f048834f10 01 f048836710 00 488b07 4885c0 74e6 c3")
    spin = ctypes.CFUNCTYPE(ctypes.c_long, ctypes.c_void_p)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
    words = (ctypes.c_long * 3)()

    def take_lock_and_end_the_spin():
        while words[2]:
            time.sleep(0.001)
        words[0] = 7

    later(take_lock_and_end_the_spin)
    return spin(ctypes.addressof(words)), words[1] > 0


@case
@in_child
def limits():
    files, old = resource.RLIMIT_NOFILE, ctypes.create_string_buffer(16)
    call(160, files, struct.pack("qq", 100, 200))
    child = sleeper()
    inherited = resource.prlimit(child, files, (50, 60)), resource.prlimit(child, files)
    os.kill(child, SIGKILL)
    resource.setrlimit(resource.RLIMIT_FSIZE, (10, 10))
    file = os.memfd_create("limited")
    return (inherited, call(97, files, old), struct.unpack("qq", old), os.dup2(2, 99), attempt(os.dup2, 2, 100),
            call(160, files, struct.pack("qq", 9, 8)), call(97, 99, old), attempt(resource.prlimit, 4_500_000, files),
            os.write(file, bytes(20)), attempt(os.write, file, b"x"))


@case
@differs([(4096, 4096), (8 << 20, -1), (32768, 32768)])
def initial_limits():
    return [resource.getrlimit(it) for it in (resource.RLIMIT_NOFILE, resource.RLIMIT_STACK, resource.RLIMIT_NPROC)]


@case
@in_child
def thread_settings():
    name, base = ctypes.create_string_buffer(16), ctypes.c_ulong()
    return (call(PRCTL, 15, b"a name that is far too long"), call(PRCTL, 16, name), name.value,
            call(PRCTL, 38, 1, 0, 0, 0), call(PRCTL, 39, 0, 0, 0, 0), call(PRCTL, 8, 1), call(PRCTL, 7), call(PRCTL, 3),
            call(158, 0x1003, ctypes.byref(base)), base.value > 0, call(158, 0x1001, 4096),
            call(158, 0x1004, ctypes.byref(base)), base.value, call(135, 0xffffffff) & 0xff)


@case
def change_of_root():
    open("plain", "w").close()
    return call(161, b"absent"), call(161, b"plain")


@case
def seccomp_filters():
    """Elasticsearch makes these calls, and does not start unless they end as on Linux."""
    allow_all = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0x7fff0000))
    program = struct.pack("HP", 1, ctypes.addressof(allow_all))
    return (call(317, 1, 0x7ffffff0, 0), call(317, 1, 1, 0), call(PRCTL, 22, 9, 0), call(PRCTL, 22, 2, 0),
            call(PRCTL, 38, 1, 0, 0, 0), call(317, 1, 1, program), call(PRCTL, 22, 2, program), call(PRCTL, 21))


run(CASES)
