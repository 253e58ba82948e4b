"""The scrubber compares the regions of a global table, and docs/runbooks/regions-differ.md repairs what it finds."""
import concurrent.futures
import contextlib
import json
import re
import threading
import time

import pytest

from local_regions import start_regions
from stray_rows import Replica
from waiting import wait_for

ONE_PARTITION = {"BillingMode": "PROVISIONED", "ProvisionedThroughput": {"ReadCapacityUnits": 500, "WriteCapacityUnits": 500}}
ITEMS = 100


@pytest.fixture(scope="module")
def world(request):
    yield from start_regions(request, 3, env={"TERCET_FLOOR_INTERVAL_MS": "500", "TERCET_BUNDLE_AGE_MS": "300", "TERCET_QUICK_INTERVAL_MS": "1h"})


def item(name, value="good"):
    return {"pk": {"S": name}, "v": {"S": value}}


def make_filled(world, table, *members):
    world.make_global(table, *members, **ONE_PARTITION)
    for i in range(ITEMS):
        members[i % len(members)].db.put_item(TableName=table, Item=item(f"k{i}"))
    assert len(world.wait_equal(table, *members)) == ITEMS
    return [Replica(region, table) for region in members]


def newest_group(region, table):
    return max(r["gid"] for r in region.partitions() if r["table"] == table)


def wait_for_floor(region, table):
    """Wait until the floor has passed all earlier writes."""
    replica, now_ns = Replica(region, table), time.time_ns()
    region.db.delete_item(TableName=table, Key={"pk": {"S": "absent"}})  # the floor of an idle table stands still
    wait_for("the floor to rise", 120, lambda: replica.floor_ns() >= now_ns, interval=0.3)


def scrub(region, table):
    """Return the exit status, the group and its check "regions". All other checks must be clean."""
    code, (group,) = region.scrub(newest_group(region, table))
    checks = {c["check"]: c for c in group["checks"]}
    regions = checks.pop("regions")
    assert {c["state"] for c in checks.values()} == {"clean"}, group
    return code, group, regions


@contextlib.contextmanager
def writing(world, table):
    def write(n):
        world[n % 3].db.put_item(TableName=table, Item=item(f"hot{n % 7}", str(n)))

    def keep_writing():
        n = 0
        while not stopped.wait(0.02):
            write(n := n + 1)

    stopped = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(keep_writing)
        try:
            yield
        finally:
            stopped.set()
        writer.result()


def test_one_pass_finds_changed_removed_and_added_items_and_the_repair_fixes_them(world):
    east, west, south = world
    in_east, in_west, in_south = make_filled(world, "three", *world)
    west.run("split", newest_group(west, "three"))
    rows = in_east.rows()
    east.db.delete_item(TableName="three", Key={"pk": {"S": "k3"}})
    correct = world.wait_equal("three")
    wait_for_floor(west, "three")  # the exchange after the split would spread a stray row

    in_east.receive(west, 2, rows["k1"][0], rows["k1"][1].replace(b"good", b"evil"))
    in_west.receive(east, 1, rows["k2"][0], b"")
    in_south.receive(east, 1, *rows["k3"])
    with writing(world, "three"):
        wait_for_floor(east, "three")
        code, group, check = scrub(east, "three")
    assert (code, check["state"]) == (1, "DAMAGED")
    assert sorted((f["item"], f["copy"], f["what"].split(":")[0], f["repair_from"]) for f in group["findings"]) == [
        ("k1", east.name, "this item differs from the majority", west.name),
        ("k2", west.name, "this item is missing", east.name),
        ("k3", south.name, "this item should not exist", east.name)]
    assert group["region_keys_skipped"] > 0 and group["region_items_compared"] >= 2 * len(correct)

    metrics = east.metrics("scrubber-a")
    assert (metrics["tercet_scrubber_regions_differing_groups"], metrics["tercet_scrubber_groups_damaged"]) == (1, 0)
    assert f"table=three key={rows['k2'][0].hex()}" in (east.data / "log/scrubber-a.log").read_text()
    assert [f["finding"]["table"] for f in east.status("scrubber-a")["recent_findings"]] == ["three"] * 3
    east.expect_alerts("TercetRegionsDiffer")

    report = east.run("scrub", "--group", group["gid"], check=False)
    assert "docs/runbooks/regions-differ.md" in report.stderr
    for command in re.findall(r"repair: tercet (.*)", report.stdout):
        east.run(*command.split())
    assert [i for i in world.wait_equal("three") if i["pk"]["S"].startswith("k")] == correct
    wait_for_floor(east, "three")
    assert scrub(east, "three")[0] == 0
    assert east.metrics("scrubber-a")["tercet_scrubber_regions_differing_groups"] == 0


