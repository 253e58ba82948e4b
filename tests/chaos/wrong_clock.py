"""One storage node's clock is hours or years ahead or behind, while items with a TTL exist and leaders are killed."""
import random
import threading
import time
from typing import Any

import faults
import schedule
from load.client import Client, make_table
from scenario import Scenario

HOUR, YEAR = 3600, 365 * 86400
TABLE = "expiring"


class Expiring(threading.Thread):
    """Writes items that expire within seconds, and items that only a wrong clock would consider expired, and checks which remain.

    The checks use this machine's clock, which is correct.
    """
    SOON_S, LATER_S = 6, (HOUR, 30 * 86400, 6 * YEAR)  # a clock ten years ahead ignores a TTL that is due in one hour as too old
    LATE_S = 60

    def __init__(self, address: str) -> None:
        super().__init__(daemon=True)
        self.client, self.stopped, self.count = Client(address, 8000), threading.Event(), 0
        self.due: dict[str, int] = {}  # expiry times of the acknowledged items that still exist
        self.early: list[str] = []
        self.gone, self.longest_late_s = 0, 0.0

    def prepare(self) -> None:
        make_table(self.client, TABLE)
        body = {"TableName": TABLE, "TimeToLiveSpecification": {"Enabled": True, "AttributeName": "t"}}
        outcome, answer = self.client.call("UpdateTimeToLive", body)
        if outcome != "ok":
            raise RuntimeError(f"cannot enable TTL: {answer}")

    def run(self) -> None:
        while not self.stopped.wait(0.1):
            self.put()
            if self.count % 5 == 0:
                self.look()

    def put(self) -> None:
        self.count += 1
        key = f"{self.count}"
        span = self.SOON_S if self.count % 2 else self.LATER_S[self.count // 2 % len(self.LATER_S)]
        due = int(time.time()) + span
        outcome, _ = self.client.call("PutItem", {"TableName": TABLE, "Item": {"pk": {"S": key}, "t": {"N": str(due)}}})
        if outcome == "ok":
            self.due[key] = due

    def present(self) -> set[str] | None:
        """Return all keys from a strongly consistent scan, or None if the table is unavailable."""
        found: set[str] = set()
        body: dict[str, Any] = {"TableName": TABLE, "ConsistentRead": True, "ProjectionExpression": "pk"}
        while True:
            outcome, answer = self.client.call("Scan", body)
            if outcome != "ok":
                return None
            found |= {item["pk"]["S"] for item in answer["Items"]}
            if "LastEvaluatedKey" not in answer:
                return found
            body["ExclusiveStartKey"] = answer["LastEvaluatedKey"]

    def look(self) -> None:
        present = self.present()
        now = time.time()
        for key in [] if present is None else [k for k in self.due if k not in present]:
            due = self.due.pop(key)
            self.gone += 1
            if now < due:
                self.early.append(f"item {key} was deleted {due - now:.1f} s before its expiry time")
            self.longest_late_s = max(self.longest_late_s, now - due)

    def finish(self) -> list[str]:
        """Wait until the expired items are deleted, which must happen once all clocks are correct. Return the problems found."""
        self.stopped.set()
        self.join()
        until = time.time() + self.LATE_S
        while time.time() < until and any(due < time.time() for due in self.due.values()):
            time.sleep(0.5)
            self.look()
        late = [k for k, due in self.due.items() if due < time.time()]
        self.client.close()
        return self.early[:5] + ([f"{len(late)} expired items still exist {self.LATE_S} s after the load"] if late else [])


class WrongClock(Scenario):
    """Apply each of the four clock offsets to the table's current leader. Then kill that node and restart it with the same wrong clock."""
    OFFSETS_S = (2 * HOUR, -2 * HOUR, 10 * YEAR, -10 * YEAR)
    HOLD_S, TOLD_S, REST_S = 6.0, 10.0, 2.0

    def run(self, runner: Any) -> None:
        rng, cluster = random.Random(f"plan/{self.o.seed}/clock"), runner.cluster
        self.items, self.told, self.wrong = Expiring(cluster.of("router")[0].ip), [], []
        self.items.prepare()
        self.items.start()
        runner.pause(2.0)
        for seconds in self.OFFSETS_S[:self.o.count]:
            leader = cluster.leader_of(TABLE)
            node = leader.node if leader else rng.choice([d.node for d in cluster.of("storage")])
            step = schedule.Injected(faults.ALL["clock-step"](), {"node": node, "seconds": seconds})
            step.began = runner.load.seconds()
            step.fault.inject(cluster, step.params)
            try:
                self.await_alarm(runner, node, seconds)
                runner.pause(self.HOLD_S)
                kill = schedule.Injected(faults.ALL["leader-kill"](), {"table": TABLE})
                runner.one(schedule.Episode([kill], 2.0, 0.0))
                runner.pause(self.HOLD_S)
            finally:
                step.fault.heal(cluster, step.params)
                step.ended = runner.load.seconds()
            runner.episodes.append(schedule.Episode([step], step.ended - step.began, self.REST_S, recovered=step.ended))
            runner.pause(self.REST_S)
        self.wrong += self.items.finish()

    def await_alarm(self, runner: Any, node: str, seconds: int) -> None:
        """Wait for the condition that triggers the alert TercetClockWrong."""
        daemon, began = runner.cluster.named(node), time.monotonic()
        while time.monotonic() < began + self.TOLD_S:
            if runner.cluster.metric(daemon, "tercet_storage_clock_wrong") == 1:
                self.told.append(f"{seconds:+d} s: {time.monotonic() - began:.1f}")
                nodes = runner.cluster.tercet("nodes").stdout
                if f"the clock of {node} is" not in nodes:
                    self.wrong.append(f"`tercet nodes` does not name the clock of {node}: {nodes}")
                return
            time.sleep(0.1)
        self.wrong.append(f"{node} did not report within {self.TOLD_S} s that its clock was {seconds} s wrong")

    def figures(self, runner: Any, run: Any) -> dict[str, Any]:
        return {"items with expiry times, gone, early": f"{self.items.count}, {self.items.gone}, {len(self.items.early)}",
                "latest after its time, s": round(self.items.longest_late_s, 1), "told of the clock after s": ", ".join(self.told)}

    def problems(self, run: Any) -> list[str]:
        return list(self.wrong)
