"""More of the clients people use, unmodified: the Go and Java SDKs, PynamoDB, ElectroDB, and dynamodb-admin in a browser."""
import os
import pathlib
import subprocess
import time
import urllib.request

import pytest

from builds import go_program, java_classpath
from integration import KEY, REGION, SECRET

HERE = pathlib.Path(__file__).parent
WORK = pathlib.Path(os.environ["TERCET_CLIENTS"])  # packages and screenshots; made by run.sh


def environment(**more):
    return dict(os.environ, AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, AWS_REGION=REGION, AWS_DEFAULT_REGION=REGION, **more)


def passes(command, timeout=120, **options):
    done = subprocess.run(command, env=environment(), capture_output=True, text=True, timeout=timeout, **options)
    assert done.returncode == 0 and "all good" in done.stdout, done.stdout + done.stderr


def script(name):
    """A copy beside the packages, for Node looks for them there."""
    (WORK / name).write_text((HERE / name).read_text())
    return WORK / name


def test_go_sdk(cluster):
    passes([go_program("go"), cluster.endpoints[0]])


def test_java_sdk(cluster):
    passes(["java", "-cp", java_classpath("java"), "Main", cluster.endpoints[0]])


def test_electrodb(cluster):
    passes(["node", script("electro.mjs"), cluster.endpoints[1]])


def test_transactions_of_onetable_and_toolbox(cluster):
    passes(["node", script("transact.mjs"), cluster.endpoints[1]])


def test_transactions_of_pynamodb(cluster):
    """A user pays for a book, or nothing happens."""
    from pynamodb.attributes import NumberAttribute, UnicodeAttribute
    from pynamodb.connection import Connection
    from pynamodb.exceptions import TransactGetError, TransactWriteError  # noqa: F401
    from pynamodb.models import Model
    from pynamodb.transactions import TransactGet, TransactWrite

    class Account(Model):
        class Meta:
            table_name, host, region, billing_mode = "pynamo-accounts", cluster.endpoints[0], REGION, "PAY_PER_REQUEST"
            aws_access_key_id, aws_secret_access_key = KEY, SECRET
        owner = UnicodeAttribute(hash_key=True)
        balance = NumberAttribute(default=0)

    class Statement(Model):
        class Meta:
            table_name, host, region, billing_mode = "pynamo-statements", cluster.endpoints[0], REGION, "PAY_PER_REQUEST"
            aws_access_key_id, aws_secret_access_key = KEY, SECRET
        number = NumberAttribute(hash_key=True)
        amount = NumberAttribute()

    for model in (Account, Statement):
        model.create_table(wait=True)
    os.environ.update(AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET)
    connection = Connection(region=REGION, host=cluster.endpoints[0])
    Account("ann", balance=100).save()

    def pay(number, amount):
        with TransactWrite(connection=connection, client_request_token=f"statement-{number}") as transaction:
            transaction.save(Statement(number, amount=amount), condition=Statement.number.does_not_exist())
            transaction.update(Account("ann"), actions=[Account.balance.add(-amount)], condition=Account.balance >= amount)

    pay(1, 70)
    pay(1, 70)  # the same token: it is done
    with pytest.raises(TransactWriteError) as refused:
        pay(2, 70)
    assert [r.code if r else None for r in refused.value.cancellation_reasons] == [None, "ConditionalCheckFailed"]
    with TransactGet(connection=connection) as transaction:
        account, one, two = transaction.get(Account, "ann"), transaction.get(Statement, 1), transaction.get(Statement, 2)
    assert (account.get().balance, one.get().amount) == (30, 70)
    with pytest.raises(Statement.DoesNotExist):
        two.get()
    # Paid back: the statement goes, if the account is still there.
    with TransactWrite(connection=connection) as transaction:
        transaction.condition_check(Account, "ann", condition=Account.balance.exists())
        transaction.delete(Statement(1), condition=Statement.amount == 70)
    with pytest.raises(Statement.DoesNotExist):
        Statement.get(1, consistent_read=True)
    with pytest.raises(TransactWriteError) as refused, TransactWrite(connection=connection) as transaction:
        transaction.condition_check(Account, "bob", condition=Account.balance.exists())
        transaction.delete(Account("ann"))
    assert [r.code if r else None for r in refused.value.cancellation_reasons] == ["ConditionalCheckFailed", None]
    assert Account.get("ann", consistent_read=True).balance == 30


