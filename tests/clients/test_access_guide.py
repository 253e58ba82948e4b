"""Runs the commands of docs/using/access.md with the real `aws` command, and compares the output that the page shows."""
import os
import pathlib
import re
import subprocess

from aws_environment import aws_environment
from integration import BIN

GUIDE = pathlib.Path(__file__).parents[2] / "docs/using/access.md"
# A command that ends in "# fails: TEXT" must fail and print TEXT.
FAILS = re.compile(r"^(.*)  # fails: (\w+)$", re.M)
MUST_FAIL = r"if \1 >failure 2>&1; then exit 1; fi; cat failure; grep -q \2 failure"


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```", GUIDE.read_text(), re.M | re.S)


def test_commands_of_the_guide(cluster, tmp_path):
    script = FAILS.sub(MUST_FAIL, "".join(blocks("sh"))).replace("http://127.0.0.1:8000", cluster.endpoints[0])
    env = dict(aws_environment(cluster.endpoints[0]), PATH=f"{BIN}:{os.environ['PATH']}",
               AWS_CONFIG_FILE=str(tmp_path / "config"), AWS_SHARED_CREDENTIALS_FILE=str(tmp_path / "credentials"))
    done = subprocess.run(["bash", "-euxc", script], cwd=tmp_path, env=env, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
    assert blocks("text")
    for expected in blocks("text"):
        assert expected in done.stdout.replace("\t", " "), done.stdout