@pytest.fixture(scope="module")
def pair(world):
    return make_filled(world, "two", *world[:2])


def test_two_regions_show_both_copies(world, pair):
    east, west, _ = world
    pair[1].receive(east, 1, pair[0].rows()["k1"][0], b"")
    wait_for_floor(west, "two")
    (finding,) = scrub(west, "two")[1]["findings"]
    assert (finding["copy"], finding["item"], finding["repair_from"]) == ("?", "k1", "")
    assert f"{west} has no item, {east} has checksum" in finding["what"]
    compare = ("region", "compare", "two", finding["key"])
    copies = json.loads(west.run(*compare, "--json").stdout)
    assert (json.loads(copies[east.name]), copies[west.name]) == (item("k1"), None)
    assert east.run(*compare).stdout == f"{east}: {copies[east.name]}\n{west}: no item\n"
    west.run("region", "repair", "two", finding["key"], "--from", east)
    assert item("k1") in world.wait_equal("two", east, west)


def test_a_mistyped_repair_is_rejected(world, pair):
    east, west, south = world
    key = pair[0].rows()["k2"][0].hex()
    for args, code, message in [(("two", key), 2, "--from"),
                                (("none", key, "--from", east), 1, "no global table"),
                                (("two", key, "--from", south), 1, "has no replica"),
                                (("two", "k2", "--from", east), 1, "not a storage key"),
                                (("two", key[:-1], "--from", east), 1, "not a storage key"),
                                (("two", "0" * 16 + key[16:], "--from", west), 1, "key schema"),
                                (("two", key + "61", "--from", east), 1, "key schema")]:
        done = east.run("region", "repair", *args, check=False)
        assert done.returncode == code and message in done.stderr, (args, done.stderr)


def test_an_unreachable_region_is_not_run_and_does_not_stop_snapshots(world, pair):
    east, west, _ = world
    parent, key = newest_group(east, "two"), pair[0].rows()["k2"][0].hex()
    east.run("split", parent)  # the new groups are due for a snapshot
    child = newest_group(east, "two")
    wait_for("all replicas to split", 60, lambda: sum(r["gid"] == child and r["state"] == "ok" for _, r in east.replicas("two")) == 3)
    (ended,) = east.scrub(parent)[1][0]["checks"]
    assert re.search("split or merged|holds the group", ended["why"]), ended
    before = east.metrics("scrubber-a")
    world.link("cut", east, west)
    try:
        code, group, check = scrub(east, "two")
        copies = east.run("region", "compare", "two", key, check=False)
    finally:
        world.link("restore", east, west)
    assert (code, check["state"], group["findings"]) == (1, "not run", []) and west.name in check["why"]
    assert copies.returncode == 1 and f"{west} did not return" in copies.stderr and "good" in copies.stdout, copies
    after = east.metrics("scrubber-a")
    for name, rise in (("snapshots_total", 1), ("regions_not_compared_groups", 1), ("groups_not_run", 0)):
        assert after[f"tercet_scrubber_{name}"] == before[f"tercet_scrubber_{name}"] + rise, name
    wait_for("a clean scrub", 60, lambda: scrub(east, "two")[0] == 0)
