"""Folds many patches into one source tree, so that one build serves them all.

Each change stands behind a test of the mutant's number. PAWL_MUTANT activates one mutant; without it the code behaves
as before. The file that PAWL_MUTANT_RAN names is created as soon as the active mutant's code runs.
"""

import itertools
import re
from pathlib import Path
from typing import NamedTuple

from .patches import Failure, Patch

SWITCH = "pawl_mutant"
# The switch is defined in a file that every affected program links. The checker does not link the core.
CORE_HOME, CHECKER_HOME = "core/base/check.cc", "checker/history/names.cc"
DECLARED = f"extern int {SWITCH};\nbool {SWITCH}_runs();"
DEFINED = f"""
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>

{DECLARED}
int {SWITCH} = std::getenv("PAWL_MUTANT") ? std::atoi(std::getenv("PAWL_MUTANT")) : 0;
bool {SWITCH}_runs() {{
  static const bool is_noted = [] {{
    const char* const path = std::getenv("PAWL_MUTANT_RAN");
    if (path) ::close(::open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0644));
    return true;
  }}();
  return is_noted;
}}
"""
TOKEN = re.compile(r"\s+|\w+(?:(?:::|\.|->)\w+)*|::|->|<=>|[-+*/%&|^<>=!]=|<<|>>|&&|\|\||\+\+|--|'(?:\\.|[^'])*'|"
                   r'"(?:\\.|[^"])*"|.')
OPEN, CLOSE = "([{", ")]}"
FUNCTION = re.compile(r"(?!(?:if|for|while|switch|return)\b)[\w:<>&*]+\s+[\w:]+\([^{}]*\)[^{};]*\{")
ONE_LINE_FUNCTION = re.compile(r"(.*\)(?: const)?(?: override)? )\{ (.*) \}", re.DOTALL)
DECLARATION = re.compile(r"(?!return\b|else\b)(?:const\b|(?:[\w:]+(?:<[^=;()]*>)?[&*]?\s+)+[&*]?\w+\s*(?:=|;|\{))")
BEFORE_EXPRESSION = re.compile(r"return|[,;({\[]|[-+*/%|&^]?=")


class Edit(NamedTuple):
    """Mutant `number` replaces the lines from `start` up to `end`."""
    start: int
    end: int
    new: list[str]
    number: int


def fold(tree: Path, patches: list[Patch]) -> tuple[dict[str, str], list[Patch]]:
    """Returns the new text of each changed file, and the patches that cannot be folded."""
    if len({patch.number for patch in patches}) < len(patches):
        raise Failure("two patches have the same number, and would be active together")
    edits: dict[str, list[Edit]] = {}
    for patch in patches:
        for change, start in patch.locate(tree):
            edits.setdefault(change.file, []).append(Edit(start, start + len(change.old), change.new, patch.number))
    unfolded: set[int] = set()
    while True:
        results = {file: fold_file((tree / file).read_text(), kept) for file, of_file in edits.items()
                   if (kept := [edit for edit in of_file if edit.number not in unfolded])}
        refused = {number for _, numbers in results.values() for number in numbers}
        if not refused:
            break
        unfolded |= refused
    texts = {file: text for file, (text, _) in results.items()}
    home = CHECKER_HOME if any(file.startswith("checker/") for file in edits) else CORE_HOME
    texts[home] = (texts.get(home) or (tree / home).read_text()) + DEFINED
    return texts, [patch for patch in patches if patch.number in unfolded]


def fold_file(text: str, edits: list[Edit]) -> tuple[str, set[int]]:
    """Returns the new text, and the mutants without which to try again."""
    lines = text.split("\n")
    groups: list[list[Edit]] = []
    for edit in sorted(edits, key=lambda edit: (edit.start, edit.end)):
        if groups and (edit.start < max(it.end for it in groups[-1]) or edit.start == groups[-1][0].start):
            groups[-1].append(edit)
        else:
            groups.append([edit])
    refused = set()
    for group in reversed(groups):
        start, end = group[0].start, max(edit.end for edit in group)
        if folded := fold_overlapping(lines, start, end, group):
            lines[start:end] = folded.split("\n")
        else:
            # The others may fit without the newest one.
            refused.add(max(edit.number for edit in group))
    last_include = max(at for at, line in enumerate(lines) if line.startswith("#include"))
    lines[last_include + 1:last_include + 1] = ["", DECLARED]
    return "\n".join(lines), refused


