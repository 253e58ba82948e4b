// The frame of a signed-in session: the sidebar and the page of the current location.
import { button } from "../components/form.js";
import { page } from "../components/layout.js";
import { errorNotice, loading } from "../components/status.js";
import { failureRegion, toastRegion } from "../components/toast.js";
import { signOut } from "../lib/api.js";
import { resource } from "../lib/resource.js";
import { currentPath, matchPath } from "../lib/router.js";
import { literal, visible } from "../lib/text.js";
import { NAVIGATION, ROUTES } from "./routes.js";

/** @typedef {import("../lib/api.js").Identity} Identity */
/** @typedef {{route: import("./routes.js").Route, params: Record<string, string>}} Match */

const NotFound = {
  view: () => page({ title: "Page not found" }, m("p", "The console has no page at this address. ", m("a[href='#/']", "Go to the overview"), ".")),
};

/** @param {string} path @returns {Match} */
function resolve(path) {
  for (const route of ROUTES) {
    const params = matchPath(route.pattern, path);
    if (params) return { route, params: { ...route.defaults, ...params } };
  }
  return { route: { pattern: path, title: "Page not found", load: async () => ({ default: NotFound }) }, params: {} };
}

const focusMain = () => document.querySelector("main")?.focus({ preventScroll: true });

/** Loads and shows one page. @type {Component<Match>} */
const Outlet = ({ attrs: { route, params } }) => {
  const module = resource(route.load);
  // Browsers remember a failed import until the document is loaded again.
  const failure = () => errorNotice(module.error, { title: "This page could not be loaded", retry: () => location.reload() });
  return {
    oncreate() {
      document.title = visible(`${params.name ?? route.title} · Tercet`);
      scrollTo(0, 0);
    },
    onremove() {
      module.stop();
      queueMicrotask(focusMain);
    },
    view: () => m("div", module.data ? m(module.data.default, { ...params }) : failure() ?? loading()),
  };
};

/** @param {string} current @param {() => unknown} onclick */
const navigation = (current, onclick) =>
  m("nav", { "aria-label": "Main" }, NAVIGATION.map(({ title, href, icon }) =>
    m("a", { href, onclick, "aria-current": title === current ? "page" : "false" },
      m("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, m("path", { d: icon })),
      title)));

/** @param {Identity} identity */
const account = ({ arn }) =>
  m(".account",
    m("div", { title: visible(arn) }, m(".muted.small", "Signed in as"), literal(arn.replace(/^.*:(user\/)?/, ""))),
    button({ small: true, onclick: signOut }, "Sign out"));

/** @type {Component<Identity>} */
export const Frame = () => {
  let menuOpen = false;
  return {
    view({ attrs: identity }) {
      const path = currentPath();
      const match = resolve(path);
      const place = [...new Set([identity.cluster, identity.region])].filter(Boolean).join(" · ");
      return m(".frame",
        m("header.sidebar", { class: menuOpen ? "open" : "" },
          m("button.button.skip-link", { onclick: focusMain }, "Skip to content"),
          m(".brand",
            m("img", { src: "/logo.svg", alt: "", width: 32, height: 32 }),
            m(".grow", m("strong", "Tercet"), m(".muted.small", literal(place))),
            m("button.button.menu-button", { "aria-expanded": String(menuOpen), onclick: () => (menuOpen = !menuOpen) }, "Menu")),
          navigation(match.route.title, () => void (menuOpen = false)),
          account(identity)),
        m("main", { tabindex: -1 }, failureRegion(), [m(Outlet, { key: path, ...match })]),
        toastRegion());
    },
  };
};
