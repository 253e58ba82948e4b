"""Faults that the mock S3 server injects, and a seeded plan of when it injects them.

A transient fault affects one request. A lasting fault, such as an expired session or a missing bucket, affects all requests for a period and then
ends, as if an operator had fixed it.
"""
from __future__ import annotations

import dataclasses
import random
import threading
import time

# Maps each fault to the kinds of request that it can affect (L: list, P: put, G: get, H: head, D: delete).
PASSING = {
    "error in a 200": "LPG",
    "empty page": "L",
    "short page": "L",
    "cut off": "LG",
    "done, no answer": "PD",
    "no answer": "LPGHD",
    "slow": "LPGHD",
    "307": "LPGH",
    "400 RequestTimeout": "LPG",
    "400 BadDigest": "P",
    "400 IncompleteBody": "P",
    "409 ConditionalRequestConflict": "P",
    "500 InternalError": "LPGHD",
    "503 SlowDown": "LPGHD",
}
LASTING = ["400 ExpiredToken", "404 NoSuchBucket", "403 AccessDenied", "301 PermanentRedirect", "403 RequestTimeTooSkewed",
           "400 AuthorizationHeaderMalformed", "503 ServiceUnavailable", "200 of a hotel", "silence"]


@dataclasses.dataclass
class Period:
    fault: str
    start: float  # seconds since the start of the plan
    end: float


class Plan:
    """`rate` is the fraction of requests that get a transient fault. `periods` lists the lasting faults."""

    def __init__(self, seed: int = 1, rate: float = 0.0, periods: list[Period] | None = None) -> None:
        self.dice = random.Random(seed)
        self.rate = rate
        self.periods = periods or []
        self.began = time.monotonic()
        self.forced = ""  # a lasting fault that the test sets and clears itself
        self.met: dict[str, int] = {}
        self.lock = threading.Lock()

    @staticmethod
    def of_minutes(seed: int, rate: float, seconds: float, *, every: float = 45.0, lasts: float = 12.0) -> Plan:
        """Return a plan that cycles through the lasting faults in a seeded order. The last minute has none."""
        dice = random.Random(seed)
        order: list[str] = []
        periods = []
        at = every / 2
        while at + lasts < seconds - 60:
            order = order or dice.sample(LASTING, len(LASTING))
            periods.append(Period(order.pop(), at, at + lasts * dice.uniform(0.5, 1.5)))
            at += every
        return Plan(seed, rate, periods)

    def lasting(self) -> str:
        now = time.monotonic() - self.began
        return self.forced or next((p.fault for p in self.periods if p.start <= now < p.end), "")

    def choose(self, kind: str) -> str:
        """Return the fault to inject into a request of this kind, or an empty string."""
        with self.lock:
            fault = self.lasting()
            if not fault and self.dice.random() < self.rate:
                fault = self.dice.choice([f for f, kinds in PASSING.items() if kind in kinds])
            if fault:
                self.met[fault] = self.met.get(fault, 0) + 1
            return fault


class Throttle(Plan):
    """Responds with 503 to a run of requests of one kind."""

    def __init__(self) -> None:
        super().__init__()
        self.kind, self.after, self.count = "", 0, 0

    def reject(self, kind: str, *, after: int = 0, count: int = 8) -> None:
        """Serve `after` requests of this kind, then reject `count`. The default exceeds the number of attempts of one S3 call in Tercet."""
        with self.lock:
            self.kind, self.after, self.count = kind, after, count

    def done(self) -> bool:
        return self.count == 0

    def choose(self, kind: str) -> str:
        with self.lock:
            if kind != self.kind or self.count == 0:
                return ""
            self.after -= 1
            if self.after >= 0:
                return ""
            self.count -= 1
            return "503 SlowDown"
