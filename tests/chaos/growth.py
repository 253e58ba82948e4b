"""A scenario in which load triggers splits, merges, leader transfers and replica moves while every kind of fault is injected.

At the end the bank's tables are restored to several times in the run. Transactions must be restored atomically, so the balances must add up to zero.
"""
import random
import time

import schedule
from cluster import OPTIONS
from load import bank
from load.operations import scan
from scenario import Scenario

RESTORES, BEHIND_S = 6, 8


class Growth(Scenario):
    """Partitions have low throughput limits, and each table alternates between busy and quiet minutes."""
    RATE, SLOTS, WIDE, TELLERS, NODES_PER_ZONE, WAVE_S = 480.0, 6, True, 32, 2, 90

    def prepare(self, cluster):
        OPTIONS["storage"] += ["--partition-write-units", "20", "--partition-read-units", "60"]
        OPTIONS["autoadmin"] += ["--merge-after-ms", "20000"]
        self.restored, self.totals = [], []

    def run(self, runner):
        client = runner.load.client(0)
        for table in bank.TABLES:
            self.call(client, "UpdateContinuousBackups", TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        began = time.time() + 1
        runner.run(schedule.random_plan(self.o.seed, runner.cluster, self.names()), until_s=self.o.minutes * 60)
        runner.pause(BEHIND_S + 2)
        rng = random.Random(f"restores/{self.o.seed}")
        for n in range(RESTORES):
            self.restore(runner, client, n, int(rng.uniform(began, time.time() - BEHIND_S)))
        client.close()

    @staticmethod
    def call(client, operation, **body):
        """Retry a control plane request for up to a minute, and return the last response."""
        until = time.monotonic() + 60
        while True:
            outcome, answer = client.call(operation, body)
            if outcome == "ok" or time.monotonic() > until:
                return answer
            time.sleep(0.2)

    def restore(self, runner, client, n, at):
        began, targets = time.monotonic(), [f"{table}-then-{n}" for table in bank.TABLES]
        for table, target in zip(bank.TABLES, targets):
            answer = self.call(client, "RestoreTableToPointInTime", SourceTableName=table, TargetTableName=target, RestoreDateTime=at)
            if "__type" in answer and "Table" not in self.call(client, "DescribeTable", TableName=target):
                runner.problems.append(f"the restore of {table} to {at} was rejected for 60 s: {answer}")
                return
        while any(self.call(client, "DescribeTable", TableName=t).get("Table", {}).get("TableStatus") != "ACTIVE" for t in targets):
            if time.monotonic() > began + 180:
                runner.problems.append(f"the bank was not restored to {at} within 180 s")
                return
            runner.pause(0.5)
        accounts = [bank.state_of(item) for t in targets for item in scan(client, t).values()]
        self.restored.append(time.monotonic() - began)
        for target in targets:  # an account can reserve only limited throughput in total
            self.call(client, "DeleteTable", TableName=target)
        self.totals.append(sum(money for money, _ in accounts))
        if self.totals[-1] != 0:
            runner.problems.append(f"a transaction was partially restored: at {at} the balances add up to {self.totals[-1]}")

    def reshapes(self, runner):
        """Count the operations, as reported by the autoadmin daemons that planned them."""
        lines = [line for d in runner.cluster.of("autoadmin") for line in d.log.read_text(errors="replace").splitlines() if "action done" in line]
        return {name: sum(f"action={name} " in line for line in lines) for name in ("split", "merge", "transfer", "change_replica")}

    def figures(self, runner, run):
        self.done = self.reshapes(runner)
        return {"by themselves": ", ".join(f"{n} {name}" for name, n in self.done.items()),
                "restores of the bank, s": " ".join(f"{s:.1f}" for s in self.restored)}

    def problems(self, run):
        return [f"no {name} by itself in {self.o.minutes:g} minutes" for name in ("split", "merge") if self.o.minutes >= 5 and not self.done[name]]
