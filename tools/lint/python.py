#!/usr/bin/env python3
"""Run ruff on every Python file and mypy on every file that is not a test, except for the files in older_python.txt.

The first run installs both tools from PyPI (requirements.txt) into ~/.cache/tercet/lint. The lint fails if they cannot be installed.
"""
import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
REQUIREMENTS = HERE / "requirements.txt"
TOOLS = pathlib.Path.home() / ".cache/tercet/lint"


def installed() -> bool:
    done = subprocess.run([ROOT / "tests/integration/venv.sh", TOOLS, REQUIREMENTS], capture_output=True, text=True)
    if done.returncode:
        why = (done.stderr or done.stdout).strip().splitlines()[-1:]
        print(f"python: cannot install ruff and mypy from PyPI: {''.join(why)}")
    return done.returncode == 0


def files() -> list[str]:
    older = set((HERE / "older_python.txt").read_text().split())
    listed = subprocess.run(["git", "ls-files", "-c", "-o", "--exclude-standard", "*.py"], cwd=ROOT, capture_output=True, text=True, check=True)
    return sorted(f for f in set(listed.stdout.split()) - older if (ROOT / f).exists())


def main() -> int:
    new = files()
    if not installed():
        return 1
    typed = [f for f in new if not f.startswith("tests/") and "/test_" not in f]
    checks = [["ruff", "check", "-q", *new],
              ["mypy", "--strict", "--allow-untyped-calls", "--ignore-missing-imports", "--follow-imports=silent", "--no-error-summary",
               "--explicit-package-bases", *typed]]
    neighbours = {str((ROOT / f).parent) for f in typed}  # scripts import modules from their own directory
    env = {**os.environ, "MYPYPATH": os.pathsep.join(sorted(neighbours))}
    return max(subprocess.run([str(TOOLS / "bin" / command), *rest], cwd=ROOT, env=env).returncode for command, *rest in checks)


if __name__ == "__main__":
    sys.exit(main())
