"""A new production cluster: its protections, and the sections of docs/operating/compose.md that test_guide.py leaves out."""
import json
import shutil

import pytest
from botocore.exceptions import ClientError
from commands import attempt, run, wait_for
from compose_cluster import IMAGE, PORT, Load, client
from console_check import check_console
from production import guide, stated_time


def test_a_fresh_clone_builds_and_starts(site):
    site.env["TERCET_IMAGE"] = site.project
    site.execute(f"{site.root_compose()} up -d 2>&1 | tail")
    site.healthy_nodes()
    assert "TableNames" in client(PORT).list_tables()
    site.refuses("docker/cluster.sh upgrade", "not a production cluster")
    site.destroy()


@pytest.fixture(scope="module")
def load(site):
    build, _, setup, connect = guide("Set up")
    site.execute(build, setup)
    site.forget_variables()
    site.execute(connect)
    load = Load(None, table_count=2, db=site.client(), pause=0.1)
    load.thread.start()
    yield load
    load.stop()


def test_protections(site, load):
    site.check_runs("tercet:new")
    assert site.inspect_daemons("{{.HostConfig.LogConfig.Type}}") == {"local"}
    assert [path.stat().st_mode & 0o077 for path in (site.files, site.directory / ".env")] == [0, 0]
    for service, role in (("router-a", "router"), ("canary-a", "monitor")):
        assert f"urn:tercet:role:{role}" in site.execute(f"docker/compose.sh exec -T {service} openssl x509 -in /tls/node.crt -noout -ext subjectAltName")
        assert site.execute(f"docker/compose.sh exec -T {service} find /tls -name '*.key'").split() == ["/tls/node.key"]
    assert "publicly known" not in site.execute("docker/cluster.sh tercet nodes")
    check_console(PORT + 3, *(site.files / "credentials").read_text().strip().split(":"))
    assert "1" in site.execute("""echo 'SELECT * FROM "load-1" WHERE k = 1;' | docker/cluster.sh tercet sql""")


