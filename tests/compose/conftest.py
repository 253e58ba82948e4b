import shutil

import pytest
from commands import ROOT
from compose_cluster import IMAGE, Cluster, build_image, make_clone
from production import Production


@pytest.fixture(scope="session", autouse=True)
def images(tmp_path_factory):
    clone = make_clone(tmp_path_factory.mktemp("image"))
    build_image(clone, IMAGE)
    build_image(clone, f"{IMAGE}-balancer", "balancer")


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """A project that has not been started. Its containers' logs remain in pytest's temporary directory."""
    directory = tmp_path_factory.mktemp("project")
    shutil.copytree(ROOT / "docker", directory, dirs_exist_ok=True, ignore=shutil.ignore_patterns(".env", "production"))
    cluster = Cluster(directory)
    yield cluster
    cluster.save_logs()
    cluster.down("-v", "--remove-orphans")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """A fresh clone in which to follow the production guide."""
    site = Production(tmp_path_factory.mktemp("site"))
    yield site
    site.save_logs()
    site.destroy()
