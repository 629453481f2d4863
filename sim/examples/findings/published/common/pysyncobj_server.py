"""A replicated set on PySyncObj 0.3.11. $HOST names this member, and $PEERS all of them.

POST /add adds the body, and GET /set reads the set through the log.
The server repairs each of the library's bugs below, except the one whose issue BUG names.
"""

import json
import os
import socketserver
import threading
from typing import Any

import pysyncobj  # type: ignore[import]
from pysyncobj import batteries, journal, transport

BUG = 0


def sync_each_write_of_the_journal() -> None:
    """Issue 84: an entry must be on the disk before it is acknowledged."""
    write = journal.ResizableFile.write

    def write_and_sync(file: Any, offset: int, data: bytes) -> None:
        write(file, offset, data)
        file.flush()

    journal.ResizableFile.write = write_and_sync


def keep_term_and_vote(node: Any) -> None:
    """Issue 201: the term and the vote must be on the disk before any message depends on them."""
    send = transport.TCPTransport.send
    file = os.open("vote", os.O_RDWR | os.O_CREAT | os.O_SYNC)
    stored = json.loads(os.read(file, 100) or b"[0, null]")
    node._SyncObj__raftCurrentTerm, node._SyncObj__votedForNodeId = stored

    def store_and_send(*arguments: object) -> object:
        if (current := [node.raftCurrentTerm, node._SyncObj__votedForNodeId]) != stored:
            os.pwrite(file, json.dumps(current).ljust(100).encode(), 0)
            stored[:] = current
        return send(*arguments)

    transport.TCPTransport.send = store_and_send


class Handler(socketserver.StreamRequestHandler):
    """Python's own HTTP server would double the time of each start."""

    def handle(self) -> None:
        is_add = self.rfile.readline().startswith(b"POST /add ")
        length = 0
        while line := self.rfile.readline().strip().lower():
            if line.startswith(b"content-length:"):
                length = int(line.partition(b":")[2])
        if len(element := self.rfile.read(length)) < length or (is_add and not element):
            return
        try:
            # No element is empty, so a read changes nothing.
            (elements.add if is_add else elements.discard)(element.decode(), sync=True, timeout=1.5)
            status, body = "200 OK", "" if is_add else json.dumps(list(elements.rawData()))
        except pysyncobj.SyncObjException as error:
            status, body = "503 Unavailable", f"error {error.errorCode}"
        self.wfile.write(f"HTTP/1.0 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


if BUG != 84:
    sync_each_write_of_the_journal()
# The library doubles its journal only once for an entry, so the file must be larger than any element.
journal.ResizableFile.__init__.__defaults__ = (1 << 14, 2.0, None)
elements = batteries.ReplSet()
config = pysyncobj.SyncObjConf(journalFile="journal", autoTick=False, logCompactionMinTime=3600)
node = pysyncobj.SyncObj(f"{os.environ['HOST']}:7000", [f"{peer}:7000" for peer in os.environ["PEERS"].split(",")],
                         config, [elements])
if BUG != 201:
    keep_term_and_vote(node)
socketserver.ThreadingTCPServer.allow_reuse_address = socketserver.ThreadingTCPServer.daemon_threads = True
threading.Thread(target=socketserver.ThreadingTCPServer(("", 8000), Handler).serve_forever, daemon=True).start()
while True:
    node.doTick(config.autoTickPeriod)
