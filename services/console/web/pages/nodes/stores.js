// The tables of stores and of daemons. Those that need attention come first.
import { card } from "../../components/layout.js";
import { badge, empty, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { bytes, count, duration, percent } from "../../lib/format.js";
import { literal } from "../../lib/text.js";

/** @typedef {import("./inventory.js").Store} Store */
/** @typedef {import("../overview/health.js").Daemon} Daemon */
/** @typedef {Store | Daemon} Row */

const PAGE_SIZE = 12;

/** @type {Record<Row["state"], [Tone, string]>} */
const STATES = {
  up: ["ok", "Up"],
  ready: ["ok", "Ready"],
  silent: ["bad", "Unreachable"],
  down: ["bad", "Unreachable"],
  unready: ["warn", "Not ready"],
  draining: ["info", "Draining"],
  slow: ["warn", "Slow disk"],
  full: ["warn", "Disk full"],
};

/** @param {string} title @param {(row: any) => string} text */
const textColumn = (title, text) => ({
  title,
  cell: (/** @type {Row} */ row) => m("span.nowrap", literal(text(row) || "–")),
  sortBy: text,
});

/**
 * @param {string} title
 * @param {"replicas" | "leaders" | "incomplete" | "freeBytes" | "logBytes" | "busy" | "uptimeMs"} field
 * @param {(value: number) => string} format
 */
const figureColumn = (title, field, format) => ({
  title,
  numeric: true,
  cell: (/** @type {Store} */ { report }) => m("span.nowrap", report ? format(report[field]) : "–"),
  sortBy: (/** @type {Store} */ { report }) => report?.[field] ?? -1,
});

const IDENTITY_COLUMNS = [
  {
    title: "Node",
    cell: (/** @type {Row} */ row) => [m("strong.nowrap", literal(row.node)), m(".muted.small.nowrap", literal(row.address))],
    sortBy: (/** @type {Row} */ row) => row.node,
  },
  { title: "State", cell: (/** @type {Row} */ row) => badge(...STATES[row.state]) },
  textColumn("Zone", (row) => row.zone),
];

/** @param {Row[]} rows @param {string} filter */
function select(rows, filter) {
  const wanted = filter.trim().toLowerCase();
  const rank = (/** @type {Row} */ row) => ["bad", "warn", "info", "ok"].indexOf(STATES[row.state][0]);
  return rows
    .filter((row) => [row.node, row.zone, row.address, STATES[row.state][1]].join(" ").toLowerCase().includes(wanted))
    .sort((a, b) => rank(a) - rank(b) || a.node.localeCompare(b.node, "en", { numeric: true }));
}

/** @param {string} title @param {Row[]} rows @param {any[]} columns */
const tableCard = (title, rows, columns) =>
  card(
    { title, flush: true },
    m(DataTable, {
      label: title,
      rows,
      columns: [...IDENTITY_COLUMNS, ...columns],
      pageSize: PAGE_SIZE,
      empty: empty({ title: "No matching nodes" }),
    }),
  );

/** The stores of one process share its disk, and are named after it. @param {Store} store @param {Daemon[]} daemons */
function diskUse({ node }, daemons) {
  const owner = daemons.find((d) => d.node === node) ?? daemons.find((d) => d.node === node.replace(/\.\d+$/, ""));
  const fraction = owner?.diskUsed ?? null;
  return fraction === null ? "–" : progress({ label: `Disk use of ${node}`, fraction, text: percent(fraction) });
}

/** @param {Store[]} stores @param {Daemon[]} daemons @param {string} filter */
export const storesCard = (stores, daemons, filter) =>
  tableCard("Stores", select(stores, filter), [
    figureColumn("Replicas", "replicas", count),
    figureColumn("Log only", "incomplete", count),
    figureColumn("Leaders", "leaders", count),
    { title: "Disk", cell: (/** @type {Store} */ store) => diskUse(store, daemons) },
    figureColumn("Free", "freeBytes", bytes),
    figureColumn("Log size", "logBytes", bytes),
    figureColumn("Busy", "busy", percent),
    figureColumn("Uptime", "uptimeMs", duration),
  ]);

/** @param {Daemon[]} daemons @param {string} filter */
export const daemonsCard = (daemons, filter) =>
  tableCard("Daemons", select(daemons, filter), [
    textColumn("Service", (row) => row.role),
    textColumn("Version", (row) => row.version),
  ]);