def fold_overlapping(lines: list[str], start: int, end: int, edits: list[Edit]) -> str | None:
    old = "\n".join(lines[start:end])
    variants = {}
    for number in sorted({edit.number for edit in edits}):
        variant = lines[start:end]
        for edit in sorted((edit for edit in edits if edit.number == number), reverse=True):
            variant[edit.start - start:edit.end - start] = edit.new
        variants[number] = "\n".join(variant)
    before = next((line for line in map(str.strip, reversed(lines[:start])) if line and not line.startswith("//")), ";")
    continues_a_statement = before[-1] in ",&|+-*/=(?<"
    block = None if continues_a_statement else as_function(old, variants) or as_statements(old, variants)
    return block or as_expression(old, variants, before[-2:])


def is_active(number: int) -> str:
    return f"{SWITCH} == {number} && {SWITCH}_runs()"


def as_function(old: str, variants: dict[int, str]) -> str | None:
    """Folds the body of a one-line function."""
    original = ONE_LINE_FUNCTION.fullmatch(old)
    bodies = {number: found[2] for number, text in variants.items()
              if (found := ONE_LINE_FUNCTION.fullmatch(text)) and original and found[1] == original[1]}
    if not original or len(bodies) < len(variants):
        return None
    body = as_statements(original[2], bodies)
    return body and f"{original[1]}{{ {body} }}"


def as_statements(old: str, variants: dict[int, str]) -> str | None:
    """Folds whole statements into an `if`, unless the block would hide a declaration from later code."""
    declares = any(DECLARATION.match(line.strip()) for line in old.splitlines())
    if declares or not all(are_statements(text.strip()) for text in (old, *variants.values())):
        return None
    branches = "".join(f"if ({is_active(number)}) {{\n{new}\n}} else " for number, new in variants.items())
    return f"{{ {branches}{{\n{old}\n}} }}"


def are_statements(text: str) -> bool:
    return not text or (text[-1] in ";}" and is_balanced(text) and not FUNCTION.match(text) and
                        not re.match(r"(case|default|else|template|using)\b|[^\w({*+-]", text))


def as_expression(old: str, variants: dict[int, str], before: str) -> str | None:
    """Folds the smallest expression that differs into a `?:`. The previous line ends with `before`."""
    texts = [TOKEN.findall(text) for text in (old, *variants.values())]
    tokens = texts[0]
    shortest = min(map(len, texts))
    # These count the tokens that stay outside the expression, at each end.
    left = right = 0
    while left < shortest and len({text[left] for text in texts}) == 1:
        left += 1
    while right < shortest - left and len({text[-1 - right] for text in texts}) == 1:
        right += 1
    while True:
        while left > 0 and any(unmatched(text[left:len(text) - right])[0] for text in texts):
            left -= 1
        while right > 0 and any(unmatched(text[left:len(text) - right])[1] for text in texts):
            right -= 1
        depth = 0
        while left > 0 and not (depth == 0 and BEFORE_EXPRESSION.fullmatch(tokens[left - 1])):
            depth -= nesting(tokens[left - 1])
            left -= 1
        depth = 0
        while right > 0 and not (depth == 0 and tokens[-right] in (",", ";", ")", "}", "]")):
            depth += nesting(tokens[-right])
            right -= 1
        parts = ["".join(text[left:len(text) - right]).strip() for text in texts]
        if all(part and is_balanced(part) and "," not in outside_brackets(part) for part in parts):
            break
        if left == 0 or right == 0 or tokens[left - 1] not in OPEN or tokens[-right] not in CLOSE:
            return None
        left, right = left - 1, right - 1
    if any(part[-1] in "&|+-*/%=<>?:" or part[0] in ".|/%=<>?:" or ";" in part or
           (left == 0 and not keeps_precedence(before, part)) for part in parts):
        return None
    choices = "".join(f"{is_active(number)} ? ({part}) : " for number, part in zip(variants, parts[1:]))
    return "".join(tokens[:left]) + f"({choices}({parts[0]}))" + "".join(tokens[len(tokens) - right:])


def keeps_precedence(operator: str, part: str) -> bool:
    """True if brackets around `part` do not change its meaning after `operator`."""
    looser = {"&&": {"||", "?"}, "||": {"?"}}.get(operator)
    return operator[-1] not in "&|+-*/<" or (looser is not None and not looser & outside_brackets(part))


def nesting(token: str) -> int:
    return (token in OPEN) - (token in CLOSE)


def unmatched(tokens: list[str]) -> tuple[int, int]:
    """Counts the closing and the opening brackets that have no partner."""
    closing = depth = 0
    for token in tokens:
        depth += nesting(token)
        if depth < 0:
            closing, depth = closing + 1, 0
    return closing, depth


def is_balanced(text: str) -> bool:
    return unmatched(TOKEN.findall(text)) == (0, 0)


def outside_brackets(text: str) -> set[str]:
    tokens = TOKEN.findall(text)
    return {token for token, depth in zip(tokens, itertools.accumulate(map(nesting, tokens))) if depth == 0}
