"""Rotation of the encryption keys, which makes every store rewrite its files."""
from __future__ import annotations

import random
import time
from typing import TYPE_CHECKING, Any

from faults.processes import Fault

if TYPE_CHECKING:
    from cluster import Cluster

START_S, FINISH_S = 30, 180


class KeyRotation(Fault):
    """Rotate the keys, and kill a storage node soon afterwards. Its remaining work overlaps the next fault."""
    NAME, HOLD_S = "key-rotation", (0.0, 2.0)

    def draw(self, rng: random.Random, cluster: Cluster) -> dict[str, Any]:
        return {"node": rng.choice(cluster.of("storage")).node, "after_s": round(rng.uniform(0.0, 1.0), 2)}

    def inject(self, cluster: Cluster, p: dict[str, Any]) -> None:
        until = time.monotonic() + START_S  # the command refuses to start while a daemon is still restarting
        while (done := cluster.encryption("rotate", "--timeout", "1")).returncode and "the change is incomplete" not in done.stderr:
            if time.monotonic() > until:
                raise RuntimeError(f"the keys could not be rotated: {done.stderr}")
            time.sleep(0.5)
        time.sleep(p["after_s"])
        cluster.kill(cluster.named(p["node"]))

    def heal(self, cluster: Cluster, p: dict[str, Any]) -> None:
        cluster.start(cluster.named(p["node"]))


def unfinished_work(cluster: Cluster) -> list[str]:
    """Wait until all data is encrypted and the stores have dropped their old keys. Return the problems."""
    until = time.monotonic() + FINISH_S
    while (done := cluster.encryption("status")).returncode:
        if time.monotonic() > until:
            return [f"encryption is incomplete {FINISH_S} s after the faults: {done.stdout}{done.stderr}"]
        time.sleep(0.5)
    return []


FAULTS = (KeyRotation,)
