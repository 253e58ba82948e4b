"""The console's HTTP endpoints, without a browser: sessions, permissions, the audit log, TLS and router failures."""
import base64
import contextlib
import gzip
import http.client
import json
import os
import pathlib
import re
import select
import socket
import ssl
import subprocess
import tempfile
import threading
import types

import pytest

from conftest import BIN, KEY, SECRET, connectable, make_table, start
from principals import ROOT, allow, make_role, make_user
from waiting import wait_for

ROOT_KEY = {"AccessKeyId": KEY, "SecretAccessKey": SECRET}
TABLE = "orders"
TABLE_ARN = f"arn:aws:dynamodb:us-east-1:000000000000:table/{TABLE}"
ITEM = {"pk": {"S": "private-key"}}
CLUSTER_VIEW, TABLE_VIEW = "/api/views/jobs", "/api/views/table_jobs?table="


class Browser:
    """Sends the same Host to every console, as if they were behind one load balancer."""

    def __init__(self, port, source="127.0.0.1", tls=None):
        self.port, self.source, self.tls = port, source, tls
        self.headers = {"Host": "localhost:1", "Content-Type": "application/json"}

    def send(self, method, path, body=None, **overrides):
        """An override of None removes the header."""
        headers = {**self.headers, **{name.replace("_", "-"): value for name, value in overrides.items()}}
        options = {"host": "127.0.0.1", "port": self.port, "source_address": (self.source, 0), "timeout": 30}
        connection = http.client.HTTPSConnection(context=self.tls, **options) if self.tls else http.client.HTTPConnection(**options)
        with contextlib.closing(connection):
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, {k: v for k, v in headers.items() if v})
            response = connection.getresponse()
            return types.SimpleNamespace(status=response.status, headers=response.headers, text=response.read().decode())

    def status(self, path, **overrides):
        return self.send("GET", path, **overrides).status

    def try_sign_in(self, key=ROOT_KEY, **overrides):
        body = {"accessKeyId": key["AccessKeyId"], "secretAccessKey": key["SecretAccessKey"], "sessionToken": key.get("SessionToken")}
        return self.send("POST", "/api/session", body, **overrides)

    def sign_in(self, key=ROOT_KEY):
        response = self.try_sign_in(key)
        assert response.status == 200, response.text
        self.headers.update({"Cookie": response.headers["Set-Cookie"].split(";")[0], "X-CSRF-Token": json.loads(response.text)["csrfToken"]})
        return self


@contextlib.contextmanager
def running(cluster, *options, routers=None):
    """Run a console and yield its port. It must exit cleanly and log no secret."""
    addresses = ",".join(f"127.0.0.1:{port}" for port in routers or [cluster.port])
    command = [BIN / "tercet-console", "--console-listen", "127.0.0.1:0", "--routers", addresses, "--storage", f"127.0.0.1:{cluster.port + 100}"]
    with tempfile.TemporaryFile() as log, subprocess.Popen([*command, *options], stderr=log) as process:
        def logged():
            return os.pread(log.fileno(), 1 << 20, 0).decode()
        try:
            yield int(wait_for("the console to listen", 30, lambda: re.search(r"browsers.* host=127.0.0.1 port=(\d+)", logged()))[1])
        finally:
            process.terminate()
            assert process.wait(30) == 0, logged()
        assert SECRET not in logged()


@pytest.fixture(scope="module")
def cluster(request):
    for started in start(request, env={"TERCET_TRUSTED_PROXIES": "127.0.0.1"}):
        started.client().put_item(TableName=make_table(started.client(), TABLE), Item=ITEM)
        yield started


@pytest.fixture(scope="module")
def port(cluster):
    with running(cluster, "--console-hosts", "db.example", "--daemons-file", cluster.data / "console-a/daemons") as number:
        yield number


@pytest.fixture(scope="module")
def iam(cluster):
    return cluster.client(service="iam")


