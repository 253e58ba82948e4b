// Splits, merges and refused splits: their marks in the heatmap, and their list.
import { card } from "../../components/layout.js";
import { empty } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { percent } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { partitionText, periodText } from "./model.js";

/** @type {Record<string, {label: string, symbol: string}>} */
export const MARKS = {
  split: { label: "Split", symbol: "+" },
  merge: { label: "Merge", symbol: "−" },
  refusal: { label: "Not split", symbol: "!" },
};

/** @param {string} kind @param {object} style */
export const mark = (kind, style = {}) => m("span.heatmap-mark[aria-hidden=true]", { "data-kind": kind, style }, MARKS[kind].symbol);

/** @param {import("./model.js").HeatEvent} event */
function describe(event) {
  if (event.kind === "refusal") return [`${partitionText(event)} was not split: `, literal(event.reason), "."];
  const change = event.kind === "split" ? "was split" : "was merged with its neighbor";
  return [`${partitionText(event)} ${change} at ${percent(event.position, 1)} of the key range`,
    event.key && [", before ", m("span.mono", literal(event.key))], "."];
}

/** @param {import("./model.js").Heat} heat */
export const eventsCard = (heat) => card({ title: "Splits and merges", flush: true }, m(DataTable, {
  label: "Splits and merges",
  rows: heat.events.filter(({ kind }) => kind in MARKS).reverse(),
  pageSize: 8,
  empty: empty({ title: "No splits or merges in this period" }, "A partition is split when it stays near its limit, if that divides its load."),
  columns: [
    { title: "Event", cell: ({ kind }) => m("span.nowrap", mark(kind), " ", MARKS[kind].label) },
    { title: "Details", cell: (event) => m(".heatmap-prose", describe(event)) },
    { title: "Time", cell: (event) => m("span.nowrap", periodText(heat, event)) },
  ],
}));
