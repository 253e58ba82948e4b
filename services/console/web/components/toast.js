// Messages that outlast a page: a brief confirmation of a change, and failures, which remain until they are dismissed.
import { literal } from "../lib/text.js";
import { button } from "./form.js";
import { notice } from "./status.js";

const VISIBLE_MS = 5000;
let message = "";
let timer = 0;
/** @type {Set<string>} */
const failures = new Set();

/** Call this from an event handler or an action, which redraw the page. @param {string} text */
export function toast(text) {
  message = text;
  clearTimeout(timer);
  timer = setTimeout(() => {
    message = "";
    m.redraw();
  }, VISIBLE_MS);
}

/** Report a failure whose own dialog or page is gone. @param {string} text */
export function reportFailure(text) {
  failures.add(text);
  m.redraw();
}

export const failureRegion = () =>
  m(".failures.stack", [...failures].map((text) =>
    notice({ tone: "bad", actions: button({ small: true, onclick: () => failures.delete(text) }, "Dismiss") }, literal(text))));

export const toastRegion = () => m("div", { "aria-live": "polite" }, message ? m(".toast", literal(message)) : null);
