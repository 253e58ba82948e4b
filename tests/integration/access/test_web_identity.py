"""AssumeRoleWithWebIdentity, and how a router gets the keys of an issuer."""
import json
import time

import pytest

from conftest import start
from issuers import Server, make_certificate, run_application, trust_issuer
from principals import allow, client_as, outcome
from waiting import wait_for

BEARER = "Bearer router-token"
DISCOVERED = ("main", "second", "unregistered", "split", "renamed", "plain", "redirected", "huge")


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server(*make_certificate(tmp_path_factory.mktemp("issuer"))) as issuer:
        yield issuer


@pytest.fixture(scope="module")
def other_server(server):
    with Server(server.key, server.certificate) as issuer:
        yield issuer


@pytest.fixture(scope="module")
def cluster(request, server, other_server):
    token, keys = server.key.with_name("token"), server.key.with_name("keys.json")
    token.write_text("router-token\r\n")
    keys.write_text(json.dumps(server.keys))
    files = f"ca-file={server.certificate};token-file={token}"
    sources = [f"{server.url}/{name};{files}" for name in DISCOVERED]
    sources += [f"{server.url}/file;keys-file={keys}", f"{server.url}/direct;{files};keys-url={other_server.url}/direct/keys"]
    yield from start(request, env={"TERCET_OIDC_KEY_SOURCES": ",".join(sources)})


@pytest.fixture(scope="module")
def assume(cluster):
    return cluster.client(service="sts", retries={"total_max_attempts": 1}).assume_role_with_web_identity


@pytest.fixture(scope="module")
def role(cluster, server):
    return trust_issuer(cluster, "main", server.publish("main"))


def test_boto3_exchanges_a_token_file(cluster, server, role, tmp_path):
    (tmp_path / "token").write_text(server.token("main") + "\n")
    assert ":assumed-role/main/" in run_application(cluster, role, tmp_path / "token")
    assert server.authorizations("main")[:2] == [BEARER, BEARER]


def test_policies_see_the_subject(cluster, server, role, assume):
    key = f"{server.url.removeprefix('https://')}/main:sub"
    for subject, expected in (("app", "ok"), ("other", "AccessDeniedException")):
        policy = allow("dynamodb:*", Condition={"StringEquals": {key: subject}})
        session = assume(**role, WebIdentityToken=server.token("main", aud=["other", "tercet"]), Policy=policy)
        assert (session["SubjectFromWebIdentityToken"], session["Audience"]) == ("app", "tercet")
        assert outcome(client_as(cluster, session["Credentials"]).list_tables) == expected


@pytest.mark.parametrize(("change", "error"), [
    ({"exp": 1700000000}, "ExpiredTokenException"),
    ({"nbf": 1 << 40}, "InvalidIdentityToken"),
    ({"aud": "other"}, "InvalidIdentityToken"),
    ({"alg": "none"}, "InvalidIdentityToken"),
    ({"alg": "HS256"}, "InvalidIdentityToken"),
    ({"sub": "other"}, "AccessDenied"),
])
def test_bad_tokens_are_rejected(server, role, assume, change, error):
    assert outcome(assume, **role, WebIdentityToken=server.token("main", **change)) == error


def test_other_issuers_are_rejected(cluster, server, role, assume):
    server.publish("unregistered")
    assert outcome(assume, **role, WebIdentityToken=server.token("unregistered")) == "InvalidIdentityToken"
    assert server.authorizations("unregistered") == []
    trust_issuer(cluster, "second", server.publish("second"))
    assert outcome(assume, **role, WebIdentityToken=server.token("second")) == "AccessDenied"


def test_unknown_keys_do_not_flood_the_issuer(server, role, assume):
    began, before = time.monotonic(), len(server.requests)
    for i in range(20):
        assert outcome(assume, **role, WebIdentityToken=server.token("main", kid=str(i))) == "InvalidIdentityToken"
    assert len(server.requests) - before <= 2 * (1 + (time.monotonic() - began) // 10)


@pytest.mark.parametrize(("name", "at_issuer", "elsewhere"), [("split", [BEARER], [None]), ("direct", [], [BEARER]), ("file", [], [])])
def test_the_bearer_token_goes_only_to_the_configured_server(cluster, server, other_server, assume, name, at_issuer, elsewhere):
    url = server.publish(name, jwks_uri=other_server.publish(name) + "/keys")
    assume(**trust_issuer(cluster, name, url), WebIdentityToken=server.token(name))
    assert (server.authorizations(name), other_server.authorizations(name)) == (at_issuer, elsewhere)


@pytest.mark.parametrize(("name", "logged"), [("renamed", "names another issuer"), ("plain", "Protocol"), ("redirected", "status 302"),
                                              ("huge", "more than 524288 bytes"), ("untrusted", "SSL certificate problem")])
def test_failed_discovery_is_explained(cluster, server, assume, name, logged):
    discovery = {"renamed": {"issuer": server.url}, "plain": {"jwks_uri": server.url.replace("https", "http")},
                 "huge": {"padding": "x" * 600000}}
    url = server.publish(name, **discovery.get(name, {}))
    server.documents["/redirected/keys"] = server.publish("main") + "/keys"
    assert outcome(assume, **trust_issuer(cluster, name, url), WebIdentityToken=server.token(name)) == "IDPCommunicationError"
    wait_for("the reason in the log", 10, lambda: logged in cluster.logs(lines=100))
