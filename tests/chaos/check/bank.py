"""Check that the transfers and reads of the bank workload (load/bank.py) have a serial order that is consistent with real time.

Each account counts its updates, called moves. A read must include every move that was acknowledged before the read began or that an earlier read saw.
It must not include a move that was rejected or that began after the read ended. Of any two reads of all accounts, one must be at least as recent as
the other for every account, and the balances must add up to zero.
"""
import bisect
import heapq

from check.register import Verdict

KINDS = {"transfer", "touch", "statement", "account"}


def touched(record):
    return record[4][:2] if record[3] == "transfer" else [record[4]]


def bounds(records):
    """Return, by account, the sorted times at which moves were acknowledged and the sorted start times of moves that may have been applied."""
    answered, begun = {}, {}
    for r in records:
        if r[3] not in ("transfer", "touch") or r[7] not in ("ok", "unknown"):
            continue
        for account in touched(r):
            begun.setdefault(account, []).append(r[5])
            if r[7] == "ok":
                answered.setdefault(account, []).append(r[6])
    for times in (*answered.values(), *begun.values()):
        times.sort()
    return answered, begun


def seen_by(record):
    """Return {account: moves} as seen by a read."""
    return {record[4]: record[8][1]} if record[3] == "account" else {i: s[1] for i, s in enumerate(record[8])}


def check(records):
    answered, begun = bounds(records)
    reads = sorted((r for r in records if r[3] in ("statement", "account") and r[7] == "ok"), key=lambda r: r[5])
    known, returned = {}, []  # the moves that earlier reads saw, and the reads ordered by response time
    for number, r in enumerate(reads):
        while returned and returned[0][0] < r[5]:
            for account, moves in seen_by(reads[heapq.heappop(returned)[1]]).items():
                known[account] = max(known.get(account, 0), moves)
        for account, moves in seen_by(r).items():
            least = max(known.get(account, 0), bisect.bisect_left(answered.get(account, []), r[5]))
            most = bisect.bisect_right(begun.get(account, []), r[6])
            if not least <= moves <= most:
                return Verdict(False, f"account {account} shows {moves} moves, must have {least} to {most}", [r])
        heapq.heappush(returned, (r[6], number))
    return check_statements([r for r in reads if r[3] == "statement"])


def check_statements(statements):
    statements = sorted(statements, key=lambda r: sum(s[1] for s in r[8]))
    for r in statements:
        if sum(s[0] for s in r[8]) != 0:
            return Verdict(False, f"the balances do not add up to zero but to {sum(s[0] for s in r[8])}", [r])
    for a, b in zip(statements, statements[1:]):
        if any(x[1] > y[1] for x, y in zip(a[8], b[8])):
            return Verdict(False, "two reads of all accounts contradict each other", [a, b])
    return Verdict(True, "", [])
