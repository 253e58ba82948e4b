"""Checks the states of the replicas at the end of a run."""
from collections.abc import Iterable

Replica = tuple[str, int, int]  # node, group ID, replica ID
# Autoadmin keeps moving and merging partitions after the load, and a new replica passes through these states.
NEW_STATES = ("log", "installing", "building")


def unhealthy(samples: Iterable[dict[Replica, str]]) -> dict[Replica, str]:
    """Return the replicas of the first sample that are not ok. Later samples are read only while one of them is new."""
    remaining = iter(samples)
    found = {replica: state for replica, state in next(remaining).items() if state != "ok"}
    while any(state in NEW_STATES for state in found.values()) and (sample := next(remaining, None)) is not None:
        current = {replica: sample.get(replica, "ok") if state in NEW_STATES else state for replica, state in found.items()}
        found = {replica: state for replica, state in current.items() if state != "ok"}
    return found
