"""The life of a production cluster, with the commands of docs/operating/compose.md. It begins as a development cluster of a release."""
import os

import pytest
from commands import ROOT, run, wait_for
from compose_cluster import IMAGE, PORT, Load, build_image, make_clone, metric
from production import guide

RELEASE, OLD, NEW = "1cac357", f"{IMAGE}:released", "tercet:new"


@pytest.fixture(scope="module")
def load(site):
    if not (build := os.environ.get("TERCET_RELEASED_BUILD")):
        build = run(ROOT / "tests/chaos/released.sh", RELEASE, timeout=3600).strip()
        run("cmake", "--build", build, "--target", "bin/tercet")
    build_image(make_clone(site.home / "released", f"{build}/bin"), OLD)
    run("docker", "tag", OLD, site.project)
    site.env.update(TERCET_IMAGE=site.project, TERCET_COPY_INTERVAL="20s")
    site.execute(f"git -C {ROOT} archive {RELEASE} docker | tar -x -C ..", "../docker/compose.sh up -d --scale memds-b=2 2>&1 | tail -n 2")
    run("docker", "exec", site.containers("router-a")[0], "sh", "-c", "until tercet health; do sleep 1; done")
    load = Load(PORT, table_count=2, pause=0.1)
    load.thread.start()
    load.check()
    yield load
    load.stop()


def test_set_up(site, load):
    build, _, setup, connect = guide("Set up")
    with load.writing:
        assert "do not update the off-site copy" in site.execute(build, setup)
        load.db = site.client()
    site.forget_variables()
    assert "load-0" in site.execute(connect)
    assert len(site.containers("memds-b")) == 2
    site.check_runs(OLD)
    load.check()


def test_scale(site, load):
    site.execute(*guide("Scale"))
    site.check_runs(OLD)
    assert {"router-2", "storage-a-2"} <= set(site.healthy_nodes())
    wait_for("the new router serves", 120, lambda: metric(site.containers("router")[1], "tercet_router_requests_total") > 10)
    load.add_tables(2)
    load.check()


def test_restart_the_engine(site, load):
    if not (restart := os.environ.get("TERCET_RESTART_DOCKER")):
        pytest.skip("set TERCET_RESTART_DOCKER to a command that restarts the engine")
    site.execute(guide("Renew certificates")[0])  # signals must not disable the restart
    nodes, started = sorted(site.healthy_nodes()), site.inspect_daemons("{{.State.StartedAt}}")
    with load.writing:
        run("sh", "-c", restart)
        assert sorted(site.healthy_nodes()) == nodes
    assert not started & site.inspect_daemons("{{.State.StartedAt}}")
    site.check_strict()
    load.check()


@pytest.mark.parametrize("program, fault, reason", [
    ("storage", "exit 1", "does not become ready"),
    ("router", 'set -- "$@" --canary-credentials=other:key', "canaries"),  # it is ready, but rejects requests
], ids=["exits", "fails"])
def test_a_faulty_image_is_rolled_back(site, load, tmp_path, program, fault, reason):
    (tmp_path / "wrapper").write_text(f'#!/bin/sh\n{fault}\nexec /usr/local/bin/tercet-{program} "$@"\n')
    (tmp_path / "wrapper").chmod(0o755)
    (tmp_path / "Dockerfile").write_text(f"FROM {NEW}\nCOPY wrapper /usr/local/sbin/tercet-{program}\n")
    run("docker", "build", "-q", "-t", f"{site.project}:faulty", tmp_path, env=site.env)
    done = site.attempt(f"docker/cluster.sh upgrade {site.project}:faulty")
    assert done.returncode == 1 and reason in done.stderr and done.stdout.endswith("again.\n")
    site.check_runs(OLD)
    load.check()


def test_upgrade_and_roll_back(site, load):
    upgrade, rollback, _ = guide("Upgrade")
    for command, image in ((upgrade, NEW), (rollback, OLD)):
        site.execute(command)
        site.check_runs(image)
        load.check()


def test_an_interrupted_upgrade_is_finished(site, load):
    upgrade, rollback, finalize = guide("Upgrade")
    assert site.attempt(f"{upgrade.strip()} | sed /storage-c/q").returncode != 0  # SIGPIPE ends it
    assert len(site.inspect_daemons("{{.Image}}")) == 2
    site.execute(upgrade, finalize)
    site.refuses(rollback, "was finalized")
    site.check_runs(NEW)
    load.check()


def test_restore_from_the_copy(site, load):
    site.lose_machine_and_restore(load)
    assert "storage-a-2" in site.healthy_nodes()
    assert "The drill passed." in site.execute(*guide("Rehearse a restore"))
    assert sorted(path.name for path in site.copy.iterdir()) == ["1", "2"]


def test_outdated_settings_do_not_restore_an_old_copy(site, load):
    load.stop()
    site.destroy()
    site.refuses(guide("Restore")[0], "there is a newer copy")
    assert site.containers() == []
