"""Fixture archives. The blank sectors that end a journal segment are left out: their checksums do not compress."""

import functools
import io
import json
import pathlib
import struct
import tarfile

FIXTURES = pathlib.Path(__file__).resolve().parent / "fixtures"
SECTOR_BYTES = 512
SEGMENT_SECTORS = 16384


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


@functools.cache
def blank_segment(number):
    zeros = bytes(SECTOR_BYTES - 4)
    checksums = [crc32c(struct.pack("<QQ", number, 0) + zeros)]
    # A CRC is linear, so each bit of the sector number flips a fixed set of its bits.
    while len(checksums) < SEGMENT_SECTORS:
        flipped = checksums[0] ^ crc32c(struct.pack("<QQ", number, len(checksums)) + zeros)
        checksums += [checksum ^ flipped for checksum in checksums]
    return b"".join(zeros + struct.pack("<I", checksum) for checksum in checksums)


def read_files(directory):
    """The data directories' files by relative name, without the disk reserve and RocksDB's text log."""
    files = {}
    for path in sorted(directory.glob("node-*/**/*")):
        if path.is_dir() or path.name == "reserve" or path.name.startswith("LOG"):
            continue
        data = path.read_bytes()
        end = len(data)
        if path.suffix == ".segment":
            blank = blank_segment(int(path.stem))
            while end and data[end - SECTOR_BYTES:end] == blank[end - SECTOR_BYTES:end]:
                end -= SECTOR_BYTES
        files[str(path.relative_to(directory))] = data[:end]
    return files


def pack(name, files, replies):
    with tarfile.open(FIXTURES / f"{name}.tar.xz", "w:xz") as tar:
        for path, data in {**files, "replies.json": json.dumps(replies).encode()}.items():
            member = tarfile.TarInfo(path)
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))


def unpack(name, directory):
    """Returns [command, reply] pairs: what the release itself answered after a restart on these files."""
    with tarfile.open(FIXTURES / f"{name}.tar.xz") as tar:
        # With its marks, a directory would be refused as a copy.
        for member in filter(lambda it: not it.name.endswith("/marks"), tar):
            path, data = directory / member.name, tar.extractfile(member).read()
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data + blank_segment(int(path.stem))[len(data):] if path.suffix == ".segment" else data)
    return json.loads((directory / "replies.json").read_text())
