"""`tercet migrate verify` finds a changed, a missing and an extra item among a million, and nothing else."""
import subprocess

import pytest

from conftest import BIN, SANITIZER_ENV, start
from migration import Migration, create, sides

ITEMS = 100_000 if SANITIZER_ENV else 1_000_000  # a million take 45 minutes under ASan
LIMIT = 3600  # seconds


@pytest.fixture
def unthrottled(request):
    yield from start(request, "--test")


def key(n):
    return {"pk": {"S": f"k{n}"}}


def test_three_differences_among_a_million(unthrottled, tmp_path):
    db, rows = unthrottled.client(), tmp_path / "items.json"
    with rows.open("w") as file:
        file.writelines(f'{{"Item":{{"pk":{{"S":"k{n}"}},"n":{{"N":"{n}"}}}}}}\n' for n in range(ITEMS))
    with Migration(tmp_path) as migration:
        for table in ("original", "copy"):
            create(db, table)
            subprocess.run([BIN / "tercet", "import", rows, "--table", table, "--endpoint", unthrottled.endpoints[0]],
                           cwd=tmp_path, env=migration.env, check=True, timeout=LIMIT)
            assert db.describe_table(TableName=table)["Table"]["ItemCount"] == ITEMS
        db.put_item(TableName="copy", Item=key(31415) | {"n": {"N": "31415.00000000000000000000000000000001"}})
        db.delete_item(TableName="copy", Key=key(ITEMS - 1))
        db.put_item(TableName="copy", Item=key(ITEMS) | {"n": {"N": str(ITEMS)}})
        verify = migration.run("verify", "original=copy", *sides(unthrottled, unthrottled), "--read-units", "0", code=1, seconds=LIMIT)
        assert sorted(verify.findings) == [("changed", "original", key(31415)), ("extra", "original", key(ITEMS)), ("missing", "original", key(ITEMS - 1))]
