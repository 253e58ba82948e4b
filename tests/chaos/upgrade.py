"""Upgrade a released version to this build under load, roll it back, upgrade again, and finalize the upgrade."""
import contextlib
import json
import pathlib
import time

import faults
import schedule
from clients import make_table
from scenario import Scenario

ORDER = ("memds", "gac", "storage", "archiver", "scrubber", "backup", "streams", "autoadmin", "router", "canary")  # as in `tercet upgrade run`
STREAMS_LEVEL, STREAM_TABLE = 3, "register-0"


class Upgrade(Scenario):
    """--released names the directory that contains the released version's bin/.

    Halfway through each replacement, the scenario creates a table and writes to it, so that daemons of both versions take part.
    """

    def prepare(self, cluster):
        if not self.o.released:
            raise ValueError("--released is required; tests/chaos/released.sh builds a release and prints its directory")
        self.released = pathlib.Path(self.o.released).resolve()
        cluster.root_key = None  # the release cannot encrypt
        # Daemons that the release does not have exist only while this build runs.
        self.added = [d for d in cluster.daemons if not (self.released / f"bin/tercet-{d.kind}").exists()]
        cluster.daemons = [d for d in cluster.daemons if d not in self.added]
        cluster.builds = {d.node: self.released for d in cluster.daemons}
        self.replaced, self.late = [], []

    def run(self, runner):
        released_level, _ = self.levels(runner.cluster)
        for to in (runner.cluster.build, self.released, runner.cluster.build):
            self.replace(runner, to)
        level, _ = self.levels(runner.cluster)
        if level != released_level:
            runner.problems.append(f"the format level changed from {released_level} to {level} without `tercet upgrade finalize`")
        self.finalize(runner)

    def replace(self, runner, build):
        cluster, load = runner.cluster, runner.load
        began, name = load.seconds(), "forward" if build == cluster.build else "back"
        one = schedule.Injected(faults.ALL["rolling"](), {"to": name}, began)
        runner.episodes.append(schedule.Episode([one], 0.0, 0.0))
        if build == cluster.build:
            cluster.daemons = cluster.daemons + self.added
        else:
            for d in self.added:
                cluster.stop(d)
            cluster.daemons = [d for d in cluster.daemons if d not in self.added]
        daemons = [d for kind in ORDER for d in cluster.of(kind)]
        for at, d in enumerate(daemons):
            if at == len(daemons) // 2:
                self.use_new_table(runner, f"mixed-{len(self.replaced)}")
            cluster.stop(d)
            cluster.builds[d.node] = build
            cluster.start(d)
            if d.kind == "storage" and not cluster.settle(d):
                runner.problems.append(f"{d.node} had not recovered 30 s after it was replaced ({name})")
        one.ended = runner.episodes[-1].recovered = load.seconds()
        wrong = [d.node for d in daemons if not self.runs_build(d, build)]
        runner.problems += [f"{node} runs another version than it should" for node in wrong]
        self.replaced.append((name, one.ended - began))
        runner.say(f"{began:7.1f} s  {len(daemons)} daemons replaced, {name}, in {one.ended - began:.1f} s")
        runner.pause(2.0)

    @staticmethod
    def runs_build(d, build):
        """Whether the process executes the program of this build. It may still be in a launcher such as nsenter at first."""
        program, until = build / "bin" / f"tercet-{d.kind}", time.monotonic() + 10
        while d.running() and time.monotonic() < until:
            with contextlib.suppress(FileNotFoundError):
                if program.samefile(f"/proc/{d.process.pid}/exe"):
                    return True
            time.sleep(0.05)
        return False

    @staticmethod
    def levels(cluster):
        """Return the active format level, and the highest level that every storage node can read."""
        status = json.loads(cluster.tercet("upgrade", "status", "--json").stdout)
        return status["format_level"], min(node["format_level"] for node in status["nodes"])

    def finalize(self, runner):
        """Only `tercet upgrade finalize` raises the format level. The clients keep running while the new formats come into use."""
        before, readable = self.levels(runner.cluster)
        if before < STREAMS_LEVEL and "finalize" not in str(answer := self.enable_stream(runner)):
            runner.problems.append(f"enabling a stream at format level {before} did not ask for `tercet upgrade finalize`: {answer}")
        done = runner.cluster.tercet("upgrade", "finalize")
        after, _ = self.levels(runner.cluster)
        if done.returncode != 0 or after != readable:
            runner.problems.append(f"the format level is {after} instead of {readable} after `tercet upgrade finalize`: {done.stderr}")
        runner.say(f"{runner.load.seconds():7.1f} s  format level {before} finalized to {after}")
        runner.pause(2.0)
        self.use_new_table(runner, "finalized")
        self.use_stream(runner)

    @staticmethod
    def enable_stream(runner):
        """The released version created this table, and the clients are writing to it."""
        with contextlib.closing(runner.load.client(0)) as client:
            wanted = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
            return client.call("UpdateTable", {"TableName": STREAM_TABLE, "StreamSpecification": wanted})[1]

    def use_stream(self, runner):
        answer, until = self.enable_stream(runner), time.monotonic() + 90
        stream = {"StreamArn": answer.get("TableDescription", {}).get("LatestStreamArn")}
        with contextlib.closing(runner.load.client(0)) as client:
            while stream["StreamArn"] and time.monotonic() < until:
                _, answer = client.call("DescribeStream", stream)
                for shard in answer.get("StreamDescription", {}).get("Shards", []):
                    _, iterator = client.call("GetShardIterator", {**stream, "ShardId": shard["ShardId"], "ShardIteratorType": "TRIM_HORIZON"})
                    if client.call("GetRecords", iterator)[1].get("Records"):
                        return
                time.sleep(0.1)
        runner.problems.append(f"a stream that was enabled after the upgrade has no records: {answer}")

    @staticmethod
    def use_new_table(runner, name):
        client = runner.load.client(0)
        wanted = {"pk": {"S": "made by both"}, "n": {"N": "1"}}
        make_table(client, name)
        client.call("PutItem", {"TableName": name, "Item": wanted})
        outcome, found = client.call("GetItem", {"TableName": name, "Key": {"pk": wanted["pk"]}, "ConsistentRead": True})
        if found.get("Item") != wanted:
            runner.problems.append(f"{name}: {outcome} {json.dumps(found)} instead of the item that was written")
        client.close()

    def figures(self, runner, run):
        return {f"replaced, {name}": f"{seconds:.1f} s" for name, seconds in self.replaced}

    def problems(self, run):
        found = [f"{e['node']} ended by itself with {e['code']}" for e in run.exits]
        return found + ([] if len(self.replaced) == 3 else ["not every replacement was carried out"])
