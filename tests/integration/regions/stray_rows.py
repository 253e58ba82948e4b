"""Damages one replica of a global table as a faulty sender would: with rows that no other region has.

A region does not pass on the rows that it receives. Once the floor has passed their versions, only a scrub can find them.
The field numbers are those of proto/region.proto and proto/global.proto.
"""
import re
import time

from grpc_client import Fixed64, call, decode, encode


def cluster_id(region):
    return Fixed64(re.search(r"cluster-id = (\w+)", region.run("region", "export").stdout)[1], 16)


class Replica:
    def __init__(self, region, table):
        self.region, self.table = region, table.encode()
        self.port = next(d["rpc_port"] for d in region.ps() if d["node"] == "replicator-a")
        progress = self.progress()
        self.id, self.epoch = progress[1][0], progress[2][0]

    def ask(self, operation):
        return call(f"http://127.0.0.1:{self.port}/tercet.Replicator/Call", encode((1, self.table), operation), "--http2-prior-knowledge")

    def progress(self):
        """Releasing a hold that does not exist returns the GlobalProgress."""
        return decode(self.ask((8, encode((1, True))))[5][0])

    def floor_ns(self):
        return sum(self.progress()[4])

    def hold_floor(self):
        self.ask((8, encode((2, Fixed64(1)))))

    def rows(self):
        """Return {partition key: (storage key, encoded item)} for a table without a sort key."""
        rows, starts = {}, [b""]
        while starts:
            page = decode(self.ask((9, encode((3, starts[0]), (5, self.epoch), (8, encode((1, True))))))[6][0])
            rows |= {row[1][0][9:-2].decode(): (row[1][0], row[2][0]) for row in map(decode, page[8])}
            starts = page[9] or page[3]
        return rows

    def receive(self, sender, member, key, item):
        """Deliver a row from the region `sender`, whose member number is `member`. An empty item is a deletion."""
        # The version must still be above the floor when the row arrives.
        self.hold_floor()
        row = encode((1, key), (2, item), (3, Fixed64(time.time_ns())), (4, member))
        request = encode((1, self.table), (2, self.id), (6, encode((1, member), (2, self.epoch), (3, row))),
                         (20, cluster_id(sender)), (21, cluster_id(self.region)))
        address = f"{self.region.name}.region.tercet:{self.region.port + 2}"
        reply = call(f"https://{address}/tercet.Region/Call", request, "--http2", "--resolve", f"{address}:127.0.0.1",
                     "--cacert", self.region.data / "replicator-a/ca.crt",
                     "--cert", sender.data / "replicator-a/region.crt", "--key", sender.data / "replicator-a/region.key")
        assert not reply[4], "the row was deferred"
        self.ask((8, encode((1, True), (2, Fixed64(1)))))
