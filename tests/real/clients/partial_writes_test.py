"""A small write to a large value costs the history its own size, and every earlier value can still be read."""

import unittest

from export_import_test import Transfer, keys_in

VALUE = bytes(range(256)) * 4096
WRITES = 300
SCRIPT = "for i = 1, #ARGV, 3 do if ARGV[i] == 'APPEND' then redis.call('APPEND', KEYS[1], ARGV[i + 2]) " \
         "else redis.call('SETRANGE', KEYS[1], ARGV[i + 1], ARGV[i + 2]) end end return 1"
OFFSETS = {
    "the same bytes": lambda number, size: 7,
    "all over": lambda number, size: number * 3001,
    "across the end": lambda number, size: size - 1,
    "after a gap": lambda number, size: size + 5,
    "append": lambda number, size: None,
    "both": lambda number, size: None if number % 2 else size - 4,
}


class PartialWrites(Transfer):
    flags = []

    def send(self, way, key, writes):
        commands = [("APPEND", key, part) if at is None else ("SETRANGE", key, at, part) for at, part in writes]
        if way == "script":
            words = [word for at, part in writes for word in ("APPEND" if at is None else "SETRANGE", at or 0, part)]
            self.assertEqual(self.redis.ask("EVAL", SCRIPT, 1, key, *words), 1)
            return
        answers = self.redis.pipeline(*commands) if way == "plain" else self.redis.pipeline(
            ("MULTI",), *commands, ("EXEC",))[-1]
        self.assertEqual([type(answer) for answer in answers], [int] * len(writes), answers)

    def test_old_values_survive_in_memory_on_disk_and_in_a_backup(self):
        self.redis.ask("SET", "other", "first")
        expected = [("other", self.now(), b"first")]
        self.redis.ask("SET", "other", "second")
        for way in "plain", "transaction", "script":
            for name, offset in OFFSETS.items():
                key, value = f"{way}/{name}", bytearray(VALUE)
                self.redis.ask("SET", key, VALUE)
                for first in range(0, WRITES, 100):
                    expected.append((key, self.now(), bytes(value)))
                    writes = []
                    for number in range(first, first + 100):
                        at, part = offset(number, len(value)), b"%03d" % number
                        writes.append((at, part))
                        start = len(value) if at is None else at
                        value.extend(bytes(max(start - len(value), 0)))
                        value[start:start + len(part)] = part
                    self.send(way, key, writes)
                self.assertTrue(self.redis.ask("GET", key) == value, key)
        backup = self.backup()
        for source in "memory", "disk", "backup":
            if source == "disk":
                self.node.kill()
                self.node.start()
            for key, time, value in expected:
                with self.subTest(source=source, key=key, time=time):
                    options = ["--from", backup] if source == "backup" else []
                    exported = keys_in(self.cli(["export", key, "--as-of", str(time), *options]))
                    self.assertTrue(exported == {key.encode(): value})


if __name__ == "__main__":
    unittest.main(defaultTest="PartialWrites")
