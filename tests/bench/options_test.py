"""bench/report passes each option to its section. Nothing is measured."""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))

from report_options import parse_options  # noqa: E402
from report_sections import SECTIONS  # noqa: E402

# A command line, and the arguments that some of its sections must get. DIR holds the programs.
LINES = {
    "attack --seconds 1 --rest 2 --attacks slow never-read --source 127.0.0.2": {
        "attack": {"seconds": 1, "rest": 2, "attacks": ["slow", "never-read"], "source": "127.0.0.2"}},
    "cache --data-mb 8 --cache-mb 2 --storage sqlite": {"cache": {"data_mb": 8, "cache_mb": 2, "storage": "sqlite"}},
    "redis --peers DIR --rounds 1 --seconds 2": {"redis": {"rounds": 1, "seconds": 2}},
    "put pause --clients 8 --seconds 0.2 --rounds 1": {"put": {"clients": 8, "seconds": 0.2, "rounds": 1}},
    "failover --rounds 2 --signals KILL --rate 5 --groups 4": {
        "failover": {"rounds": 2, "signals": ["KILL"], "rate": 5, "groups": [4]}},
    "busy --seconds 7 --groups 4": {"busy": {"seconds": 7, "groups": [4]}},
    "idle --rounds 2": {"idle": {"rounds": 2}},
    "leases --keys 50 --lease 6 --every 2 --seconds 4": {
        "leases": {"keys": [50], "lease": 6, "every": 2, "seconds": 4}},
    "locks --go-path /go --rounds 1 --seconds 2 --clients 3 --rivals 4 --keepers 5 --leases 6": {
        "locks": {"go_path": pathlib.Path("/go"), "rounds": 1, "seconds": 2, "clients": 3, "rivals": 4, "keepers": 5,
                  "leases": 6}},
    "overload --rounds 1 --seconds 3": {"overload": {"rounds": 1, "seconds": 3}},
    "partitions --rounds 1 --scenarios chained --groups 2": {
        "partitions": {"rounds": 1, "scenarios": ["chained"], "groups": [2]}},
    "pipelines --clients 2 --rounds 1 --seconds 1": {"pipelines": {"clients": 2, "rounds": 1, "seconds": 1}},
    "operations sequences --keys 10 --rounds 1":
        dict.fromkeys(("operations", "sequences"), {"keys": [10], "rounds": 1}),
    "records --keys 30 --folder /kept": {"records": {"keys": [30], "folder": pathlib.Path("/kept")}},
    "rows": {"rows": {}},
    "ephemeral sequential keys watch transfers streams set memory backup incr --secure --scale 0.5 --seconds 0.1": {
        **dict.fromkeys(("ephemeral", "sequential"), {"secure": True, "seconds": 0.1}),
        **dict.fromkeys(("keys", "watch", "transfers", "streams", "set", "memory", "backup", "incr"),
                        {"secure": True, "scale": 0.5, "seconds": 0.1})},
}


class Options(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.programs = self.tree / "build/release/bin"
        self.programs.mkdir(parents=True)
        for name in "pawld", "pawl", "pawl-load", "store_load":
            (self.programs / name).touch()
        self.enterContext(mock.patch("shutil.which", str))
        self.errors = self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def parse(self, line):
        words = [it.replace("DIR", str(self.tree)) for it in line.split()]
        with mock.patch("sys.argv", ["report", *words, "--bin", str(self.programs)]):
            return parse_options("")

    def test_each_option_reaches_its_section(self):
        for line, expected in LINES.items():
            with self.subTest(line):
                sections = self.parse(line).sections
                self.assertEqual(expected, {name: sections.get(name) for name in expected})
                for name, arguments in sections.items():
                    self.assertLessEqual(set(arguments), set(SECTIONS[name].defaults()))

    def test_old_takes_a_tree_or_its_programs(self):
        for line in "attack --old DIR", "redis --old DIR", "failover --old DIR/build/release/bin":
            self.assertEqual(self.programs, self.parse(line).old)
        options = self.parse("keys incr --old DIR")
        self.assertEqual((None, {"old": self.programs}), (options.old, options.sections["incr"]))

    def test_json(self):
        self.assertEqual(self.tree / "out.json", self.parse("locks --json DIR/out.json").json)

    def test_bad_values_are_refused(self):
        for line in ("attack --attacks nothing", "nothing", "share --rounds 2", "rows --rivals 5",
                     "failover --old DIR/missing", "sequences --keys 0", "locks --json DIR",
                     "locks --json DIR/missing/out.json", "keys --scale 0"):
            with self.subTest(line), self.assertRaises(SystemExit) as refusal:
                self.parse(line)
            self.assertEqual(2, refusal.exception.code)


if __name__ == "__main__":
    unittest.main()
