"""A stored draw of `ci/mutants score` names the same mutants after the source has changed."""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "ci"))

from mutation import score  # noqa: E402
from mutation.patches import Failure  # noqa: E402

FIRST = "void grant_the_lock() {\n  if (a && b) tell_the_next_waiter_that_it_holds_the_lock();\n}\n"
SECOND = "int count_keys() {\n  if (a && b) return size_of_index + deleted;\n  total += 1;\n}\n"


class StoredDraw(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source = self.root / "core/node/a.cc"
        self.source.parent.mkdir(parents=True)
        self.source.write_text(FIRST + SECOND)
        self.file = self.root / "draw.jsonl"
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.records = [score.record_of(it) for it in score.draw_mutants(self.root, 1, 100)]

    def stored(self):
        score.write_draw(self.file, self.records)
        return score.read_draw(self.file)

    def test_follows_code_that_moves_and_leaves_out_what_is_gone(self):
        before = {it.site.line: it.number for it in score.find_mutants(self.root, self.stored())}
        self.source.write_text("// New.\n" + SECOND.replace("  total += 1;\n", "") + FIRST)
        after = {it.site.line: it.number for it in score.find_mutants(self.root, self.stored())}
        self.assertEqual(after, {3: before[5], 6: before[2]})

    def test_gives_the_score_with_and_without_equivalent_mutants(self):
        for record, result in zip(self.records, (score.FOUND, score.SURVIVED, score.SURVIVED), strict=True):
            record.result = result
        self.records[1].kind = "equivalent"
        with self.assertRaisesRegex(Failure, "no reason"):
            self.stored()
        self.records[1].reason = "b implies a"
        score.print_score(self.stored())
        self.assertIn("1 of 3 found, or of 2 without equivalent ones", self.output.getvalue())
        self.assertIn("survived, no kind: 3 core/node/a.cc", self.output.getvalue())

    def test_refuses_a_damaged_file(self):
        for text in ("", "{", "[]", '{"number": 1}'):
            self.file.write_text(text)
            with self.subTest(text), self.assertRaisesRegex(Failure, "draw.jsonl"):
                score.read_draw(self.file)

    def test_reads_the_published_draw(self):
        self.assertEqual(len(score.read_draw(ROOT / "tests/mutants/random/published.jsonl")), 100)


if __name__ == "__main__":
    unittest.main()
