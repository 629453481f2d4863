"""Links and anchors resolve, the README lists every page, and no page cites a date, decision or issue."""

import collections
import re
import unittest

from manual import ROOT, pages, prose, read

# A timestamp in a sample log line (with T after the day) is not the date of a run.
HISTORY = re.compile(r"\b20\d\d-\d\d-\d\d\b|\b(?:[Dd]ecision|[Ii]ssue)s?\s+#?\d+|DECISIONS\.md")
COMMIT = re.compile(r"\b(?:[Rr]elease|[Cc]ommit|from|to|on|by) `?(?=\w*\d)(?=\w*[a-f])[0-9a-f]{7,8}\b")
SOURCE_DIRECTORIES = ("bench", "checker", "ci", "core", "real", "scenarios", "sim", "tests")


def anchors(text):
    """The anchors that GitHub derives from the headings."""
    counts = collections.Counter(re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
                                 for heading in re.findall(r"^#+ (.*)$", prose(text), re.MULTILINE))
    return {f"{name}-{i}" if i else name for name, count in counts.items() for i in range(count)}


def local_links(text):
    targets = re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", prose(text)))
    return [target for target in targets if "://" not in target]


def resolves(page, link):
    path, _, anchor = link.partition("#")
    target = page.parent / path if path else page
    return target.exists() and (not anchor or anchor in anchors(read(target)))


def sources(*directories):
    for directory in directories:
        for path in (ROOT / directory).rglob("*"):
            if path.is_file() and not {"__pycache__", "node_modules", "corpus"} & set(path.relative_to(ROOT).parts):
                yield str(path.relative_to(ROOT)), path.read_text(encoding="utf-8", errors="replace")


class Pages(unittest.TestCase):
    maxDiff = None

    def test_links_resolve(self):
        self.assertEqual([], [f"{page.relative_to(ROOT)}: {link}" for page in pages()
                              for link in local_links(read(page)) if not resolves(page, link)])

    def test_readme_lists_every_page(self):
        listed = {ROOT / link for link in local_links(read("README.md"))}
        self.assertEqual(set(), set((ROOT / "docs").rglob("*.md")) - listed)

    def test_pages_named_in_sources_exist(self):
        self.assertEqual([], [f"{name}: {page}" for name, text in sources(*SOURCE_DIRECTORIES)
                              for page in re.findall(r"(?<![\w/])docs/[\w/-]+\.md", text)
                              if not (ROOT / page).exists()])

    def test_pages_and_scripts_hold_no_history(self):
        texts = [(page.relative_to(ROOT), read(page)) for page in pages()] + list(sources("ci", "bench"))
        self.assertEqual([], [f"{name}: {found}" for name, text in texts for found in HISTORY.findall(text)])

    def test_no_page_names_a_release_by_commit(self):
        self.assertEqual([], [page.name for page in pages() if COMMIT.search(prose(read(page)))])

    def test_documented_log_events_exist(self):
        # Adjacent string literals are joined first.
        code = re.sub(r'"\n\s*"', "", "".join(text for _, text in sources("real")))
        cells = re.findall(r"^\| (.*?) \|", read("docs/monitoring.md").partition("### Log events")[2], re.MULTILINE)
        events = re.findall(r"`([^`]+)`", " ".join(cells))
        self.assertTrue(events)
        self.assertEqual([], [event for event in events if event not in code])

    def test_the_checks_detect_faults(self):
        links = local_links("[a](LICENSE) [b](missing.md) [c](#pawl) ![d](README.md#missing) `[e](code)`")
        self.assertEqual([True, False, True, False], [resolves(ROOT / "README.md", link) for link in links])
        self.assertEqual({"if-then", "if-then-1"}, anchors("# If, `then`\n```sh\n# comment\n```\n## If then\n"))
        self.assertEqual(["2001-02-03", "decision 7"], HISTORY.findall("2001-02-03, decision 7, 2001-02-03T04:05Z"))


if __name__ == "__main__":
    unittest.main()
