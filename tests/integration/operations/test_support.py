"""`tercet events` and `tercet support-bundle`. The tests share a cluster, which the later ones take down."""
import base64
import gzip
import io
import json
import subprocess
import tarfile
import time
import urllib.parse

import pytest

from conftest import BIN, KEY, SECRET, make_table, start, wait_for

PLANTED = {name: f"Planted/{name}+7f3" for name in ("partition", "sort", "attribute", "value", "boundary", "secret", "token", "typo")}


@pytest.fixture(scope="module")
def config(tmp_path_factory):
    path = tmp_path_factory.mktemp("support") / "tercet.conf"
    path.write_text(f"[router]\ncredentials = {KEY}:{SECRET},other:{PLANTED['secret']}\n")
    return path


@pytest.fixture(scope="module")
def cluster(request, config):
    env = {"TERCET_CONFIG": str(config), "TERCET_PARTITION_READ_UNITS": "20", "TERCET_S3_SECRET": PLANTED["token"],
           "TERCET_KMS_KEY_NAMES": "alias/planted-name"}
    for cluster in start(request, "--nodes-per-zone", "2", env=env):
        cluster.env["TERCET_LOCAL_DIR"] = str(cluster.data)
        cluster.settle()
        yield cluster


def events(cluster, *args):
    return json.loads(cluster.tercet("events", "--json", "--limit", "0", *args).stdout)["events"]


def events_at(cluster, node):
    """The history that one daemon has."""
    port = next(d["rpc_port"] for d in cluster.ps() if d["node"] == node)
    return events(cluster, "--storage", f"127.0.0.1:{port}")


def expect_event(cluster, kind, text, node=None, since_ms=0):
    def matches():
        return [e for e in events(cluster, "--kind", kind) if text in e["text"] and node in (None, e["node"]) and e["time_ms"] >= since_ms]
    return wait_for(f"the event '{text}'", 90, matches, interval=0.5)[-1]


