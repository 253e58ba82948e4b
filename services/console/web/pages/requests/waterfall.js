// The spans of one request on a common time axis. It is a table, so it also works without the bars.
import { duration } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { outcome } from "./trace.js";

/** @typedef {import("./trace.js").Span} Span */

const INDENT_PX = 14;

/** @param {Span} span @param {number} depth @param {number} totalMs */
function row(span, depth, totalMs) {
  const share = (/** @type {number} */ ms) => `${totalMs > 0 ? (100 * ms) / totalMs : 0}%`;
  const isRemote = span.service !== "router";
  const callee = isRemote ? "" : [span.address, span.group && `group ${span.group}`].filter(Boolean).join(" · ");
  return m("tr", [
    m("th", { scope: "row" },
      m("div", { style: { marginLeft: `${depth * INDENT_PX}px` } },
        literal(isRemote && depth === 2 ? `in tercet-${span.service}` : span.name),
        span.error && [" ", outcome(span)],
        callee && m(".muted.small", literal(callee)))),
    m("td.requests-time", duration(span.durationMs)),
    m("td.requests-track",
      m("span.sr-only", `starts after ${duration(span.offsetMs)}`),
      m(".requests-bar", {
        class: span.fault ? "requests-failed" : isRemote ? "requests-remote" : "",
        title: `Starts after ${duration(span.offsetMs)}`,
        style: { marginLeft: share(span.offsetMs), width: share(span.durationMs) },
      })),
  ]);
}

/** @param {Span[]} spans Each one precedes its children. */
export function waterfall(spans) {
  const totalMs = spans[0].durationMs;
  /** @type {Map<string, number>} */
  const depths = new Map();
  const rows = spans.map((span) => {
    const depth = (depths.get(span.parentId) ?? -1) + 1;
    depths.set(span.id, depth);
    return row(span, depth, totalMs);
  });
  return m("table.requests-waterfall", { "aria-label": "Spans" },
    m("thead", m("tr",
      m("th", { scope: "col" }, "Step"),
      m("th.requests-time", { scope: "col" }, "Time"),
      m("th.requests-track", { scope: "col" },
        m("span.sr-only", "Timeline"),
        m(".spread", { "aria-hidden": "true" }, m("span", "0"), m("span", duration(totalMs)))))),
    m("tbody", rows));
}
