"""Check a restored copy of the ledger (load/ledger.py) against the steps that its only writer made.

The steps are sequential, so a correct copy equals the table after some number of them. The copy must include every step that was acknowledged
before its restore point, and no step that began after that point.
"""
from __future__ import annotations

import dataclasses
import math


@dataclasses.dataclass
class Step:
    """One atomic write: key -> new value, or None for a deletion. Times are wall clock seconds."""

    writes: dict[str, str | None]
    began: float
    acknowledged: float = math.inf


def check(steps: list[Step], copy: dict[str, str], earliest: float, latest: float) -> str:
    """Return what is wrong with a copy whose restore point is between the two times, or an empty string."""
    least = sum(step.acknowledged < earliest for step in steps)
    most = sum(step.began <= latest for step in steps)
    state: dict[str, str] = {}
    matches = [] if copy else [0]
    required: dict[str, str] = {}
    for count, step in enumerate(steps, 1):
        for key, value in step.writes.items():
            if value is None:
                state.pop(key, None)
            else:
                state[key] = value
        if count == least:
            required = dict(state)
        if state == copy:
            matches.append(count)
    if any(least <= count <= most for count in matches):
        return ""
    if matches:
        return f"it has the first {matches[0]} steps, but must have between {least} and {most}"
    different = sorted(key for key in required.keys() | copy.keys() if required.get(key) != copy.get(key))
    return f"its {len(copy)} items are no state of the ledger; {len(different)} keys differ from step {least}, such as {different[:5]}"
