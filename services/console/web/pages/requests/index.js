// The slowest recent requests of all routers.
import { button, form, segmented, textField } from "../../components/form.js";
import { card, page } from "../../components/layout.js";
import { empty, loaded, notice } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { view } from "../../lib/api.js";
import { clock, duration } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { outcome } from "./trace.js";

/** @typedef {import("./trace.js").Trace} Trace */

const POLL_MS = 10000;
const PERIODS = [{ value: "5", label: "5 min" }, { value: "15", label: "15 min" }, { value: "60", label: "1 hour" }];
const SOURCES = [{ value: "0", label: "Applications" }, { value: "1", label: "Probes" }];

/** @type {{title: string, cell: (t: Trace) => Children, numeric?: boolean, sortBy?: (t: Trace) => number}[]} */
const COLUMNS = [
  { title: "Operation", cell: ({ spans: [root] }) => m("a.nowrap", { href: href(["requests", root.id]) }, literal(root.name)) },
  { title: "Duration", numeric: true, cell: (t) => duration(t.spans[0].durationMs), sortBy: (t) => t.spans[0].durationMs },
  { title: "Longest step", cell: (t) => m("span.nowrap", literal(t.longestStep)) },
  { title: "Table", cell: (t) => (t.table ? literal(t.table) : "–") },
  { title: "Outcome", cell: (t) => outcome(t.spans[0]) },
  { title: "Router", cell: (t) => m("span.nowrap", literal(t.router)) },
  { title: "Started", cell: (t) => m("span.nowrap", clock(t.startMs)), sortBy: (t) => t.startMs },
];

/** @param {import("./trace.js").Slowest} slowest */
function listing({ requests, routers, missing }) {
  const nothing = routers === 0
    ? empty({ title: "No routers are known" }, "Start tercet-console with a --daemons-file that lists the routers.")
    : empty({ title: "No requests to show" }, "None of the slowest requests matches. Choose a longer period or clear the filters.");
  const isAllMissing = routers > 0 && missing.length === routers;
  return m(".stack",
    missing.length > 0 && notice({ tone: "warn", title: `The requests of ${isAllMissing ? "all" : "some"} routers are missing` },
      missing.map(({ router, problem }) => m("div", literal(`${router}: ${problem}`)))),
    !isAllMissing && card({ flush: true }, m(DataTable, { label: "Slowest requests", rows: requests, columns: COLUMNS, pageSize: 25, empty: nothing })));
}

// This outlives the page, so that the list is the same after a look at one request.
let applied = { minutes: "15", probes: "0", tableName: "", operation: "" };

/** @type {Component} */
const Requests = () => {
  const draft = { ...applied };
  const slowest = resource(() => view("requests", applied), { everyMs: POLL_MS });
  const apply = () => {
    applied = { ...draft, tableName: draft.tableName.trim(), operation: draft.operation.trim() };
    slowest.reset();
  };
  /** @param {string} label @param {"minutes" | "probes"} key @param {typeof PERIODS} options */
  const choice = (label, key, options) =>
    segmented({ label, options, value: draft[key], onchange(value) { draft[key] = value; apply(); } });
  /** @param {string} label @param {"tableName" | "operation"} key @param {string} placeholder */
  const filter = (label, key, placeholder) =>
    textField({ label, value: draft[key], onchange: (value) => { draft[key] = value; }, attrs: { placeholder } });
  return {
    onremove: slowest.stop,
    view: () => page({
      title: "Requests",
      subtitle: "The slowest requests of each minute on each router. Keys and items are never recorded.",
      actions: [choice("Source", "probes", SOURCES), choice("Period", "minutes", PERIODS)],
    },
    form(apply, m(".row.requests-filters",
      filter("Table", "tableName", "Exact name"), filter("Operation", "operation", "Such as PutItem"), button({ type: "submit" }, "Filter"))),
    applied.probes === "1" &&
      m("p.muted.small", "The cluster's own requests: the canaries' probes, the triggers' checkpoints and the console's permission checks."),
    loaded(slowest, listing)),
  };
};

export default Requests;
