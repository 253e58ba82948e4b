#!/usr/bin/env python3
"""./dev test --release: run every check that CI leaves out, and print one table.

A second run with the same files repeats only the steps that have not passed, with the same seeds.
Steps that use resume.py also keep the result of each test file.
The exit status is 0 only if every step has passed. A step that skips anything has not passed.
"""
import argparse
import ast
import dataclasses
import hashlib
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import time
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The s3 step installs a server that the integration tests use.
TEST_STEPS = ("s3", "integration", "console_all", "mutants", "sim", "sim_asan", "models", "fuzz", "policies", "integration_asan", "outage", "keys",
              "tokens", "kafka", "clients", "deploy", "compose", "artifacts", "helm", "portability")
SCENARIO_SEEDS = {"one-way": 40, "rolling": 30, "hanging-disk": 20, "slow-reads": 20, "overload": 4, "stores": 50, "bank": 100, "bit-flips": 10,
                  "restore": 50, "streams": 50, "global": 50, "lifetime": 200, "admission": 22, "gac-outage": 4}
CHAOS_OPTIONS = {"random": " --minutes 30", "stretched": " --round-trip-ms 80", "upgrade": ' --released "$(tests/chaos/released.sh)"'}
# How the scripts, pytest, cmocka and ctest report a skip.
SKIP = re.compile(r"^[\w.-]+: skipped: .*|^SKIPPED .*|\b[1-9]\d* skipped\b.* in \d.*|^\[  SKIPPED \] .*|\S+ \(Skipped\)", re.M)


@dataclasses.dataclass
class Result:
    status: str = "not run"
    seconds: float = 0
    detail: str = ""


def chaos_scenarios() -> list[str]:
    """Parse the list, because importing it needs packages that may not be installed yet."""
    for node in ast.parse((ROOT / "tests/chaos/scenarios.py").read_text()).body:
        match node:
            case ast.Assign(targets=[ast.Name(id="ALL")], value=ast.Dict(keys=keys)):
                return [*(ast.literal_eval(key) for key in keys if key), "regions"]
    raise LookupError("tests/chaos/scenarios.py does not define ALL")


def list_steps(seed: int) -> dict[str, str]:
    return {
        **{step: f"./dev test {step}" for step in TEST_STEPS},
        "large-models": "./dev models",
        "differential": f"./dev differential --seed {seed}",
        "seeds": f"./dev sim --seed {seed} --seeds 1000",
        **{f"seeds-{name}": f"./dev sim --scenario {name} --seed {seed} --seeds {count}" for name, count in SCENARIO_SEEDS.items()},
        "seeds-named": f"./dev build && tools/test/named_scenarios.py --seed {seed}",
        **{f"chaos-{name}": f"TERCET_CHAOS_SKIP_CODE=0 ./dev chaos --scenario {name} --seed {seed}{CHAOS_OPTIONS.get(name, '')}"
           for name in chaos_scenarios()},
    }


def hash_sources() -> str:
    listed = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT, text=True)
    total = hashlib.sha256()
    for name in sorted(listed.split("\0")):
        if (ROOT / name).is_file():
            total.update(name.encode() + hashlib.sha256((ROOT / name).read_bytes()).digest())
    return total.hexdigest()[:12]


def choose_seed(directory: pathlib.Path) -> int:
    path = directory / "seed"
    if not path.exists():
        path.write_text(str(random.randrange(10**6, 10**9)))
    return int(path.read_text())


def load_result(directory: pathlib.Path, name: str) -> Result:
    try:
        return Result(**json.loads((directory / f"{name}.json").read_text()))
    except (FileNotFoundError, json.JSONDecodeError):
        return Result()


def run_step(command: str, log: pathlib.Path) -> Result:
    started = time.monotonic()
    env = os.environ | {"TERCET_TEST_PROGRESS": str(log.with_suffix(".progress"))}
    with log.open("w") as output:
        code = subprocess.call(command, shell=True, cwd=ROOT, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
    seconds = time.monotonic() - started
    if code != 0:
        return Result("FAILED", seconds, f"see {log.name}")
    skip = SKIP.search(log.read_text(errors="replace"))
    return Result("SKIPPED", seconds, skip[0]) if skip else Result("passed", seconds)


def run_steps(steps: dict[str, str], directory: pathlib.Path, is_unchanged: Callable[[], bool]) -> None:
    """Run the steps that have not passed. The log of a failure is kept, because a later pass does not explain it."""
    for number, (name, command) in enumerate(steps.items(), 1):
        earlier, log, failed_log = load_result(directory, name), directory / f"{name}.log", directory / f"{name}.failed.log"
        if earlier.status == "passed":
            continue
        if earlier.status == "FAILED" and log.exists() and not failed_log.exists():
            log.rename(failed_log)
        print(f"[{number}/{len(steps)}] {command} ... ", end="", flush=True)
        result = run_step(command, log)
        if not is_unchanged():
            sys.exit("the files have changed, so this step does not count. Run the check in a clone of its own.")
        failures = [*directory.glob(failed_log.name), *sorted(directory.glob(f"{name}.progress/*.failed"))]
        if result.status == "passed" and failures:
            result.detail = f"failed earlier; see {', '.join(str(path.relative_to(directory)) for path in failures)}"
        (directory / f"{name}.json").write_text(json.dumps(dataclasses.asdict(result)))
        print(result.status, flush=True)


def print_table(steps: dict[str, str], directory: pathlib.Path) -> bool:
    """Return True if every step has passed."""
    results = {name: load_result(directory, name) for name in steps}
    print(f"\n{'STEP':<20} {'RESULT':<8} MINUTES")
    for name, result in results.items():
        print(f"{name:<20} {result.status:<8} {result.seconds / 60:7.1f}  {result.detail}".rstrip())
    passed = sum(result.status == "passed" for result in results.values())
    print(f"\n{passed} of {len(steps)} steps passed. The logs are in {directory}.")
    return passed == len(steps)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev test --release", description=__doc__)
    parser.add_argument("steps", nargs="*", metavar="STEP", help="run only these steps of the table")
    parser.add_argument("--table", action="store_true", help="print the results so far, and run nothing")
    options = parser.parse_args()
    sources = hash_sources()
    directory = ROOT / "build/release-check" / sources
    directory.mkdir(parents=True, exist_ok=True)
    steps = list_steps(choose_seed(directory))
    if unknown := set(options.steps) - set(steps):
        parser.error(f"there is no step {min(unknown)}; --table lists the steps")
    try:
        if not options.table:
            print(f"Each step writes its output to {directory}/STEP.log.")
            run_steps({name: steps[name] for name in options.steps or steps}, directory, lambda: hash_sources() == sources)
    except KeyboardInterrupt:
        print("interrupted; run the command again to resume")
    return 0 if print_table(steps, directory) else 1


if __name__ == "__main__":
    sys.exit(main())
