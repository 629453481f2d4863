"""The benchmarks take every option of release 0.2.0, and pass it to its section. Nothing is measured."""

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
RELEASED = {
    "attack --seconds 1 --rest 2 --only slow,never-read --from 127.0.0.2 --no-redis": {
        "attack": {"seconds": 1, "rest": 2, "attacks": ["slow", "never-read"], "source": "127.0.0.2"}},
    "cache --data-mb 8 --cache-mb 2 --storage sqlite": {"cache": {"data_mb": 8, "cache_mb": 2, "storage": "sqlite"}},
    "compare --peers DIR --rounds 1 --seconds 2": {"redis": {"rounds": 1, "seconds": 2}},
    "etcd put pause --clients 8 --seconds 0.2 --turns 1": {"put": {"clients": 8, "seconds": 0.2, "rounds": 1}},
    "failover --rounds 2 --signals KILL --rate 5 --groups 4": {
        "failover": {"rounds": 2, "signals": ["KILL"], "rate": 5, "groups": [4]}},
    "failover --busy 7 --groups 4": {"busy": {"seconds": 7, "groups": [4]}},
    "groups --only idle --rounds 2": {"idle": {"rounds": 2}},
    "leases --leases 50 --lease 6 --every 2 --seconds 4": {
        "leases": {"keys": [50], "lease": 6, "every": 2, "seconds": 4}},
    "locks --go-path /go --rounds 1 --seconds 2 --clients 3 --rivals 4 --keepers 5 --leases 6": {
        "locks": {"go_path": pathlib.Path("/go"), "rounds": 1, "seconds": 2, "clients": 3, "rivals": 4, "keepers": 5,
                  "leases": 6}},
    "overload --rounds 1 --seconds 3": {"overload": {"rounds": 1, "seconds": 3}},
    "partitions --rounds 1 --stories chained --groups 2": {
        "partitions": {"rounds": 1, "scenarios": ["chained"], "groups": [2]}},
    "pipelines --clients 2 --rounds 1 --seconds 1": {"pipelines": {"clients": 2, "rounds": 1, "seconds": 1}},
    "restart --operations 10 --names 20 --kills 1": {"operations": {"keys": [10], "rounds": 1},
                                                     "sequences": {"keys": [20], "rounds": 1}},
    "restart --remembered": {"records": {"keys": [10_000_000]}},
    "restart --remembered 30 --folder /kept": {"records": {"keys": [30], "folder": pathlib.Path("/kept")}},
    "restart --rows": {"rows": {}},
    "store --secure --scale 0.5 --seconds 0.1": {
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
        with mock.patch("sys.argv", ["report", "--alias", *words, "--bin", str(self.programs)]):
            return parse_options("")

    def test_each_option_reaches_its_section(self):
        for line, expected in RELEASED.items():
            with self.subTest(line):
                sections = self.parse(line).sections
                self.assertEqual(expected, {name: sections.get(name) for name in expected})
                for name, arguments in sections.items():
                    self.assertLessEqual(set(arguments), set(SECTIONS[name].defaults()))

    def test_an_option_that_selects_a_section_runs_no_other(self):
        for line, name in ("groups --only share", "share"), ("failover --busy 1", "busy"), ("restart --rows", "rows"):
            self.assertEqual([name], list(self.parse(line).sections))

    def test_old_takes_a_tree_or_its_programs(self):
        for line in "attack --old DIR", "compare --old DIR", "failover --old DIR/build/release/bin":
            self.assertEqual(self.programs, self.parse(line).old)
        options = self.parse("store --old DIR")
        self.assertEqual((None, {"old": self.programs}), (options.old, options.sections["incr"]))

    def test_json(self):
        for alias in "compare", "locks":
            self.assertEqual(self.tree / "out.json", self.parse(f"{alias} --json DIR/out.json").json)

    def test_an_option_without_effect_says_so(self):
        (self.tree / "etcd.sh").touch()
        for line, note in (("attack --no-redis", "bench/compare measures"), ("compare --peers DIR", "section put"),
                           ("groups --only share --rounds 2", "--rounds has no effect"),
                           ("restart --rows --names 5", "--names has no effect")):
            self.parse(line)
            self.assertIn(note, self.errors.getvalue())

    def test_bad_values_are_refused(self):
        for line in ("attack --only nothing", "groups --only nothing", "failover --old DIR/missing",
                     "restart --names 0", "locks --json DIR", "locks --json DIR/missing/out.json", "store --scale 0"):
            with self.subTest(line), self.assertRaises(SystemExit) as refusal:
                self.parse(line)
            self.assertEqual(2, refusal.exception.code)


if __name__ == "__main__":
    unittest.main()
