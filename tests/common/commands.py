"""Run programs and wait for conditions. Shared by tests/compose, tests/deploy and tests/helm, whose run.sh puts it on PYTHONPATH."""
import pathlib
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]


def attempt(*args, timeout=900, **options):
    """Run a program and return its CompletedProcess, whatever the exit status."""
    return subprocess.run([str(a) for a in args], capture_output=True, text=True, timeout=timeout, **options)


def run(*args, **options):
    """Run a program that must succeed, and return its standard output."""
    done = attempt(*args, **options)
    assert done.returncode == 0, f"{args} exited with status {done.returncode}:\n{done.stdout[-8000:]}{done.stderr[-8000:]}"
    return done.stdout


def wait_for(what, seconds, check):
    """Return the first true value of check() and print how long that took. Fail after `seconds`."""
    start = time.monotonic()
    while not (result := check()):
        assert time.monotonic() < start + seconds, f"timed out after {seconds} s waiting for: {what}"
        time.sleep(0.5)
    print(f"{what}: after {time.monotonic() - start:.1f} s", flush=True)
    return result