def expect_audit(cluster, **fields):
    def is_recorded():
        lines = (cluster.data / "log/router-a.log").read_text().split("\n")[:-1]
        return any(fields.items() <= json.loads(line).items() for line in lines if line.startswith('{"audit"'))
    wait_for(f"an audit record with {fields}", 10, is_recorded)


def test_pages_are_public_and_have_a_strict_policy(port):
    browser = Browser(port)
    page = browser.send("GET", "/")
    policy = page.headers["Content-Security-Policy"]
    assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy
    assert {browser.status(path) for path in re.findall(r'(?:src|href)="([^"]+)"', page.text)} == {200}
    assert browser.status("/", If_None_Match=page.headers["ETag"]) == 304
    assert browser.status("/", Host="db.example") == 200
    assert browser.status("/", Host="other.example") == 403


def test_assets_come_only_from_their_directory(cluster, tmp_path):
    (tmp_path / "web").mkdir()
    (tmp_path / "web/index.html").write_text("edited")
    (tmp_path / "outside.js").write_text("private")
    with running(cluster, "--assets", tmp_path / "web") as port:
        assert Browser(port).send("GET", "/").text == "edited"
        assert [Browser(port).status(p) for p in ("/../outside.js", "/%2e%2e/outside.js", "/vendor/chart.js")] == [404, 404, 200]


def test_sign_in(cluster, port):
    browser = Browser(port)
    response = browser.try_sign_in()
    assert json.loads(response.text)["arn"] == ROOT and response.headers["Cache-Control"] == "no-store"
    assert response.headers["Set-Cookie"].endswith("; HttpOnly; SameSite=Strict")
    failures = [browser.try_sign_in({**ROOT_KEY, "SecretAccessKey": "wrong"}), browser.try_sign_in({**ROOT_KEY, "AccessKeyId": "a\r\nb: c"}),
                browser.try_sign_in(Content_Type="text/plain"), browser.try_sign_in(Origin="http://localhost:2")]
    assert [(f.status, f.headers["Set-Cookie"]) for f in failures] == [(401, None), (400, None), (400, None), (403, None)]
    expect_audit(cluster, audit="read", operation="SignIn", principal=ROOT)
    expect_audit(cluster, audit="authentication", operation="SignIn")
    assert "Max-Age=0" in browser.sign_in().send("DELETE", "/api/session").headers["Set-Cookie"]


@pytest.mark.parametrize("endpoint", ["GET session", "DELETE session", "GET views/jobs", "POST dynamodb/ListTables", "POST streams/ListStreams",
                                      "POST explain/ListTables", "POST iam", "POST sts", "POST convert/import"])
def test_every_endpoint_needs_the_cookie_its_token_and_the_origin(port, endpoint):
    browser, other = Browser(port).sign_in(), Browser(port).sign_in()
    request = endpoint.replace(" ", " /api/").split()
    assert browser.send(*request).status not in (401, 403, 503)
    for change in ({"Cookie": None}, {"X_CSRF_Token": None}, {"Cookie": other.headers["Cookie"]}):
        assert browser.send(*request, **change).status == 401
    for change in ({"Origin": "http://localhost:2"}, {"Sec_Fetch_Site": "same-site"}, {"Host": "other.example:1"}):
        assert browser.send(*request, **change).status == 403


def import_request(text, **options):
    return {"file": base64.b64encode(gzip.compress(text)).decode(), "keys": [{"name": "pk", "type": "S", "role": "HASH"}], **options}


def ion_with_symbol(size, record, count):
    return import_request(b'$ion_symbol_table::{symbols:["' + b"a" * size + b'"]} ' + record * count, format="ion")


def test_a_long_ion_symbol_is_not_copied_for_each_use(port):
    """Copying would exceed the console's limit on CPU time."""
    response = Browser(port).sign_in().send("POST", "/api/convert/import", ion_with_symbol(3_000_000, b"{pk:$10} ", 200_000))
    assert response.status == 200 and json.loads(response.text)["invalid"]["count"] == 200_000


