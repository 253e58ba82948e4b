"""The image that replaces amazon/dynamodb-local, started as that image is: by Compose, Testcontainers and `docker run`.

The image has the programs of the build under test. TERCET_COMPOSE names another Compose program.
"""
import json
import os
import shutil
import uuid

import boto3
import botocore.config
import pytest
from builds import HERE, go_program
from commands import attempt, run, wait_for
from compose_cluster import build_image, make_clone
from integration import free_base

IMAGE = "tercet-test-local"
HOME = "/home/dynamodblocal"
JAR = ("-jar", "DynamoDBLocal.jar")
READY = "Initializing DynamoDB Local with the following configuration"  # Testcontainers for Rust waits for this line
KEY = {"id": {"S": "1"}}


@pytest.fixture(scope="module", autouse=True)
def image(tmp_path_factory):
    if not shutil.which("docker") or attempt("docker", "info").returncode != 0:
        pytest.skip("needs a running Docker engine")
    build_image(make_clone(tmp_path_factory.mktemp("clone")), IMAGE, "local")


def connect(port):
    """The client does not retry, so that a server which is not ready fails the test."""
    return boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{port}", region_name="us-west-2", aws_access_key_id="DUMMYIDEXAMPLE",
                        aws_secret_access_key="DUMMYEXAMPLEKEY", config=botocore.config.Config(retries={"total_max_attempts": 1}))


def write(db):
    db.create_table(TableName="orders", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
                    AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}])
    db.put_item(TableName="orders", Item=KEY)


def items(db):
    return db.scan(TableName="orders")["Items"]


class Container:
    def __init__(self):
        self.name, self.port, self.starts = f"tercet-test-{uuid.uuid4()}", free_base(), 0

    def run(self, *command, options=(), port=8000):
        self.starts = 0
        run("docker", "run", "--detach", "--name", self.name, "--publish", f"127.0.0.1:{self.port}:{port}", *options, IMAGE, *command)
        return self.wait()

    def start(self):
        run("docker", "start", self.name)
        return self.wait()

    def wait(self):
        def is_ready():
            assert run("docker", "inspect", "--format={{.State.Running}}", self.name).strip() == "true", self.errors()
            return run("docker", "logs", self.name).count(READY) == self.starts
        self.starts += 1
        wait_for("the line that launchers wait for", 120, is_ready)
        return connect(self.port)

    def stop(self):
        """Return the exit status."""
        run("docker", "stop", "-t", "120", self.name)
        return int(run("docker", "wait", self.name))

    def errors(self):
        return attempt("docker", "logs", self.name).stderr

    def remove(self):
        attempt("docker", "rm", "--force", "--volumes", self.name)


@pytest.fixture
def container():
    container = Container()
    yield container
    container.remove()


@pytest.fixture
def compose(tmp_path):
    """Return a function that runs Compose on a copy of compose/, and the published port."""
    program = os.environ.get("TERCET_COMPOSE") or ("docker compose" if attempt("docker", "compose", "version").returncode == 0 else "docker-compose")
    if not shutil.which(program.split()[0]):
        pytest.skip("needs Docker Compose")
    shutil.copy(HERE / "compose/docker-compose.yml", tmp_path)
    port = free_base()

    def run_compose(*arguments):
        return run(*program.split(), "-p", f"tercet-test-{os.getpid()}", *arguments, cwd=tmp_path, env=dict(os.environ, IMAGE=IMAGE, PORT=str(port)))
    yield run_compose, port
    run_compose("down")


def make_directory(path, mode):
    path.mkdir(parents=True)
    path.chmod(mode)
    return path


def test_compose_keeps_data_in_a_mounted_directory(compose, tmp_path):
    compose, port = compose
    make_directory(tmp_path / "docker/dynamodb", 0o777)
    assert json.loads(compose("run", "--rm", "-T", "app")) == {"TableNames": []}
    write(connect(port))
    compose("down")
    assert json.loads(compose("run", "--rm", "-T", "app")) == {"TableNames": ["orders"]}
    assert items(connect(port)) == [KEY]


def test_testcontainers_module_for_go():
    # Ryuk, which removes the containers of a crashed test, is an image that would have to be downloaded.
    # If /.dockerenv exists, the module assumes that the engine is on another host, and may connect to the default gateway.
    env = dict(os.environ, TESTCONTAINERS_RYUK_DISABLED="true", TESTCONTAINERS_HOST_OVERRIDE="127.0.0.1")
    assert "all good" in run(go_program("testcontainers"), IMAGE, env=env)


def test_the_default_command_keeps_nothing(container):
    write(container.run())
    assert run("docker", "exec", container.name, "id", "-u").strip() == "1000"
    assert container.stop() == 0
    write(container.start())
    run("docker", "kill", container.name)
    assert container.start().list_tables()["TableNames"] == []


@pytest.mark.parametrize("user", ["dynamodblocal", "root"])
def test_a_named_volume_survives_a_killed_container(container, user):
    command, options = (*JAR, "-sharedDb", "-dbPath", f"{HOME}/data/"), ("--user", user, "--volume", f"{container.name}:{HOME}/data")
    try:
        write(container.run(*command, options=options))
        container.remove()
        assert items(container.run(*command, options=options)) == [KEY]
    finally:
        container.remove()
        run("docker", "volume", "rm", container.name)


@pytest.mark.parametrize("storage", [["-inMemory"], ["-dbPath", "./data"], []], ids=" ".join)
def test_commands_find_the_cluster_on_another_port(container, storage):
    db = container.run("-Xmx1G", *JAR, "-port", "4567", *storage, port=4567)
    write(db)
    run("docker", "exec", container.name, "tercet", "local", "reset")
    assert items(db) == []


def test_any_user_on_a_read_only_file_system(container):
    db = container.run(options=("--user", "4321", "--read-only", "--tmpfs", "/tmp"))
    write(db)
    assert items(db) == [KEY]


def test_a_template_is_applied_before_the_container_is_ready(container, tmp_path):
    template = tmp_path / "template.yaml"
    template.write_text("Resources:\n  Orders:\n    Type: AWS::Serverless::SimpleTable\n    Properties: {TableName: orders}\n")
    template.chmod(0o644)
    db = container.run(*JAR, "-inMemory", "--template", "template.yaml", options=("--volume", f"{template}:{HOME}/template.yaml:ro"))
    assert items(db) == []


def test_a_directory_that_docker_created_for_root_is_explained(tmp_path):
    done = attempt("docker", "run", "--rm", "--volume", f"{tmp_path}/missing:{HOME}/data", IMAGE, *JAR, "-dbPath", "./data", timeout=120)
    assert done.returncode == 1 and "user: root" in done.stderr, done.stderr


def test_files_of_dynamodb_local_are_reported_and_kept(container, tmp_path):
    old = make_directory(tmp_path / "data", 0o777) / "shared-local-instance.db"
    old.write_text("SQLite format 3")
    write(container.run(*JAR, "-sharedDb", "-dbPath", "./data", options=("--volume", f"{old.parent}:{HOME}/data")))
    assert old.name in container.errors() and "tercet export" in container.errors()
    assert container.stop() == 0 and old.read_text() == "SQLite format 3"
