"""The front end's library and components, apart from any page."""
import pathlib

import pytest
from playwright.sync_api import expect

from driver import AWKWARD, AWKWARD_SHOWN

SOURCES = pathlib.Path(__file__).parents[2] / "services/console/web"
MODULES = [f"/lib/{name}.js" for name in ("api", "format", "resource", "text")]
MODULES += [f"/components/{name}.js" for name in ("chart", "dialog", "form", "layout", "status", "table")]


@pytest.fixture
def page(console):
    """A page where `ui` holds all exports, and show() replaces the content."""
    def serve_source(route):  # the daemon has only the bundle, which exports nothing
        route.fulfill(path=SOURCES / route.request.url.removeprefix(f"{console.url}/"))
    console.page.route("**/{shell,pages,components,lib}/**/*.js", serve_source)
    page = console.open("/nowhere")
    page.evaluate("""async (modules) => {
      window.ui = Object.assign({}, ...await Promise.all(modules.map((path) => import(path))));
      window.show = (view) => m.mount(document.body, { view: () => m("main", view()) });
    }""", MODULES)
    return page


def test_formats(page):
    cases = {
        "bytes(0)": "0 B", "bytes(1536)": "1.5 KiB", "bytes(null)": "–", "compact(1234567)": "1.23M", "plural(1000, 'item')": "1,000 items",
        "percent(0.99999, 2)": "99.99%", "percent(1, 2)": "100%", "percent(0 / 0)": "–", "duration(0.25)": "0.25 ms",
        "duration(12000000)": "3 h 20 min", "dateTime(0)": "1970-01-01 00:00:00", "ago(Date.now() - 150000)": "2 min ago",
        r"visible('é😀\0\ud800\u{e0041}')": r"é😀\u0000\ud800\udb40\udc41",
    }
    assert {call: page.evaluate(f"ui.{call}") for call in cases} == cases


def test_polling_pauses_in_a_hidden_tab_and_ends_when_stopped_or_denied(page):
    def loads_after_a_while():
        page.clock.run_for(3500)
        return page.evaluate("loads")

    def set_hidden(hidden):
        page.evaluate("""(value) => {
          Object.defineProperty(document, "hidden", { value, configurable: true });
          document.dispatchEvent(new Event("visibilitychange"));
        }""", hidden)

    page.clock.install(time=0)
    page.clock.pause_at(3600)
    page.evaluate("loads = 0; polled = ui.resource(async () => ++loads, { everyMs: 1000 })")
    assert loads_after_a_while() == 4
    set_hidden(True)
    assert loads_after_a_while() == 4
    set_hidden(False)
    assert loads_after_a_while() == 8
    page.evaluate("polled.stop()")
    assert loads_after_a_while() == 8
    page.evaluate("ui.resource(async () => { loads++; throw new ui.ApiError('AccessDenied', ''); }, { everyMs: 1000 })")
    assert loads_after_a_while() == 9


def test_a_resource_ignores_an_overtaken_load_and_keeps_its_data_after_a_failure(page):
    page.evaluate("""loads = []; source = ui.resource(() => new Promise((resolve, reject) => loads.push({ resolve, reject })));
                     source.refresh(); show(() => ui.loaded(source, (text) => m("p", text)))""")
    page.evaluate("loads[1].resolve('new'); loads[0].resolve('old')")
    page.evaluate("void source.refresh()")
    page.evaluate("loads[2].reject(new Error('timeout'))")
    expect(page.get_by_role("alert")).to_contain_text("out of date")
    expect(page.get_by_role("paragraph")).to_have_text("new")


def test_a_table_sorts_and_pages_by_keyboard(page):
    page.evaluate("""rows = [10, 9, 100];
                     show(() => m(ui.DataTable, { label: "Sizes", rows, pageSize: 2, columns: [{ title: "Size", cell: String, sortBy: Number }] }))""")
    cells = page.get_by_role("cell")
    for button, expected in (("Size", ["9", "10"]), ("Size", ["100", "10"]), ("Next", ["9"])):
        page.get_by_role("button", name=button).press("Enter")
        expect(cells).to_have_text(expected)
    page.evaluate("rows.pop(); m.redraw()")
    expect(cells).to_have_text(["10", "9"])


def test_a_checkbox_can_be_cleared(page):
    page.evaluate("""on = true; show(() => ui.checkbox({ label: "On", value: on, onchange: (value) => (on = value) }))""")
    page.get_by_label("On").uncheck()
    assert page.evaluate("on") is False


def test_confirmation_by_keyboard(page):
    page.evaluate("""() => {
      let shown = false;
      window.attempts = 0;
      const onsubmit = () => { if (++attempts === 1) throw new Error("The table is in use."); };
      show(() => [ui.button({ onclick: () => (shown = true) }, "Open"),
                  shown && m(ui.ConfirmByName, { title: "Delete table", name: "orders", onsubmit, onclose: () => (shown = false) })]);
    }""")
    opener, name = page.get_by_role("button", name="Open"), page.get_by_label("Type the name")
    opener.press("Enter")
    expect(name).to_be_focused()
    page.keyboard.type("order\n")
    page.keyboard.press("Escape")
    expect(name).to_have_count(0)
    assert page.evaluate("attempts") == 0

    page.keyboard.press("Enter")
    expect(name).to_be_focused()
    page.keyboard.type("orders")
    expect(page.get_by_role("button", name="Delete")).to_be_enabled()
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_have_text("The table is in use.")
    page.keyboard.press("Enter")
    expect(opener).to_be_focused()
    assert page.evaluate("attempts") == 2


def test_charts_report_a_missing_library_and_retry_together(page, console):
    page.route("**/vendor/chart.js", lambda route: route.abort(), times=1)
    page.evaluate("""show(() => ["Reads", "Writes"].map((label) => m(ui.TimeChart, { label, times: [0], series: [{ label, values: [1] }] })))""")
    expect(page.get_by_text("could not load /vendor/chart.js")).to_have_count(2)
    page.get_by_role("button", name="Try again").first.click()
    expect(page.locator("canvas[width]")).to_have_count(2)
    assert "/vendor/chart.js" in console.errors.pop()


def test_a_chart_follows_its_data_and_has_a_table(page):
    page.evaluate("""(label) => {
      window.values = [1500, null];
      show(() => m(ui.TimeChart, { label: "Requests", times: values.map((_, i) => i * 60000), series: [{ label, values }] }));
    }""", AWKWARD)
    expect(page.get_by_role("img")).to_have_accessible_name("Requests")
    page.evaluate("values.push(7); m.redraw()")
    expect(page.get_by_role("listitem")).to_have_text(AWKWARD_SHOWN + "7")
    page.wait_for_function("() => Object.values(Chart.instances).map((chart) => chart.scales.x.max).join() === '120000'")
    page.get_by_role("button", name="Show data").press("Enter")
    expect(page.get_by_role("cell")).to_have_text(["00:02:00", "7", "00:01:00", "–", "00:00:00", "1.5K"])
    assert page.evaluate("Object.keys(Chart.instances)") == []


def test_the_harness_notices_defects(console, page):
    page.evaluate("""show(() => m("input", { style: { minWidth: "500px" } }))""")
    with pytest.raises(AssertionError, match="(?s)wider than the screen.*label: <input"):
        console.check("harness")
    with page.expect_console_message():
        page.evaluate("document.body.setAttribute('style', 'color: red')")
    assert "Content Security Policy" in console.errors.pop()
