import os
import pathlib
import shutil

import pytest
from commands import ROOT, run
from compose_cluster import IMAGE, Cluster


@pytest.fixture(scope="session", autouse=True)
def images(tmp_path_factory):
    """The images of docker/Dockerfile, with the programs of the build in place of its compiling stage."""
    context = tmp_path_factory.mktemp("image")
    shutil.copytree(ROOT / "docker", context / "docker")
    (context / "bin").mkdir()
    for program in ["tercet", *(f"tercet-{path.parent.name}" for path in ROOT.glob("services/*/main.c"))]:
        run("strip", "-o", context / "bin" / program, pathlib.Path(os.environ["TERCET_BIN"]) / program)
    _, _, *later_stages = (ROOT / "docker/Dockerfile").read_text().split("\nFROM ")
    (context / "Dockerfile").write_text("\nFROM ".join(["FROM scratch AS build\nCOPY bin /out/bin", *later_stages]))
    for target, tag in (("cluster", IMAGE), ("balancer", f"{IMAGE}-balancer")):
        run("docker", "build", "-q", "--network=host", "--target", target, "-t", tag, context, env={**os.environ, "DOCKER_BUILDKIT": "0"})


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """A project that has not been started. Its containers' logs remain in pytest's temporary directory."""
    directory = tmp_path_factory.mktemp("project")
    shutil.copytree(ROOT / "docker", directory, dirs_exist_ok=True, ignore=shutil.ignore_patterns(".env"))
    cluster = Cluster(directory)
    yield cluster
    cluster.save_logs()
    cluster.down("-v", "--remove-orphans")
