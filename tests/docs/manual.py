"""Finds the manual's pages and starts clusters to check them against. PAWL_BIN names the directory of the programs."""

import contextlib
import os
import pathlib
import re
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
BIN = pathlib.Path(os.environ.get("PAWL_BIN", ROOT / "build/release/bin")).resolve()

from cluster import nodes  # noqa: E402

FENCE = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


def pages():
    below = [page for name in ("bench", "ci", "docs", "scenarios", "tests") for page in (ROOT / name).rglob("*.md")
             if "node_modules" not in page.parts]
    return sorted([*ROOT.glob("*.md"), *below])


def read(page):
    return (ROOT / page).read_text(encoding="utf-8")


def prose(text):
    """The text outside code blocks."""
    return FENCE.sub("", text)


def blocks(text, language):
    return [body for tag, body in FENCE.findall(text) if tag == language]


@contextlib.contextmanager
def running_cluster(node_count, *flags):
    """A new cluster with the default group count."""
    with tempfile.TemporaryDirectory(prefix="pawl-docs-") as directory:
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", pathlib.Path(directory), node_count, groups=None)
        for node in cluster.nodes:
            node.command += flags
            node.serve_rest()
        try:
            cluster.start()
            cluster.leader(60)
            yield cluster
        finally:
            cluster.kill()
            nodes.give_back_ports()
