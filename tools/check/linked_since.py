#!/usr/bin/env python3
"""Print a `ctest -R` regular expression for the unit tests that were linked after FILE was written. Print nothing if there are none.

Usage: tools/check/linked_since.py BUILD_DIR FILE      selects all tests if FILE does not exist
"""
import json
import os
import re
import subprocess
import sys


def main() -> int:
    build, mark = sys.argv[1:]
    since = os.path.getmtime(mark) if os.path.exists(mark) else 0.0
    listed = subprocess.run(["ctest", "--test-dir", build, "-L", "unit", "--show-only=json-v1"], capture_output=True, text=True, check=True)
    names = [test["name"] for test in json.loads(listed.stdout)["tests"]
             if any(os.path.isfile(part) and os.path.getmtime(part) > since for part in test.get("command", []))]
    print("^(" + "|".join(re.escape(name) for name in names) + ")$" if names else "")
    return 0


if __name__ == "__main__":
    sys.exit(main())
