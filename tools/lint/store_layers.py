#!/usr/bin/env python3
"""Check that the submodules of lib/engine/store depend on each other in one direction only.

A file may include the headers, use the functions and access the state of its own layer and of lower layers. lib/engine/store/README.md describes the layers.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

STORE = pathlib.Path(__file__).resolve().parents[2] / "lib/engine/store"
TOP_LEVEL = "."  # the public headers and store_private.h
LAYERS = [TOP_LEVEL, "runtime", "cluster", "schedule", "replica", "group", "snapshot", "heal", "rollback", "archive", "reshape",
          "request", "txn", "index", "serve", "stream", "global", "scrub", "report", "lifecycle", "node"]
# store_private.h embeds the state of every layer. The headers that it includes for this must not declare functions.
AGGREGATE = "store_private.h"
DATA_HEADERS = ("state.h", "hooks.h")

COMMENT_OR_STRING = re.compile(r'/\*.*?\*/|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)
INCLUDE = re.compile(r'^#include "((?:engine/store/|\.\./)[^"]+)"', re.M)
DEFINITION = re.compile(r"^(?:[A-Za-z][^\n;(){}]*?)?\b(store_\w+)\([^;{]*\{", re.M)
PROTOTYPE = re.compile(r"^(?:[A-Za-z][^\n;(){}]*?)?\b(store_\w+)\([^;{]*;", re.M)
STRUCT = re.compile(r"^struct (\w+) \{", re.M)
MEMBER = re.compile(r"^    struct (\w+) (\w+);", re.M)

Finding = tuple[int, str]  # offset in the file, message


def without_comments(text: str) -> str:
    """Blank out comments and strings, keeping all offsets."""
    return COMMENT_OR_STRING.sub(lambda m: re.sub(r"[^\n]", " ", m[0]), text)


def layer_of(name: str) -> str:
    return name.split("/")[0] if "/" in name else TOP_LEVEL


def is_above(layer: str, other: str) -> bool:
    return layer in LAYERS and LAYERS.index(layer) > LAYERS.index(other)


def function_layers(code: dict[str, str]) -> dict[str, str]:
    """Map each function that is not private to one file to the layer that defines it."""
    return {m[1]: layer_of(name) for name, text in code.items() for m in DEFINITION.finditer(text)}


def state_layers(code: dict[str, str]) -> dict[str, str]:
    """Map each per-submodule member of struct replica and struct store to its layer."""
    owners = {m[1]: layer_of(name) for name, text in code.items() if name.endswith("/state.h") for m in STRUCT.finditer(text)}
    return {m[2]: owners[m[1]] for m in MEMBER.finditer(code[AGGREGATE]) if m[1] in owners}


def check_includes(name: str, text: str) -> Iterator[Finding]:
    for m in INCLUDE.finditer(text):
        target = m[1].removeprefix("engine/store/").removeprefix("../")
        if is_above(layer_of(target), layer_of(name)) and not (name == AGGREGATE and target.endswith(DATA_HEADERS)):
            yield m.start(), f"includes {target} of a higher layer"


def check_uses(name: str, code: str, functions: dict[str, str], states: dict[str, str]) -> Iterator[Finding]:
    layer = layer_of(name)
    prototypes = {m.start(1) for m in PROTOTYPE.finditer(code)}
    if name.endswith(DATA_HEADERS):
        yield from ((at, "declares a function in a header that every layer sees") for at in sorted(prototypes))
    for m in re.finditer(r"(?<!struct )\bstore_\w+", code):
        declares_public_api = layer == TOP_LEVEL and m.start() in prototypes and not m[0].startswith("store__")
        if is_above(functions.get(m[0], layer), layer) and not declares_public_api:
            yield m.start(), f"uses {m[0]}() of the higher layer {functions[m[0]]}"
    for m in re.finditer(r"->\s*(\w+)\s*\.", code):
        if is_above(states.get(m[1], layer), layer):
            yield m.start(), f"accesses the state of the higher layer {states[m[1]]}"


def check(sources: dict[str, str]) -> list[str]:
    """Return the findings for the given files, which are keyed by their paths below lib/engine/store."""
    code = {name: without_comments(text) for name, text in sources.items()}
    functions, states = function_layers(code), state_layers(code)
    lines = []
    for name, text in sources.items():
        if layer_of(name) not in LAYERS or (layer_of(name) == TOP_LEVEL and name.endswith(".c")):
            found = [(0, "is in no layer: move it, or add its directory to LAYERS in tools/lint/store_layers.py")]
        else:
            found = [*check_includes(name, text), *check_uses(name, code[name], functions, states)]
        for at, message in found:
            line = text.count("\n", 0, at) + 1
            lines.append(f"lib/engine/store/{name}:{line}: {message}")
    return lines


def main() -> int:
    sources = {path.relative_to(STORE).as_posix(): path.read_text() for path in sorted(STORE.rglob("*.[ch]"))}
    findings = check(sources)
    for finding in findings:
        print(finding)
    print(f"store layers: {len(sources)} files, {len(findings)} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
