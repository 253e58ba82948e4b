"""Running programs and waiting for conditions."""
import pathlib
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "deploy/helm/tercet"


def attempt(*args, timeout=600, **options):
    return subprocess.run([str(a) for a in args], capture_output=True, text=True, timeout=timeout, **options)


def run(*args, **options):
    done = attempt(*args, **options)
    assert done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
    return done.stdout


def wait_for(what, seconds, holds):
    start = time.monotonic()
    while not (result := holds()):
        assert time.monotonic() < start + seconds, f"not within {seconds} s: {what}"
        time.sleep(0.5)
    print(f"{what}: after {time.monotonic() - start:.1f} s", flush=True)
    return result
