"""An echo node that keeps files, and checks them when it starts. Usage: file_node.py HABIT"""

import ctypes
import json
import mmap
import os
import random
import sys
import zlib

HABIT = sys.argv[1]
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p


def sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, data, synced=True):
    with open(path, "ab") as file:
        file.write(data)
    if synced:
        sync(path)


def change_somehow(path):
    """One of the ways in which a program can change a file."""
    data, offset = random.randbytes(random.randrange(1, 6000)), random.randrange(9000)
    file = os.open(path, os.O_RDWR | os.O_CREAT | random.choice([0, 0, 0, os.O_APPEND, os.O_TRUNC]))

    def through_memory(protection):
        os.posix_fallocate(file, 0, len(data))
        address = ctypes.c_void_p(libc.mmap(None, len(data), protection, mmap.MAP_SHARED, file, 0))
        assert protection & mmap.PROT_WRITE or libc.mprotect(address, len(data), protection | mmap.PROT_WRITE) == 0
        ctypes.memmove(address, data, len(data))
        libc.munmap(address, len(data))

    random.choice([
        lambda: os.write(file, data), lambda: os.pwrite(file, data, offset), lambda: os.ftruncate(file, offset),
        lambda: os.lseek(file, offset, os.SEEK_SET) + os.writev(file, [data, data]), lambda: os.truncate(path, offset),
        lambda: os.pwritev(file, [data], offset), lambda: os.posix_fallocate(file, offset, len(data)),
        lambda: libc.fallocate(file, 3, offset, len(data)),
        lambda: through_memory(random.choice([mmap.PROT_READ, mmap.PROT_READ | mmap.PROT_WRITE])),
    ])()
    os.close(file)


def keep_file(number):
    """Makes a file durable, or only believes so, and then records its checksum."""
    path = f"files/{number}"
    if HABIT == "any-change":
        for _ in range(5):
            change_somehow(path)
            if random.random() < 0.4:
                sync(path)
        sync(path)
    elif HABIT == "new-directory":
        os.mkdir(path)
        path += "/file"
        write(path, b"data")
        sync(os.path.dirname(path))
    elif HABIT == "move":
        write(f"{number}.new", b"data")
        os.rename(f"{number}.new", path)
    else:
        write(path, b"data")
    if HABIT not in ("new-directory", "no-directory-sync"):
        sync("." if HABIT == "wrong-directory" else "files")
    write("manifest", f"\n{path} {zlib.crc32(read(path))}.".encode())


def check_files():
    for record in read("manifest").replace(b"\0", b"\n").decode().split("\n"):
        if record.startswith("files/") and record.endswith("."):
            path, checksum = record[:-1].split()
            assert os.path.exists(path), "a file is lost"
            assert zlib.crc32(read(path)) == int(checksum), "a file has changed"


os.makedirs("files", exist_ok=True)
write("manifest", b"")
sync(".")
check_files()
if HABIT == "trust-size":
    write("log", b"")
    sync(".")
    assert b"\0" not in read("log"), "the log holds zeros"
if HABIT == "count-starts":
    write("starts", b"x", synced=False)
    sync(".")
    print("starts:", read("starts").count(b"x"), file=sys.stderr, flush=True)
if HABIT == "large-file":
    large = os.open("large", os.O_RDWR | os.O_CREAT)
    assert os.pread(large, 4, 5 << 30) in (b"", bytes(4), b"data") and (
        not read("manifest") or os.pread(large, 4, 5 << 30) == b"data")
    os.posix_fallocate(large, 0, 6 << 30)
    os.pwrite(large, b"data", 5 << 30)
    os.sync()

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if HABIT == "trust-size":
        write("log", b"x" * 700, synced=False)
    elif HABIT != "count-starts":
        keep_file(random.getrandbits(48))
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
