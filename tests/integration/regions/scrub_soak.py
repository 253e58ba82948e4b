"""Check that comparing regions raises no false alarm. Three regions write the same keys, split, merge and scrub concurrently.

The run fails on any finding, and if too little was compared. The regions' directory is kept after a failure.
"""
import argparse
import collections
import concurrent.futures
import http.client
import itertools
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

import botocore.exceptions

from conftest import free_base
from local_regions import Regions
from waiting import poll

TABLE, KEYS, HOT_KEYS, GROUPS_MAX = "soak", 6000, 20, 4
WRITE_PAUSE_S, SCRUB_PAUSE_S, RESHAPE_PAUSE_S = 0.3, 10, 80
OPTIONS = {"TERCET_FLOOR_INTERVAL_MS": "3s", "TERCET_DEEP_INTERVAL_MS": "3m", "TERCET_SNAPSHOT_BYTES": "1M"}
# How a request, a command or a status page can fail on a busy machine.
FAILURES = (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError, http.client.HTTPException, subprocess.TimeoutExpired,
            OSError, AssertionError, ValueError)


def write(db, rng):
    """Make one request, and return the number of items that it wrote."""
    keys = [{"pk": {"S": f"k{n}"}} for n in rng.sample(range(rng.choice((HOT_KEYS, KEYS))), 10)]
    items, dice = [{**key, "v": {"S": rng.randbytes(rng.randrange(1, 100)).hex()}} for key in keys], rng.random()
    if dice < 0.3:
        left = db.batch_write_item(RequestItems={TABLE: [{"PutRequest": {"Item": item}} for item in items]})["UnprocessedItems"]
        return len(items) - len(left.get(TABLE, []))
    if dice < 0.4:
        db.transact_write_items(TransactItems=[{"Put": {"TableName": TABLE, "Item": items[0]}}, {"Delete": {"TableName": TABLE, "Key": keys[1]}}])
        return 2
    if dice < 0.7:
        db.delete_item(TableName=TABLE, Key=keys[0])
    else:
        db.update_item(TableName=TABLE, Key=keys[0], UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": {"N": "1"}})
    return 1


def groups_of(region):
    """The parents of a split or merge remain for a while."""
    replicas = [r for _, r in region.replicas(TABLE)]
    return sorted({r["gid"] for r in replicas if r["serving"]} - {r.get(side) for r in replicas for side in ("parent", "right_parent")})


class Soak:
    def __init__(self, regions, seed):
        self.regions, self.seed = regions, seed
        self.counts, self.lock, self.stopped = collections.Counter(), threading.Lock(), threading.Event()

    def count(self, name, amount=1):
        with self.lock:
            self.counts[name] += amount

    def summary(self):
        with self.lock:
            return ", ".join(f"{count} {name}" for name, count in sorted(self.counts.items()))

    def write(self, region, rng):
        self.count("writes", write(region.db, rng))

    def reshape(self, region, rng):
        """Only adjacent groups can be merged, so try the pairs in turn."""
        groups = groups_of(region)
        rng.shuffle(groups)
        verb, arguments = ("split", 1) if len(groups) < GROUPS_MAX else ("merge", 2)
        self.count(f"{verb}s", any(region.run(verb, *some, check=False).returncode == 0 for some in itertools.permutations(groups, arguments)))

    def scrub(self, region, rng):
        if not (groups := groups_of(region)):
            return
        for group in region.scrub(rng.choice(groups))[1]:
            check = next((c for c in group["checks"] if c["check"] == "regions"), {"state": "not run", "why": group["checks"]})
            if group["index"] == 0 and poll(10, lambda g=group: g["gid"] not in groups_of(region), interval=1):
                self.count("groups ended before their scrub")
                continue
            self.count(f"comparisons {check['state']}")
            self.count("items compared", group["region_items_compared"])
            self.count("keys skipped", group["region_keys_skipped"])
            if check["state"] != "clean":
                print(f"{region}, group {group['gid']}: {check['state']}: {check['why']}")

    def repeat(self, step, region, pause_s):
        """Requests may time out on a busy machine. The minimum counts limit how many."""
        rng = random.Random(f"{self.seed}/{region}/{step.__name__}")
        while not self.stopped.wait(rng.uniform(0.5, 1.5) * pause_s):
            try:
                step(region, rng)
            except FAILURES as e:
                self.count("failed requests")
                print(f"{region}: a {step.__name__} failed: {str(e)[:200]}")

    def alarms(self):
        """The logs have the findings of both requested and scheduled scrubs."""
        return [f"{region}: {line}" for region in self.regions for log in (region.data / "log").glob("scrubber-*")
                for line in log.read_text(errors="replace").splitlines() if "damage found" in line]

    def load(self, minutes):
        steps, began = ((self.write, WRITE_PAUSE_S), (self.scrub, SCRUB_PAUSE_S), (self.reshape, RESHAPE_PAUSE_S)), time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(steps) * len(self.regions)) as pool:
            tasks = [pool.submit(self.repeat, step, region, pause_s) for region in self.regions for step, pause_s in steps]
            try:
                while (left := began + 60 * minutes - time.monotonic()) > 0 and not self.alarms() and not any(t.done() for t in tasks):
                    time.sleep(min(60, left))
                    print(f"{(time.monotonic() - began) / 60:.0f} min: {self.summary()}")
            finally:
                self.stopped.set()
        for task in tasks:
            task.result()

    def final_problem(self):
        """Return None if the regions are equal, and a scrub compares every item with both other regions."""
        region = self.regions[0]
        try:
            items = len(self.regions.wait_equal(TABLE))
            groups = [group for gid in groups_of(region) for group in region.scrub(gid)[1]]
        except FAILURES as e:
            return repr(e)[:2000]
        failed = [c for g in groups for c in g["checks"] if c["state"] != "clean"]
        compared = sum(g["region_items_compared"] for g in groups)
        return f"a scrub compared {compared} of {2 * items} copies; failed checks: {failed}" if failed or compared != 2 * items else None

    def problems(self, minutes):
        if alarms := self.alarms():
            return alarms
        minimum = {"comparisons clean": max(3 * minutes, 2 * self.counts["comparisons not run"]), "writes": 300 * minutes, "splits": 1,
                   "keys skipped": 1, "items compared": self.counts["keys skipped"] / 2}
        problems = [f"only {self.counts[name]} {name}, expected {least:.0f}" for name, least in minimum.items() if self.counts[name] < least]
        if not poll(600, lambda: not self.final_problem(), interval=5) and (problem := self.final_problem()):
            problems.append(f"after the load: {problem}")
        problems += [f"{region}: {d['node']} has exited" for region in self.regions for d in region.ps()
                     if not d["running"] and d["daemon"] != "tercet-canary"]
        return problems + self.alarms()


def main():
    parser = argparse.ArgumentParser(prog="scrub_soak.sh BIN_DIR", description=__doc__)
    parser.add_argument("--minutes", type=float, default=60, help="duration of the load, at least 2 (default 60)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    if options.minutes < 2:
        parser.error("--minutes must be at least 2")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    regions = Regions(tempfile.mkdtemp(prefix="tercet-soak-"), free_base(3), 3, OPTIONS)
    soak = Soak(regions, options.seed)
    print(f"seed {options.seed}, directory {regions.all.data}")
    try:
        regions.up()
        for region in regions:
            region.kill(*region.nodes("canary"))  # their load adds nothing here
        regions.make_global(TABLE, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1000, "WriteCapacityUnits": 500})
        soak.load(options.minutes)
        problems = soak.problems(options.minutes)
    finally:
        regions.all.down()
    print(*problems, f"scrub soak: {'FAILED' if problems else 'ok, no alarm'}: {soak.summary()}", sep="\n")
    if not problems:
        shutil.rmtree(regions.all.data)
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
