"""Install the compared programs from their official registries. Each gets its own directory, which is cached between runs."""
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable

CACHE = pathlib.Path(os.environ.get("TERCET_PEERS_CACHE") or pathlib.Path.home() / ".cache/tercet/peers")
LIMIT_S = 3600  # compiling a crate takes minutes, and longer on a busy machine


failures: dict[str, str] = {}  # installations that failed in this run, which are not retried


class Missing(Exception):
    """A program is unavailable. The message gives the reason in one line."""


def last_line(text: str) -> str:
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    return lines[-1][:200] if lines else "no output"


def call(*args: str, cwd: pathlib.Path | None = None) -> None:
    if shutil.which(args[0]) is None:
        raise Missing(f"its installation needs {args[0]}")
    try:
        done = subprocess.run(args, check=False, cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=LIMIT_S)
    except subprocess.TimeoutExpired:
        raise Missing(f"{args[0]} did not finish within {LIMIT_S} s") from None
    if done.returncode:
        raise Missing(f"{args[0]} exited with status {done.returncode}: {last_line(done.stderr or done.stdout)}")


def kept(name: str, source: str, fill: Callable[[pathlib.Path], None]) -> pathlib.Path:
    """Return a program's directory, calling fill() if it is not cached. A failed attempt leaves nothing behind."""
    folder = CACHE / name
    if folder.exists():
        return folder
    if name in failures:
        raise Missing(failures[name])
    print(f"installing {name} from {source} into {folder}", flush=True)
    CACHE.mkdir(parents=True, exist_ok=True)
    part = pathlib.Path(tempfile.mkdtemp(prefix=f"{name}.part-", dir=CACHE))
    try:
        fill(part)
        part.chmod(0o755)
        part.rename(folder)
    except Missing as e:
        failures[name] = str(e)
        raise
    finally:
        shutil.rmtree(part, ignore_errors=True)
    return folder


def crate(name: str, version: str, features: str) -> pathlib.Path:
    return kept(f"{name}-{version}", "crates.io (compiled, minutes)",
                lambda to: call("cargo", "install", "--locked", "--no-default-features", "--features", features, "--root", str(to), f"{name}@{version}"))


def npm(name: str, version: str) -> pathlib.Path:
    return kept(f"{name}-{version}", "npm",
                lambda to: call("npm", "install", "--prefix", str(to), "--omit=dev", "--no-audit", "--no-fund", f"{name}@{version}"))


def python(name: str, requirements: pathlib.Path) -> pathlib.Path:
    """Return the interpreter of a virtual environment that has the requirements."""
    def fill(to: pathlib.Path) -> None:
        call(sys.executable, "-m", "venv", str(to))
        call(str(to / "bin/pip"), "install", "-q", "-r", str(requirements))
    return kept(f"{name}-{hashlib.sha256(requirements.read_bytes()).hexdigest()[:8]}", "PyPI", fill) / "bin/python"


def debian(package: str) -> pathlib.Path:
    """Unpack a Debian package without installing it, so that no service starts and nothing outside the directory changes."""
    def fill(to: pathlib.Path) -> None:
        call("apt-get", "download", package, cwd=to)
        for file in to.glob("*.deb"):
            call("dpkg-deb", "-x", str(file), str(to))
            file.unlink()
    return kept(package, "Debian", fill)
