"""An operator who follows docs/operating/compose.md in a clone."""
import calendar
import os
import re
import shutil
import time

import boto3
import pytest
from botocore.exceptions import ClientError
from commands import ROOT, attempt, run, wait_for
from compose_cluster import PORT, Cluster, make_clone, metric

from manual import blocks


def guide(heading):
    return blocks(ROOT / "docs/operating/compose.md", heading)


def image_id(name):
    return run("docker", "image", "inspect", "-f", "{{.Id}}", name).strip()


def stated_time(output):
    """Return the first time up to which the output says that a copy or a restore is complete, or 0."""
    found = re.search(r"Complete up to +([\d-]+)[T ]([\d:]+)", output)
    return calendar.timegm(time.strptime(" ".join(found.groups()), "%Y-%m-%d %H:%M:%S")) if found else 0


class Production(Cluster):
    profiles = ()  # --profile would replace those in docker/.env

    def __init__(self, home):
        self.home, self.clone = home, make_clone(home / "clone")
        super().__init__(self.clone / "docker")
        self.project = f"tercet-test-{os.getpid()}-{home.name}"
        self.files, self.copy = self.directory / "production", home / "remote"
        self.copy.mkdir()
        # Both this process and containers reach the machine at the address of Docker's own bridge.
        self.host = re.search(r"inet ([\d.]+)", run("ip", "-4", "address", "show", "docker0"))[1]
        self.env.update(COMPOSE_PROJECT_NAME=self.project, DOCKER_BUILDKIT="0", TERCET_PUBLISH_ADDRESS=self.host, TERCET_PORT_REGION=str(PORT + 4),
                        TERCET_PORT_PROMETHEUS=str(PORT + 5), host=self.host, copy=str(self.copy), no_proxy="*")

    def attempt(self, script):
        began = time.monotonic()
        done = attempt("bash", "-eo", "pipefail", "-c", script, cwd=self.clone, env=self.env, input="", timeout=1800)
        shown = re.sub(r"^(Step \d| --->|$).*\n", "", done.stdout + done.stderr, flags=re.M)
        print(f"\n$ {script.strip()}\n{shown[-4000:]}[{time.monotonic() - began:.0f} s]", flush=True)
        return done

    def execute(self, *scripts):
        done = self.attempt("\n".join(scripts))
        assert done.returncode == 0, done.stderr
        return done.stdout + done.stderr

    def refuses(self, script, message):
        done = self.attempt(script)
        assert done.returncode != 0 and message in done.stdout + done.stderr

    def forget_variables(self):
        """Continue as if in a new shell."""
        self.env = {name: value for name, value in self.env.items() if name == "TERCET_COMPOSE" or not name.startswith("TERCET_")}

    def root_compose(self):
        """Return the command that reads compose.yaml, or for Compose 1 the closest one that bypasses compose.sh."""
        is_old = run(self.directory / "compose.sh", "version", "--short", env=self.env).startswith("1.")
        return "docker-compose -f docker/docker-compose.yml" if is_old else self.env.get("TERCET_COMPOSE", "docker compose")

    def tercet(self, *arguments, check=True):
        done = attempt(self.directory / "cluster.sh", "tercet", *arguments, env=self.env, input="")
        assert done.returncode == 0 or not check, done
        return done

    def client(self, service="dynamodb", key=None, endpoint=None):
        found = dict(re.findall(r"export AWS_(\w+)=(.*)", (self.files / "client.env").read_text()))
        key_id, secret = key or (found["ACCESS_KEY_ID"], found["SECRET_ACCESS_KEY"])
        return boto3.client(service, endpoint_url=endpoint or found["ENDPOINT_URL"], verify=found["CA_BUNDLE"], region_name=found["DEFAULT_REGION"],
                            aws_access_key_id=key_id, aws_secret_access_key=secret)

    def check_strict(self):
        for endpoint in (None, f"https://127.0.0.1:{PORT}", f"https://127.0.0.1:{PORT + 1}"):
            for key in (("anyone", "anyone"), ("tercet", "tercet-local-secret")):
                with pytest.raises(ClientError, match="UnrecognizedClient"):
                    self.client(key=key, endpoint=endpoint).list_tables()

    def inspect_daemons(self, field):
        daemons = [name for name in self.containers() if not re.search(r"[-_](certificates|balancer|prometheus)[-_]\d", name)]
        return set(run("docker", "inspect", "-f", field, *daemons).splitlines())

    def check_runs(self, image):
        """Every daemon runs this image, and starting the cluster again changes nothing."""
        assert self.inspect_daemons("{{.Image}}") == {image_id(image)}
        started = self.inspect_daemons("{{.Name}} {{.State.StartedAt}}")
        self.execute("TERCET_IMAGE=other docker/compose.sh up -d 2>&1 | tail -n 2", f"{self.root_compose()} up -d 2>&1 | tail -n 2")
        assert self.inspect_daemons("{{.Name}} {{.State.StartedAt}}") == started
        self.check_strict()

    def destroy(self):
        """Lose everything that Docker has of the cluster, without a clean shutdown."""
        label = f"--filter=label=com.docker.compose.project={self.project}"
        if containers := self.containers():
            run("docker", "rm", "-fv", *containers)
        if volumes := run("docker", "volume", "ls", "-q", label).split():
            run("docker", "volume", "rm", *volumes)
        attempt("docker", "network", "rm", f"{self.project}_default")  # see Cluster.check_down
        if tags := run("docker", "images", "--format={{.Repository}}:{{.Tag}}", f"{self.project}*").split():
            run("docker", "rmi", "--no-prune", *tags)

    def lose_machine_and_restore(self, load):
        """The restore has every write up to the time that it states, including those of the daemon's last update."""
        self.execute(*guide("Back up the settings"))
        began, backup = time.time(), self.containers("backup-a")[0]
        wait_for("the copy is updated", 300, lambda: time.time() - began - 10 > metric(backup, "tercet_backup_copy_age_seconds") > 0)
        with load.writing:
            lost_at = time.time()
            self.destroy()
            shutil.rmtree(self.clone)
            make_clone(self.clone)
            output = self.execute(guide("Restore")[0])
            point = stated_time(output[output.index("\nRestored "):])
            print(f"the restore point is {lost_at - point:.0f} s before the loss")
            assert point >= began
            load.written = [write for write in load.written if load.times[write] <= point]
            load.check_ledger()
        load.check()
        self.check_strict()
