"""One cluster whose three zones are distant sites (docs/operating/stretched.md).

Each site is one host with all of the site's daemons. Clients reach every router without delay, as if they were at its site.
"""
import concurrent.futures
import time

import measure
import schedule
import wan
from faults.processes import Kill
from load.client import OK, Client, make_table
from scenario import Scenario

KINDS_AT_EVERY_SITE = ("memds", "gac", "router", "autoadmin")  # an archive in a directory allows only one archiver
TABLE, CALM_S, LOST_S, PROBE_PAUSE_S = "latency", 20.0, 12.0, 0.05


def probes(site):
    """Return {label: (operation, request)}. No two probes share a key."""
    def key(name):
        return {"pk": {"S": f"{site}-{name}"}}

    def put(name):
        return {"TableName": TABLE, "Item": {**key(name), "v": {"S": "x" * 200}}}

    return {"write": ("PutItem", put("write")),
            "strong read": ("GetItem", {"TableName": TABLE, "Key": key("strong"), "ConsistentRead": True}),
            "eventual read": ("GetItem", {"TableName": TABLE, "Key": key("eventual")}),
            "transaction": ("TransactWriteItems", {"TransactItems": [{"Put": put("first")}, {"Put": put("second")}]})}


def time_requests(router, operation, request):
    """Return (start, seconds, succeeded) for each request."""
    client, samples, until = Client(router.ip, router.http), [], time.monotonic() + CALM_S
    while (began := time.monotonic()) < until:
        outcome, _ = client.call(operation, request)
        samples.append((began, time.monotonic() - began, outcome == OK))
        time.sleep(PROBE_PAUSE_S)
    client.close()
    return samples


class SiteLost(Kill):
    """A site goes silent without closing its connections. It returns with an empty disk, so every write must come from the others."""

    def inject(self, cluster, p):
        lost = cluster.named(p["node"])
        for d in cluster.of("storage"):
            if d is not lost:
                lost.host.rule("INPUT", "-s", d.ip)
                lost.host.rule("OUTPUT", "-d", d.ip)
        cluster.kill(*(d for d in cluster.daemons if d.zone == lost.zone))

    def heal(self, cluster, p):
        lost = cluster.named(p["node"])
        lost.disk.wipe()
        lost.host.heal()
        cluster.start(*cluster.daemons)


class Stretched(Scenario):
    RATE, TELLERS = 100.0, 3

    def prepare(self, cluster):
        if len(cluster.of("storage")) != 3:
            raise ValueError("the scenario `stretched` has one storage node per site; omit --nodes-per-zone")
        sites = {d.zone: d.host for d in cluster.of("storage")}
        for kind in KINDS_AT_EVERY_SITE:
            for zone in sorted(sites.keys() - {d.zone for d in cluster.of(kind)}):
                cluster.add(kind, zone, f"{kind}-{zone}", None)
        for d in cluster.daemons:
            d.host, d.ip = sites[d.zone], sites[d.zone].ip
        wan.stretch(list(sites.values()), self.o.round_trip_ms)
        self.latencies, self.found = {}, []

    def run(self, runner):
        cluster = runner.cluster
        make_table(runner.load.client(0), TABLE)
        runner.pause(3.0)
        elections = self.elections(cluster)
        self.measure_latencies(cluster)
        if gained := self.elections(cluster) - elections:
            self.found.append(f"{gained:.0f} elections were held without a fault")
        leaders = [cluster.leader_of(table) for table in cluster.tables]
        lost = max(cluster.of("storage"), key=leaders.count)
        runner.run([schedule.Episode([schedule.Injected(SiteLost(), {"node": lost.node})], LOST_S, 0.0)])
        self.await_copies(cluster, lost)

    @staticmethod
    def elections(cluster):
        return sum(cluster.metric(d, "tercet_storage_elections_total") for d in cluster.of("storage"))

    def measure_latencies(self, cluster):
        """Autoadmin may move the leader, so only the longest period with one leader counts."""
        periods = {}
        with concurrent.futures.ThreadPoolExecutor(max_workers=12) as pool:
            running = {(label, router.zone): pool.submit(time_requests, router, *probe)
                       for router in cluster.of("router") for label, probe in probes(router.zone).items()}
            while concurrent.futures.wait(running.values(), timeout=1.0).not_done:
                for d, r in cluster.replicas():
                    if r["table"] == TABLE and r["serving"]:
                        periods.setdefault((d.zone, r["round"]), []).append(time.monotonic())
        (leader, _), seen = max(periods.items(), key=lambda period: len(period[1]))
        for (label, zone), future in running.items():
            samples = future.result()
            if failed := sum(not succeeded for _, _, succeeded in samples):
                self.found.append(f"{failed} requests ({label}) at site {zone} failed without a fault")
            self.latencies.setdefault((label, "the leader's site" if zone == leader else "another site"), []).extend(
                1e3 * seconds for began, seconds, _ in samples if seen[0] <= began <= seen[-1] - seconds)
        if min(self.latencies["write", "the leader's site"]) < 0.9 * self.o.round_trip_ms:
            self.found.append("a write was acknowledged in less than a round trip")

    def await_copies(self, cluster, lost, seconds=120):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            replicas = list(cluster.replicas())
            if {r["gid"] for _, r in replicas} == {r["gid"] for d, r in replicas if d is lost and r["state"] == "ok"}:
                return
            time.sleep(1.0)
        self.found.append(f"{lost.node} lacks replicas {seconds} s after it returned")

    def figures(self, runner, run):
        return {"round trip, ms": self.o.round_trip_ms} | {
            f"{label} at {site}, ms": f"p50 {measure.percentile(ms, 0.5):.1f}, p99 {measure.percentile(ms, 0.99):.1f} of {len(ms)} requests"
            for (label, site), ms in sorted(self.latencies.items())}

    def problems(self, run):
        for episode in run.episodes:
            began = episode.faults[0].began
            written = {r[1] for r in run.records if r[3] in ("put", "append") and r[7] == OK
                       and began + 1 < (r[5] - run.start_ns) / 1e9 and (r[6] - run.start_ns) / 1e9 < began + LOST_S}
            self.found += [f"{table} took no write while a site was lost" for table in run.tables if table not in written]
        return self.found
