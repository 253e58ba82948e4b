"""Run those of moto's DynamoDB tests that its authors have verified against DynamoDB (marked aws_verified).

moto's own S3 server holds the buckets that tables are exported to and imported from.
"""
import os
import pathlib
import subprocess
import time
import urllib.request
import venv
import xml.etree.ElementTree as xml
from collections.abc import Iterator

S3_PORT = 14900
S3 = f"http://127.0.0.1:{S3_PORT}"
WITHOUT = ("resource_policy",)  # these tests have not been run against Tercet


def install(folder: pathlib.Path) -> None:
    venv.create(folder / "venv", with_pip=True)
    subprocess.run([folder / "venv/bin/pip", "install", "-q", "--disable-pip-version-check", "moto[server,s3,dynamodb]", "pytest", "freezegun"], check=True)


def start_s3(folder: pathlib.Path) -> subprocess.Popen[bytes]:
    """Start moto's S3 server, which clusters started afterwards will use. The caller must stop it."""
    os.environ.update(TERCET_BUCKETS=f"s3:?endpoint={S3}", TERCET_S3_KEY_ID="moto", TERCET_S3_SECRET="moto")
    server = subprocess.Popen([folder / "venv/bin/moto_server", "-p", str(S3_PORT)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for _ in range(100):
        try:
            urllib.request.urlopen(S3, timeout=1).close()
            return server
        except OSError:
            time.sleep(0.1)
    server.terminate()
    raise SystemExit(f"moto's S3 server does not answer at {S3}")


def run(folder: pathlib.Path, env: dict[str, str], only: str) -> Iterator[tuple[str, str, str, str]]:
    """Run the tests and yield (area, test, status, reason) for each."""
    out = folder / "results.xml"
    out.unlink(missing_ok=True)
    here = {**env, "AWS_ENDPOINT_URL": S3, "AWS_ENDPOINT_URL_DYNAMODB": env["DYNAMODB_ENDPOINT"], "AWS_DEFAULT_REGION": "us-east-1",
            "PYTHONPATH": str(pathlib.Path(__file__).parent)}
    files = [str(f.relative_to(folder)) for f in sorted(folder.glob("tests/test_dynamodb/**/test_*.py"))
             if only in f.name and not any(area in f.name for area in WITHOUT)]
    options = ["-q", "-p", "moto_plugin", "-p", "no:cacheprovider", "-m", "aws_verified", f"--junitxml={out}"]
    subprocess.run(["venv/bin/python", "-m", "pytest", *options, *files], cwd=folder, env=here, check=False, capture_output=True, timeout=1800)
    for case in xml.parse(out).iter("testcase"):
        bad = next((case.find(kind) for kind in ("failure", "error", "skipped") if case.find(kind) is not None), None)
        area = case.get("classname", "").removeprefix("tests.test_dynamodb.").split(".Test")[0]
        status = "passed" if bad is None else "skipped" if bad.tag == "skipped" else "failed"
        yield area, f"{area}: {case.get('name')}", status, "" if bad is None else str(bad.get("message"))
