"""Runs the commands of docs/using/vector-search.md. They install packages from PyPI and download a model from Hugging Face."""
import os
import pathlib
import re
import shlex
import subprocess

import boto3

from waiting import wait_for

ROOT = pathlib.Path(__file__).resolve().parents[3]
LOCAL = "http://127.0.0.1:8000"


def blocks(language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs/using/vector-search.md").read_text(), re.S)


def test_the_package_search(cluster, db, tmp_path):
    (tmp_path / "tools").symlink_to(ROOT / "tools")
    script = "".join(blocks("sh"))
    assert shlex.split(script)[:2] == ["export", f"AWS_ENDPOINT_URL={LOCAL}"]
    done = subprocess.run(["bash", "-ec", script.replace(LOCAL, cluster.endpoints[0])], cwd=tmp_path, capture_output=True, text=True, timeout=1800,
                          env={name: value for name, value in os.environ.items() if not name.startswith("AWS_")})
    print(done.stdout)
    assert done.returncode == 0 and "Loaded 5,000 packages" in done.stdout, done.stderr
    # The packages depend on the machine, but their subjects do not.
    hits = re.findall(r"^\d\.\d{3}  (\S+) +(.*)", done.stdout, re.M)
    assert len(hits) == len(blocks("text")[0].splitlines())
    assert any("mail" in summary.lower() for _, summary in hits[:3])
    assert any("puzzle" in summary.lower() for _, summary in hits[3:])
    assert {db.get_item(TableName="packages", Key={"package": {"S": name}})["Item"]["category"]["S"] for name, _ in hits[3:]} == {"games"}

    offline = subprocess.run([tmp_path / "build/demo/bin/python", ROOT / "tools/demo/search.py", "find", "mail", "--endpoint", cluster.endpoints[0]],
                             capture_output=True, text=True, timeout=300, env={"HOME": str(tmp_path), "HF_HUB_OFFLINE": "1"})
    assert offline.returncode == 1 and "Cannot download" in offline.stderr and "Traceback" not in offline.stderr, offline.stderr


def test_the_python_examples(db, monkeypatch, capsys):
    monkeypatch.setattr(boto3, "client", lambda _: db)
    (create, search), names = blocks("python"), {}
    exec(create, names)

    def output():
        exec(search, names)
        return capsys.readouterr().out.removeprefix("[]\n")
    assert wait_for("the item to reach the index", 60, output) == blocks("text")[1]
