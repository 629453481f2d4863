"""An application that types into `redis-cli -c` until its standard input ends; tests/campaigns/redis_clients.py reads what it says.

python3 redis_cli.py redis-cli cluster SEQUENCE HOST:PORT,...

redis-cli knows one node at a time. Where that is gone, the application starts it anew with the next one, as a person would.
"""

import itertools
import re
import subprocess
import sys
import threading
import time

_, _, _, sequence, addresses = sys.argv
nodes = itertools.cycle(address.split(":") for address in addresses.split(","))
ASKS = {"incr": [f"INCR {sequence}"], "multi": ["MULTI", f"INCR {sequence}", f"INCR {sequence}", "EXEC"]}
cli = None


def answer_to(command):
    """The numbers of the answer."""
    print(command, file=cli.stdin, flush=True)
    while (line := cli.stdout.readline().strip()).startswith("-> Redirected"):
        pass
    if not re.fullmatch(r'"OK"|"QUEUED"|\d+(,\d+)*', line):
        raise ConnectionError(line.removeprefix("ERROR,") if line.startswith("ERROR,") else line.rsplit(": ", 1)[-1] or "it ended")
    return re.findall(r"\d+", line)


def attempt(what):
    global cli
    began = time.time() * 1000
    if cli is None:
        host, port = next(nodes)
        cli = subprocess.Popen(["redis-cli", "-c", "--csv", "-h", host, "-p", port], text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        said = " ".join([answer_to(command) for command in ASKS[what]][-1])
    except OSError as error:
        said = f"! {error}"
        cli.kill()
        cli.wait()
        cli = None
    print(what, began, time.time() * 1000, said, flush=True)


ended = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
# It follows MOVED with the one command that got it, so its MULTI needs a node that is right already.
attempt("incr")
attempt("multi")
while not ended.wait(0.002):
    attempt("incr")
