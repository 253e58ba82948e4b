// Shows users' text exactly. Characters that are invisible or that reorder their neighbors appear as JSON escapes.

const INVISIBLE = /([\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]+)/gu;
const SHORT_ESCAPES = new Map([["\n", "\\n"], ["\r", "\\r"], ["\t", "\\t"]]);

/** @param {string} run */
const escapeRun = (run) => run.replace(/./gs, (unit) => SHORT_ESCAPES.get(unit) ?? `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** Return a plain string, for places that cannot hold elements. @param {string} text */
export const visible = (text) => text.replace(INVISIBLE, escapeRun);

/** Return an element. Its escapes are highlighted, which distinguishes them from backslashes in the text. @param {string} text */
export const literal = (text) =>
  m("bdi.literal", String(text).split(INVISIBLE).map((part, i) => (i % 2 ? m("span.escape", escapeRun(part)) : part)));
