// A brief confirmation that a change succeeded. Errors belong in a notice, which does not disappear.
import { literal } from "../lib/text.js";

const VISIBLE_MS = 5000;
let message = "";
let timer = 0;

/** Call this from an event handler or an action, which redraw the page. @param {string} text */
export function toast(text) {
  message = text;
  clearTimeout(timer);
  timer = setTimeout(() => {
    message = "";
    m.redraw();
  }, VISIBLE_MS);
}

export const toastRegion = () => m("div", { "aria-live": "polite" }, message ? m(".toast", literal(message)) : null);
