"""A binary-safe Redis client. A bulk string is bytes; a status or error is a str that keeps its + or -."""

import socket


def encode(command):
    words = command.split() if isinstance(command, str) else command
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


class Client:
    def __init__(self, address):
        self.socket = socket.create_connection(address, timeout=60)
        self.reader = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.reader.close()
        self.socket.close()

    def send(self, commands):
        self.socket.sendall(b"".join(map(encode, commands)))

    def pipeline(self, *commands):
        """Each command is a list of words, or a string of words without spaces."""
        self.send(commands)
        return [self.read() for _ in commands]

    def ask(self, *words):
        return self.pipeline(words)[0]

    def read(self):
        line = self.reader.readline().decode(errors="replace").removesuffix("\r\n")
        if not line:
            raise ConnectionError("the server closed the connection")
        kind, rest = line[0], line[1:]
        if kind in "+-_":
            return line
        if kind == ":":
            return int(rest)
        if rest == "-1":
            return None
        if kind == "$":
            return self.reader.read(int(rest) + 2)[:-2]
        if kind == "%":
            return {self.read(): self.read() for _ in range(int(rest))}
        return [self.read() for _ in range(int(rest))]
