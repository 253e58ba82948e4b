"""Two scrubbers divide the groups, scrub only what was written, and take over from each other."""
import json
import pathlib
import random
import subprocess
import urllib.error
from collections.abc import Iterator
from typing import Any

import pytest

from conftest import Cluster, http_get, make_table, put_all, start, wait_for
from waiting import let_time_pass

TIMERS = {"TERCET_QUICK_INTERVAL_MS": "300ms", "TERCET_DEEP_INTERVAL_MS": "300ms", "TERCET_TAKEOVER_MS": "2s",
          "TERCET_RESTORE_POINT_INTERVAL_MS": "200ms", "TERCET_BUNDLE_AGE_MS": "200ms", "TERCET_BUNDLE_WAIT_MS": "50ms"}
PARTITIONS = 6


class Scrubbers:
    """The scrubber of a local cluster, and a second one with the same options."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        first = next(d for d in cluster.ps() if d["daemon"] == "tercet-scrubber")
        self.admin_ports = [first["admin_port"], cluster.port + 226]
        self.second_address = f"127.0.0.1:{cluster.port + 126}"
        command = pathlib.Path(f"/proc/{first['pid']}/cmdline").read_text().split("\0")[:-1]
        own = {"--node": "scrubber-b", "--data": str(cluster.data / "scrubber-b"), "--rpc-listen": self.second_address,
               "--admin-listen": f"127.0.0.1:{self.admin_ports[1]}"}
        assert own.keys() <= set(command), command
        self.command = [own.get(option, value) for option, value in zip(["", *command], command, strict=False)]
        (cluster.data / "scrubber-b").mkdir()
        self.start_second({})

    def start_second(self, env: dict[str, str]) -> None:
        with open(self.cluster.data / "log/scrubber-b.log", "a") as log:
            self.second = subprocess.Popen(self.command, env={**self.cluster.env, **env}, stdout=log, stderr=log)

    def restart_second(self, env: dict[str, str]) -> None:
        self.second.kill()
        self.second.wait()
        wait_for("the registration to expire", 30, lambda: self.status(0)["scrubbers"] == 1)
        self.start_second(env)
        wait_for("the second scrubber to see the first", 30, lambda: self.status(1)["scrubbers"] == 2)

    def status(self, which: int) -> dict[str, Any]:
        try:
            return dict(json.loads(http_get(self.admin_ports[which], "/status")))
        except OSError:
            return {"scrubbers": 0, "groups": [], "deep_passes": 0}

    def why_not_ready(self, which: int) -> str:
        try:
            http_get(self.admin_ports[which], "/readyz")
        except urllib.error.HTTPError as error:
            return error.read().decode()
        return ""

    def deep_results(self, which: int, among: set[int]) -> dict[int, int]:
        """Return the log index of each clean deep result, by group."""
        return {g["gid"]: g["index"] for g in self.status(which)["groups"] if g["gid"] in among and g["depth"] == "deep" and g["state"] == "clean"}

    def divide(self, groups: set[int]) -> bool:
        first, second = (self.deep_results(which, groups).keys() for which in (0, 1))
        return bool(first and second and not first & second and first | second == groups)


@pytest.fixture(scope="module")
def scrubbers(request: pytest.FixtureRequest) -> Iterator[Scrubbers]:
    for cluster in start(request, env=TIMERS):
        pair = Scrubbers(cluster)
        try:
            yield pair
        finally:
            pair.second.kill()
            pair.second.wait()


def groups_of(cluster: Cluster, table: str) -> set[int]:
    return {replica["gid"] for _, replica in cluster.replicas(table)}


def put(db: Any, table: str, keys: range) -> None:
    put_all(db, table, [{"pk": {"S": f"key-{k}"}, "v": {"B": random_bytes(k)}} for k in keys])


def random_bytes(seed: int) -> bytes:
    return random.Random(seed).randbytes(900)


def test_a_group_is_scrubbed_again_once_a_tenth_is_written(scrubbers: Scrubbers) -> None:
    cluster, db = scrubbers.cluster, scrubbers.cluster.client()
    table = make_table(db, "paced", BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 1, "WriteCapacityUnits": 900})
    (group,) = groups_of(cluster, table)
    put(db, table, range(400))
    wait_for("both scrubbers", 30, lambda: scrubbers.status(0)["scrubbers"] == scrubbers.status(1)["scrubbers"] == 2)

    def results(depth: str) -> list[dict[str, Any]]:
        return [g for which in (0, 1) for g in scrubbers.status(which)["groups"] if g["gid"] == group and g["depth"] == depth]

    def deep_items() -> list[int]:
        return [g["items"] for g in results("deep")]

    def wait_for_deep_runs() -> None:
        before = [scrubbers.status(which)["deep_passes"] for which in (0, 1)]
        wait_for("two more deep runs", 30, lambda: all(scrubbers.status(which)["deep_passes"] >= before[which] + 2 for which in (0, 1)))

    def write_and_wait(keys: range) -> None:
        put(db, table, keys)
        wait_for("a result with the new items", 30, lambda: keys.stop in [g["items"] for g in results("quick") + results("deep")])
        wait_for_deep_runs()

    count = 400
    write_and_wait(range(count, count))
    assert deep_items()[0] > count * 0.85  # what came later is less than a tenth
    while deep_items() != [count]:  # until no backlog is left
        write_and_wait(range(count, count := count + 25))
    write_and_wait(range(count, count + 5))
    assert deep_items() == [count]
    write_and_wait(range(count + 5, count + 105))
    assert deep_items()[0] > count + 5


def test_a_scrubber_without_scratch_space_is_not_ready_and_is_replaced(scrubbers: Scrubbers) -> None:
    cluster, db = scrubbers.cluster, scrubbers.cluster.client()
    wait_for("both scrubbers", 30, lambda: scrubbers.status(0)["scrubbers"] == scrubbers.status(1)["scrubbers"] == 2)

    def new_table_of_the_second() -> str:
        table = make_table(db, f"scratch-{random.getrandbits(32)}", sort="B")
        group = groups_of(cluster, table)
        wait_for("the group is scrubbed", 30, lambda: scrubbers.deep_results(0, group) or scrubbers.deep_results(1, group))
        return table if scrubbers.deep_results(1, group) else ""

    table = wait_for("a table of the second scrubber", 120, new_table_of_the_second)
    away = (cluster.data / "scrubber-b").rename(cluster.data / "away")
    for k in range(600):  # more than a megabyte of keys, which needs a scratch file
        db.put_item(TableName=table, Item={"pk": {"S": random_bytes(k).hex()}, "sk": {"B": random_bytes(k)}})
    wait_for("the second scrubber is not ready", 30, lambda: "scratch" in scrubbers.why_not_ready(1))
    groups = groups_of(cluster, table)
    wait_for("the first scrubber has taken over", 30, lambda: scrubbers.deep_results(0, groups).keys() == groups)
    assert scrubbers.why_not_ready(1) and not scrubbers.why_not_ready(0)
    away.rename(cluster.data / "scrubber-b")
    wait_for("the second scrubber is back", 30, lambda: not scrubbers.why_not_ready(1) and scrubbers.status(0)["scrubbers"] == 2)


def test_a_scrubber_that_does_not_maintain_the_archive_gets_no_share(scrubbers: Scrubbers) -> None:
    for env in ({"TERCET_TRIM": "false"}, {"TERCET_SNAPSHOT_BYTES": "0"}):
        scrubbers.restart_second(env)
        let_time_pass(2, "the second scrubber must not register")
        assert scrubbers.status(0)["scrubbers"] == 1
    scrubbers.restart_second({})
    wait_for("both scrubbers", 30, lambda: scrubbers.status(0)["scrubbers"] == 2)


def test_two_scrubbers_share_the_groups_and_one_takes_over(scrubbers: Scrubbers) -> None:
    cluster, db = scrubbers.cluster, scrubbers.cluster.client()
    units = {"ReadCapacityUnits": 1, "WriteCapacityUnits": PARTITIONS * 1000 - 1}
    table = make_table(db, "shared", BillingMode="PROVISIONED", ProvisionedThroughput=units)
    groups = {row["gid"] for row in cluster.partitions()}
    wait_for("each group has one scrubber", 60, lambda: scrubbers.divide(groups))

    addresses = {d["node"]: f"127.0.0.1:{d['rpc_port']}" for d in cluster.ps()}
    done = cluster.tercet("archive", "--json", "--storage", addresses["storage-a"], "--scrubber", f"{addresses['scrubber-a']},{scrubbers.second_address}")
    assert next(t["scrubbed_groups"] for t in json.loads(done.stdout) if t["table"] == table) == len(groups_of(cluster, table))
    of_second = max(scrubbers.deep_results(1, groups))
    code, results = cluster.scrub(of_second)  # asks the first scrubber
    assert code == 0 and [g["gid"] for g in results] == [of_second]

    cluster.kill("scrubber-a")
    wait_for("the second scrubber has all groups", 60, lambda: scrubbers.deep_results(1, groups).keys() == groups)
    assert scrubbers.status(1)["scrubbers"] == 1
