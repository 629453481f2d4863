"""The parts of the reference that come from the source: Redis commands, oracles and the fields of scenarios."""

import dataclasses
import json
import pathlib
import re
from collections.abc import Sequence

from reference_markdown import ROOT, SourceError, code, paragraphs, prose, table

LITERAL = r'"(?:[^"\\\n]|\\.)*"'
REDIS_COMMAND = re.compile(rf"\{{({LITERAL}),\s*-?\d+,\s*{LITERAL}(?:,\s*-?\d+){{3}},\s*({LITERAL}),\s*({LITERAL}),"
                           rf"\s*({LITERAL})")
# The directory that defines each kind of oracle.
ORACLE_KINDS = {"Every system": "sim/oracle", "Real servers and external nodes": "sim/programs", "pawl": "sim/pawl"}
ORACLE_RULE = re.compile(rf"\{{\s*(?:\.name = )?(?:oracle::)?(k\w+|{LITERAL}),\s*(?:\.text = )?({LITERAL})\s*\}}")
FIELD = re.compile(r"(?:(optional|required|repeated) )?([\w.]+) (\w+) = \d+(?: \[default = (.*)\])?;")
SCALARS = {"bool": "true or false", "string": "text", "double": "number", "float": "number",
           **dict.fromkeys(("int32", "int64", "uint32", "uint64"), "integer")}
# The fields of PlainScenario by task. The last group takes those that no other one lists.
SCENARIO_TASKS = {
    "Say what runs": "title server compose images driver setup action",
    "State and excuse rules": "property database check fail_on_log may_stay_passive timeout_ms",
    "Choose the faults": "all_faults mix fault span holds network disk clocks",
    "Strike each site": "each_site site_faults site_visits site_depth site_filter at_site",
    "Describe the machine": "cpus file_system disk_mb start_time",
    "Run Maelstrom nodes": "workload command nodes clients topology consistency_models",
    "Save a failure": "choices recorded_images",
    "Tune the simulation": "",
}


def cpp_text(path: pathlib.Path) -> str:
    """With adjacent string literals joined."""
    return re.sub(r'"\n\s*"', "", path.read_text(encoding="utf-8"))


def redis_commands() -> str:
    text = cpp_text(ROOT / "real/redis/command_table.cc")
    commands = [tuple(map(json.loads, it)) for it in REDIS_COMMAND.findall(text)]
    if len(commands) != len(re.findall(rf"^ *\{{{LITERAL},\s*-?\d", text, re.MULTILINE)):
        raise SourceError("cannot read every row of real/redis/command_table.cc")
    groups: dict[str, list[Sequence[str]]] = {}
    for name, group, arguments, summary in sorted(commands):
        syntax = f"{name.upper().replace('|', ' ')} {arguments}".strip()
        groups.setdefault(group, []).append((code(syntax), prose(summary)))
    return paragraphs(*(paragraphs(f"## {group.capitalize()}", table(("Command", "Meaning"), rows))
                        for group, rows in sorted(groups.items())))


def oracles(names: Sequence[str]) -> str:
    """`names` are the oracles of pawl-sim. The source pairs each name, or a constant for it, with its rule."""
    blocks, found = [], set[str]()
    for kind, directory in ORACLE_KINDS.items():
        texts = [cpp_text(it) for it in sorted((ROOT / directory).rglob("*")) if it.suffix in (".h", ".cc")]
        text = "".join(it for it in texts if "OracleRule" in it)
        constants = dict(re.findall(rf"string_view (k\w+) = ({LITERAL});", text))
        rules = {constants.get(name, name).strip('"'): json.loads(rule) for name, rule in ORACLE_RULE.findall(text)}
        rows = [(code(it), prose(rules[it])) for it in names if it in rules]
        blocks += [f"## {kind}", table(("Oracle", "Rule"), rows)]
        found |= set(rules)
    if missing := [it for it in names if it not in found]:
        raise SourceError(f"found no OracleRule for {', '.join(missing)} below {', '.join(ORACLE_KINDS.values())}")
    return paragraphs(*blocks)


@dataclasses.dataclass
class Member:
    """A field of a message, or a value of an enum."""
    name: str
    comment: str
    type: str = ""
    label: str = ""
    default: str = ""


@dataclasses.dataclass
class Definition:
    name: str
    comment: str
    members: list[Member] = dataclasses.field(default_factory=list)


def read_schema(path: str) -> list[Definition]:
    """The messages and enums of a .proto file that has one declaration on each line."""
    definitions, scopes, comments = list[Definition](), list[Definition](), list[str]()
    for number, line in enumerate((ROOT / path).read_text(encoding="utf-8").splitlines(), 1):
        statement, _, comment = (it.strip() for it in re.split(r"(//|$)", line, maxsplit=1))
        if comment and not statement:
            comments.append(comment)
            continue
        text, comments = ". ".join(filter(None, (comment, " ".join(comments)))), []
        if opening := re.fullmatch(r"(?:message|enum) (\w+) \{(\})?", statement):
            definitions.append(Definition(f"{scopes[-1].name}.{opening[1]}" if scopes else opening[1], text))
            scopes += [] if opening[2] else definitions[-1:]
        elif re.fullmatch(r"oneof \w+ \{", statement):
            scopes.append(scopes[-1])
        elif statement == "}":
            scopes.pop()
        elif field := FIELD.fullmatch(statement):
            scopes[-1].members.append(Member(field[3], text, field[2], field[1] or "oneof", field[4] or ""))
        elif value := re.fullmatch(r"(\w+) = -?\d+;", statement):
            scopes[-1].members.append(Member(value[1], text))
        elif statement and not statement.startswith(("syntax ", "package ", "import ", "option ", "reserved ")):
            raise SourceError(f"{path}:{number}: cannot read this line; put each declaration on one line")
    return definitions


def schema(path: str, first: str) -> str:
    """A table for each message and enum. `first` names the message that a scenario file holds."""
    definitions = read_schema(path)
    known = {it.name: it for it in definitions + read_schema("sim/scenario.proto")}

    def meaning_of(member: Member) -> str:
        """A field without a comment takes the first sentence of its message's."""
        if member.comment or member.type not in known or member.type == "Range":
            return prose(member.comment)
        return prose(re.split(r"(?<=\.) ", known[member.type].comment)[0])

    def type_of(field: Member, scope: str) -> str:
        name = next((it for it in (f"{scope}.{field.type}", field.type) if it in known), None)
        text = f"[{field.type}](#{name.lower().replace('.', '')})" if name else SCALARS.get(field.type, field.type)
        return {"repeated": "list of {}", "required": "{}, required", "oneof": "{}, exclusive"}.get(
            field.label, "{}").format(text)

    def section(it: Definition) -> str:
        header = ("Field" if it.members and it.members[0].type else "Value", "Type", "Default", "Meaning")
        rows = {member.name: (code(member.name), type_of(member, it.name), member.default, meaning_of(member))
                for member in it.members}
        tables = []
        if it.name == "PlainScenario":
            for task, names in SCENARIO_TASKS.items():
                tables += [f"#### {task}", table(header, [rows.pop(name) for name in names.split() or list(rows)])]
        elif rows:
            tables = [table(header, list(rows.values()))]
        return paragraphs(f"### {it.name}", prose(it.comment), *tables)

    return paragraphs(*map(section, sorted(definitions, key=lambda it: it.name != first)))
