"""Formats rows as the tables and the chart of the performance page."""

import html
import math
import re

from report_loads import ROOT, Figure, Row
from report_sections import SECTIONS

PAGE = ROOT / "docs/performance.md"
CHART = ROOT / "docs/images/performance.svg"


def rounded(value: float) -> str:
    """To three significant digits."""
    digits = 2 - math.floor(math.log10(value)) if value > 0 else 0
    return f"{round(value, digits):,.{max(digits, 0)}f}"


def line_of(row: Row) -> str:
    def cell(figure: Figure) -> str:
        return rounded(figure.value) + ("" if row.unit == "/s" else " ") + row.unit

    cpu = ", ".join(rounded(it.cpu_us) for it in (row.ours, row.theirs) if it.cpu_us is not None)
    ratio = f"{row.ours.value / row.theirs.value:.2f}"
    if len(row.ratios) > 1:
        ratio += f" ({min(row.ratios):.2f} to {max(row.ratios):.2f})"
    return f"| {row.load} | {cell(row.ours)} | {cell(row.theirs)} | {ratio} | {cpu} |"


def table(peer: str, rows: list[Row]) -> str:
    return "\n".join([f"| Load | pawl | {peer} | Ratio | CPU, µs |", "|---|--:|--:|--:|--:|", *map(line_of, rows)])


def chart(sections: dict[str, list[Row]]) -> str:
    """Each rate as a multiple of the peer's, on a logarithmic axis."""
    def x_of(ratio: float) -> int:
        return round(540 + 50 * math.log2(min(max(ratio, 1 / 8), 16)))

    shapes, y = [], 10
    for name, rows in sections.items():
        y += 24
        shapes.append(f'<text x="10" y="{y}" font-weight="bold">{name}: against {SECTIONS[name].peer}</text>')
        for row in (it for it in rows if it.unit == "/s"):
            y += 17
            ratio = row.ours.value / row.theirs.value
            left, right = sorted((x_of(1), x_of(ratio)))
            shapes.append(f'<text x="20" y="{y}">{html.escape(row.load.replace("`", ""))}</text>'
                          f'<rect x="{left}" y="{y - 11}" width="{right - left}" height="13" '
                          f'fill="{"#2b6cb0" if ratio >= 1 else "#c05621"}"/>'
                          f'<text x="{right + 5}" y="{y}">{ratio:.2f}</text>')
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="800" height="{y + 15}" '
                      'font-family="sans-serif" font-size="12"><rect width="100%" height="100%" fill="white"/>',
                      f'<text x="{x_of(1)}" y="16" text-anchor="middle">slower | faster</text>', *shapes, "</svg>\n"])


def write_page(sections: dict[str, list[Row]]) -> None:
    """Replaces the table after each section's marker."""
    text = PAGE.read_text()
    for name, rows in sections.items():
        marker = f"<!-- bench/report {name} -->\n"
        before, after = text.split(marker)
        text = before + marker + table(SECTIONS[name].peer, rows) + "\n" + re.sub(r"\A(\|.*\n)*", "", after)
    PAGE.write_text(text)
    CHART.write_text(chart(sections))
