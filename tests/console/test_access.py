"""The Access page: users, groups, roles, keys, policies and explanations."""
import json
import uuid

import pytest
from playwright.sync_api import expect

from conftest import make_table, wait_for
from console_fixtures import refresh_identities
from driver import AWKWARD, AWKWARD_SHOWN
from principals import client_as, make_role, outcome

LONG_NUMBER = 12345678901234567890123456789


@pytest.fixture(scope="module")
def iam(cluster):
    return cluster.client(service="iam")


@pytest.fixture
def name():
    return f"access-{uuid.uuid4().hex[:6]}"


def policy(**statement):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "dynamodb:GetItem", "Resource": "*", **statement}]})


def press(page, label):
    page.get_by_role("button", name=label, exact=True).click()


def submit(page, opener, fields=(), choice=None):
    press(page, opener)
    dialog = page.get_by_role("dialog")
    for label, value in dict(fields).items():
        dialog.get_by_label(label, exact=True).fill(value)
    if choice:
        dialog.get_by_role("combobox").select_option(label=choice)
    dialog.locator("[type=submit]").click()
    expect(dialog).to_be_hidden()


def confirm(console, opener, name):
    press(console.page, opener)
    console.confirm(name)
    expect(console.page.get_by_role("dialog")).to_be_hidden()


def test_a_user_is_created_by_keyboard_equipped_and_deleted(console, browse, iam, name):
    page = console.open("/access/groups")
    submit(page, "Create group", {"Name": f"{name}-team"})
    console.open("/access")
    console.tab_to(page.get_by_role("button", name="Create user"))
    page.keyboard.press("Enter")
    expect(page.get_by_label("Name", exact=True)).to_be_focused()
    page.keyboard.type(f"{name}\n")
    expect(page.get_by_text("This user has no key")).to_be_visible()
    console.check("access-user-empty")

    press(page, "Create access key")
    expect(page.locator(".access-secret")).to_have_count(2)
    key_id, secret = page.locator(".access-secret").all_inner_texts()
    submit(page, "Attach policy", choice="AmazonDynamoDBReadOnlyAccess")
    submit(page, "Add to group", choice=f"{name}-team")
    submit(page, "Set permissions boundary", choice="AmazonDynamoDBFullAccess")
    document = policy(Condition={"StringEquals": {"aws:username": AWKWARD}, "NumericLessThan": {"aws:EpochTime": LONG_NUMBER}})
    submit(page, "Add inline policy", {"Name": "own", "Policy document": document})
    submit(page, "Edit own")
    assert iam.get_user_policy(UserName=name, PolicyName="own")["PolicyDocument"] == json.loads(document)
    expect(page.locator(".access-document")).to_contain_text(json.dumps(AWKWARD))
    assert [user["UserName"] for user in iam.get_group(GroupName=f"{name}-team")["Users"]] == [name]
    console.check("access-user")
    user = browse(key={"AccessKeyId": key_id, "SecretAccessKey": secret})
    wait_for("the attached policy applies", 15, lambda: user.api("dynamodb/ListTables", {"Limit": 1}).ok)

    confirm(console, f"Deactivate {key_id}", name)
    assert iam.list_access_keys(UserName=name)["AccessKeyMetadata"][0]["Status"] == "Inactive"
    confirm(console, "Delete user", name)
    with pytest.raises(iam.exceptions.NoSuchEntityException):
        iam.get_user(UserName=name)
    iam.delete_group(GroupName=f"{name}-team")


def test_a_managed_policy_has_versions_and_is_kept_while_a_role_uses_it(console, iam, name):
    arn = f"arn:aws:iam::000000000000:policy/{name}"
    page = console.open("/access/policies")
    submit(page, "Create policy", {"Name": name})
    press(page, "Edit policy")
    page.get_by_label("Policy document").fill(policy(Effect="Maybe"))
    press(page, "Save")
    expect(page.get_by_role("dialog")).to_contain_text("MalformedPolicyDocument")
    press(page, "Cancel")
    submit(page, "Edit policy", {"Policy document": policy(Sid="Second")})
    expect(page.locator(".access-document")).to_contain_text("Second")
    submit(page, "View v1")
    assert iam.get_policy(PolicyArn=arn)["Policy"]["DefaultVersionId"] == "v1"

    console.open("/access/roles")
    submit(page, "Create role", {"Name": f"{name}-role"})
    submit(page, "Attach policy", choice=name)
    page.get_by_role("link", name=name, exact=True).click()
    press(page, "Delete policy")
    console.confirm(name)
    expect(page.get_by_role("dialog")).to_contain_text("The policy is in use")
    press(page, "Cancel")
    assert len(iam.list_policy_versions(PolicyArn=arn)["Versions"]) == 2
    console.check("access-policy")

    page.get_by_role("link", name=f"{name}-role").click()
    confirm(console, "Delete role", f"{name}-role")
    page.get_by_role("link", name="Policies").click()
    page.get_by_role("link", name=name).click()
    confirm(console, "Delete policy", name)
    with pytest.raises(iam.exceptions.NoSuchEntityException):
        iam.get_policy(PolicyArn=arn)


