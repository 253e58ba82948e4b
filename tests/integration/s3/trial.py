"""Write for several minutes to a cluster that archives to a faulty S3 server. The archive must be correct, and any lag must be reported.

Usage, in tests/integration: TERCET_BIN=BUILD/bin BUILD/venv/bin/python -m s3.trial [--minutes M] [--seed N] [--rate SHARE] [--port P]

Transient faults occur throughout, and a lasting fault begins every 45 s. The trial checks that the archiver's /readyz fails whenever the oldest
unarchived entry is older than PATIENCE_S. At the end, every acknowledged write must be readable and archived, the manifests of each group must form a
single sequence, and `tercet scrub` must find that replicas rebuilt from the archive equal the live ones.
"""
import argparse
import collections
import json
import shutil
import subprocess
import tempfile
import time

from conftest import BIN, Cluster, wait_for
from s3.faults import Plan
from s3.mock_s3 import KEY_ID, SECRET, MockS3
from test_archive import QUICK, lag
from test_archive_s3 import check_lines, ready
from workload import Load

PATIENCE_S = 15  # a call that is cut off or gets no response is retried this long before it fails
CATCH_UP_S = 180


def late(cluster):
    """Return the age in seconds of the oldest unarchived entry, according to the storage nodes."""
    return max(cluster.metrics(n)["tercet_storage_archive_late_seconds"] for n in cluster.nodes("storage"))


def watch(cluster, plan, seconds):
    """Return samples of (lasting fault, lag in seconds, ready, /readyz text) taken while the load runs."""
    samples, until, told = [], time.monotonic() + seconds, ""
    while time.monotonic() < until:
        status, text = ready(cluster)
        samples.append((plan.lasting(), late(cluster), status == 200, text))
        if text != told:
            fault, seconds_late = samples[-1][:2]
            print(f"{seconds - (until - time.monotonic()):6.0f} s  store: {fault or 'well':34} late {seconds_late:4.0f} s  {text.strip()[:150]}",
                  flush=True)
            told = text
        time.sleep(1)
    return samples


def check_samples(samples):
    silent = [s for s in samples if s[1] > PATIENCE_S and s[2]]
    assert not silent, f"{len(silent)} of {len(samples)} samples lag without /readyz reporting it, e.g. {silent[0]}"
    told = collections.Counter(fault for fault, _, well, _ in samples if fault and not well)
    held = {fault for fault, *_ in samples if fault}
    assert held <= set(told), f"never told: {held - set(told)}"
    print(f"{len(samples)} samples: largest lag {max(s[1] for s in samples):.0f} s, not ready {sum(not s[2] for s in samples)} times; "
          f"lasting faults reported: {dict(told)}")


def scrub(cluster):
    """Scrub the groups and return how many are clean. They are scrubbed one at a time, because thousands of objects are read on a machine that may be
    busy.
    """
    gids = sorted({p["gid"] for p in cluster.partitions()})
    for gid in gids:
        done = subprocess.run([BIN / "tercet", "scrub", "--json", "--group", str(gid), "--data", cluster.data], capture_output=True, text=True,
                              timeout=900, env=cluster.env, check=False)
        bad = [c for g in json.loads(done.stdout) for c in g["checks"] if c["state"] != "clean"]
        assert done.returncode == 0 and not bad, (gid, bad, done.stderr)
    return len(gids)


def run(o):
    seconds = o.minutes * 60
    plan = Plan.of_minutes(o.seed, o.rate, seconds)
    data = tempfile.mkdtemp(prefix="tercet-s3-trial-")
    with MockS3(o.port + 400, plan=plan) as mock:
        cluster = Cluster(data, o.port, {**QUICK, "TERCET_SEGMENT_AGE_MS": "1s", "TERCET_S3_KEY_ID": KEY_ID, "TERCET_S3_SECRET": SECRET})
        try:
            cluster.up("--archive", mock.url)
            with Load(cluster, "trial", workers=2) as load:
                samples = watch(cluster, plan, seconds)
            plan.rate = 0
            began = time.monotonic()
            wait_for("all to be archived", CATCH_UP_S, lambda: lag(cluster, load.table) == 0)
            print(f"all archived {time.monotonic() - began:.0f} s after the last write")
            print(f"{load.verify(cluster.client())} items acknowledged and served, {sum(load.counted)} increments; errors: {load.errors or 'none'}")
            check_samples(samples)
            check_lines(mock)
            print(f"{scrub(cluster)} groups clean, each rebuilt from the archive and compared")
            print(f"{mock.store.requests} requests, {len(mock.store.objects)} objects, faults injected: {dict(sorted(plan.met.items()))}")
        finally:
            cluster.down()
            shutil.rmtree(data, ignore_errors=True)


def main():
    p = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    p.add_argument("--minutes", type=float, default=10)
    p.add_argument("--seed", type=int, default=1)
    p.add_argument("--rate", type=float, default=0.1, help="fraction of requests that get a transient fault")
    p.add_argument("--port", type=int, default=10000, help="first port of the cluster; the S3 server listens on this port + 400")
    run(p.parse_args())


if __name__ == "__main__":
    main()
