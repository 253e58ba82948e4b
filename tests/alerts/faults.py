"""The whole life of faults, from onset to recovery, and the exact pages that each must send.

A phase is (first minute, end minute, changes), counted from the fault, and later phases override earlier ones. The changes are those of
cases.py, but only a counter's rate matters. Every page must have ended when the history does.
"""
from cases import BALANCER, DAEMONS, LEADERLESS, ROOT_KEY_FAILING, UNSERVED, gone, healthy, metric, peer, storage
from replay import COUNTER, Snapshot

ROUTERS = DAEMONS["router"]
BEFORE_MINUTES = 5
AFTER_MINUTES = 12


def probes(*routers, outcome="unreachable"):
    rates = {"ok": "0+0", outcome: "0+15" if outcome == "timeout" else "0+60"}
    return {metric("canary-a", "requests_total", router=r, outcome=o): rate for r in routers for o, rate in rates.items()}


def every(job, name, value):
    return {metric(node, name): value for node in DAEMONS[job]}


def history(phases, step_s: int) -> list[Snapshot]:
    base, snapshots = healthy(), []
    totals: Snapshot = {}
    for second in range(-60 * BEFORE_MINUTES, 60 * (max(end for _, end, _ in phases) + AFTER_MINUTES), step_s):
        state = {series: (text, 0) for series, text in base.items()}
        for first, end, changes in phases:
            if first <= second / 60 < end:
                state |= {series: (text, second / 60 - first) for series, text in changes.items()}
        snapshot = {}
        for series, (text, minutes) in state.items():
            if text is None:
                continue
            start, _, rate = text.partition("+")
            if COUNTER.search(series):
                snapshot[series] = totals[series] = totals.get(series, 0) + float(rate or 0) * step_s / 60
            else:
                snapshot[series] = float(start) + float(rate or 0) * minutes
        snapshots.append(snapshot)
    return snapshots


SHORT = storage("groups_short", "5", "storage-c")
NODE = gone("storage-b") | SHORT
MACHINE = NODE | gone("router-b", "archiver-a", "autoadmin-a", "trigger-a") | probes("router-b")
ERRORS = every("router", "failed_total", "0+3000") | probes(*ROUTERS, outcome="timeout") | BALANCER
QUORUM = gone("storage-b", "storage-c") | LEADERLESS | ERRORS | every("router", "identity_age_seconds", "0+60") | every("autoadmin", "holder", "0")
FULL = every("storage", "disk_fill", "3")

# name: (phases, pages)
FAULTS = {
    "a machine dies, and its replicas and triggers catch up slowly": (
        [(0, 12, MACHINE), (12, 20, SHORT), (12, 32, {metric("trigger-a", "iterator_age_seconds", trigger="t"): "4000"})], "TercetReplicasLost"),
    "a quorum is lost, the routers notice late, and the nodes return one by one": (
        [(0, 12, QUORUM), (0.75, 12, UNSERVED), (12, 22, NODE)], "TercetOutage"),
    "the power fails": ([(0, 8, gone(*(n for nodes in DAEMONS.values() for n in nodes))), (8, 10, UNSERVED | ERRORS | LEADERLESS)], "TercetOutage"),
    "a node flaps": ([(0, 3, NODE), (5, 8, NODE), (10, 13, NODE)], "TercetReplicasLost"),
    "a node restarts": ([(0, 1, NODE)], ""),
    "some groups lose their quorum": ([(0, 12, QUORUM), (12, 16, SHORT)], "TercetRequestsFail"),
    "the disks fill one after another": (
        [(0, 16, storage("disk_fill", "2")), (8, 16, storage("disk_fill", "3") | storage("disk_fill", "2", "storage-b"))], "TercetDiskSpace"),
    "all disks are suddenly full": ([(0, 10, FULL | ERRORS)], "TercetRequestsFail"),
    "a disk hangs and is drained": (
        [(0, 4, storage("disk_write_outstanding_ms", "9000")), (0, 14, SHORT), (5, 14, storage("disk_draining", "1"))], "TercetDiskFault"),
    "a failed sync stops a node": ([(0, 10, NODE), (10, 30, storage("disk_errors_day", "1", "storage-b"))], "TercetReplicasLost"),
    "a node waits for the root key": ([(0, 10, SHORT | {ROOT_KEY_FAILING: "1"})], "TercetReplicasLost"),
    "a router's certificate has expired": (
        [(0, 10, probes("router-a") | {metric("router-a", "https_certificate_end_seconds"): "1"})], "TercetCertificateFault"),
    "a region is lost": ([(0, 12, peer("peer_reachable", "0")), (0, 16, peer("backlog_age_seconds", "0+60"))], "TercetRegionFault"),
    # A second fault, or one that gets worse, pages again.
    "a second node dies": ([(0, 10, NODE), (4, 10, QUORUM | UNSERVED)], "TercetReplicasLost TercetOutage"),
    "a node stays down after an outage": ([(0, 3, QUORUM | UNSERVED), (3, 22, NODE)], "TercetOutage TercetReplicasLost"),
    "a node dies twice": ([(0, 3, NODE), (10, 13, NODE)], "TercetReplicasLost TercetReplicasLost"),
    "a machine dies, then the load balancer": ([(0, 10, MACHINE), (4, 10, BALANCER)], "TercetReplicasLost TercetRequestsFail"),
    "a node dies, then a disk fills": ([(0, 10, NODE), (3, 10, storage("disk_fill", "2"))], "TercetReplicasLost TercetDiskSpace"),
    "a disk has failed, then another node dies": ([(0, 12, storage("disk_errors_day", "1")), (8, 12, NODE)], "TercetDiskFault TercetReplicasLost"),
    "one service is lost, then another": ([(0, 14, gone("backup-a")), (9, 14, gone("archiver-a"))], "TercetServiceLost TercetServiceLost"),
    "damage is found during an outage": (
        [(0, 5, QUORUM | UNSERVED), (1, 5, every("scrubber", "groups_damaged", "1"))], "TercetOutage TercetDataDamaged"),
}
