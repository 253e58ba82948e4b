"""An application that writes during a migration, keeps a ledger of its acknowledged writes, and obeys the hooks of a cutover."""
import http.server
import itertools
import random
import threading
import time

from botocore.exceptions import ClientError

from conftest import put_all
from migration import PATIENCE, STREAM, canonical_item, create, difference, index, scan
from waiting import wait_for

TABLES = ("accounts", "orders", "sessions")
HOT = {"pk": {"S": "hot"}}
KEYS_PER_WRITER = 40


def create_tables(db):
    """Only `orders` has a stream."""
    create(db, "accounts", Tags=[{"Key": "team", "Value": "shop"}])
    create(db, "orders", {"pk": "S", "sk": "N"}, {"state": "S", "total": "N"}, GlobalSecondaryIndexes=[index("by-state", "state")],
           LocalSecondaryIndexes=[index("by-total", "pk", "total")], StreamSpecification=STREAM | {"StreamViewType": "NEW_AND_OLD_IMAGES"})
    create(db, "sessions", {"pk": "B"})
    db.update_time_to_live(TableName="sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})


def is_short_lived(item):
    return ("short", ("BOOL", True)) in item


class Application:
    """Each writer owns its keys, and one attribute of a hot item. Its writes are idempotent, so the ledger is exact despite retries."""

    def __init__(self, db, writers, interval, idle_items):
        self.db, self.interval = db, interval
        self.ledger = {table: {} for table in TABLES}
        self.errors, self.hooks_run, self.counts = [], [], [0] * writers
        self.on_hook = {}  # hook -> function that runs after it, before the command gets its result
        self.changed, self.is_paused, self.is_stopped, self.writing = threading.Condition(), False, False, 0
        self.load(idle_items)
        self.threads = [threading.Thread(target=self.write, args=(n,)) for n in range(writers)]
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), HookHandler)
        self.server.application, self.destination = self, None

    def __enter__(self):
        for thread in [*self.threads, threading.Thread(target=self.server.serve_forever, args=(0.05,))]:
            thread.start()
        return self

    def __exit__(self, kind, *_):
        with self.changed:
            self.is_stopped = True
            self.changed.notify_all()
        for thread in self.threads:
            thread.join()
        self.server.shutdown()
        self.server.server_close()
        assert kind or not self.errors, self.errors

    def load(self, idle_items):
        """Write every key of the writers, so that they race with the scan, and items that only a scan can find."""
        rng = random.Random(0)
        owned = [(f"w{writer}", n) for writer in range(len(self.counts)) for n in range(KEYS_PER_WRITER)]
        idle = [(f"idle{n % 50}", n) for n in range(idle_items)]
        rows = {"accounts": [(HOT, HOT)] + [account(owner, n, rng) for owner, n in owned + idle],
                "orders": [order(owner, n, rng) for owner, n in owned + idle[:idle_items // 4]],
                "sessions": [({"pk": {"B": b"\0no expiry"}},) * 2]}
        for table, pairs in rows.items():
            put_all(self.db, table, [item for _, item in pairs])
            self.ledger[table] = {canonical_item(key): dict(item) for key, item in pairs}

    def write(self, writer):
        rng = random.Random(writer)
        for step in itertools.count():
            with self.changed:
                self.changed.wait_for(lambda: self.is_stopped or not self.is_paused)
                if self.is_stopped:
                    return
                self.writing += 1
            try:
                self.write_once(f"w{writer}", step, rng)
                self.counts[writer] += 1
            except Exception as error:
                self.errors.append(f"writer {writer}: {error!r}")
                return
            finally:
                with self.changed:
                    self.writing -= 1
                    self.changed.notify_all()
            time.sleep(self.interval * rng.uniform(0.5, 1.5))

    def write_once(self, owner, step, rng):
        first, second, third = rng.sample(range(KEYS_PER_WRITER), 3)
        (account_key, new_account), (order_key, new_order) = account(owner, first, rng), order(owner, second, rng)
        old_order_key = order(owner, third, rng)[0]
        kind = rng.choice(("put", "delete", "hot", "batch", "transaction", "session"))
        if kind == "put":
            retry(self.db.put_item, TableName="accounts", Item=new_account)
            self.record("accounts", account_key, new_account)
        elif kind == "delete":
            retry(self.db.delete_item, TableName="accounts", Key=account_key)
            self.record("accounts", account_key, None)
        elif kind == "hot":
            retry(self.db.update_item, TableName="accounts", Key=HOT, UpdateExpression=f"SET {owner} = :n", ExpressionAttributeValues={":n": {"N": str(step)}})
            self.ledger["accounts"][canonical_item(HOT)][owner] = {"N": str(step)}
        elif kind == "session":
            key, is_short = {"pk": {"B": b"\xff%s-%d" % (owner.encode(), step)}}, rng.random() < 0.7
            item = key | {"short": {"BOOL": is_short}, "expires": {"N": str(int(time.time()) + (2 if is_short else 86400))}}
            retry(self.db.put_item, TableName="sessions", Item=item)
            self.record("sessions", key, item)
        else:
            if kind == "batch":
                requests = {"accounts": [{"PutRequest": {"Item": new_account}}],
                            "orders": [{"PutRequest": {"Item": new_order}}, {"DeleteRequest": {"Key": old_order_key}}]}
                while requests:
                    requests = retry(self.db.batch_write_item, RequestItems=requests)["UnprocessedItems"]
            else:
                retry(self.db.transact_write_items, TransactItems=[{"Put": {"TableName": "accounts", "Item": new_account}},
                                                                   {"Put": {"TableName": "orders", "Item": new_order}},
                                                                   {"Delete": {"TableName": "orders", "Key": old_order_key}}])
            self.record("accounts", account_key, new_account)
            self.record("orders", order_key, new_order)
            self.record("orders", old_order_key, None)

    def add_account(self, name):
        """Write an item that no writer touches, and return its key."""
        key = {"pk": {"S": name}}
        self.db.put_item(TableName="accounts", Item=key)
        self.record("accounts", key, key)
        return key

    def record(self, table, key, item):
        self.ledger[table][canonical_item(key)] = item

    def wait_for_progress(self, writes=3):
        """Wait until every writer has had this many more writes acknowledged."""
        goals = [count + writes for count in self.counts]
        wait_for("the writers", PATIENCE, lambda: self.errors or all(count >= goal for count, goal in zip(self.counts, goals)))
        assert not self.errors

    def pause(self):
        with self.changed:
            self.is_paused = True
            self.changed.wait_for(lambda: not self.writing)

    def resume(self):
        with self.changed:
            self.is_paused = False
            self.changed.notify_all()

    def switch(self):
        """Check that the destination has every acknowledged write at the moment of the switch, and continue there."""
        if self.db is not self.destination:
            assert self.is_paused, "the switch began while the application was writing"
            assert not (found := self.differences(self.destination)), found
            self.db = self.destination
        self.resume()

    def hooks(self, destination):
        """Return the options of a cutover to this client's endpoint."""
        self.destination = destination
        self.hooks_run.clear()
        return [word for hook in ("pause", "switch", "resume")
                for word in (f"--{hook}", f"curl -fsS --noproxy 127.0.0.1 http://127.0.0.1:{self.server.server_port}/{hook}")]

    def differences(self, db):
        """Compare the tables with the ledger while the writers are paused. A short-lived item may be absent."""
        found = {}
        for table in TABLES:
            expected, actual = {canonical_item(item) for item in self.ledger[table].values() if item}, scan(db, table)
            found[table] = difference({item for item in expected if item in actual or not is_short_lived(item)}, actual)
        return {table: text for table, text in found.items() if text}


class HookHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        application, hook, status = self.server.application, self.path[1:], 200
        application.hooks_run.append(hook)
        try:
            {"pause": application.pause, "switch": application.switch, "resume": application.resume}[hook]()
            application.on_hook.pop(hook, lambda: None)()
        except Exception as error:
            application.errors.append(f"{hook}: {error!r}")
            print(application.errors[-1])
            status = 500
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


def account(owner, n, rng):
    """Return a key and an item."""
    key = {"pk": {"S": f"{owner}-{n}"}}
    return key, key | {"balance": {"N": str(rng.randrange(10**9))}, "labels": {"SS": rng.sample("abcdefgh", 3)}, "notes": {"S": "x" * rng.randrange(800)}}


def order(owner, n, rng):
    key = {"pk": {"S": owner}, "sk": {"N": str(n)}}
    return key, key | {"state": {"S": rng.choice(("new", "paid", "sent"))}, "total": {"N": f"{rng.randrange(10**6)}.25"}}


def retry(call, **arguments):
    """Retry a transaction that was canceled, as during a split. The client retries the other errors."""
    def attempt():
        try:
            return call(**arguments)
        except ClientError as error:
            reasons = {reason["Code"] for reason in error.response.get("CancellationReasons", [])}
            if not reasons or reasons - {"None", "TransactionConflict", "ThrottlingError", "ProvisionedThroughputExceeded"}:
                raise
    return wait_for("a write to be accepted", PATIENCE, attempt)
