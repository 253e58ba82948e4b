"""A pytest plugin that sends the requests of moto's DynamoDB tests to Tercet instead of moto (see moto_suite.py).

Those tests expect a table, an index or a backup to be ready as soon as it is requested, so the plugin waits for it.
"""
import time
from typing import Any

import botocore.client
import moto

CALL = botocore.client.BaseClient._make_api_call


class Nothing:
    """A no-op replacement for the decorator that enables moto."""

    def __call__(self, test: Any = None, **_: Any) -> Any:
        return test or self

    def __enter__(self) -> Nothing:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def start(self) -> None:
        pass

    def stop(self) -> None:
        pass


def is_there(client: Any, operation: str, answer: dict[str, Any]) -> bool:
    if operation == "CreateBackup":
        described = CALL(client, "DescribeBackup", {"BackupArn": answer["BackupDetails"]["BackupArn"]})
        return bool(described["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE")
    table = CALL(client, "DescribeTable", {"TableName": answer["TableDescription"]["TableName"]})["Table"]
    return all(s == "ACTIVE" for s in (table["TableStatus"], *(i["IndexStatus"] for i in table.get("GlobalSecondaryIndexes", []))))


def call(client: Any, operation: str, parameters: dict[str, Any]) -> Any:
    answer = CALL(client, operation, parameters)
    until = time.time() + 30
    while operation in ("CreateTable", "UpdateTable", "CreateBackup") and not is_there(client, operation, answer) and time.time() < until:
        time.sleep(0.05)
    return answer


moto.mock_aws = Nothing()
botocore.client.BaseClient._make_api_call = call
