"""Writes fixtures/formatN-*.tar.xz with a release's binaries. Usage: make_fixtures.py BIN_DIR N

docs/upgrade.md lists the releases of formats 1, 7 and 10. For the key/value store: make_store_fixtures.py.
"""

import pathlib
import sys
import tempfile

import archive
import support
from support import ask, uuid7

SEQUENCES = {
    "plain": "", "step": "INITIAL 1000 INCREMENT 5", "down": "INCREMENT -3 MIN -100", "ring": "MAX 3 CYCLE",
    "ring2": "INITIAL 7 MIN 2 MAX 9 CYCLE", "full": "MAX 2", "huge": "INITIAL 9223372036854775800",
    "shop": "", "shop/a": "", "{shop}b": "", "gone": "",
}


def writes(label):
    """Includes refusals, a repeated key, a reused key and, in format 1, one key on several names of a partition."""
    commands = [f"SEQ.CREATE {name} {options} KEY create-{label}-{name}" for name, options in SEQUENCES.items()]
    commands += [f"SEQ.NEXT {name} KEY {key}" for name in SEQUENCES for key in (label, uuid7())]
    return commands + [f"SEQ.NEXT plain KEY {label}", f"SEQ.RESERVE plain 7 KEY {label}",
                       f"SEQ.DELETE gone KEY delete-{label}", f"SEQ.NEXT gone KEY missing-{label}",
                       f"SEQ.RESERVE step 10 CREATE KEY range-{label}"]


def fill(cluster, data_format, ending):
    """Returns the commands to repeat later, and the nodes to restart."""
    early, late = writes("early"), writes("late")
    cluster.start()
    # Enough entries for the log to be compacted. The restart moves them into table files.
    for command in early + ["INCR plain"] * (400 if data_format == 1 else 1):
        ask(cluster.nodes[0], command)
    if data_format > 1 and len(cluster.nodes) == 1:
        support.cause_checkpoint(cluster.nodes[0])
    cluster.stop()
    cluster.start()
    leader = cluster.leader(30)
    followers = [node for node in cluster.nodes if node is not leader]
    if ending == "unequal":
        followers[0].kill()
    for command in late:
        ask(leader, command)
    if data_format > 1:
        token = ask(leader, "LOCK.ACQUIRE job 86400000 KEY lock")
        late += ["LOCK.ACQUIRE job 1000 KEY second", f"LOCK.RELEASE job {token} KEY release"]
    if ending != "unequal":
        cluster.stop() if ending == "stopped" else cluster.kill()
        return early + late, cluster.nodes
    # These reach only the leader's log. It wins the next election, because the other node is behind.
    tail = writes("tail")
    followers[1].kill()
    with support.probe.Connection(leader.resp, 30) as connection:
        commands = tail + early + ["INCR plain", f"SEQ.NEXT plain KEY {uuid7(ahead_s=3600)}"]
        connection.socket.sendall("".join(command + "\r\n" for command in commands).encode())
        connection.reader.readline()
    leader.kill()
    return early + late + tail, [leader, followers[0]]


def make(data_format, size, ending):
    with tempfile.TemporaryDirectory() as directory:
        cluster = support.new_cluster(pathlib.Path(directory), size)
        try:
            commands, restarted = fill(cluster, data_format, ending)
            files = archive.read_files(cluster.folder)
            for node in restarted:
                node.start()
            reads = [f"SEQ.GET {name}" for name in SEQUENCES]
            following = [f"SEQ.NEXT {name} KEY new-{name}-{n}" for name in SEQUENCES for n in range(9)]
            replies = [[command, ask(restarted[0], command)] for command in reads + commands + reads + following]
            archive.pack(f"format{data_format}-{size}-{ending}", files, replies)
        finally:
            cluster.kill()


def main():
    data_format = int(sys.argv[2])
    cases = [(1, "stopped"), (3, "killed")]
    if data_format == 1:
        cases += [(1, "killed"), (3, "stopped"), (3, "unequal")]
    for size, ending in cases:
        make(data_format, size, ending)


if __name__ == "__main__":
    main()
