"""The Backups page and a table's backups tab."""
import gzip
import math
import os
import shutil
import time
import uuid

import pytest
from playwright.sync_api import expect

from conftest import make_table, start, wait_for
from driver import AWKWARD, AWKWARD_SHOWN
from waiting import let_time_pass, wait_until

PAGE_ROWS = 10
# At 1,024 units per second these records last for over three minutes, and they store nothing.
SLOW_INPUT = gzip.compress(b'{"Item":{"pk":{"S":"k"},"v":{"S":"%s"}},"ConditionExpression":"attribute_exists(pk)"}\n' % (b"x" * 200_000)) * 1000


@pytest.fixture
def table(db):
    name = make_table(db, f"ledger-{uuid.uuid4().hex[:6]}")
    put(db, name, "before")
    return name


def put(db, table, key):
    db.put_item(TableName=table, Item={"pk": {"S": key}})


def keys(db, table):
    return [item["pk"]["S"] for item in db.scan(TableName=table, ConsistentRead=True)["Items"]]


def backup_names(db, table):
    return [backup["BackupName"] for backup in db.list_backups(TableName=table)["BackupSummaries"]]


def enable_recovery(db, table):
    db.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})


def press(scope, label):
    scope.get_by_role("button", name=label, exact=True).click()


def rows(page, label, text=""):
    return page.get_by_role("table", name=label).locator("tbody tr").filter(has_text=text)


def open_filtered(console, text):
    page = console.open("/backups")
    with page.expect_response(lambda response: f"views/backups?filter={text}" in response.url):
        page.get_by_label("Filter by table").fill(text)
    return page


def test_a_backup_is_taken_by_keyboard_restored_and_deleted(console, db, table):
    page = console.open(f"/tables/{table}/backups")
    expect(page.get_by_text("No jobs")).to_be_visible()
    console.check("backups-tab-empty")
    console.tab_to(page.get_by_role("button", name="Create backup"))
    page.keyboard.press("Enter")
    expect(page.get_by_label("Backup name")).to_be_focused()
    page.keyboard.press("Control+A")
    page.keyboard.type("nightly\n")
    expect(rows(page, "Backups", "nightly")).to_contain_text("Available")
    put(db, table, "after")

    press(page, "Restore nightly")
    page.get_by_label("New table name").fill(table)
    press(page, "Restore")
    expect(page.get_by_role("dialog")).to_contain_text("TableAlreadyExistsException")
    page.get_by_label("New table name").fill(f"{table}-copy")
    press(page, "Restore")
    expect(rows(page, "Jobs", f"{table}-copy")).to_contain_text("Completed")
    assert keys(db, f"{table}-copy") == ["before"]

    open_filtered(console, table)
    press(rows(page, "Backups", table), "Delete nightly")
    console.confirm(table)
    expect(page.get_by_text("No backups")).to_be_visible()
    assert backup_names(db, table) == []


def test_a_chosen_time_is_restored(console, db, table):
    db.create_backup(TableName=table, BackupName="before-the-window")
    page = console.open(f"/tables/{table}/backups")
    press(page, "Turn on")
    press(page.get_by_role("dialog"), "Turn on")
    expect(page.get_by_role("slider")).to_be_visible()
    chosen = math.ceil(time.time())
    wait_until(chosen + 0.5)
    put(db, table, "after")
    db.create_backup(TableName=table, BackupName="in-the-window")

    page.get_by_label("Time to restore").fill("2020-01-01T00:00")
    expect(page.get_by_role("button", name="Restore to this time")).to_be_disabled()
    page.get_by_label("Time to restore").fill(time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(chosen)).removesuffix(":00"))
    press(page, "Restore to this time")
    press(page, "Restore")
    job = rows(page, "Jobs", f"{table}-restored")
    expect(job).to_contain_text("Completed")
    expect(job).to_contain_text(time.strftime("as of %Y-%m-%d %H:%M:%S", time.gmtime(chosen)))
    assert keys(db, f"{table}-restored") == ["before"]
    expect(page.locator(".timeline-marks .timeline-mark")).to_have_count(2)
    console.check("backups-tab")

    field, slider = page.get_by_label("Time to restore"), page.get_by_role("slider")
    typed = field.input_value()
    wait_for("the window has grown", 30, lambda: int(slider.get_attribute("max")) > int(slider.input_value()))
    slider.press("ArrowRight")
    expect(field).not_to_have_value(typed)
    press(page, "Turn off")
    console.confirm(table)
    expect(page.get_by_text("Recovery is off")).to_be_visible()


