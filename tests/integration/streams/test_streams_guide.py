"""The example of docs/using/streams.md prints what the page says, and `tercet status` then shows its stream."""
import json
import os
import pathlib
import re
import subprocess
import sys

from conftest import wait_for

GUIDE = pathlib.Path(__file__).resolve().parents[3] / "docs/using/streams.md"


def blocks(language):
    return "".join(re.findall(rf"```{language}\n(.*?)```", GUIDE.read_text(), re.S))


def test_the_example(cluster):
    program = blocks("python").replace("http://127.0.0.1:8000", cluster.endpoints[0])
    variables = dict(re.findall(r"(AWS_\w+)=(\S+)", GUIDE.read_text()))
    done = subprocess.run([sys.executable, "-c", program], env=os.environ | variables, capture_output=True, text=True, timeout=180)
    assert (done.returncode, done.stdout) == (0, blocks("text")), done.stderr

    def status(*options):
        return cluster.tercet("status", "--data", cluster.data, *options, check=False).stdout
    wait_for("the status counts the stream", 120, lambda: json.loads(status("--json"))["streams"], interval=0.5)
    assert re.search(r"streams +\d+; the greatest iterator age is \d+ s", status())
