#!/usr/bin/env python3
"""Style as a test: lengths, layers, bans and headers that every C file of Tercet must keep.

Usage: tools/lint/lint.py [--list]    exit 1 and one line per finding: file:line: rule: what to do
"""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
FUNCTION_LINES_MAX = 70
FILE_LINES_MAX = 500
LINE_COLUMNS_MAX = 100

# The directories of lib, lowest first. Each may include those in earlier rows, and a program may include all of them.
LAYERS = [["base"], ["core", "crypto", "proto"], ["env", "schema"], ["http", "rpc"], ["objstore"], ["daemon", "engine"],
          ["scrub", "stream", "telemetry", "transfer"], ["cluster", "migrate", "template"], ["iam"], ["restore"], ["jobs"]]
RANKS = {layer: rank for rank, row in enumerate(LAYERS) for layer in row}
# The simulators run these without a network or a process, so they may not include everything below them.
WITHOUT_NETWORK = {"engine", "migrate", "scrub", "stream", "template", "transfer"}
NETWORK = {"http", "rpc", "daemon"}
PROGRAMS = {"cli", *(path.parent.name for path in ROOT.glob("services/*/main.c"))}
# Names a pure folder must not mention at all (lib/core).
IMPURE_HEADERS = {"stdio.h", "stdlib.h", "time.h", "unistd.h", "pthread.h", "errno.h", "fcntl.h", "math.h", "signal.h"}
BANNED = {
    "strcpy": "copy with a length", "strcat": "append to a tc_buf", "sprintf": "snprintf or tc_buf_printf",
    "vsprintf": "vsnprintf", "gets": "fgets", "strtok": "walk a tc_slice", "atoi": "parse with a check",
    "atol": "parse with a check", "alloca": "an arena", "system": "posix_spawn", "rand": "tc_prng", "srand": "tc_prng",
    "localtime": "gmtime_r", "gmtime": "gmtime_r", "strerror": "strerrordesc_np or a tc_err", "usleep": "a timer",
}
# UBSan finds a null array only in the runs that have one, and protobuf-c accepts an illegal tag.
# Tests may call these directly.
BANNED_IN_PROGRAMS = {"qsort": "tc_sort", "bsearch": "tc_search", "memmem": "tc_slice_find",
                      "protobuf_c_message_unpack": "proto_unpack"}
# The only directories that may include these libraries.
WRAPPERS = {"grpc": ("lib/rpc", "tests/unit/rpc"), "curl": ("lib/http/client", "tests", "bench")}

findings = []


def report(path, line, rule, text):
    findings.append(f"{path.relative_to(ROOT)}:{line}: {rule}: {text}")


