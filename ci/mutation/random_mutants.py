"""Draws random one-line bugs in the core. Each one changes a condition or deletes a statement."""

import dataclasses
import pathlib
import random
import re
from collections.abc import Iterator

PARTS = ["core/machine", "core/node", "core/client"]
# Comments, literals, coverage points, assertions and constant expressions are not mutated.
HIDDEN = re.compile(r"//.*|\"(?:\\.|[^\"\\])*\"|(?<!\w)'(?:\\.|[^'\\])'|^#.*", re.MULTILINE)
SKIPPED = re.compile(r"\b(?:PAWL_[A-Z_]+|static_assert|if constexpr|requires)\s*\(")
CONSTANT = re.compile(r"^constexpr [^;{]*\{\n.*?^\}", re.MULTILINE | re.DOTALL)
CONDITION = re.compile(r"\b(?:if|while) \(")
STATEMENT = re.compile(r"(?<=[;{}]\n)( +)(?!return|break|continue|using|case|default|else|const|static|if|for|while)"
                       r"((?:\+\+|--)[\w.]+|[\w.:>\[\]()*-]+(?: [-+|]?= [^\n;]*|\([^\n;]*\)));$", re.MULTILINE)
CONTEXT_CHARACTERS = 80
BOUNDARIES = {" < ": " <= ", " <= ": " < ", " > ": " >= ", " >= ": " > "}


@dataclasses.dataclass(frozen=True)
class Site:
    path: pathlib.Path
    line: int
    start: int
    end: int
    old: str
    # For a condition; a statement has none.
    replacements: tuple[str, ...]
    # The code around it, which tells equal conditions of one file apart.
    context: str


@dataclasses.dataclass(frozen=True)
class Mutant:
    number: int
    site: Site
    new: str | None

    def code(self) -> str:
        if self.new is None:
            return f"(pawl_mutant({self.number}) ? void() : void({self.site.old}))"
        return f"pawl_mutant({self.number}) ? static_cast<bool>({self.new}) : static_cast<bool>({self.site.old})"

    def __str__(self) -> str:
        change = f"delete `{self.site.old}`" if self.new is None else f"`{self.site.old}` -> `{self.new}`"
        return f"{self.number} {self.site.path}:{self.site.line} {on_one_line(change)}"


def on_one_line(text: str) -> str:
    return " ".join(text.split())


def blank(text: str) -> str:
    return re.sub(r"[^\n]", "#", text)


def end_of_brackets(text: str, opening: int) -> int:
    depth = 0
    for at in range(opening, len(text)):
        depth += (text[at] in "([{") - (text[at] in ")]}")
        if depth == 0:
            return at
    raise ValueError("unbalanced brackets")


def mutable_part(text: str) -> str:
    """The text with everything else blanked out, so that positions stay."""
    text = HIDDEN.sub(lambda it: blank(it.group()), text)
    text = CONSTANT.sub(lambda it: blank(it.group()), text)
    while found := SKIPPED.search(text):
        end = end_of_brackets(text, found.end() - 1) + 1
        text = text[:found.start()] + blank(text[found.start():end]) + text[end:]
    return text


def outermost(text: str) -> str:
    while found := re.search(r"[(\[{]", text):
        end = end_of_brackets(text, found.start()) + 1
        text = text[:found.start()] + "#" * (end - found.start()) + text[end:]
    return text


def replacements_of(condition: str, outer: str) -> tuple[str, ...]:
    """A constant, one operand less, or a shifted boundary."""
    found = ["true", "false"]
    operator = "||" if "||" in outer else "&&"
    cuts = [-2, *(it.start() for it in re.finditer(re.escape(operator), outer)), len(outer)]
    operands = [condition[start + 2:end] for start, end in zip(cuts, cuts[1:])]
    if len(operands) > 1 and "?" not in outer:
        found += [operator.join(operands[:at] + operands[at + 1:]).strip() for at in range(len(operands))]
    for it in re.finditer(r" [<>]=? ", outer):
        found.append(condition[:it.start()] + BOUNDARIES[it.group()] + condition[it.end():])
    return tuple(found)


def sites_in(root: pathlib.Path, path: pathlib.Path) -> Iterator[Site]:
    text = (root / path).read_text()
    code = mutable_part(text)

    def site(start: int, end: int, replacements: tuple[str, ...]) -> Site:
        context = on_one_line(text[max(start - CONTEXT_CHARACTERS, 0):end + CONTEXT_CHARACTERS])
        return Site(path, text.count("\n", 0, start) + 1, start, end, text[start:end], replacements, context)

    for found in CONDITION.finditer(code):
        end = end_of_brackets(code, found.end() - 1)
        start = found.end() + outermost(code[found.end():end]).rfind(";") + 1
        outer = outermost(code[start:end])
        is_declaration = re.search(r"(?<![=!<>])=(?!=)", outer)
        if not is_declaration and outer != "true":
            yield site(start, end, replacements_of(text[start:end], outer))
    for found in STATEMENT.finditer(code):
        start, end = found.span(2)
        if code.count("(", start, end) == code.count(")", start, end):
            yield site(start, end, ())


def draw_mutants(root: pathlib.Path, seed: int, count: int) -> list[Mutant]:
    files = sorted(path.relative_to(root) for part in PARTS for path in (root / part).rglob("*.cc"))
    sites = [site for path in files for site in sites_in(root, path)]
    dice = random.Random(seed)
    dice.shuffle(sites)
    drawn: list[Mutant] = []
    for site in sites:
        overlaps = any(it.site.path == site.path and it.site.start < site.end and site.start < it.site.end
                       for it in drawn)
        if len(drawn) < count and not overlaps:
            drawn.append(Mutant(len(drawn) + 1, site, dice.choice(site.replacements) if site.replacements else None))
    print(f"mutants: drew {len(drawn)} of {len(sites)} conditions and statements", flush=True)
    return drawn
