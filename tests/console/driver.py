"""Drives the console in one browser tab."""
import os
import pathlib
import re

from playwright.sync_api import expect

TIMEOUT_MS = 20_000
TAB_STOPS_MAX = 150
VIEWPORTS = {"narrow": {"width": 390, "height": 844}, "wide": {"width": 1440, "height": 900}}

# Text with markup, quotes, and control and bidirectional characters, and how the console must show it.
AWKWARD = "<img src=x onerror=alert(1)>\"'&amp;\x07\n\u202e"
AWKWARD_SHOWN = "<img src=x onerror=alert(1)>\"'&amp;\\u0007\\n\\u202e"

# Each rule runs in the layouts and themes that can affect it.
AXE_OPTIONS = {("wide", "light"): {}, ("wide", "dark"): {"runOnly": ["color-contrast"]},
               ("narrow", "dark"): {"rules": {"color-contrast": {"enabled": False}}}}
AXE_FINDINGS = """async (options) => (await axe.run({ ...options, preload: false, resultTypes: ["violations"] })).violations
  .filter(({ impact }) => impact === "serious" || impact === "critical")
  .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}\\n${node.failureSummary}`))"""
REDRAWN = "async () => { for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame); }"


class Console:
    def __init__(self, browser, url, screenshots):
        self.url, self.screenshots, self.errors, self.csrf_token = url, screenshots, [], None
        context = browser.new_context(base_url=url, viewport=VIEWPORTS["wide"], reduced_motion="reduce", locale="en-US", timezone_id="UTC")
        context.set_default_timeout(TIMEOUT_MS)
        self.page = context.new_page()
        self.page.on("pageerror", lambda error: self.errors.append(error.stack or error.message))
        self.page.on("console", self._record)

    def _record(self, message):
        """Chromium logs violations of the content security policy as errors, and also every failed API call, which is normal."""
        source = message.location.get("url", "")
        failed_call = message.text.startswith("Failed to load resource") and source.startswith(f"{self.url}/api/")
        if message.type == "error" and not failed_call:
            self.errors.append(f"{message.text} ({source})")

    def sign_in(self, key):
        """Start a session without the form."""
        credentials = {"accessKeyId": key["AccessKeyId"], "secretAccessKey": key["SecretAccessKey"]}
        if "SessionToken" in key:
            credentials["sessionToken"] = key["SessionToken"]
        response = self.page.request.post("/api/session", data=credentials, headers={"Origin": self.url})
        assert response.ok, response.text()
        self.csrf_token = response.json()["csrfToken"]
        self.page.add_init_script(f"if (origin === {self.url!r}) localStorage.setItem('tercet.csrfToken', {self.csrf_token!r})")

    def open(self, path):
        """Load a page such as /tables from scratch, and return Playwright's page."""
        if self.page.url != "about:blank":
            self.page.goto("about:blank")
        self.page.goto(f"/#{path}")
        expect(self.page.locator("main h1, main .notice").first).to_be_visible()
        return self.page

    def api(self, endpoint, body=None):
        """Call an endpoint such as views/nodes or dynamodb/Scan in this session, and return the response."""
        headers = {"Origin": self.url, "X-CSRF-Token": self.csrf_token}
        return self.page.request.fetch(f"/api/{endpoint}", method="GET" if body is None else "POST", data=body, headers=headers)

    def respond(self, endpoint, body, status=200):
        """Replace the responses of the endpoints that start with this text, until restore()."""
        self.page.route(re.compile(re.escape(f"/api/{endpoint}")), lambda route: route.fulfill(status=status, json=body))

    def fail(self, endpoint, message="The cluster did not respond in time."):
        self.respond(endpoint, {"__type": "ServiceUnavailable", "message": message}, status=503)

    def restore(self):
        self.page.unroute_all()

    def confirm(self, name):
        """Complete the dialog of a destructive action."""
        dialog = self.page.get_by_role("dialog").last
        expect(dialog.locator("[type=submit]")).to_be_disabled()
        dialog.get_by_label("Type the name to confirm").fill(name)
        dialog.locator("[type=submit]").click()

    def tab_to(self, target):
        """Press Tab until the target has the focus."""
        for _ in range(TAB_STOPS_MAX):
            if target.evaluate("(element) => element === document.activeElement"):
                return
            self.page.keyboard.press("Tab")
        raise AssertionError(f"the Tab key does not reach {target}")

    def resize(self, width):
        self.page.set_viewport_size(VIEWPORTS[width])

    def check(self, name):
        """Require that axe-core has no serious finding in either theme, and that the page fits both screen widths."""
        expect(self.page.locator(".chart-plot:not(:has(canvas[width]))"), "every chart must be drawn").to_have_count(0)
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate(pathlib.Path(os.environ["TERCET_AXE"]).read_text() + ";0")
        findings = []
        for width in VIEWPORTS:
            self.resize(width)
            for theme in ("dark", "light"):
                findings += self._inspect(name, width, theme)
        assert not findings, f"{name}:\n" + "\n".join(findings)

    def _inspect(self, name, width, theme):
        self.page.emulate_media(color_scheme=theme)
        self.page.evaluate(REDRAWN)
        if self.screenshots:
            modal = self.page.get_by_role("dialog").count()
            self.page.screenshot(path=self.screenshots / f"{name}-{theme}-{width}.png", full_page=not modal, caret="initial")
        excess = self.page.evaluate("document.documentElement.scrollWidth - innerWidth")
        findings = [f"the page is {excess} px wider than the screen"] if excess > 0 else []
        if (width, theme) in AXE_OPTIONS:
            findings += self.page.evaluate(AXE_FINDINGS, AXE_OPTIONS[width, theme])
        return [f"{theme}, {width}: {finding}" for finding in findings]
