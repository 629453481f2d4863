"""A small register server and its client. Usage: tcp_programs.py serve [no-sync] | drive [edn] | stream"""

import hashlib
import itertools
import json
import os
import socket
import sys
import threading
import time

VARIANT = (sys.argv[2:] + [""])[0]
LOCK = threading.Lock()


def answer(connection):
    try:
        for line in connection.makefile():
            if line.startswith("hash"):
                connection.sendall(hashlib.sha1(line.encode()).hexdigest().encode() + b"\n")
                continue
            with LOCK:
                if line != "read\n":
                    os.pwrite(STATE, line.strip().encode().ljust(16), 0)
                    if VARIANT != "no-sync":
                        os.fsync(STATE)
                value = os.pread(STATE, 16, 0).strip() or b"null"
            connection.sendall(value + b"\n")
    except OSError:
        return


def note(kind, function, value):
    line = json.dumps({"process": 0, "type": kind, "f": function, "value": value})
    if VARIANT == "edn":
        line = f"{{:time 5, :type :{kind}, :f :{function}, :value {'nil' if value is None else value}}}"
    os.write(HISTORY, line.encode() + b"\n")


def drive():
    for number in itertools.count(int(os.environ["INDEX"]) * 1000):
        function, value = ("read", None) if number % 3 else ("write", number)
        note("invoke", function, value)
        try:
            with socket.create_connection(("db", 80), timeout=0.3) as server:
                server.sendall(f"{value or function}\n".encode())
                note("ok", function, json.loads(server.makefile().readline()))
        except (OSError, ValueError):
            note("info", function, value)
        time.sleep(0.05)


def stream():
    """One connection must carry every byte, whatever the network does."""
    server = socket.create_connection(("db", 80))
    replies = server.makefile()
    for _ in range(12):
        line = f"hash {os.urandom(150_000).hex()}\n".encode()
        server.sendall(line)
        assert replies.readline().strip() == hashlib.sha1(line).hexdigest()
        time.sleep(0.1)
    print("all bytes arrived")


if sys.argv[1] == "serve":
    STATE = os.open("state", os.O_RDWR | os.O_CREAT)
    # What a killed server wrote may not be durable yet.
    os.sync()
    listener = socket.create_server(("", 80))
    print("serving", os.pread(STATE, 16, 0).strip(), *sys.argv[2:], flush=True)
    while True:
        threading.Thread(target=answer, args=listener.accept()[:1]).start()
HISTORY = os.open(os.environ["PAWL_HISTORY"], os.O_WRONLY | os.O_APPEND | os.O_CREAT)
drive() if sys.argv[1] == "drive" else stream()
