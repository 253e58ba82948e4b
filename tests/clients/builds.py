"""Builds the test programs of this directory when a test first needs them, so that a run of one file builds only its own."""
import functools
import os
import pathlib
import re
import shutil

import pytest
from commands import run

HERE = pathlib.Path(__file__).parent
WORK = pathlib.Path(os.environ["TERCET_CLIENTS"])


def version(text):
    return [int(number) for number in re.findall(r"\d+", text)[:2]]


@functools.cache
def go_program(name):
    """Return the path of the program, or skip the test if Go is missing or too old."""
    required = re.search(r"^go (\S+)", (HERE / name / "go.mod").read_text(), re.MULTILINE)[1]
    if not shutil.which("go") or version(run("go", "env", "GOVERSION")) < version(required):
        pytest.skip(f"needs Go {required} or later")
    run("go", "build", "-o", WORK / f"{name}-client", ".", cwd=HERE / name, timeout=1800)
    return WORK / f"{name}-client"


@functools.cache
def java_classpath(name):
    run("mvn", "-q", "-B", "-f", HERE / name / "pom.xml", f"-Dout={WORK / name}", "compile", "dependency:copy-dependencies",
        f"-DoutputDirectory={WORK / name}/lib", timeout=1800)
    return f"{WORK}/{name}/classes:{WORK}/{name}/lib/*"


@functools.cache
def node_project(name):
    """Return a copy of the project that has its packages."""
    shutil.copytree(HERE / name, WORK / name, dirs_exist_ok=True)
    run(HERE.parent / "integration/node_modules.sh", WORK / name, HERE / name)
    return WORK / name
