"""The fixtures of the browser tests. run.sh loads them as a plugin, so that `conftest` still names that of tests/integration."""
import os
import pathlib
import shutil

import pytest
from playwright.sync_api import expect, sync_playwright

from conftest import KEY, SECRET, Cluster, start
from driver import TIMEOUT_MS, Console
from principals import make_user

CONSOLE_PORT_OFFSET = 3
ROOT_KEY = {"AccessKeyId": KEY, "SecretAccessKey": SECRET}
READ_ONLY_ACTIONS = ("dynamodb:BatchGetItem", "dynamodb:Describe*", "dynamodb:Get*", "dynamodb:List*", "dynamodb:PartiQLSelect",
                     "dynamodb:Query", "dynamodb:Scan", "iam:Get*", "iam:List*", "tercet:View*")


def pytest_addoption(parser):
    """run.sh describes these options."""
    parser.addoption("--screenshots", type=pathlib.Path)
    parser.addoption("--cluster-data")
    parser.addoption("--cluster-port", type=int, default=8000)
    parser.addoption("--console-url")


def url_of(cluster):
    return f"http://127.0.0.1:{cluster.port + CONSOLE_PORT_OFFSET}"


def refresh_identities(cluster):
    """Make both routers apply the IAM changes so far, as any IAM call does. The console changes its router after a slow response."""
    for router in range(len(cluster.endpoints)):
        cluster.client(router, service="iam").list_users(MaxItems=1)


@pytest.fixture(scope="session")
def cluster(request):
    """The cluster that all files share. A test that harms a cluster starts its own with conftest.start."""
    option = request.config.option
    if option.cluster_data:
        yield Cluster(option.cluster_data, option.cluster_port)
    else:
        yield from start(request)


@pytest.fixture(scope="session")
def console_url(request, cluster):
    return request.config.option.console_url or url_of(cluster)


@pytest.fixture(scope="session")
def db(cluster):
    return cluster.client()


@pytest.fixture(scope="session")
def user_key(cluster):
    """A function that creates a user who may perform the given actions, and returns the access key."""
    iam, keys = cluster.client(service="iam"), []

    def create(*actions):
        keys.append(make_user(iam, f"user-{os.getpid()}-{len(keys)}", actions))
        refresh_identities(cluster)
        return keys[-1]
    yield create
    for key in keys:
        iam.delete_access_key(UserName=key["UserName"], AccessKeyId=key["AccessKeyId"])
        iam.delete_user_policy(UserName=key["UserName"], PolicyName="main")
        iam.delete_user(UserName=key["UserName"])


@pytest.fixture(scope="session")
def reader_key(user_key):
    return user_key(*READ_ONLY_ACTIONS)


@pytest.fixture(scope="session")
def browser():
    program = shutil.which(os.environ.get("TERCET_CHROMIUM", "chromium"))
    assert program, "Chromium was not found; install it, or set TERCET_CHROMIUM to its path"
    expect.set_options(timeout=TIMEOUT_MS)
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(executable_path=program, args=["--disable-gpu", "--disable-quic", "--no-proxy-server"])
        yield chromium
        chromium.close()


@pytest.fixture
def browse(request, browser):
    """A function that returns a Console, which is signed in unless the key is None. Any error in the browser fails the test."""
    consoles, failures = [], request.session.testsfailed
    screenshots = request.config.option.screenshots

    def create(cluster=None, key=ROOT_KEY, url=None):
        url = url or (url_of(cluster) if cluster else request.getfixturevalue("console_url"))
        consoles.append(Console(browser, url, screenshots))
        if key:
            consoles[-1].sign_in(key)
        return consoles[-1]
    yield create
    for console in consoles:
        if screenshots and request.session.testsfailed > failures:
            console.page.screenshot(path=screenshots / f"failed-{request.node.originalname}.png", full_page=True)
        console.page.context.close()
    errors = [error for console in consoles for error in console.errors]
    assert not errors, "the browser reported errors:\n" + "\n".join(errors)


@pytest.fixture
def console(browse):
    return browse()


@pytest.fixture
def reader(browse, reader_key):
    """The console of a user who may read everything and change nothing."""
    return browse(key=reader_key)