def strip(text):
    """Blank out comments and string literals, keeping every newline."""
    def blank(m):
        return re.sub(r"[^\n]", " ", m.group(0))
    return re.sub(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', blank, text, flags=re.S)


def check_lengths(path, raw, code):
    lines = raw.split("\n")
    if len(lines) > FILE_LINES_MAX + 1:
        report(path, 1, "file-length", f"{len(lines)} lines, limit {FILE_LINES_MAX}: split by job")
    for n, line in enumerate(lines, 1):
        if len(line) > LINE_COLUMNS_MAX and "http" not in line:
            report(path, n, "line-length", f"{len(line)} columns, limit {LINE_COLUMNS_MAX}")
    start = None
    for n, line in enumerate(code.split("\n"), 1):
        if start is None and re.match(r"^[A-Za-z_].*\)\s*(__attribute__\(\(.*\)\)\s*)?\{\s*$|^ {2,}.*\)\s*\{\s*$", line) \
                and not re.match(r"^\s*(if|for|while|switch|else|do)\b", line) and not line.startswith("    "):
            start = n
        elif start is None and line == "{":
            start = n
        elif start is not None and line.startswith("}"):
            if n - start > FUNCTION_LINES_MAX:
                report(path, start, "function-length", f"{n - start} lines, limit {FUNCTION_LINES_MAX}")
            start = None


def layer_of(path):
    parts = path.relative_to(ROOT).parts
    return parts[1] if parts[0] == "lib" and len(parts) > 2 else None


def may_include(path: pathlib.Path, target: str) -> bool:
    top, own = path.relative_to(ROOT).parts[:2]
    if top not in ("lib", "services", "cli"):
        return True
    own = "cli" if top == "cli" else own
    if (path.parent / target).exists():
        target = (path.parent / target).resolve().relative_to(ROOT).as_posix()
    other = re.sub(r"^(lib|services)/", "", target).split("/")[0]
    if other == own:
        return True
    if other in PROGRAMS or (own in WITHOUT_NETWORK and other in NETWORK):
        return False
    return top != "lib" or RANKS.get(other, -1) < RANKS.get(own, -1)


def check_includes(path, raw):
    layer = layer_of(path)
    rel = str(path.relative_to(ROOT))
    for n, line in enumerate(raw.split("\n"), 1):
        m = re.match(r'\s*#\s*include\s*([<"])([^">]+)[">]', line)
        if not m:
            continue
        kind, target = m.groups()
        wrappers = WRAPPERS.get(target.split("/")[0])
        if wrappers and not rel.startswith(wrappers):
            report(path, n, "layer", f"use {wrappers[0]} instead of {target}")
        if layer == "core" and kind == "<" and target in IMPURE_HEADERS:
            report(path, n, "purity", f"lib/core must not include <{target}>")
        if kind == '"' and not may_include(path, target):
            report(path, n, "layer", f"{target} is in a higher layer or another program: move the shared part down into lib")


def check_bans(path, code):
    name = path.relative_to(ROOT).as_posix()
    is_exempt = name.startswith(("tests/", "bench/", "lib/base/bytes.c", "lib/base/sort.c", "lib/proto/bytes.c"))
    banned = BANNED if is_exempt else BANNED | BANNED_IN_PROGRAMS
    for n, line in enumerate(code.split("\n"), 1):
        for m in re.finditer(r"(?<![\w.>])([a-z_]+)\s*\(", line):
            if m.group(1) in banned:
                report(path, n, "banned", f"{m.group(1)}: use {banned[m.group(1)]}")
        if layer_of(path) == "core" and re.search(r"\b(float|double)\b", line):
            report(path, n, "purity", "no floating point in lib/core")
        if layer_of(path) == "core" and re.search(r"(?<!\w)((tc_)?((m|c|re)alloc|strn?dup|free)|TC_(RESIZE|RESERVE|GROW))\s*\(", line):
            report(path, n, "purity", "lib/core allocates only in buffers and arenas")


def check_texts(path, raw):
    for n, line in enumerate(raw.split("\n"), 1):
        if re.search(r"\b(TODO|FIXME|XXX|HACK)\b", line) and not re.search(r"issue \d+", line):
            report(path, n, "todo", "finish it, or name the issue that will")
        if line.rstrip() != line:
            report(path, n, "space", "trailing space")
    if path.suffix == ".h" and not raw.lstrip().startswith("/*"):
        report(path, 1, "header", "a header starts with a comment that states its contract")


def check_log_messages(path, raw):
    for m in re.finditer(r'DAEMON_(?:ERROR|WARN|INFO|DEBUG)\([^";]*"((?:\\.|[^"\\])*)"', raw):
        if "%" in m.group(1).split(": ")[0]:
            report(path, raw.count("\n", 0, m.start()) + 1, "log", "the text before ': ' is constant, or the daemon aborts")


def check_readmes():
    for service in sorted((ROOT / "services").iterdir()):
        if service.is_dir() and (service / "CMakeLists.txt").exists():
            for name in ("README.md", "main.c"):
                if not (service / name).exists():
                    report(service, 1, "service", f"{name} is missing")


def main():
    files = [p for top in ("lib", "services", "cli", "tools", "tests", "bench")
             for p in sorted((ROOT / top).rglob("*.[ch]"))]
    for path in files:
        raw = path.read_text(errors="replace")
        code = strip(raw)
        check_lengths(path, raw, code)
        check_includes(path, raw)
        check_bans(path, code)
        check_texts(path, raw)
        check_log_messages(path, raw)
    check_readmes()
    for f in findings:
        print(f)
    print(f"lint: {len(files)} files, {len(findings)} findings")
    return 1 if findings else 0


sys.exit(main())
