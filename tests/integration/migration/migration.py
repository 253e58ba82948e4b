"""Runs `tercet migrate`, and creates and reads tables without it."""
import decimal
import json
import os
import re
import signal
import subprocess

from conftest import BIN, KEY, REGION, SECRET
from waiting import poll, wait_for

READY = "ready for the cutover"
MARK = "tercet:migrating-from"
STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
FINDING = re.compile(r"^(changed|missing|extra|unsettled|rejected|stray) (\S+) (\{.*?\}\})(?:: .*)?$", re.M)
PATIENCE = 240  # seconds for any one step


def isolated_environment(home):
    """Return an environment in which the command finds none of the developer's AWS settings."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return env | {"HOME": str(home), "AWS_EC2_METADATA_DISABLED": "true"}


class Command:
    """One run of the command. Its output goes to files, so that a hook that outlives it blocks nothing."""

    def __init__(self, args, directory, env, number):
        self.args, self.files = args, [directory / f"{number}.{name}" for name in ("out", "err")]
        with self.files[0].open("w") as out, self.files[1].open("w") as err:
            self.process = subprocess.Popen([BIN / "tercet", "migrate", *args], cwd=directory, env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=err)

    @property
    def stdout(self):
        return self.files[0].read_text()

    @property
    def stderr(self):
        return self.files[1].read_text()

    @property
    def output(self):
        return self.stdout + self.stderr

    @property
    def findings(self):
        return [(kind, table, json.loads(key)) for kind, table, key in FINDING.findall(self.stdout)]

    def __str__(self):
        return f"$ tercet migrate {' '.join(self.args)}\n{self.stdout[-3000:]}{self.stderr[-3000:]}[exit status {self.process.poll()}]"

    def wait_for(self, what, check):
        """Wait for a condition during which the command must keep running."""
        def holds():
            has_exited = self.process.poll() is not None
            value = check()
            assert value or not has_exited, f"exited before {what}:\n{self}"
            return value
        return wait_for(what, PATIENCE, holds)

    def wait_until_ready(self):
        self.wait_for("it is ready for the cutover", lambda: READY in self.stdout)
        return self

    def finish(self, code, seconds=PATIENCE):
        assert self.process.wait(seconds) == code, str(self)
        return self

    def interrupt(self):
        self.process.send_signal(signal.SIGINT)
        return self.finish(130)

    def kill(self):
        self.process.kill()
        return self.finish(-signal.SIGKILL)


class Migration:
    """The commands of one working directory, and thus of one default state directory."""

    def __init__(self, directory, env=None):
        directory.mkdir(exist_ok=True)
        self.directory, self.commands = directory, []
        keys = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION}
        self.env = isolated_environment(directory) | (keys if env is None else env)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for command in self.commands:
            print(command)  # pytest shows this if the test fails
            command.process.kill()
            command.process.wait()

    def start(self, verb, *args):
        """Start a command with short waits. The arguments override them."""
        waits = {"--late-write-seconds": "1"} if verb not in ("check", "status") else {}
        if verb == "cutover":
            waits |= {"--quiet-seconds": "1", "--watch-seconds": "0", "--drain-seconds": str(PATIENCE)}
        defaults = [word for option in waits.items() if option[0] not in args for word in option]
        return self.start_exactly(verb, *map(str, args), *defaults)

    def start_exactly(self, *args):
        self.commands.append(Command(args, self.directory, self.env, len(self.commands)))
        return self.commands[-1]

    def run(self, *args, code=0, seconds=PATIENCE):
        return self.start(*args).finish(code, seconds)

    def status(self):
        done = subprocess.run([BIN / "tercet", "migrate", "status", "--json"], cwd=self.directory, env=self.env, capture_output=True, text=True, timeout=60)
        assert done.stdout, done.stderr
        return json.loads(done.stdout)


def sides(source, target):
    return "--from", source.endpoints[0], "--to", target.endpoints[0]


def key_schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]


def index(name, *keys):
    return {"IndexName": name, "KeySchema": key_schema(*keys), "Projection": {"ProjectionType": "ALL"}}


def create(db, name, keys=None, indexed=None, **settings):
    """`keys` and `indexed` map the key attributes of the table, and those of only its indexes, to their types."""
    keys = keys or {"pk": "S"}
    attributes = [{"AttributeName": n, "AttributeType": t} for n, t in (keys | (indexed or {})).items()]
    db.create_table(TableName=name, AttributeDefinitions=attributes, KeySchema=key_schema(*keys), **{"BillingMode": "PAY_PER_REQUEST"} | settings)
    wait_for(f"{name} to be ACTIVE", 60, lambda: describe(db, name)["TableStatus"] == "ACTIVE")
    return name


def describe(db, table):
    return db.describe_table(TableName=table)["Table"]


def stream_view(db, table):
    """Return None unless the table has an enabled stream."""
    stream = describe(db, table).get("StreamSpecification", {})
    return stream["StreamViewType"] if stream.get("StreamEnabled") else None


def ttl_attribute(db, table):
    return db.describe_time_to_live(TableName=table)["TimeToLiveDescription"].get("AttributeName")


def tags(db, table):
    return {tag["Key"]: tag["Value"] for tag in db.list_tags_of_resource(ResourceArn=describe(db, table)["TableArn"])["Tags"]}


def split(cluster, table):
    """Split the table's newest partition, which closes its shard."""
    gids = wait_for(f"a partition of {table}", 60, lambda: [row["gid"] for row in cluster.partitions() if row["table"] == table])
    cluster.tercet("split", str(max(gids)), "--data", cluster.data)


def canonical(value):
    """Return a hashable form of an attribute value that ignores the order of sets and the spelling of numbers."""
    (kind, content), = value.items()
    convert = {"N": decimal.Decimal, "NS": lambda numbers: frozenset(map(decimal.Decimal, numbers)), "SS": frozenset, "BS": frozenset,
               "L": lambda values: tuple(map(canonical, values)), "M": canonical_item}
    return kind, convert.get(kind, lambda same: same)(content)


def canonical_item(item):
    return frozenset((name, canonical(value)) for name, value in item.items())


def scan(db, table, index_name=None):
    """Return the set of canonical items."""
    options = {"IndexName": index_name} if index_name else {"ConsistentRead": True}
    return {canonical_item(item) for page in db.get_paginator("scan").paginate(TableName=table, **options) for item in page["Items"]}


def difference(expected, actual):
    """Describe how two results of scan() differ, or return "" if they are equal."""
    def some(items):
        return f"{len(items)}, such as {[str(dict(sorted(item)))[:300] for item in list(items)[:3]]}"
    return "" if expected == actual else f"absent: {some(expected - actual)}; unexpected: {some(actual - expected)}"


def wait_for_no_difference(find):
    """Wait until find() returns nothing, and otherwise fail with what it returns."""
    found = []
    assert poll(PATIENCE / 2, lambda: found.append(find()) or not found[-1], interval=0.5), found[-1]
