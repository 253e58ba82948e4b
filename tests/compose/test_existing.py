"""Setups that worked with the released image and compose file still work."""
import os
import re
import shutil

import pytest
from commands import ROOT, attempt, run, wait_for
from compose_cluster import IMAGE, PORT, Load

RELEASE = "3817545"
RELEASED_OPTIONS = ("--storage storage-a:7000,memds-a:7000 --scrubber scrubber-a:7000 --cluster compose "
                    "--tls-cert /tls/node.crt --tls-key /tls/node.key --tls-ca /tls/ca.crt").split()


def back_up_root_key(cluster):
    """Run the command of docker/README.md, and return the name of the key in the backup."""
    [command] = re.findall(r"^    (.*>compose-root.key.*)$", (ROOT / "docker/README.md").read_text(), re.M)
    shell = ("bash", "-c", command.replace("docker/", "./"))
    run(*shell, cwd=cluster.directory, env=cluster.env, input="")
    assert "cannot overwrite" in attempt(*shell, cwd=cluster.directory, env=cluster.env, input="").stderr
    backup = cluster.directory / "compose-root.key"
    assert backup.stat().st_mode & 0o777 == 0o600
    return run(f"{os.environ['TERCET_BIN']}/tercet", "encryption", "check-key", f"file:{backup}").split()[0]


def test_commands_find_the_single_container():
    container = run("docker", "run", "-d", IMAGE).strip()
    try:
        wait_for("the cluster starts", 120, lambda: attempt("docker", "exec", container, "tercet", "health", "8207").returncode == 0)
        run("docker", "exec", container, "tercet", "status", "--wait", "120")
        assert "storage-c" in run("docker", "exec", container, "tercet", "nodes")
    finally:
        run("docker", "rm", "-fv", container)


def test_volumes_of_the_released_compose_file(cluster):
    """The released files run today's programs here; tests/integration/operations/test_released.py covers the released data formats."""
    if attempt("git", "-C", ROOT, "cat-file", "-e", RELEASE).returncode != 0:
        pytest.skip(f"this clone does not have commit {RELEASE}")
    for name in ("docker-compose.yml", "certificates.sh"):
        text = run("git", "-C", ROOT, "show", f"{RELEASE}:docker/{name}").replace("image: tercet", f"image: {IMAGE}")
        for released, ours in ((8000, PORT), (8001, PORT + 1), (8080, PORT + 2)):
            text = text.replace(f"127.0.0.1:{released}:", f"127.0.0.1:{ours}:")
        (cluster.directory / name).write_text(text)
    cluster.compose("up", "-d")
    wait_for("the cluster serves", 120, lambda: cluster.tercet("health", check=False).returncode == 0)
    load = Load(PORT, table_count=2)
    for number in range(100):
        load.step(number)

    for name in ("docker-compose.yml", "certificates.sh"):
        shutil.copy(ROOT / "docker" / name, cluster.directory)
    cluster.compose("up", "-d")
    assert sorted(node for node in cluster.healthy_nodes() if "storage" in node) == ["storage-a", "storage-b", "storage-c"]
    load.check_ledger()
    for command in ("nodes", "heal", "scrub"):
        cluster.tercet(command, *RELEASED_OPTIONS)

    cluster.compose("exec", "-T", "archiver-a", "tercet", "encryption", "enable")
    assert back_up_root_key(cluster) in cluster.compose("exec", "-T", "archiver-a", "tercet", "encryption", "status")

    cluster.scale_storage("a", 2)  # with the released certificate
    cluster.down()
    cluster.compose("up", "-d")
    assert "storage-a-2" in cluster.healthy_nodes()
    load.check_ledger()
