"""Runs the commands of docs/using/live-migration.md, and those of migrating.md that start from an export. A local cluster replaces AWS."""
import pathlib
import re
import shlex
import subprocess

import pytest

from conftest import BIN, KEY, SECRET, put_all, start
from migration import Migration, create, difference, scan
from migration_application import Application, create_tables

DOCS = pathlib.Path(__file__).resolve().parents[3] / "docs/using"
PROFILES = "".join(f"[profile {name}]\naws_access_key_id = {KEY}\naws_secret_access_key = {SECRET}\n" for name in ("old", "new"))


@pytest.fixture(scope="module")
def source(request):
    yield from start(request, "--test")


@pytest.fixture(scope="module")
def target(request, source):
    yield from start(request, "--test")


@pytest.fixture
def migration(tmp_path):
    (tmp_path / ".aws").mkdir()
    (tmp_path / ".aws/config").write_text(PROFILES)
    with Migration(tmp_path, env={}) as each:
        yield each


def examples(page, source, target):
    """Yield the words of each command after `tercet`, and the output that the page shows for it."""
    for command, output in re.findall(r"```sh\n(.*?)```\n(?:```text\n(.*?)```)?", (DOCS / page).read_text(), re.S):
        command = command.replace("https://dynamodb.us-east-1.amazonaws.com", source.endpoints[0]).replace("https://10.0.0.1:8000", target.endpoints[0])
        assert set(re.findall(r"\w+://\S+", command)) <= {source.endpoints[0], target.endpoints[0]}
        program, *words = shlex.split(command.replace("\\\n", ""))
        assert program == "tercet"
        yield words, output


def run(migration, words):
    """Press Ctrl-C where the page says to."""
    command = migration.start_exactly(*words[1:])
    return command.wait_until_ready().interrupt() if words[1] in ("copy", "reverse") else command.finish(0)


def write_scripts(directory, hooks):
    for name, command in zip(("pause-writers", "use-endpoint", "resume-writers"), hooks[1::2]):
        (directory / name).write_text(f"#!/bin/sh\n{command}\n")
        (directory / name).chmod(0o755)


def test_the_guide(migration, source, target):
    clients, tables, steps = {"old": source.client(), "new": target.client()}, ("accounts", "orders", "sessions"), []
    create_tables(clients["old"])
    with Application(clients["old"], writers=2, interval=0.1, idle_items=100) as app:
        for words, output in examples("live-migration.md", source, target):
            if words[1] == "cutover":
                write_scripts(migration.directory, app.hooks(clients[words[words.index("--switch") + 1].split()[1]]))
            assert output in run(migration, words).stdout
            app.wait_for_progress(1)
            steps.append((words[1], app.db is clients["new"]))
        app.pause()
        assert not app.differences(clients["old"])
    assert sorted(clients["new"].list_tables()["TableNames"]) == list(tables)
    assert steps == [("check", False), ("copy", False), ("status", False), ("verify", False), ("cutover", True), ("reverse", True), ("cutover", False)]


def test_start_from_an_export(migration, source, target):
    def tercet(*args):
        subprocess.run([BIN / "tercet", *args], cwd=migration.directory, env=migration.env, check=True, timeout=120)
    old, new = source.client(), target.client()
    create(old, "music")
    create(new, "music")
    put_all(old, "music", [{"pk": {"S": name}} for name in "abc"])
    tercet("export", "music", "--to", "dump", "--endpoint", source.endpoints[0])
    old.delete_item(TableName="music", Key={"pk": {"S": "a"}})
    (importing, _), (copying, _) = examples("migrating.md", source, target)
    tercet(*importing)
    assert run(migration, copying).findings == [("extra", "music", {"pk": {"S": "a"}})]
    assert not difference(scan(old, "music"), scan(new, "music"))


def test_the_messages_in_the_table_of_errors_exist():
    root = DOCS.parents[1]
    code = re.sub(r'"\s+"', "", "".join(path.read_text() for path in (root / "cli/migrate").glob("*.c")))
    table = (DOCS / "live-migration.md").read_text().split("## Errors")[1].split("## ")[0]
    messages = [message.removesuffix(" TABLE KEY") for message in re.findall(r"^\| `(.*?)`", table, re.M)]
    assert messages and not [message for message in messages if message not in code]