def test_an_explanation_names_the_false_condition(console, cluster, db, iam, user_key, name):
    make_table(db, name)
    user = user_key("dynamodb:ListTables")["UserName"]
    condition = {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": "${aws:username}"}}
    iam.put_user_policy(UserName=user, PolicyName="main", PolicyDocument=policy(Sid="OwnItems", Condition=condition))
    refresh_identities(cluster)
    page = console.open(f"/access/users/{user}")
    page.get_by_role("link", name="Test a request").click()
    decision = page.get_by_role("region", name="Decision")

    def explain(body):
        page.get_by_label("Request body").fill(body)
        press(page, "Explain")
        return expect(decision)
    explain("{").to_contain_text("not valid JSON")
    explain(json.dumps({"TableName": name, "Key": {"pk": {"S": user}}})).to_contain_text("This statement decides")
    explain(json.dumps({"TableName": name, "Key": {"pk": {"S": AWKWARD}}})).to_contain_text("on dynamodb:LeadingKeys is false")
    expect(decision).to_contain_text(AWKWARD_SHOWN)
    console.check("access-explain")
    decision.get_by_role("link").first.click()
    expect(page.get_by_role("heading", level=1)).to_have_text(user)
    db.delete_table(TableName=name)


def test_a_denial_links_to_its_explanation(browse, user_key):
    console = browse(key=user_key("iam:SimulatePrincipalPolicy"))
    page = console.open("/backups")
    decision = page.get_by_role("region", name="Decision")
    page.get_by_role("link", name="Why was this denied?").first.click()
    expect(decision.get_by_role("heading")).to_have_text("tercet:ViewCluster")
    expect(decision).to_contain_text("No identity-based policy allows this")

    page.go_back()
    press(page, "Create backup")
    page.get_by_role("dialog").get_by_label("Table").fill("payroll")
    press(page, "Create")
    page.get_by_role("dialog").get_by_role("link", name="Why was this denied?").click()
    expect(decision.get_by_role("heading")).to_have_text("dynamodb:CreateBackup")
    expect(decision).to_contain_text("table/payroll")
    assert "payroll" not in page.url


def test_a_reader_changes_nothing_and_is_sent_to_an_administrator(reader, reader_key, iam):
    user = reader_key["UserName"]
    page = reader.open(f"/access/users/{user}")
    press(page, "Create access key")
    page.get_by_role("link", name="Why was this denied?").click()
    expect(page.get_by_role("region", name="Decision")).to_contain_text("--action-names iam:CreateAccessKey")
    assert len(iam.list_access_keys(UserName=user)["AccessKeyMetadata"]) == 1


def test_a_denied_deletion_leaves_the_keys(browse, user_key, iam):
    user = user_key("dynamodb:ListTables")["UserName"]
    console = browse(key=user_key("iam:Get*", "iam:List*", "iam:DeleteAccessKey"))
    press(console.open(f"/access/users/{user}"), "Delete user")
    console.confirm(user)
    expect(console.page.get_by_role("dialog")).to_contain_text("iam:DeleteUser on")
    assert len(iam.list_access_keys(UserName=user)["AccessKeyMetadata"]) == 1


def test_a_role_gains_no_access_during_its_deletion(console, cluster, db, iam, user_key, name):
    """Only the role's own Deny keeps its session from a table whose policy allows it."""
    role = make_role(iam, name)
    iam.put_role_policy(RoleName=name, PolicyName="deny", PolicyDocument=policy(Effect="Deny"))
    make_table(db, name, ResourcePolicy=policy(Principal={"AWS": role["RoleArn"]}))
    session = client_as(cluster, client_as(cluster, user_key("sts:AssumeRole"), "sts").assume_role(**role)["Credentials"])
    page = console.open(f"/access/roles/{name}")

    def lose_the_last_step(route):
        is_last = "Action=DeleteRole&" in route.request.post_data and not iam.list_role_policies(RoleName=name)["PolicyNames"]
        return route.abort() if is_last else route.continue_()
    page.route("**/api/iam", lose_the_last_step)
    press(page, "Delete role")
    console.confirm(name)
    expect(page.get_by_role("dialog")).to_contain_text("Delete again to finish")
    refresh_identities(cluster)
    assert outcome(session.get_item, TableName=name, Key={"pk": {"S": "a"}}) == "AccessDeniedException"

    console.restore()
    press(page, "Delete")
    expect(page.get_by_role("dialog")).to_be_hidden()
    assert outcome(iam.get_role, RoleName=name) == "NoSuchEntity"
    db.delete_table(TableName=name)


def test_a_stale_page_does_not_overwrite_policies(console, iam, user_key):
    user = user_key("dynamodb:ListTables")["UserName"]
    page = console.open(f"/access/users/{user}")
    press(page, "Edit main")
    iam.put_user_policy(UserName=user, PolicyName="main", PolicyDocument=policy(Sid="Theirs"))
    press(page, "Save")
    expect(page.get_by_role("dialog")).to_contain_text("was changed after this page loaded")
    press(page, "Cancel")
    expect(page.locator(".access-document")).to_contain_text("Theirs")

    iam.put_user_policy(UserName=user, PolicyName="added", PolicyDocument=policy())
    press(page, "Add inline policy")
    page.get_by_label("Name", exact=True).fill("added")
    press(page, "Create")
    expect(page.get_by_role("dialog")).to_contain_text("already exists")
    iam.delete_user_policy(UserName=user, PolicyName="added")


def test_a_list_recovers_from_a_failure(console):
    console.fail("iam")
    page = console.open("/access/policies")
    expect(page.get_by_role("alert")).to_contain_text("did not respond")
    console.check("access-failing")
    console.restore()
    press(page, "Try again")
    expect(page.get_by_role("link", name="AdministratorAccess")).to_be_visible()
    console.check("access-policies")
    page.get_by_label("Filter policies").fill(AWKWARD)
    expect(page.get_by_text("No policies match")).to_be_visible()
