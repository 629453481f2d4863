#!/usr/bin/env python3
"""The history page in headless Chromium, wide and narrow: every operation is drawn, words can be read, the page says why, a click
tells more, and nothing is asked from outside. Usage: page_test.py PAWL_CHECK_BINARY [--keep FOLDER]
page_probe.js, added to a copy of the page, drives it. --keep leaves pictures of all pages, light and dark, to be looked at."""

import json
import os
import re
import subprocess
import sys
import tempfile

SIZES = ("1280,800", "500,900")
PROBE = open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "page_probe.js"), encoding="utf-8").read()


def chromium(page, *options, size, dark=False):
    with tempfile.TemporaryDirectory() as profile:
        command = ["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--hide-scrollbars",
                   "--disable-background-networking", "--disable-component-update", "--disable-sync", "--user-data-dir=" + profile,
                   "--window-size=" + size, "--virtual-time-budget=8000", *options, "file://" + page]
        if dark:
            command.insert(-1, "--blink-settings=preferredColorScheme=0")
        return subprocess.run(command, capture_output=True, text=True, timeout=120, check=True).stdout


def line(process, kind, f, value):
    return f"{{:process {process}, :type {kind}, :f {f}, :value {value}}}\n"


def called(process, f, asked, answered):
    return line(process, ":invoke", f, asked) + line(process, ":ok", f, answered)


def register():
    """Three clients, some of them at the same time."""
    lines = called(0, ":write", 1, 1) + line(1, ":invoke", ":write", 2) + line(2, ":invoke", ":read", "nil")
    lines += line(1, ":ok", ":write", 2) + line(2, ":ok", ":read", 1) + line(0, ":invoke", ":cas", "[2 3]") + line(1, ":invoke", ":read", "nil")
    return lines + line(0, ":ok", ":cas", "[2 3]") + line(1, ":ok", ":read", 2) + called(2, ":read", "nil", 3)