def test_jobs_show_their_progress_and_failures(console, cluster, db, table):
    enable_recovery(db, table)
    description = db.describe_table(TableName=table)["Table"]
    db.create_backup(TableName=table, BackupName="before-the-load")
    bucket = cluster.data / "scrubber-a" / "buckets" / table
    bucket.mkdir(parents=True)
    (bucket / "slow.gz").write_bytes(SLOW_INPUT)
    db.start_bulk_put_items(
        TableName=table, MaxWriteRequestUnits=1024, OutputS3Configuration={"S3Bucket": table, "OutputType": ["ERROR"]},
        InputS3Configuration={"S3Bucket": table, "S3KeyPrefix": "slow", "InputFormat": "DYNAMODB_JSON", "InputCompressionType": "GZIP"})
    db.export_table_to_point_in_time(TableArn=description["TableArn"], S3Bucket=table)
    schema = {name: description[name] for name in ("KeySchema", "AttributeDefinitions")}
    db.import_table(S3BucketSource={"S3Bucket": f"{table}-missing", "S3KeyPrefix": AWKWARD}, InputFormat="DYNAMODB_JSON",
                    TableCreationParameters={"TableName": f"{table}-new", "BillingMode": "PAY_PER_REQUEST", **schema})

    page = open_filtered(console, table)
    expect(rows(page, "Jobs")).to_have_count(3)
    expect(rows(page, "Recovery windows")).to_have_count(1)
    expect(rows(page, "Jobs", "Export")).to_contain_text("1 item in")
    expect(rows(page, "Jobs", "Import")).to_contain_text("S3NoSuchBucket")
    bulk = rows(page, "Jobs", "Bulk put")
    wait_for("the bar moves", 30, lambda: bulk.get_by_role("progressbar").evaluate("(bar) => bar.position") > 0)
    console.check("backups")
    assert [job["kind"] for job in console.api(f"views/table_jobs?table={table}").json()["rows"]] == ["bulk", "export"]

    press(rows(page, "Jobs", "Import"), "Details")
    expect(page.get_by_role("dialog")).to_contain_text(AWKWARD_SHOWN)
    press(page, "Close")
    press(bulk, "Stop")
    console.confirm(table)
    expect(bulk).to_contain_text("Cancelled")


def test_a_reader_pages_through_backups_and_changes_nothing(reader, db, table):
    names = [f"hourly-{n}" for n in range(PAGE_ROWS + 1)]
    for name in names:
        db.create_backup(TableName=table, BackupName=name)
    page = open_filtered(reader, table)
    expect(rows(page, "Backups").first).to_contain_text(names[-1])
    press(page.locator(".card", has_text="All backups"), "Next")
    expect(rows(page, "Backups")).to_have_count(1)
    dialog = page.get_by_role("dialog")
    press(page, "Restore hourly-0")
    press(dialog, "Restore")
    expect(dialog).to_contain_text("Access denied")
    press(dialog, "Cancel")
    press(page, "Delete hourly-0")
    reader.confirm(table)
    expect(dialog).to_contain_text("Access denied")
    assert backup_names(db, table) == names


def test_the_empty_and_failing_states(console):
    page = open_filtered(console, "no-such-name")
    expect(page.locator(".empty")).to_have_count(3)
    console.check("backups-empty")
    console.fail("views/jobs", AWKWARD)
    console.open("/backups")
    expect(page.get_by_role("alert")).to_contain_text(AWKWARD_SHOWN)
    console.check("backups-failing")


@pytest.fixture
def own_cluster(request):
    yield from start(request, env={"TERCET_VERIFY_INTERVAL_MS": "1000"})


def test_damage_and_a_failed_restore_are_reported(browse, own_cluster):
    db, console = own_cluster.client(), browse(own_cluster)
    own_cluster.settle()  # the canaries create their tables first, so the newest group is ours
    put(db, make_table(db, "fragile"), "before")
    db.create_backup(TableName="fragile", BackupName="nightly")

    def backup():
        return console.api("views/backups").json()["rows"][0]
    wait_for("the backup is verified", 60, lambda: backup()["verifiedMs"])
    own_cluster.one("stop", "backup-a")
    newest_group = max((own_cluster.data / "archive" / "groups").iterdir())
    shutil.rmtree(newest_group / "log")
    page = console.open("/backups")
    damage = wait_for("the damage is found", 60, lambda: backup()["damage"])
    press(page, "Restore nightly")
    press(page, "Restore")
    expect(rows(page, "Backups", "Damaged")).to_contain_text(damage)
    expect(rows(page, "Backups")).not_to_contain_text("Not yet")
    expect(rows(page, "Jobs")).to_contain_text("0 of about 1 item")
    own_cluster.one("start", "backup-a")
    expect(page.get_by_text("did not finish")).to_be_visible()
    console.check("backups-damaged")
    page.get_by_role("link", name="Open the runbook").click()
    expect(page.locator("main")).to_contain_text("TercetBackupDamaged")


@pytest.mark.skipif("TERCET_TEST_LARGE_EXPORT" not in os.environ, reason="set TERCET_TEST_LARGE_EXPORT=1 to export 48 MB")
def test_a_running_export_reports_its_items(browse, own_cluster):
    db, console, count = own_cluster.client(), browse(own_cluster), 160
    enable_recovery(db, make_table(db, "large"))
    for n in range(count - 1):
        db.put_item(TableName="large", Item={"pk": {"S": str(n)}, "v": {"B": os.urandom(300_000)}})
    own_cluster.one("stop", "archiver-a")
    put(db, "large", "last")
    db.export_table_to_point_in_time(TableArn=db.describe_table(TableName="large")["Table"]["TableArn"], S3Bucket="exports")
    let_time_pass(8, "an export first reports five seconds after it has started")
    own_cluster.one("start", "archiver-a")

    def job():
        return console.api("views/jobs").json()["rows"][0]
    assert wait_for("the export reports", 60, lambda: job()["items"], interval=0.05) < count
    wait_for("the export ends", 60, lambda: not job()["running"])
    assert (job()["status"], job()["items"]) == ("COMPLETED", count)
