#!/usr/bin/env python3
"""Compare the CPU cost of a GetItem by an IAM user, and by a role session, with that of one by the root user.

Both have a policy of four statements that limits them to their tenant's partition keys. Two equal clusters take their loads in alternating slices of about
100 ms, and swap the loads in the middle of each round. The figures are the CPU time of all daemons per request.

A session's requests also carry a token, which the router must receive and hash even without policies. In the second row the root user sends such a token too,
so the ratio shows the cost of the policies alone. The third row includes the cost of the token.

The exit status is 1 if a request fails, or if the median ratio of one of the first two rows exceeds 1.05.

TERCET_BENCH_PORT: first port of the clusters; TERCET_BENCH_DIR: their data directory.
"""
import argparse
import json
import pathlib
import sys
import time
from typing import Any

import boto3

from paired import filled_clusters, measure_round, report

RATIO_MAX = 1.05
ROOT_KEY, ROOT_SECRET = "tercet", "tercet-local-secret"
SPREAD_SECONDS = 10
TABLES = "arn:aws:dynamodb:*:*:table/"
OWN_KEYS = {"ForAllValues:StringLike": {"dynamodb:LeadingKeys": "${aws:PrincipalTag/tenant}*"}, "Null": {"dynamodb:LeadingKeys": "false"}}
STATEMENTS: list[dict[str, Any]] = [
    {"Effect": "Deny", "Action": "dynamodb:*", "Resource": "*", "Condition": {"NotIpAddress": {"aws:SourceIp": ["10.0.0.0/8", "127.0.0.0/8"]}}},
    {"Effect": "Allow", "Action": ["dynamodb:Describe*", "dynamodb:List*"], "Resource": "*"},
    {"Effect": "Allow", "Action": ["dynamodb:GetItem", "dynamodb:Scan"], "Resource": TABLES + "settings"},
    {"Effect": "Allow", "Action": [f"dynamodb:{a}" for a in ("BatchGetItem", "DeleteItem", "GetItem", "PutItem", "Query", "UpdateItem")],
     "Resource": [TABLES + "plain/index/*", TABLES + "plain"], "Condition": OWN_KEYS},
]


def client(service: str, port: int, key: str = ROOT_KEY, secret: str = ROOT_SECRET, token: str | None = None) -> Any:
    return boto3.client(service, endpoint_url=f"http://127.0.0.1:{port}", region_name="us-east-1", aws_access_key_id=key, aws_secret_access_key=secret,
                        aws_session_token=token)


def wait_until_known(sts: Any) -> None:
    deadline = time.monotonic() + SPREAD_SECONDS
    while True:
        try:
            sts.get_caller_identity()
            return
        except sts.exceptions.ClientError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def create_callers(port: int) -> dict[str, str]:
    """Return each caller's credentials in the form that bench_load takes."""
    iam, tags = client("iam", port), [{"Key": "tenant", "Value": "user"}]
    policy = iam.create_policy(PolicyName="tenant", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": STATEMENTS}))["Policy"]["Arn"]
    trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": iam.create_user(UserName="app", Tags=tags)["User"]["Arn"]}}
    role = iam.create_role(RoleName="app", Tags=tags, AssumeRolePolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": trust}))["Role"]["Arn"]
    iam.attach_user_policy(UserName="app", PolicyArn=policy)
    iam.attach_role_policy(RoleName="app", PolicyArn=policy)
    key = iam.create_access_key(UserName="app")["AccessKey"]
    user = (key["AccessKeyId"], key["SecretAccessKey"])
    issued = client("sts", port, *user).assume_role(RoleArn=role, RoleSessionName="bench")["Credentials"]
    session = (issued["AccessKeyId"], issued["SecretAccessKey"], issued["SessionToken"])
    wait_until_known(client("sts", port + 1, *user))
    wait_until_known(client("sts", port + 1, *session))
    return {"user": ":".join(user), "role session": ":".join(session)}


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("build", type=pathlib.Path)
    p.add_argument("--rounds", type=int, default=7)
    p.add_argument("--seconds", type=int, default=2, help="length of half a round")
    p.add_argument("--connections", type=int, default=64)
    args = p.parse_args()
    options = ["--op", "get", "--seconds", str(args.seconds), "--connections", str(args.connections)]
    with filled_clusters(args.build) as sides:
        callers = [create_callers(side.port) for side in sides]
        print(f"CPU in us per GetItem, {args.connections} connections, median of {args.rounds} rounds (min..max)")
        print(f"{'':<20} {'root user':>22} {'with policies':>22} {'ratio':>22}")

        def compare_with_root(label: str, caller: str, root: str) -> float:
            variants = [[*options, "--credentials", credentials[caller]] for credentials in callers]
            return report(label, [measure_round(sides, [*options, "--credentials", root], variants) for _ in range(args.rounds)])

        root = f"{ROOT_KEY}:{ROOT_SECRET}"
        token = callers[0]["role session"].split(":")[2]
        ratios = [compare_with_root("user", "user", root), compare_with_root("role session", "role session", f"{root}:{token}")]
        compare_with_root("session and token", "role session", root)
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
