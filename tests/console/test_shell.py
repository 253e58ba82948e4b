"""Signing in and out, navigation, and the keyboard."""
import pytest
from playwright.sync_api import expect

from conftest import KEY, SECRET
from principals import client_as

PAGES = ("Tables", "PartiQL", "Backups", "Nodes", "Events", "Requests", "Access", "Overview")


def heading(page):
    return page.get_by_role("heading", level=1)


def sign_in_by_keyboard(page, key=KEY, secret=SECRET):
    expect(page.get_by_label("Access key ID")).to_be_focused()
    page.keyboard.insert_text(key)
    page.keyboard.press("Tab")
    page.keyboard.insert_text(secret)
    page.keyboard.press("Enter")


@pytest.fixture
def visitor(browse):
    return browse(key=None)


def test_a_session_from_sign_in_to_sign_out(visitor):
    page = visitor.open("/partiql")
    sign_in_by_keyboard(page, f" {KEY} ", f"{SECRET} ")
    expect(heading(page)).to_have_text("PartiQL")
    assert SECRET not in str(page.context.storage_state())

    second_tab = page.context.new_page()
    second_tab.goto("/#/partiql")
    expect(heading(second_tab)).to_have_text("PartiQL")

    page.get_by_role("button", name="Sign out").press("Enter")
    for tab in (page, second_tab):
        expect(heading(tab)).to_have_text("Sign in to Tercet")
    assert page.context.cookies() == []
    assert page.evaluate("localStorage.length") == 0


def test_a_wrong_secret_can_be_corrected(visitor):
    page = visitor.open("/partiql")
    sign_in_by_keyboard(page, secret="wrong")
    expect(page.get_by_role("alert")).to_contain_text("Check the access key ID and the secret")
    visitor.check("sign-in-failed")
    page.get_by_label("Secret access key").fill(SECRET)
    page.keyboard.press("Enter")
    expect(heading(page)).to_have_text("PartiQL")


def test_temporary_credentials(visitor, cluster, reader_key):
    credentials = client_as(cluster, reader_key, "sts").get_session_token()["Credentials"]
    page = visitor.open("/partiql")
    page.get_by_text("Temporary credentials").click()
    page.get_by_label("Session token").fill(credentials["SessionToken"])
    page.get_by_label("Access key ID").focus()
    sign_in_by_keyboard(page, credentials["AccessKeyId"], credentials["SecretAccessKey"])
    expect(page.get_by_role("banner")).to_contain_text(reader_key["UserName"])


def test_an_ended_session_returns_to_the_same_page(console):
    page = console.open("/nowhere")
    page.context.clear_cookies()
    page.get_by_role("link", name="Tables").click()
    expect(page.get_by_text("Your session has ended")).to_be_visible()
    sign_in_by_keyboard(page)
    expect(heading(page)).to_have_text("Tables")


def start_editing(console):
    """Leave a statement on the PartiQL page, and return an edited field of a dialog on the next page."""
    page = console.open("/partiql")
    page.get_by_label("Statement").fill("SELECT")
    page.get_by_role("link", name="Tables").click()
    page.get_by_role("button", name="Create table").click()
    page.get_by_label("Partition key", exact=True).fill("pk")
    page.get_by_label("Table name").fill("unsaved")
    return page.get_by_label("Table name")


def test_leaving_unsaved_edits_needs_confirmation(console):
    page, field = console.page, start_editing(console)

    def question_after(script):
        with page.expect_event("dialog") as asked:
            page.evaluate(f"setTimeout(() => {script})")
        return asked.value
    page.on("dialog", lambda _: None)  # otherwise, Playwright dismisses the question
    for script in ("history.back()", "location.reload()"):
        question_after(script).dismiss()
        expect(page).to_have_url("/#/tables")
        expect(field).to_have_value("unsaved")
    question_after("history.back()").accept()
    expect(page.get_by_label("Statement")).to_have_value("SELECT")


def test_edits_outlast_a_session_but_do_not_pass_to_another_user(console, reader_key):
    page, field = console.page, start_editing(console)

    def submit_too_late():
        expect(field).to_be_focused()
        expect(field).to_have_value("unsaved")
        page.keyboard.press("Enter")
        expect(page.get_by_text("To keep your unsaved changes")).to_be_visible()
    console.respond("dynamodb/CreateTable", {"__type": "NotSignedIn"}, status=401)
    submit_too_late()
    page.keyboard.press("Escape")
    console.check("sign-in-again")
    sign_in_by_keyboard(page)

    console.respond("dynamodb/CreateTable", {"__type": "ExpiredTokenException"}, status=400)
    submit_too_late()
    page.context.clear_cookies()
    with page.context.new_page() as second_tab:
        second_tab.goto("/#/partiql")
        sign_in_by_keyboard(second_tab)
        expect(heading(second_tab)).to_have_text("PartiQL")

    submit_too_late()
    sign_in_by_keyboard(page, reader_key["AccessKeyId"], reader_key["SecretAccessKey"])
    expect(page.get_by_role("dialog")).to_have_count(0)
    page.go_back()
    expect(page.get_by_label("Statement")).to_be_empty()


def test_an_unreachable_console_keeps_the_session(console):
    console.page.route("**/api/**", lambda route: route.abort())
    page = console.open("/partiql")
    expect(page.get_by_role("alert")).to_contain_text("Check that tercet-console is running")
    console.restore()
    page.get_by_role("button", name="Try again").click()
    expect(heading(page)).to_have_text("PartiQL")


def test_every_page_is_reachable_by_keyboard(console):
    requested = []
    console.page.on("request", lambda request: requested.append(request.url))
    page = console.open("/tables/%zz")
    expect(heading(page)).to_have_text("Page not found")
    skip = page.get_by_role("button", name="Skip to content")
    page.keyboard.press("Tab")
    expect(skip).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.get_by_role("main")).to_be_focused()

    for title in PAGES:
        link = page.get_by_role("navigation", name="Main").get_by_role("link", name=title)
        skip.focus()
        console.tab_to(link)
        page.keyboard.press("Enter")
        expect(heading(page)).to_have_text(title)
        expect(page).to_have_title(f"{title} · Tercet")
        expect(link).to_have_attribute("aria-current", "page")
        expect(page.locator("main:focus-within")).to_be_visible()
    page.go_back()
    expect(heading(page)).to_have_text(PAGES[-2])
    assert [url for url in requested if not url.startswith(console.url)] == []


def test_the_menu_of_a_narrow_screen(console):
    console.resize("narrow")
    page = console.open("/nowhere")
    link = page.get_by_role("link", name="PartiQL")
    expect(link).to_be_hidden()
    page.get_by_role("button", name="Menu").press("Enter")
    link.press("Enter")
    expect(heading(page)).to_have_text("PartiQL")
    expect(link).to_be_hidden()