def sequencer(operations, is_bad):
    """next() of four processes in turn; the bad one hands out a number twice, half way."""
    return "".join(called(n % 4, ":next", "nil", n if is_bad and n >= operations // 2 else n + 1) for n in range(operations))


def lost_in_lanes():
    """Workers whose operations are lost again and again, and who go on as other processes in the same lane; two with names."""
    lines = ""
    for turn in range(6):
        for worker in range(3):
            process = worker + 3 * turn if worker < 2 else f'"client-{turn}"'
            value = turn * 3 + worker + 1
            lines += called(process, ":write", value, value) if turn % 2 else line(process, ":invoke", ":write", value) + line(process, ":info", ":write", "nil")
    return lines + called(99, ":read", "nil", 12345)


def far_apart():
    """A stale read of a long value, many operations after its write."""
    value = '"' + "long" * 14 + '-first"'
    writes = "".join(called(n % 3, ":write", n, n) for n in range(40))
    return called(0, ":write", value, value) + writes + called(1, ":read", "nil", value)


def keys():
    """Two keys, of which the second is read wrong by the only one who uses it."""
    return called(0, ":put", "[:a 1]", "[:a 1]") + called(1, ":get", "[:a nil]", "[:a 1]") + called(2, ":get", "[:b nil]", "[:b 7]")


def transactions():
    """Two transactions that each miss what the other wrote, and one that has no part in it."""
    lines = line(0, ":invoke", ":txn", "[[:append :x 1] [:r :y nil]]") + line(1, ":invoke", ":txn", "[[:append :y 1] [:r :x nil]]")
    lines += line(0, ":ok", ":txn", "[[:append :x 1] [:r :y []]]") + line(1, ":ok", ":txn", "[[:append :y 1] [:r :x []]]")
    return lines + called(2, ":txn", "[[:r :x nil] [:r :y nil]]", "[[:r :x [1]] [:r :y [1]]]")


class Pages:
    def __init__(self, pawl_check, folder, kept):
        self.pawl_check, self.folder, self.kept = pawl_check, folder, kept

    def write(self, name, text, expected_exit, *flags):
        """Judges the text; the path of its page."""
        source, page = (os.path.join(self.folder, name + end) for end in (".edn", ".html"))
        with open(source, "w", encoding="utf-8") as out:
            out.write(text)
        ran = subprocess.run([self.pawl_check, *flags, "--html", page, source], capture_output=True, text=True)
        assert ran.returncode == expected_exit, (ran.returncode, ran.stdout, ran.stderr)
        return page

    def look(self, page, size):
        """What the probe saw on a copy of the page."""
        html = open(page, encoding="utf-8").read()
        outside = re.findall(r'(?:src|href)\s*=\s*["\'](?!#|data:)', html)
        assert not outside, "the page refers to something outside: " + str(outside)
        probed = page.replace(".html", "-probed.html")
        with open(probed, "w", encoding="utf-8") as out:
            out.write(html.replace("</body>", f"<script>{PROBE}</script></body>"))
        match = re.search(r'data-seen="([^"]*)"', chromium(probed, "--dump-dom", size=size))
        assert match, "the probe did not finish"
        seen = json.loads(match.group(1).replace("&quot;", '"').replace("&gt;", ">").replace("&lt;", "<").replace("&amp;", "&"))
        assert "error" not in seen, seen["error"]
        for name in ("hasZoomed", "hasSelected"):
            assert seen[name], (name, size, seen)
        assert seen["outside"] == 0 and seen["overflow"] <= 0 and seen["painted"] > 8, (size, seen)
        if self.kept:
            for is_dark in (False, True):
                name = f"{os.path.basename(page)[:-5]}-{size.split(',')[0]}{'-dark' if is_dark else ''}.png"
                tall = size.split(",")[0] + (",1000" if size.startswith("1280") else ",1700")
                chromium(page, "--screenshot=" + os.path.join(self.kept, name), size=tall, dark=is_dark)
        return seen

    def look_at_all(self, page, count, says=()):
        """On every size: every operation is drawn, no word is cut, and the page says these words."""
        for size in SIZES:
            seen = self.look(page, size)
            assert seen["count"] == seen["drawnWhole"] == seen["drawnInWindows"] == count, (size, seen)
            assert seen["cut"] == 0, (size, seen)
            for words in says:
                assert words in seen["why"], (words, seen["why"])
            yield seen


def main():
    pawl_check = os.path.abspath(sys.argv[1])
    kept = os.path.abspath(sys.argv[sys.argv.index("--keep") + 1]) if "--keep" in sys.argv else None
    with tempfile.TemporaryDirectory() as folder:
        pages = Pages(pawl_check, folder, kept)

        for seen in pages.look_at_all(pages.write("register", register(), 0), 6, ["Linearization", "write 1", "state 3"]):
            assert seen["verdict"] == "Linearizable" and "state before" in seen["detail"], seen

        why = ["Counterexample", "Longest valid order (20)", "Resulting state: last number 20", "next → 20", "it cannot return 20"]
        for seen in pages.look_at_all(pages.write("sequencer", sequencer(40, True), 1), 40, why):
            assert seen["verdict"] == "Not linearizable" and seen["core"] >= 8 and "why not next" in seen["detail"], seen

        for seen in pages.look_at_all(pages.write("lost", lost_in_lanes(), 1, "--model", "register"), 19, ["it cannot return 12345"]):
            assert '"client-1"' in seen["named"] and "99" in seen["named"], seen

        for seen in pages.look_at_all(pages.write("keys", keys(), 1, "--model", "kv"), 3, ["(key :b)", "2 keys, checked separately"]):
            assert seen["ofKey"] == seen["rows"] == 1, seen  # it opens with the key in question

        for seen in pages.look_at_all(pages.write("cycle", transactions(), 1), 3, ["serializable", "refuted"]):
            assert len(seen["nodes"]) == len(seen["edges"]) == 2 and seen["covered"] == 0, seen
            assert sorted(seen["edges"]) == ["rw read :x before 1 was written", "rw read :y before 1 was written"], seen

        for seen in pages.look_at_all(pages.write("far", far_apart(), 1), 42):
            assert any(words.endswith('-first"') and words.startswith("read") for words in seen["labels"]), seen

        seen = pages.look(pages.write("nil", called(0, ":write", 1, 1) + called(1, ":read", "nil", "nil"), 1), SIZES[0])
        assert "read → nil" in seen["labels"], seen

        seen = pages.look(pages.write("valid", called(0, ":broadcast", 1, 1) + called(1, ":read", "nil", "[1]"), 0), SIZES[0])
        assert "satisfies" in seen["meaning"], seen

        page = pages.write("large", sequencer(100_000, False), 0)
        seen = pages.look(page, SIZES[0])
        assert seen["count"] == 100_000 and seen["found"] == 100_000, seen
        size = os.path.getsize(page)
        assert size <= 10_000_000, f"{size} bytes for 100,000 operations"
        print(f"pages as expected; 100,000 operations: {size} bytes")


main()
