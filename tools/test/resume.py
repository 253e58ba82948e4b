#!/usr/bin/env python3
"""Usage: resume.py COMMAND... FILE

Run the command of one test file. During the release check, which sets TERCET_TEST_PROGRESS to a directory for each step, a file that
has passed with the same sources and skipped no test is not run again. Its earlier output is printed instead.
"""
import os
import pathlib
import subprocess
import sys
from collections.abc import Callable

import release


def run_file(command: list[str], directory: pathlib.Path, hash_sources: Callable[[], str]) -> tuple[int, str]:
    """Return the exit status and the output."""
    sources = hash_sources()
    passed = directory / f"{command[-1]}.{sources}.passed"
    if passed.exists():
        return 0, f"(earlier run) {passed.read_text()}"
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, errors="replace", check=False)
    directory.mkdir(parents=True, exist_ok=True)
    if done.returncode != 0:
        with (directory / f"{command[-1]}.failed").open("a") as failures:
            failures.write(done.stdout)
    elif not release.SKIP.search(done.stdout) and hash_sources() == sources:
        passed.write_text(done.stdout)
    return done.returncode, done.stdout


def main() -> int:
    command, directory = sys.argv[1:], os.environ.get("TERCET_TEST_PROGRESS")
    if not directory:
        os.execvp(command[0], command)
    code, output = run_file(command, pathlib.Path(directory), release.hash_sources)
    print(output, end="")
    return code


if __name__ == "__main__":
    sys.exit(main())
