"""Fails where a file includes what its folder may not use. Usage: check_includes.py ROOT"""

import collections
import pathlib
import re
import sys

sys.dont_write_bytecode = True

from layers import (FOLDER_MODULES_MAX, LAYERS, LINUX_INTERFACE, LINUX_STACK, PROGRAMS_STACK, SIM_STACK,  # noqa: E402
                    layer_of, sim_level_of)

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
C_HEADERS_OF_CPP = re.compile(r"\w+")  # no dot, no slash: the standard library


def forbidden_reason(layer, quote, header):
    """Why a file of `layer` may not include `header`, with what to do; None if it may."""
    rule = LAYERS[layer]
    target = layer_of(header)
    if target is not None:
        if target == layer or target in rule.pawl:
            return None
        allowed = ", ".join(rule.pawl) or "nothing else of pawl"
        return f"{layer} may use {allowed}; move the code to a layer above both, or pass a value instead"
    if quote == '"':
        if layer == "tests/package" and "/" not in header:
            return None  # a program of its own, whose files lie side by side
        return "includes of pawl are written from the repository root, outside headers in <>"
    if C_HEADERS_OF_CPP.fullmatch(header):
        if header in rule.forbidden:
            return f"{layer} is deterministic: let the host bring clocks, threads, files and chance, as inputs and choices"
        return None
    if header.startswith(rule.headers) if rule.headers else False:
        return None
    if rule.system and header.endswith(".h") and not header.startswith(("absl/", "boost/", "grpc", "google/", "rocksdb/", "fmt/")):
        return None
    allowed = ", ".join(f"<{prefix}...>" for prefix in rule.headers) or "the standard library only"
    return f"{layer} may use {allowed} from outside; let the host in real/ or sim/ do it"


def stack_reason(path, header):
    """Why a file of the simulator's framework may not include another one; None if it may."""
    if layer_of(path) != "sim" or layer_of(header) != "sim":
        return None
    own, other = sim_level_of(path), sim_level_of(header)
    if own is None or other is None:
        return "add the folder to SIM_STACK in tests/layers/layers.py"
    if other <= own:
        return None
    return f"sim/{SIM_STACK[own]} lies below sim/{SIM_STACK[other]}; move the shared declarations down"


def programs_reason(path, header):
    """Why a file of sim/programs may not include another one; None if it may."""
    if layer_of(path) != "sim/programs" or layer_of(header) != "sim/programs":
        return None
    own, other = pathlib.PurePosixPath(path).parts[2], header.split("/")[2]
    if own not in PROGRAMS_STACK or other not in PROGRAMS_STACK:
        return "put the file into a folder of PROGRAMS_STACK in tests/layers/layers.py"
    if PROGRAMS_STACK.index(other) > PROGRAMS_STACK.index(own):
        return f"sim/programs/{own} lies below sim/programs/{other}; move the shared declarations down"
    return None


def linux_reason(path, header):
    """Why a file of the simulator may not include one of sim/linux; None if it may."""
    if layer_of(path) not in ("sim/linux", "sim/programs") or layer_of(header) != "sim/linux":
        return None
    own, other = pathlib.PurePosixPath(path).parts[2], header.split("/")[2]
    if layer_of(path) == "sim/programs" and other not in LINUX_STACK + LINUX_INTERFACE:
        return f"sim/programs sees only {', '.join(LINUX_STACK + LINUX_INTERFACE)} of sim/linux"
    if layer_of(path) == "sim/linux" and own in LINUX_STACK and other not in LINUX_STACK[:LINUX_STACK.index(own) + 1]:
        return f"sim/linux/{own} lies below sim/linux/{other}; move the shared declarations down"
    return None


def crowded_folders(files):
    """Sentences, one for each folder of sim/linux and sim/programs that has too many modules."""
    modules = {path.with_suffix("") for path in files if layer_of(path) in ("sim/linux", "sim/programs")}
    counts = collections.Counter(module.parent for module in modules)
    return [f"{folder} has {count} modules; give a subject a folder of its own"
            for folder, count in sorted(counts.items()) if count > FOLDER_MODULES_MAX]


def port_reason(path, header):
    """Why code that the ports use may not include a port; None if it may."""
    if str(path).startswith(("real/scripts/", "real/redis/", "real/api/")) and header.startswith("real/edges/"):
        return "the ports use this folder; move the shared declarations down"
    return None


def check_file(root, path):
    """Sentences, one for each forbidden include of `path` (relative to `root`)."""
    layer = layer_of(path)
    found = []
    text = (root / path).read_text(encoding="utf-8", errors="replace")
    for number, line in enumerate(text.splitlines(), start=1):
        match = INCLUDE.match(line)
        reason = match and (forbidden_reason(layer, match.group(1), match.group(2)) or stack_reason(path, match.group(2))
                            or programs_reason(path, match.group(2)) or linux_reason(path, match.group(2))
                            or port_reason(path, match.group(2)))
        if reason:
            found.append(f"{path}:{number}: forbidden include of {match.group(2)}: {reason}")
    return found


def sources(root):
    """Every C++ file of a layer, relative to `root`, in a fixed order."""
    for top in sorted({key.split("/")[0] for key in LAYERS}):
        for path in sorted((root / top).rglob("*")):
            relative = path.relative_to(root)
            if path.suffix in (".h", ".cc") and "bad" not in relative.parts and layer_of(relative) is not None:
                yield relative


def main():
    root = pathlib.Path(sys.argv[1])
    files = list(sources(root))
    found = [sentence for path in files for sentence in check_file(root, path)] + crowded_folders(files)
    print("\n".join(found + [f"{len(files)} files, {len(found)} forbidden includes"]))
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
