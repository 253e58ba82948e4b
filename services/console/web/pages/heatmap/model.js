// Turns the `heatmap` view into cells with rates. Times are in milliseconds since the view's `start_ms`.
import { clock, compact, percent } from "../../lib/format.js";

/** @typedef {{position: number, key?: string}} Key the text is missing unless the user may scan the table */
/** @typedef {{from_ms: number, to_ms: number}} Period */
/** @typedef {Period & {group: number, first_row: number, end_row: number, cells: number[][]}} Band */
/** @typedef {Key & Period & {kind: string, row: number, group: number, reason: string, permille: number}} HeatEvent */
/** @typedef {{start_ms: number, column_ms: number, span_ms: number, partitions: number, rows: Key[], bands: Band[], events: HeatEvent[]}} HeatView */
/** @typedef {Period & {band: Band, reads: number, writes: number, byPartition: number, byNode: number, load: number}} Cell */
/** @typedef {HeatView & {cells: Cell[], firstMs: number}} Heat */
/** @typedef {{label: string, of: (cell: Cell) => number, format: (value: number) => string}} Metric */

const COLUMNS_MIN = 24;

/** @param {number} value */
const units = (value) => `${compact(value)} units/s`;

/** @type {Record<string, Metric>} */
export const METRICS = {
  throughput: { label: "Reads and writes", of: (cell) => cell.reads + cell.writes, format: units },
  reads: { label: "Reads", of: (cell) => cell.reads, format: units },
  writes: { label: "Writes", of: (cell) => cell.writes, format: units },
  load: { label: "Share of limit", of: (cell) => cell.load, format: percent },
  throttled: { label: "Throttled", of: (cell) => cell.byPartition + cell.byNode, format: (value) => `${compact(value)}/s` },
};
/** The figures that describe a cell. */
export const CELL_METRICS = [METRICS.reads, METRICS.writes, METRICS.load, METRICS.throttled];

/** @param {Period} period */
export const seconds = (period) => (period.to_ms - period.from_ms) / 1000;

/** A partition may exist for only a part of a column. @type {(view: HeatView, band: Band, totals: number[]) => Cell} */
function toCell({ column_ms }, band, [column, reads, writes, byPartition, byNode, permille]) {
  const period = { from_ms: Math.max(column * column_ms, band.from_ms), to_ms: Math.min((column + 1) * column_ms, band.to_ms) };
  const s = seconds(period);
  return { ...period, band, reads: reads / s, writes: writes / s, byPartition: byPartition / s, byNode: byNode / s, load: permille / 1000 };
}

/** The plot starts at the first activity, so that a short history fills it. @param {HeatView} view @returns {Heat} */
export function toHeat(view) {
  const cells = view.bands.flatMap((band) => band.cells.map((totals) => toCell(view, band, totals)));
  const firstMs = [...cells, ...view.events].reduce((first, { from_ms }) => Math.min(first, from_ms), view.span_ms - COLUMNS_MIN * view.column_ms);
  return { ...view, cells, firstMs: Math.max(firstMs, 0) };
}

/** Return the cell at a point, which may be idle. @param {Heat} heat @param {number} row @param {number} ms */
export function cellAt(heat, row, ms) {
  const band = heat.bands.find((b) => b.first_row <= row && row < b.end_row && b.from_ms <= ms && ms < b.to_ms);
  const column = Math.floor(ms / heat.column_ms);
  return band && toCell(heat, band, band.cells.find((totals) => totals[0] === column) ?? [column, 0, 0, 0, 0, 0]);
}

/** @type {(heat: Heat, period: Period) => string} */
export const periodText = ({ start_ms }, { from_ms, to_ms }) => clock(start_ms + from_ms) + (to_ms > from_ms ? ` – ${clock(start_ms + to_ms)}` : "");

/** @type {(heat: Heat, band: Band) => string} */
export const rangeText = ({ rows }, band) => `${percent(rows[band.first_row].position, 1)} – ${percent(rows[band.end_row]?.position ?? 1, 1)}`;

/** @param {{group: number}} owner */
export const partitionText = ({ group }) => (group ? `Partition ${group}` : "Several partitions");