@pytest.mark.parametrize("slow", [lambda: ion_with_symbol(400_000, b"{a:[[[$10]]]} ", 1_000_000),
                                  lambda: import_request(b"pk" + b"".join(b",%d" % i for i in range(100_000)), types="x:N," * 500_000)],
                         ids=["rows", "header"])
def test_a_conversion_stops_when_its_client_has_gone(port, slow):
    """The client closes only its sending side, so that it can see why the conversion ended."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("POST", "/api/convert/import", json.dumps(slow()), Browser(port).sign_in().headers)
        assert not select.select([connection.sock], [], [], 1)[0]
        connection.sock.shutdown(socket.SHUT_WR)
        assert "closed the connection" in connection.getresponse().read().decode()


def test_a_conversion_has_a_limit_on_cpu_time(port):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=300)) as connection:
        slow = ion_with_symbol(400_000, b"{a:[[[$10]]]} ", 1_000_000)
        connection.request("POST", "/api/convert/import", json.dumps(slow), Browser(port).sign_in().headers)
        assert "takes too long" in connection.getresponse().read().decode()


def test_a_read_only_user_changes_nothing(cluster, port, iam, db):
    key = make_user(iam, "reader", ["dynamodb:Scan", "dynamodb:PartiQLSelect", "iam:List*", "iam:Simulate*", "tercet:View*"])
    browser = Browser(port).sign_in(key)
    changes = {"PutItem": {"Item": {"pk": {"S": "new"}}}, "DeleteItem": {"Key": ITEM}, "DeleteTable": {}, "CreateBackup": {"BackupName": "copy"},
               "UpdateTable": {"DeletionProtectionEnabled": True}, "ExecuteStatement": {"Statement": f"DELETE FROM {TABLE} WHERE pk = 'private-key'"}}
    for operation, members in changes.items():
        for api, expected in (("dynamodb", "AccessDenied"), ("streams", "AccessDenied"), ("explain", '"Allowed":true')):
            assert expected in browser.send("POST", f"/api/{api}/{operation}", {"TableName": TABLE, **members}, X_Amz_Tercet_Principal=ROOT).text
    assert "<UserName>reader<" in browser.send("POST", "/api/iam", "Action=ListUsers&Version=2010-05-08").text
    assert "AccessDenied" in browser.send("POST", "/api/iam", "Action=CreateUser&UserName=x&Version=2010-05-08").text
    assert (browser.status(CLUSTER_VIEW), browser.send("POST", CLUSTER_VIEW).status) == (200, 404)
    assert json.loads(browser.send("POST", "/api/dynamodb/Scan", {"TableName": TABLE, "ConsistentRead": True}).text)["Items"] == [ITEM]
    assert db.list_backups()["BackupSummaries"] == []
    expect_audit(cluster, audit="denial", operation="DeleteTable", key_id=key["AccessKeyId"])


def test_every_view_needs_a_permission_even_if_cached(port, iam):
    views = re.findall(r"X\((\w+), VIEW_", (pathlib.Path(__file__).parents[3] / "services/console/views/list.h").read_text())
    assert "health" in views
    browsers = Browser(port).sign_in(), Browser(port).sign_in(make_user(iam, "application"))
    for view in views:
        assert [browser.status(f"/api/views/{view}?table={TABLE}") for browser in browsers] == [200, 403], view


def test_permission_to_view_a_table_reveals_nothing_else(cluster, port, iam):
    key = make_user(iam, "developer")
    iam.put_user_policy(UserName="developer", PolicyName="view", PolicyDocument=allow("tercet:ViewTable", Resource=TABLE_ARN))
    browser = Browser(port).sign_in(key)
    assert browser.status(CLUSTER_VIEW) == 403
    expected = {TABLE: 200, "other": 403, "": 400, "*": 400, TABLE_ARN: 400, f"{TABLE}&table=other": 400, f"{TABLE}%00": 400}
    assert {table: browser.status(TABLE_VIEW + table) for table in expected} == expected
    expect_audit(cluster, audit="denial", action="tercet:ViewCluster", key_id=key["AccessKeyId"])
    expect_audit(cluster, audit="read", operation="ViewTable", resource=TABLE_ARN, key_id=key["AccessKeyId"])


def test_only_viewers_of_the_cluster_see_the_other_table_of_a_restore(port, iam, db):
    def names(key, table):
        [job] = json.loads(Browser(port).sign_in(key).send("GET", TABLE_VIEW + table).text)["rows"]
        return {name for name in tables if name in json.dumps(job)}
    tables = source, target = make_table(db, "payroll"), "lawsuit"
    db.update_continuous_backups(TableName=source, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    db.restore_table_to_point_in_time(SourceTableName=source, TargetTableName=target, UseLatestRestorableTime=True)
    operator = make_user(iam, "on-call", ["tercet:*"])
    for table in tables:
        owner = make_user(iam, table)
        iam.put_user_policy(UserName=table, PolicyName="view", PolicyDocument=allow("tercet:*", Resource=TABLE_ARN.replace(TABLE, table)))
        assert [names(key, table) for key in (ROOT_KEY, operator, owner)] == [set(tables), set(tables), {table}]


def test_views_name_a_missing_list_of_daemons(cluster):
    with running(cluster) as port:
        browser = Browser(port).sign_in()
        for view in ("heatmap", "table_traffic", "traffic", "health"):
            assert "--daemons-file" in browser.send("GET", f"/api/views/{view}?table={TABLE}").text, view


def test_keys_are_only_for_users_who_may_scan_everything(port, iam, db):
    def sees_keys(key):
        return json.loads(Browser(port).sign_in(key).send("GET", f"/api/views/hot_keys?table={TABLE}").text)["shows_keys"]
    scanner, limited = make_user(iam, "scanner", ["tercet:*", "dynamodb:Scan"]), make_user(iam, "limited", ["tercet:*", "dynamodb:Query"])
    iam.put_user_policy(UserName="limited", PolicyName="count",
                        PolicyDocument=allow("dynamodb:Scan", Condition={"StringEqualsIfExists": {"dynamodb:Select": "COUNT"}}))
    assert [sees_keys(key) for key in (ROOT_KEY, scanner, limited)] == [True, True, False]
    principal = {"AWS": iam.get_user(UserName="scanner")["User"]["Arn"]}
    db.put_resource_policy(ResourceArn=TABLE_ARN, Policy=allow("dynamodb:Scan", Effect="Deny", Principal=principal, Resource=TABLE_ARN))
    wait_for("the table's policy to hide its keys", 20, lambda: not sees_keys(scanner))


def test_a_revoked_key_loses_the_views(port, iam):
    key = make_user(iam, "leaver", ["tercet:*"])
    browser = Browser(port).sign_in(key)
    assert browser.status(CLUSTER_VIEW) == 200
    iam.delete_access_key(UserName="leaver", AccessKeyId=key["AccessKeyId"])
    wait_for("the session to end", 10, lambda: browser.status(CLUSTER_VIEW) == 401)
    assert browser.status("/api/session") == 401


def test_temporary_credentials_keep_their_session_policy(cluster, port, iam):
    key = cluster.client(service="sts").assume_role(**make_role(iam, "operator"), Policy=allow("dynamodb:ListTables"))["Credentials"]
    browser = Browser(port).sign_in(key)
    assert "assumed-role/operator" in browser.send("POST", "/api/sts", "Action=GetCallerIdentity&Version=2011-06-15").text
    assert [browser.send("POST", f"/api/dynamodb/{operation}", {}).status for operation in ("ListTables", "DescribeLimits")] == [200, 400]


def test_policies_see_the_address_of_the_browser(cluster, port, iam):
    key = make_user(iam, "office")
    iam.put_user_policy(UserName="office", PolicyName="main", PolicyDocument=allow("*", Condition={"IpAddress": {"aws:SourceIp": "127.0.0.7"}}))
    browser = Browser(port, source="127.0.0.7").sign_in(key)
    assert browser.status(CLUSTER_VIEW) == 200
    expect_audit(cluster, operation="ViewCluster", source_ip="127.0.0.7")
    browser.source = "127.0.0.1"
    assert browser.status(CLUSTER_VIEW, X_Forwarded_For="127.0.0.7") == 403
    with running(cluster, "--console-proxies", "127.0.0.1") as proxied:
        assert Browser(proxied).sign_in(key).status(CLUSTER_VIEW, X_Forwarded_For="127.0.0.7") == 200


def test_consoles_with_one_key_share_sessions_until_they_expire(cluster, port, tmp_path):
    (tmp_path / "unix").write_bytes(b"k" * 32)
    (tmp_path / "windows").write_bytes(b"\xef\xbb\xbf" + b"k" * 32 + b"\r\n")
    with running(cluster, "--session-key-file", tmp_path / "unix") as first:
        browser = Browser(first).sign_in()
    with running(cluster, "--session-key-file", tmp_path / "windows", "--session-lifetime-ms", "1s") as second:
        for browser.port, expected in ((second, 200), (port, 401)):
            assert browser.status("/api/session") == expected
        browser = Browser(second).sign_in()
        wait_for("the session to expire", 10, lambda: browser.status(CLUSTER_VIEW) == 401)


def test_https_to_browsers_and_routers(cluster, tmp_path):
    cert, key = tmp_path / "cert.pem", tmp_path / "key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1",
                    "-out", cert, "-keyout", key], check=True, capture_output=True)
    router_port = cluster.port + 30
    command = [BIN / "tercet-router", "--http-listen", f"127.0.0.1:{router_port}", "--https-cert", cert, "--https-key", key, "--memds"]
    # The metadata node never responds, because the root user must be able to sign in during an outage.
    with socket.create_server(("127.0.0.1", 0)) as memds, subprocess.Popen([*command, f"127.0.0.1:{memds.getsockname()[1]}"]) as router:
        try:
            wait_for("the router to listen", 30, lambda: connectable(router_port))
            with running(cluster, "--console-cert", cert, "--console-key", key, "--https", "--https-ca", cert, routers=[router_port]) as port:
                assert Browser(port, tls=ssl.create_default_context(cafile=cert)).try_sign_in().headers["Set-Cookie"].endswith("; Secure")
            with running(cluster, "--https", routers=[router_port]) as port:
                response = Browser(port).try_sign_in()
                assert response.status == 503 and "certificate" in response.text
        finally:
            router.terminate()


def test_a_hung_router_is_skipped(cluster):
    with socket.create_server(("127.0.0.1", 0)) as hung, running(cluster, routers=[hung.getsockname()[1], cluster.port]) as port:
        assert Browser(port).sign_in().send("POST", "/api/dynamodb/ListTables", {}).status == 200


@pytest.fixture
def dead_router():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield unused.getsockname()[1]


def test_without_a_router_only_a_listed_key_views_the_cluster(cluster, iam, dead_router, tmp_path):
    keys, user = tmp_path / "credentials", make_user(iam, "watcher", ["tercet:*"])
    keys.write_text(f"other:other-secret\n{KEY}:{SECRET}\n# old:old-secret\n")
    with running(cluster, "--credentials-file", keys, "--credentials", "replaced:replaced-secret", routers=[dead_router]) as port:
        browser = Browser(port)
        assert browser.status("/api/views/health") == 401
        for key_id, secret in ((KEY, SECRET[:-1]), (KEY, SECRET + "x"), (KEY, SECRET.upper()), (KEY, "other-secret"), ("anyone", "anyone"),
                               ("old", "old-secret"), ("replaced", "replaced-secret"), (user["AccessKeyId"], user["SecretAccessKey"])):
            response = browser.try_sign_in({"AccessKeyId": key_id, "SecretAccessKey": secret})
            assert (response.status, response.headers["Set-Cookie"]) == (503, None) and "key of the root user" in response.text
        browser.sign_in()
        assert [browser.status(path) for path in ("/api/session", "/api/views/health", TABLE_VIEW + TABLE)] == [200, 200, 503]
        assert browser.send("POST", "/api/dynamodb/Scan", {"TableName": TABLE}).status == 503
        for text in ("other:other-secret", f"{KEY}:{SECRET}\nmalformed", ""):
            keys.write_text(text)
            assert browser.status("/api/session") == 503
        keys.unlink()
        wait_for("the view to be withdrawn", 10, lambda: browser.status("/api/views/health") == 503)


@pytest.mark.parametrize("options, status", [("", 503), ("--local", 200), ("--local --credentials=own:secret", 503), ("--local --config=/dev/null", 503)])
def test_only_a_plain_local_cluster_assumes_the_published_key(cluster, dead_router, options, status):
    with running(cluster, *options.split(), routers=[dead_router]) as port:
        assert Browser(port).try_sign_in().status == status


def test_a_router_overrules_the_keys_of_the_console(cluster, dead_router):
    with running(cluster, "--credentials", "stale:stale-secret", routers=[dead_router, cluster.port]) as port:
        assert Browser(port).try_sign_in({"AccessKeyId": "stale", "SecretAccessKey": "stale-secret"}).status == 401


def test_probes_do_not_displace_the_requests_of_applications(cluster, port, db):
    def tables(query):
        return {request["table"] for request in json.loads(browser.send("GET", f"/api/views/requests?{query}").text)["requests"]}
    browser, probed = Browser(port).sign_in(), make_table(db, "tercet-canary-slow")
    quiet = cluster.client(1)  # no other test uses this router
    for _ in range(40):  # more than a router keeps of two minutes
        quiet.put_item(TableName=probed, Item=ITEM)
    quiet.describe_endpoints()
    assert tables("operation=DescribeEndpoints") == {""}
    assert not any(table.startswith("tercet-canary-") for table in tables("")) and not tables("operation=SignIn")
    assert any(table.startswith("tercet-canary-") for table in tables("probes=1")) and not tables("probes=1&operation=DescribeEndpoints")


def test_a_change_is_retried_only_if_it_was_not_sent(cluster, tmp_path):
    def drop_request():
        with broken.accept()[0] as connection:
            connection.recv(1)

    def put():
        with running(cluster, *shared, routers=[broken.getsockname()[1], cluster.port]) as browser.port:
            return browser.send("POST", "/api/dynamodb/PutItem", {"TableName": TABLE, "Item": ITEM})
    (tmp_path / "key").write_text("k" * 32)
    shared = ("--session-key-file", tmp_path / "key")
    with running(cluster, *shared) as port:
        browser = Browser(port).sign_in()
    with socket.socket() as broken:
        broken.bind(("127.0.0.1", 0))
        assert put().status == 200
        broken.listen()
        threading.Thread(target=drop_request, daemon=True).start()
        response = put()
        assert response.status == 503 and "may have been applied" in response.text


def test_no_router_option_controls_who_reaches_the_console():
    def options(daemon):
        listing = subprocess.run([BIN / daemon, "--list-options"], check=True, capture_output=True, text=True).stdout
        return {field.lstrip("-") for field in re.split(r"[\t\n]", listing)}
    exposing = {"http-listen", "https-cert", "https-key", "trusted-proxies"}
    assert exposing <= options("tercet-router") and not exposing & options("tercet-console")
    assert "127.0.0.1:8003" in options("tercet-console")


@pytest.mark.parametrize("option", ["--console-hosts=https://a", "--console-proxies=a", "--console-cert=/dev/null", "--https-ca=/dev/null",
                                    "--session-key-file=/dev/null", "--assets=/dev/null"])
def test_a_bad_option_is_named(option):
    done = subprocess.run([BIN / "tercet-console", "--check-config", option], capture_output=True, text=True)
    assert done.returncode == 2 and option.split("=")[0] in done.stderr