def unpack(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return {m.name.removeprefix("tercet-support/"): tar.extractfile(m).read().decode() for m in tar}


def bundle(cluster):
    return subprocess.run([BIN / "tercet", "support-bundle", "-"], env=cluster.env, capture_output=True, check=True, timeout=120).stdout


def encodings(raw):
    yield from (raw, raw.hex().encode(), urllib.parse.quote(raw, safe="").encode(), raw.replace(b"/", b"\\/"))
    yield from (b"".join(escape % byte for byte in raw) for escape in (b"\\x%02x", b"\\\\x%02x", b"\\u%04x"))
    for shift in range(3):  # base64 depends on the position within a longer value
        yield from (encode(raw[shift:])[:-4] for encode in (base64.b64encode, base64.urlsafe_b64encode))


def leaks(data, values=PLANTED):
    data = data.lower()
    return {name for name, value in values.items() if any(form.lower() in data for form in encodings(value.encode()))}


def test_the_bundle_has_no_items_keys_or_secrets(cluster, config, tmp_path):
    db = cluster.client()
    make_table(db, "orders", sort="S")
    gid = min(r["gid"] for _, r in cluster.replicas("orders"))
    cluster.tercet("split", str(gid), "--key", (b"\x01" * 9 + PLANTED["boundary"].encode()).hex())
    key = {"pk": {"S": PLANTED["partition"]}, "sk": {"S": PLANTED["sort"]}}
    db.put_item(TableName="orders", Item={**key, PLANTED["attribute"]: {"B": PLANTED["value"].encode()}})
    valid = config.read_text()
    config.write_text(f"{valid}http-loops = {PLANTED['typo']}\n")

    def reported_by(command):
        return leaks(cluster.tercet(command, "--json", check=False).stdout.encode())

    def is_hot():
        for _ in range(20):
            db.get_item(TableName="orders", Key=key, ConsistentRead=True)
        return "partition" in reported_by("hot")

    # Other commands show that the reports from which the bundle is made contain these values.
    assert "typo" in reported_by("status")
    wait_for("a hot key", 60, is_hot)
    path = tmp_path / "bundle.tar.gz"
    path.touch()
    path.chmod(0o644)
    cluster.tercet("support-bundle", path)
    config.write_text(valid)
    assert not leaks(gzip.decompress(path.read_bytes()), {**PLANTED, "default": SECRET, "unlisted option": "planted-name"})

    subprocess.run(["tar", "-xzf", path, "-C", tmp_path], check=True)
    files, nodes = unpack(path.read_bytes()), {d["node"] for d in cluster.ps()}
    assert files["missing.txt"] == "" and path.stat().st_mode & 0o777 == 0o600
    assert set(json.loads(files["versions.json"])["daemons"]) == nodes
    assert {name.split("/")[1].split(".")[0] for name, text in files.items() if "process_open_fds" in text} == nodes
    assert any('tercet_root_key_failing{key="(withheld)",role="primary"}' in text for text in files.values())
    settings = {d["node"]: d["settings"] for d in json.loads(files["settings.json"])}
    assert settings["storage-a"]["partition_read_units"] == "20" and settings["router-a"]["credentials"] == "(withheld)"
    assert sum(r["parent_gid"] == gid for store in json.loads(files["topology.json"]) for r in store["replicas"]) >= 4
    assert any("would fail to restart" in p["text"] for p in json.loads(files["status.json"])["problems"])
    assert f"Group {gid} was split" in files["events.json"]


def test_bad_arguments_fail(cluster, tmp_path):
    assert cluster.tercet("events", "--kind", "splits", check=False).returncode == 2
    for path in (tmp_path / "absent" / "file", "/dev/full"):
        done = cluster.tercet("support-bundle", path, check=False)
        assert done.returncode == 1 and "cannot write" in done.stderr


def test_merges_elections_and_healing_are_recorded(cluster):
    *_, left, _, right = expect_event(cluster, "split", "was split")["text"].rstrip(".").split()
    cluster.tercet("merge", left, right)
    expect_event(cluster, "merge", f"Groups {left} and {right} were merged")
    victim, *_ = wait_for("a leader", 60, lambda: [r["node"] for r in cluster.partitions() if r["role"] == "leader" and r["node"] != "storage-a"])
    killed_ms = int(time.time() * 1000)
    cluster.kill(victim)
    expect_event(cluster, "node", "unreachable", node=victim, since_ms=killed_ms)
    expect_event(cluster, "healing", "replacing", since_ms=killed_ms)
    expect_event(cluster, "election", "became the leader", since_ms=killed_ms)
    assert "orders" not in json.dumps(events(cluster))
    assert "the newest 3 of" in cluster.tercet("events", "--limit", "3", "--minutes", "60").stdout


def test_both_commands_work_in_an_outage_and_the_history_outlives_all_daemons(cluster):
    nodes = {d["node"] for d in cluster.ps()}
    cluster.one("stop", "router-b")
    expect_event(cluster, "restart", "The daemon stopped.", node="router-b")
    before = events(cluster)
    assert {e["node"] for e in before if e["kind"] == "version"} == nodes
    assert [e["text"] for e in before if e["node"] == "router-b"][-1] == "The daemon stopped."
    # A daemon passes its events on every two seconds, so a kill would lose the newest ones.
    wait_for("storage-a to have the history", 90, lambda: all(map(events_at(cluster, "storage-a").__contains__, before)), interval=1)
    cluster.kill(*set(cluster.nodes("storage")) - {"storage-a"})
    expect_event(cluster, "quorum", "no leader")
    files = unpack(bundle(cluster))
    assert "storage-b" in files["missing.txt"] and "no leader" in files["events.json"]
    assert [store["node"] for store in json.loads(files["topology.json"])] == ["storage-a"]

    cluster.kill(*nodes - {"storage-a"})
    cluster.one("stop", "storage-a")
    assert cluster.tercet("events", check=False).returncode == 1
    files = unpack(bundle(cluster))
    assert all(node in files["missing.txt"] for node in nodes) and not json.loads(files["status.json"])["healthy"]

    cluster.one("start", "storage-a")
    cluster.wait_until_listening("storage-a")
    after = events(cluster)
    assert [e for e in before if e not in after] == []
    own = [e["text"].split()[2] for e in after if e["node"] == "storage-a" and e["kind"] in ("restart", "version")]
    assert own == ["started.", "now", "stopped.", "started."]
