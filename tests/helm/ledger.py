"""A client that writes continuously through the Service and records the acknowledged writes."""
import itertools
import threading

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError
from commands import wait_for

HOST = "tercet.tercet.svc.cluster.local"


class Ledger:
    def __init__(self, home):
        self.home, self.acknowledged, self.errors, self.stopping = home, set(), [], threading.Event()
        self.db = self.client(*(home / "credentials").read_text().split()[0].split(":"))
        self.create_table("ledger")
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def client(self, key, secret, host=HOST):
        config = Config(retries={"mode": "standard", "max_attempts": 5}, connect_timeout=2, read_timeout=10)
        return boto3.Session().client("dynamodb", endpoint_url=f"https://{host}:8000", verify=str(self.home / "ca.crt"), region_name="us-east-1",
                                      aws_access_key_id=key, aws_secret_access_key=secret, config=config)

    def create_table(self, name):
        self.db.create_table(TableName=name, KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                             AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}])
        self.db.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 1, "MaxAttempts": 60})

    def write(self):
        for number in itertools.count():
            if self.stopping.wait(0.1):
                return
            try:
                self.db.put_item(TableName="ledger", Item={"pk": {"S": str(number)}})
                self.acknowledged.add(str(number))
            except (BotoCoreError, ClientError) as error:
                self.errors.append(error)

    def stop(self):
        self.stopping.set()
        self.thread.join()

    def check(self):
        """No request has failed after the SDK's retries, and every acknowledged write is readable."""
        count = len(self.acknowledged)
        if not self.stopping.is_set():
            wait_for("a further write is acknowledged", 30, lambda: len(self.acknowledged) > count)
        expected = set(self.acknowledged)
        pages = self.db.get_paginator("scan").paginate(TableName="ledger", ConsistentRead=True)
        assert expected <= {item["pk"]["S"] for page in pages for item in page["Items"]}
        assert not self.errors
