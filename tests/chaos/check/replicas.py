"""Checks the states of the replicas at the end of a run."""
from collections.abc import Iterable

# For each node, the state of each replica by group ID and replica ID, or None if the node did not list its replicas.
Sample = dict[str, dict[tuple[int, int], str] | None]
# Autoadmin keeps moving and merging partitions after the load. A replica has these states while it is created or receives a snapshot.
PASSING_STATES = ("log", "installing", "building")


def problems(samples: Iterable[Sample]) -> list[str]:
    """Describe the replicas of the first sample that are not ok. Later samples are read only while one of them is in a passing state.

    A replica that its node no longer lists has been removed.
    """
    found: dict[tuple[str, int, int], str] | None = None
    silent: list[str] = []
    for sample in samples:
        silent = [node for node, listed in sample.items() if listed is None]
        states = {(node, *replica): state for node, listed in sample.items() for replica, state in (listed or {}).items()}
        if found is not None:
            states = {replica: states.get(replica, "ok") if state in PASSING_STATES else state for replica, state in found.items()}
        found = {replica: state for replica, state in states.items() if state != "ok"}
        if silent or not any(state in PASSING_STATES for state in found.values()):
            break
    assert found is not None, "there was no sample"
    return [*(f"{node} runs and does not list its replicas in /status" for node in silent),
            *(f"{node} says of group {gid}: {state}" for (node, gid, _), state in found.items())]
