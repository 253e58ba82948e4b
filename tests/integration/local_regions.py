"""Several local clusters that are regions of each other (`tercet local up --regions`)."""
import functools
import json
import tempfile

from conftest import Cluster, free_base, make_table
from waiting import poll, wait_for

NAMES = ("us-east-1", "eu-west-1", "ap-south-1")


class Region(Cluster):
    """One region. Its up(), down() and ps() leave the other regions alone."""

    def __init__(self, name, data, port, env):
        super().__init__(data, port, env)
        self.name = name

    def __str__(self):
        return self.name

    @functools.cached_property
    def db(self):
        return self.client()

    def tercet(self, *args, check=True):
        return super().tercet(*args, *(("--region", self.name) if args[0] == "local" else ()), check=check)

    def run(self, *args, check=True):
        """Run a command against this region."""
        return self.tercet(*map(str, args), "--data", self.data, check=check)

    def replication(self):
        return json.loads(self.run("region", "list", "--json").stdout)["replication"]

    def reachable(self):
        """Return the names of the regions that respond to this one."""
        return {r["region"] for r in self.replication()["regions"] if r["reachable"]}

    def kill_all(self):
        self.kill(*(d["node"] for d in self.ps()))

    def items(self, table):
        """Return all items, in an order that depends only on their content."""
        pages = self.db.get_paginator("scan").paginate(TableName=table, ConsistentRead=True)
        return sorted((item for page in pages for item in page["Items"]), key=lambda item: json.dumps(item, sort_keys=True, default=repr))

    def describe(self, table):
        """Return the table's description, or {} if it does not exist."""
        try:
            return self.db.describe_table(TableName=table)["Table"]
        except self.db.exceptions.ResourceNotFoundException:
            return {}

    def peers(self, table):
        """Return {region: status} of the table's other replicas."""
        return {r["RegionName"]: r["ReplicaStatus"] for r in self.describe(table).get("Replicas", [])}


class Regions(list):
    def __init__(self, data, port, count, env=None):
        self.all = Cluster(data, port, env)  # its up(), down() and ps() apply to every region
        super().__init__(Region(name, self.all.data / "regions" / name if i else data, port + 400 * i, env)
                         for i, name in enumerate(NAMES[:count]))

    def up(self, *args):
        """Start all regions and add them to each other."""
        return self.all.up("--regions", ",".join(r.name for r in self), *args)

    def link(self, *args, check=True):
        return self.all.tercet("local", "link", *map(str, args), "--data", self.all.data, check=check)

    def wait_connected(self):
        def is_connected(region):
            listed = region.run("region", "list", "--json", check=False)  # fails while a replicator is starting
            return listed.returncode == 0 and sum(r["reachable"] for r in json.loads(listed.stdout)["replication"]["regions"]) == len(self) - 1
        wait_for("the regions to reach each other", 90, lambda: all(map(is_connected, self)), interval=0.3)

    def add_replica(self, table, source, target, seconds=120):
        source.db.update_table(TableName=table, ReplicaUpdates=[{"Create": {"RegionName": target.name}}])
        self.wait_active(table, source, target, seconds=seconds)

    def wait_active(self, table, *members, seconds=120):
        wait_for(f"the replicas of {table} to be ACTIVE", seconds, lambda: all(
            r.describe(table).get("TableStatus") == "ACTIVE" and set(r.peers(table).values()) == {"ACTIVE"} for r in members or self))

    def make_global(self, table, *members, **kwargs):
        """Create a table in the first member, with replicas in the others. The default is all regions."""
        first, *others = members or self
        make_table(first.db, table, **kwargs)
        for other in others:
            self.add_replica(table, first, other)
        return table

    def wait_equal(self, table, *members, seconds=60):
        """Wait until the members have the same items, and return those."""
        copies = []

        def equal():
            copies[:] = [r.items(table) for r in members or self]
            return all(copy == copies[0] for copy in copies)
        assert poll(seconds, equal), f"the replicas of {table} differ after {seconds} s: {[(len(c), c[:10]) for c in copies]}"
        return copies[0]


def start_regions(request, count, *args, env=None):
    """Yield running regions for a fixture. The arguments are those of conftest.start."""
    data = tempfile.mkdtemp(prefix="tercet-test-")
    regions = Regions(data, free_base(count), count, env)
    try:
        regions.up(*args)
        yield regions
        if request.session.testsfailed:
            for region in regions:
                print(f"===== {region}\n{region.logs()}")
    finally:
        regions.all.discard()