def test_pynamodb(cluster):
    from pynamodb.attributes import JSONAttribute, ListAttribute, NumberAttribute, UnicodeAttribute, UnicodeSetAttribute, VersionAttribute
    from pynamodb.exceptions import PutError, UpdateError
    from pynamodb.models import Model

    class Score(Model):
        class Meta:
            table_name, host, region, billing_mode = "pynamo-scores", cluster.endpoints[0], REGION, "PAY_PER_REQUEST"
            aws_access_key_id, aws_secret_access_key = KEY, SECRET
        player = UnicodeAttribute(hash_key=True)
        game = NumberAttribute(range_key=True)
        points = NumberAttribute(default=0)
        tags = UnicodeSetAttribute(null=True)
        moves = ListAttribute(default=list)
        extra = JSONAttribute(null=True)
        version = VersionAttribute()

    Score.create_table(wait=True)
    first = Score("ann", 1, tags={"x", "y"}, moves=["e4", 5], extra={"deep": [1, None]})
    first.save()
    with pytest.raises(PutError):
        Score("ann", 1).save(Score.player.does_not_exist())
    first.update(actions=[Score.points.add(7), Score.moves.set(Score.moves.append(["Nf3"])), Score.tags.delete({"y"})])
    with pytest.raises(UpdateError):
        first.update(actions=[Score.points.set(0)], condition=Score.points > 100)
    got = Score.get("ann", 1, consistent_read=True)
    assert (got.points, got.tags, list(got.moves), got.extra, got.version) == (7, {"x"}, ["e4", 5, "Nf3"], {"deep": [1, None]}, 2)
    with Score.batch_write() as batch:
        for game in range(2, 60):
            batch.save(Score("ann", game, points=game))
    found = Score.query("ann", Score.game.between(10, 30), Score.points > 20, consistent_read=True, page_size=4)
    assert [s.game for s in found] == list(range(21, 31))
    assert sum(1 for _ in Score.scan(consistent_read=True)) == 59
    assert sum(1 for _ in Score.batch_get([("ann", g) for g in range(1, 60)], consistent_read=True)) == 59
    Score.delete_table()


def test_aiodynamo(cluster):
    """It signs the host without its port."""
    import asyncio

    import httpx
    from aiodynamo.client import Client
    from aiodynamo.credentials import Key, StaticCredentials
    from aiodynamo.expressions import F, HashKey
    from aiodynamo.http.httpx import HTTPX
    from aiodynamo.models import KeySchema, KeySpec, KeyType, PayPerRequest
    from yarl import URL

    async def job():
        async with httpx.AsyncClient() as http:
            client = Client(HTTPX(http), StaticCredentials(Key(KEY, SECRET)), REGION, URL(cluster.endpoints[0]))
            table = client.table("aio")
            await table.create(PayPerRequest(), KeySchema(KeySpec("k", KeyType.string), KeySpec("n", KeyType.number)), wait_for_active=True)
            for n in range(5):
                await table.put_item({"k": "a", "n": n, "list": [n, {"deep": None}]})
            await table.update_item({"k": "a", "n": 3}, F("hits").add(2) & F("list", 0).set("new"))
            assert await table.get_item({"k": "a", "n": 3}) == {"k": "a", "n": 3, "hits": 2, "list": ["new", {"deep": None}]}
            assert [i["n"] async for i in table.query(HashKey("k", "a"))] == [0, 1, 2, 3, 4]
            await table.delete()

    asyncio.run(job())


def test_sessions_of_flask_expire(cluster):
    """Their expiry time is time.time() with its fraction."""
    import boto3
    import flask
    import flask_session

    db = boto3.resource("dynamodb", endpoint_url=cluster.endpoints[0], region_name=REGION, aws_access_key_id=KEY, aws_secret_access_key=SECRET)
    # Flask-Session's reads are eventually consistent, so a request could miss what the previous one has saved.
    db.meta.client.meta.events.register("before-parameter-build.dynamodb.GetItem", lambda params, **_: params.update(ConsistentRead=True))
    app = flask.Flask("sessions")
    app.config.update(SESSION_TYPE="dynamodb", SESSION_DYNAMODB=db, SESSION_DYNAMODB_TABLE="flask-sessions", PERMANENT_SESSION_LIFETIME=3)
    flask_session.Session(app)
    # Its release 0.8 means to do this, and stumbles over itself.
    db.meta.client.update_time_to_live(TableName="flask-sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expiration"})

    @app.route("/<name>")
    def greet(name):
        before = flask.session.get("name", "nobody")
        flask.session["name"] = name
        return before

    browser, table = app.test_client(), db.Table("flask-sessions")
    assert [browser.get(f"/{name}").text for name in ("ann", "bob", "eve")] == ["nobody", "ann", "bob"]
    assert table.scan(ConsistentRead=True)["Count"] == 1
    until = time.time() + 60
    while table.scan(ConsistentRead=True)["Count"]:
        assert time.time() < until, "the session is still there"
        time.sleep(0.5)
    assert browser.get("/joe").text == "nobody"


def test_a_page_with_the_sdk(cluster):
    passes(["node", script("page.mjs"), cluster.endpoints[0]])


def test_dynamodb_admin_in_a_browser(cluster):
    port = cluster.port + 90
    screens = WORK / "screens"
    screens.mkdir(exist_ok=True)
    admin = subprocess.Popen(["node", WORK / "node_modules/dynamodb-admin/dist/dynamodb-admin.js", "--port", str(port), "--dynamo-endpoint", cluster.endpoints[0]],
                             env=environment(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until = time.time() + 20
        while not answers(f"http://127.0.0.1:{port}/"):
            assert time.time() < until and admin.poll() is None, "dynamodb-admin does not start"
            time.sleep(0.2)
        passes(["node", script("admin.mjs"), f"http://127.0.0.1:{port}", screens], timeout=180)
    finally:
        admin.terminate()
        admin.wait(10)


def answers(url):
    try:
        with urllib.request.urlopen(url, timeout=2) as answer:
            return answer.status == 200
    except OSError:
        return False
