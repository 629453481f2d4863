"""Runs three `peer` programs of fault_probes.py on the real kernel, gives n1 one fault, and prints their logs.

Usage: unshare --map-root-user --net --mount python3 faults_on_linux.py FAULT
Each host is a network namespace inside that one, with a link to each other host.
"""

import contextlib
import ctypes
import itertools
import os
import pathlib
import subprocess
import sys
import time

ADDRESSES = {f"n{number}": f"10.0.0.{number}" for number in (1, 2, 3)}
LINK = ("n1", "n2"), ("n2", "n1")
FAULT_SECONDS = 6
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_FOR_ALL = 17, 0x4206, 0x4207, 0x40000000


def run(command):
    return subprocess.run(command.split(), check=True, stdout=subprocess.PIPE, text=True).stdout


def make_hosts():
    run("mount -t tmpfs tmpfs /run")
    pathlib.Path("/run/hosts").write_text("".join(f"{address} {host}\n" for host, address in ADDRESSES.items()))
    run("mount --bind /run/hosts /etc/hosts")
    for host, address in ADDRESSES.items():
        run(f"ip netns add {host}")
        run(f"ip -n {host} link set lo up")
        run(f"ip -n {host} address add {address} dev lo")
    for one, other in itertools.combinations(ADDRESSES, 2):
        run(f"ip link add {other} netns {one} type veth peer name {one} netns {other}")
    for host, other in itertools.permutations(ADDRESSES, 2):
        run(f"ip -n {host} link set {other} up")
        run(f"ip -n {host} route add {ADDRESSES[other]} dev {other} src {ADDRESSES[host]}")


@contextlib.contextmanager
def cut_link(_):
    """A frame for an unknown hardware address vanishes without an error."""
    for host, other in LINK:
        run(f"ip -n {host} neighbour replace {ADDRESSES[other]} dev {other} lladdr 02:00:00:00:00:01")
    yield
    for host, other in LINK:
        run(f"ip -n {host} neighbour delete {ADDRESSES[other]} dev {other}")


@contextlib.contextmanager
def slow_link(_):
    for host, other in LINK:
        run(f"tc -n {host} qdisc add dev {other} root tbf rate 2kbps burst 1600 limit 100000")
    yield
    for host, other in LINK:
        run(f"tc -n {host} qdisc delete dev {other} root")


@contextlib.contextmanager
def hold_messages(_):
    """Holds what n1 sends on one of its connections to n2."""
    own_address = run(f"ip netns exec n1 ss -Htn state established dst {ADDRESSES['n2']}:7000").split()[2]
    rule = f"ipproto tcp sport {own_address.split(':')[1]} to {ADDRESSES['n2']} blackhole"
    run(f"ip -n n1 rule add {rule}")
    yield
    run(f"ip -n n1 rule delete {rule}")


@contextlib.contextmanager
def stop_thread(process):
    """The thread stops in its sleep, where it does not hold Python's lock."""
    thread = max(set(map(int, os.listdir(f"/proc/{process.pid}/task"))) - {process.pid})
    ptrace = ctypes.CDLL(None).ptrace
    while True:
        assert ptrace(PTRACE_SEIZE, thread, None, None) == ptrace(PTRACE_INTERRUPT, thread, None, None) == 0
        os.waitpid(thread, WAIT_FOR_ALL)
        if pathlib.Path(f"/proc/{thread}/syscall").read_text().split()[0] in ("230", "270"):
            break
        ptrace(PTRACE_DETACH, thread, None, None)
    yield
    ptrace(PTRACE_DETACH, thread, None, None)


def main():
    make_hosts()
    probe = pathlib.Path(__file__).with_name("fault_probes.py")
    # A busy machine delays a program by some tenths of a second, which must not count.
    peers = {host: subprocess.Popen(["ip", "netns", "exec", host, sys.executable, probe, "peer"], text=True,
                                    env=os.environ | {"HOST": host, "PROBE_DELAY": "2"}, stdout=subprocess.PIPE)
             for host in ADDRESSES}
    try:
        for peer in peers.values():
            assert peer.stdout.readline() == "is connected\n"
        time.sleep(1)
        with globals()[sys.argv[1].lower()](peers["n1"]):
            time.sleep(FAULT_SECONDS)
        # TCP has doubled its pauses during the fault.
        time.sleep(FAULT_SECONDS + 2)
        assert all(peer.poll() is None for peer in peers.values())
    finally:
        for peer in peers.values():
            peer.kill()
    for host, peer in peers.items():
        print(*(f"{host} {line}" for line in peer.stdout), sep="", end="")


if __name__ == "__main__":
    main()