def test_policies_see_the_address_of_the_client(site, load):
    """Docker masquerades this client as the gateway of the project's network, which is not the balancer's address."""
    gateway = run("docker", "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}", *site.containers("balancer")).strip()
    iam = site.client("iam")
    iam.create_user(UserName="app")
    statements = [{"Effect": "Allow", "Action": f"dynamodb:{action}", "Resource": "*", "Condition": {"IpAddress": {"aws:SourceIp": address}}}
                  for action, address in (("ListTables", gateway), ("DescribeLimits", "192.0.2.1"))]
    iam.put_user_policy(UserName="app", PolicyName="p", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": statements}))
    key = iam.create_access_key(UserName="app")["AccessKey"]
    db = site.client(key=(key["AccessKeyId"], key["SecretAccessKey"]))
    db.meta.events.register("before-send", lambda request, **_: request.headers.update({"X-Forwarded-For": "192.0.2.1"}))

    def error_of(call):
        try:
            call()
        except ClientError as error:
            return error.response["Error"]["Code"]
    wait_for("the policies apply", 30, lambda: (error_of(db.list_tables), error_of(db.describe_limits)) == (None, "AccessDeniedException"))


def test_mistakes_change_nothing(site, load):
    before = site.inspect_daemons("{{.State.StartedAt}}"), (site.directory / ".env").read_text()
    for command, message in (("setup --copy relative", "absolute path"), ("setup --host 'a b'", "not a list"), ("scale router-a 2", "cannot be scaled"),
                             ("scale memds-a 0", "from 1 to 99"), ("restore --from-copy", "is running"), ("rollback", "no upgrade"),
                             ("certificates switch-ca", "finish `add-ca`")):
        site.refuses(f"docker/cluster.sh {command}", message)
    site.refuses("flock docker docker/cluster.sh apply", "another cluster.sh")
    site.refuses("docker/compose.sh up -d --build", "use-cluster.sh-upgrade")
    site.refuses("docker/try.sh", "has a production cluster")
    for name in ("tercet.conf", "credentials"):
        text = (site.files / name).read_text()
        (site.files / name).write_text("nonsense\n")
        site.refuses("docker/cluster.sh apply", "were not applied")
        (site.files / name).write_text(text)
    assert (site.inspect_daemons("{{.State.StartedAt}}"), (site.directory / ".env").read_text()) == before


def test_certificates(site, load):
    def served():
        return {site.execute(f"openssl s_client -connect {address} 2>/dev/null | openssl x509 -noout -serial")
                for address in (f"{site.host}:{PORT + 2}", f"127.0.0.1:{PORT}")}
    renew, add, finish = guide("Renew certificates")
    first, authority = served(), (site.files / "ca.crt").read_text()
    site.execute(renew)
    wait_for("clients get the new certificate", 30, lambda: not served() & first)
    site.execute(add)
    load.db = site.client()
    site.execute(finish)
    assert authority not in (site.files / "ca.crt").read_text()
    site.check_strict()
    site.healthy_nodes()
    load.check()


def test_change_settings(site, load):
    site.execute("echo 'log-format = json' >>docker/production/tercet.conf", "echo second:secret-of-the-second >>docker/production/credentials",
                 *guide("Change settings"))
    assert "load-0" in site.client(key=("second", "secret-of-the-second")).list_tables()["TableNames"]
    assert json.loads(attempt("docker", "logs", site.containers("gac-a")[0]).stderr.splitlines()[0])
    load.check()


def test_monitor(site, load, tmp_path):
    shutil.copy(shutil.which("prometheus"), tmp_path)
    (tmp_path / "Dockerfile").write_text('FROM debian:bookworm-slim\nCOPY prometheus /bin\nRUN install -d -o nobody /prometheus\n'
                                         'USER nobody\nENTRYPOINT ["prometheus"]\n')
    run("docker", "build", "-q", "-t", f"{IMAGE}-prometheus", tmp_path, env=site.env)
    site.execute("docker/cluster.sh scale autoadmin-a 2")
    site.execute(f"echo TERCET_PROMETHEUS_IMAGE={IMAGE}-prometheus >>docker/.env", *guide("Monitor"), "docker/cluster.sh scale gac-a 2")

    def query(expression):
        response = run("curl", "-sf", "--retry", "20", "--retry-all-errors", f"127.0.0.1:{PORT + 5}/api/v1/query", "--data-urlencode", f"query={expression}")
        return json.loads(response)["data"]["result"]
    count = len(site.healthy_nodes())
    wait_for("every daemon is scraped", 120, lambda: len(query("up == 1")) == count)
    assert query('tercet_canary_balancer_requests_total{outcome="ok"} > 0')
    run("docker", "stop", site.containers("gac-a")[1])
    wait_for("a rule notices the stopped instance", 120, lambda: query('ALERTS{job="tercet-gac"}'))
    site.execute("docker/cluster.sh scale gac-a 1")
    wait_for("the removed instance is forgotten", 120, lambda: not query("up == 0"))
    load.check()


def test_a_clone_without_the_settings_does_not_open_the_cluster(site, load):
    plain_compose = site.root_compose()
    with load.writing:
        site.execute("mv docker/.env saved")
        site.refuses("docker/compose.sh down -v", "its settings are missing")
        site.refuses(f"docker/cluster.sh setup --copy none --image {IMAGE}", "its settings are missing")
        site.refuses(f"TERCET_IMAGE={IMAGE} {plain_compose} up -d", "")
        assert "its settings are missing" in attempt("docker", "logs", site.containers("certificates")[0]).stderr
        site.execute("mv saved docker/.env", "docker/compose.sh up -d 2>&1 | tail -n 2")
        site.healthy_nodes()
    site.check_strict()
    load.check()


def test_restore_from_the_archive(site, load):
    with load.writing:
        last_write = max(load.times.values())
        wait_for("the archive has the last write", 300, lambda: stated_time(site.attempt("docker/cluster.sh copy").stdout) > last_write)
        site.down()
        site.refuses("docker/cluster.sh restore", "has data")
        run("docker", "volume", "rm", *(f"{site.project}_storage-{zone}" for zone in "abc"))
        down, restore = guide("Restore")[1].splitlines()
        site.check_down(site.attempt(down))
        site.execute(restore)
    load.check()


def test_move_to_another_cluster(site, load):
    """A cluster in one container stands in for the three machines."""
    other = run("docker", "run", "-d", "--no-healthcheck", "-p", f"{site.host}:{PORT + 6}:7400", "-p", f"127.0.0.1:{PORT + 7}:8000",
                "-e", "TERCET_REGION_LISTEN=0.0.0.0:7400", "-e", f"TERCET_REGION_ADVERTISE={site.host}:{PORT + 6}", IMAGE,
                "tercet", "local", "up", "--foreground", "--listen", "0.0.0.0", "--regions", "eu-west-1").strip()
    try:
        load.db.create_table(TableName="orders", KeySchema=[{"AttributeName": "k", "KeyType": "HASH"}], BillingMode="PAY_PER_REQUEST",
                             AttributeDefinitions=[{"AttributeName": "k", "AttributeType": "N"}])
        load.db.get_waiter("table_exists").wait(TableName="orders", WaiterConfig={"Delay": 1})
        with load.writing:
            load.tables, load.written = ["orders"], []
        connect, replicate = guide("Move to three machines")
        site.execute(f'ssh() {{ docker exec -i {other} "${{@:2}}"; }}', connect)
        wait_for("the regions are connected", 120,
                 lambda: any(peer["reachable"] for peer in json.loads(site.tercet("region", "list", "--json").stdout)["replication"]["regions"]))
        site.execute(replicate)
        west = client(PORT + 7, "eu-west-1")
        west.get_waiter("table_exists").wait(TableName="orders", WaiterConfig={"Delay": 1, "MaxAttempts": 180})
        load.check()
        with load.writing:
            wait_for("the backlog is empty", 120, lambda: west.scan(TableName="orders", Select="COUNT")["Count"] == len(load.written))
            load.db = west
        wait_for("both replicas are active", 120,
                 lambda: {replica["ReplicaStatus"] for replica in west.describe_table(TableName="orders")["Table"]["Replicas"]} == {"ACTIVE"})
        west.update_table(TableName="orders", ReplicaUpdates=[{"Delete": {"RegionName": "us-east-1"}}])
        wait_for("the old region is removed", 300, lambda: attempt("docker", "exec", other, "tercet", "region", "remove", "us-east-1").returncode == 0)
        load.check()
        load.stop()
    finally:
        run("docker", "rm", "-fv", other)
