"""The credentials, regions and endpoints of the two sides of `tercet migrate`."""
import json
import socket
import types

import pytest

from conftest import put_all
from migration import Migration, create, scan
from principals import client_as, expect_everywhere, make_user

LIFETIME = 6  # seconds that a process claims for its key; a session of STS lasts 15 minutes or more


@pytest.fixture(scope="module")
def cluster(shared_regions):
    return shared_regions[0]


class User:
    """An IAM user who may not use the tables of the other side, so that a request with the wrong key fails."""

    def __init__(self, cluster, name, forbidden):
        self.cluster, self.name, self.iam = cluster, name, cluster.client(service="iam")
        self.keys = [make_user(self.iam, name)]
        deny = {"Effect": "Deny", "Action": "dynamodb:*", "Resource": f"arn:aws:dynamodb:*:*:table/{forbidden}*"}
        self.iam.put_user_policy(UserName=name, PolicyName="other-side", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
        self.secrets = [self.key["SecretAccessKey"]]
        expect_everywhere(cluster, self.key, "ok")

    @property
    def key(self):
        return self.keys[-1]

    def add_key(self):
        self.keys.append(self.iam.create_access_key(UserName=self.name)["AccessKey"])
        self.secrets.append(self.key["SecretAccessKey"])
        expect_everywhere(self.cluster, self.key, "ok")

    def revoke_oldest_key(self):
        """This also ends the sessions of that key."""
        key = self.keys.pop(0)
        self.iam.delete_access_key(UserName=self.name, AccessKeyId=key["AccessKeyId"])
        expect_everywhere(self.cluster, key, "UnrecognizedClientException")

    def session(self):
        session = client_as(self.cluster, self.key, "sts").get_session_token()["Credentials"]
        self.secrets += [session["SecretAccessKey"], session["SessionToken"]]
        return {name: session[name] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")}


def replace(path, text):
    path.with_suffix(".new").write_bytes(text.encode())
    path.with_suffix(".new").replace(path)


@pytest.fixture
def world(cluster, db, tmp_path, request):
    """A table to copy within one cluster, as the profiles `old` and `new`. The environment's key is wrong."""
    name = request.node.name[-40:]
    w = types.SimpleNamespace(db=db, source=f"old-{name}", target=f"new-{name}", aws=tmp_path / ".aws", written=0)
    w.old, w.new = User(cluster, w.source, "new-"), User(cluster, w.target, "old-")
    w.args = [f"{w.source}={w.target}", "--from", cluster.endpoints[0] + "/", "--from-profile", "old", "--to", cluster.endpoints[1], "--to-profile", "new"]
    w.aws.mkdir()
    create(db, w.source, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    write(w)
    with Migration(tmp_path, {"AWS_ACCESS_KEY_ID": "wrong", "AWS_SECRET_ACCESS_KEY": "mistaken"}) as w.migration:
        yield w
    saved = [path.read_text() for path in (tmp_path / "tercet-migration").glob("*")]
    texts = saved + [command.output for command in w.migration.commands]
    assert not any(secret in text for secret in w.old.secrets + w.new.secrets for text in texts)


def write(w):
    put_all(w.db, w.source, [{"pk": {"S": str(w.written + i)}} for i in range(30)])
    w.written += 30


def wait_until_copied(w, command):
    command.wait_for("the target has every item", lambda: scan(w.db, w.target) == scan(w.db, w.source))


def write_keys(w, **keys):
    """Save the credentials file as Notepad does."""
    names = {"AccessKeyId": "aws_access_key_id", "SecretAccessKey": "aws_secret_access_key", "SessionToken": "aws_session_token"}
    text = "".join(f"# keys\r\n[{profile}]\r\n" + "".join(f"{names[n]} = {key[n]}\r\n" for n in names if n in key) for profile, key in keys.items())
    replace(w.aws / "credentials", "\ufeff" + text)


def write_process(w, profile, script):
    replace(w.aws / f"{profile} keys.sh", script)
    replace(w.aws / "config", "".join(f'[profile {p}]\ncredential_process = sh "{w.aws}/{p} keys.sh"\n' for p in ("old", "new")))


def printing(session, lifetime=None):
    """Return a script that prints the session, and notes the key and its open files in `runs`."""
    expiration = f"$(date -u -d '+{lifetime} seconds' +%FT%TZ)" if lifetime else None
    output = json.dumps({"Version": 1, **session, "Expiration": expiration})
    return f"ls -l /proc/$$/fd >>runs\necho {session['AccessKeyId']} >>runs\ncat <<END\n{output}\nEND\n"


def runs(w):
    return (w.migration.directory / "runs").read_text()


def test_a_rewritten_file(world):
    w = world
    write_keys(w, old=w.old.session(), new=w.new.key)
    copy = w.migration.start("copy", *w.args).wait_until_ready()
    w.old.add_key()
    write_keys(w, old=w.old.key, new=w.new.key)
    w.old.revoke_oldest_key()
    w.new.revoke_oldest_key()
    write(w)
    copy.wait_for("the rejection is reported", lambda: "failed on the target" in copy.stderr)
    w.new.add_key()
    write_keys(w, old=w.old.key, new=w.new.session())
    wait_until_copied(w, copy)
    assert "renew it there" in copy.interrupt().stderr


def test_a_process_renews_keys_before_they_expire(world):
    w = world
    write_process(w, "old", printing(w.old.session(), LIFETIME))
    write_process(w, "new", printing(w.new.session(), LIFETIME))
    copy = w.migration.start("copy", *w.args).wait_until_ready()
    for profile, user in (("old", w.old), ("new", w.new)):
        user.add_key()
        session = user.session()
        write_process(w, profile, printing(session, LIFETIME))
        copy.wait_for("a renewal without any rejection", lambda s=session: write(w) or s["AccessKeyId"] in runs(w))
        user.revoke_oldest_key()
        write(w)
        wait_until_copied(w, copy)
    copy.interrupt()
    assert "pipe:" in runs(w) and "socket:" not in runs(w) and "tercet-migration" not in runs(w)


def test_a_process_fails_and_recovers(world):
    w = world
    failing = "echo 'Please sign in again' >&2; exit 3"
    write_process(w, "old", printing(w.old.session()))
    write_process(w, "new", failing)
    error = w.migration.run("copy", *w.args, code=1).stderr
    assert "for the target" in error and "exited with status 3: Please sign in again" in error

    write_process(w, "new", printing(w.new.session()))
    copy = w.migration.start("copy", *w.args).wait_until_ready()
    write_process(w, "new", failing)
    w.new.revoke_oldest_key()
    write(w)
    copy.wait_for("the failure is reported", lambda: "Please sign in again" in copy.stderr)
    w.new.add_key()
    write_process(w, "new", printing(w.new.session()))
    wait_until_copied(w, copy)
    copy.interrupt()
    w.migration.run("verify", "--late-write-seconds", "1")  # the state has the profiles


def test_errors_say_what_to_do(world, cluster):
    w = world
    write_keys(w, old=w.old.key, new=w.new.key)
    replace(w.aws / "config", "[profile sso]\nsso_session = work\nsso_account_id = 1\nsso_role_name = admin\n")

    def error(url, *args):
        return w.migration.run("check", w.source, "--from", url, *args, code=1).stderr
    url = cluster.endpoints[0]
    assert "The key is from AWS_ACCESS_KEY_ID" in error(url)
    assert "Allow dynamodb:DescribeTable" in error(url, "--from-profile", "new")
    assert "set --from-region" in error(url, "--from-profile", "old", "--from-region", "eu-west-1")
    assert "aws configure export-credentials --profile sso --format process" in error(url, "--from-profile", "sso")
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        nowhere = f"http://127.0.0.1:{unused.getsockname()[1]}"
        assert "Check that --from is" in error(nowhere)
        assert "Check that --from-streams is" in w.migration.run("copy", *w.args, "--from-streams", nowhere, code=1).stderr


def test_the_url_selects_the_region(regions, tmp_path):
    """Without any credentials, and with an AWS_REGION that happens to name the other connected region."""
    here, there = regions
    put_all(here.db, create(here.db, "mine", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}), [{"pk": {"S": "a"}}])
    with Migration(tmp_path, {"AWS_REGION": there.name}) as migration:
        migration.run("copy", "mine=copied", "--from", here.endpoints[0], "--to", here.endpoints[0], "--no-follow")
    assert len(scan(here.db, "copied")) == 1
    assert "copied" not in there.db.list_tables()["TableNames"]
