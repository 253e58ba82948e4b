"""Creates IAM users and roles, and clients that sign with their credentials."""
import json

import boto3
import botocore.config
import botocore.exceptions

from waiting import wait_for

ROOT = "arn:aws:iam::000000000000:root"


def allow(action, **elements):
    """Return a policy document with one statement. With a Principal, it is a trust policy."""
    statement = {"Effect": "Allow", "Action": action, **({} if "Principal" in elements else {"Resource": "*"}), **elements}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def client_as(cluster, key, service="dynamodb", router=0):
    """`key` is an AccessKey of IAM or Credentials of STS. The client neither retries nor validates."""
    config = botocore.config.Config(retries={"total_max_attempts": 1}, parameter_validation=False, read_timeout=20)
    return boto3.client(service, endpoint_url=cluster.endpoints[router], region_name=cluster.name, config=config,
                        aws_access_key_id=key["AccessKeyId"], aws_secret_access_key=key["SecretAccessKey"],
                        aws_session_token=key.get("SessionToken"))


def outcome(call, **arguments):
    """Return "ok" or the error code."""
    try:
        call(**arguments)
    except botocore.exceptions.ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


def make_user(iam, name, actions=("dynamodb:*", "sts:*")):
    """Return the new user's access key."""
    iam.create_user(UserName=name)
    iam.put_user_policy(UserName=name, PolicyName="main", PolicyDocument=allow(actions))
    return iam.create_access_key(UserName=name)["AccessKey"]


def make_role(iam, name, trust=None, **settings):
    """Return the arguments of AssumeRole. By default, the role trusts the account."""
    trust = trust or allow("sts:AssumeRole", Principal={"AWS": ROOT})
    arn = iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust, **settings)["Role"]["Arn"]
    iam.put_role_policy(RoleName=name, PolicyName="main", PolicyDocument=allow(["dynamodb:*", "sts:*"]))
    return {"RoleArn": arn, "RoleSessionName": "job"}


def expect_everywhere(cluster, key, expected, seconds=10):
    """Wait until a request with this key has the expected outcome on both routers."""
    clients = [client_as(cluster, key, router=router) for router in (0, 1)]
    wait_for(f"{expected} on both routers", seconds, lambda: all(outcome(db.describe_limits) == expected for db in clients))
