"""What the servers in Python and the driver share: the name of the bug, requests as lines, and a durable value."""

import json
import os
import socket
import sys
import threading

BUG = (sys.argv[1:] + [""])[0]
LINKS = threading.local()


class Cell:
    """A JSON value in one sector. After a disk error nobody knows what the sector holds, so the server ends."""

    def __init__(self, name, initial):
        self.file = os.open(name, os.O_RDWR | os.O_CREAT)
        self.value = json.loads(os.read(self.file, 512) or json.dumps(initial))
        self.set(self.value)
        sync(os.open(".", os.O_RDONLY))

    def set(self, value, is_synced=True):
        os.pwrite(self.file, json.dumps(value).ljust(512).encode(), 0)
        if is_synced:
            sync(self.file)
        self.value = value


def sync(descriptor):
    try:
        os.fsync(descriptor)
    except OSError as error:
        print(error, flush=True)
        os._exit(1)


def ask(host, *words, timeout=0.5):
    """Raises OSError or ValueError if there is no answer."""
    link = vars(LINKS).pop(host, None) or socket.create_connection((host, 7000), timeout)
    link.settimeout(timeout)
    link.sendall(" ".join(map(str, words)).encode() + b"\n")
    reply = json.loads(link.recv(999))
    # After a failure the connection is dropped, or the next request could get this one's answer.
    vars(LINKS)[host] = link
    return reply


def serve(answer):
    """Each connection has a thread. `answer` gets the words of a request."""
    lock = threading.Lock()

    def converse(link):
        with link:
            try:
                for line in link.makefile():
                    verb, *numbers = line.split()
                    with lock:
                        reply = answer(verb, *map(int, numbers))
                    link.sendall(json.dumps(reply).encode() + b"\n")
            except (OSError, ValueError) as error:
                print("request failed:", error, flush=True)
    listener = socket.create_server(("", 7000))
    while True:
        threading.Thread(target=converse, args=listener.accept()[:1]).start()
