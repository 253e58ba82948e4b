// The heatmap with its axes, marks and legend. The pointer or the arrow keys select a cell.
import { button } from "../../components/form.js";
import { DataTable } from "../../components/table.js";
import { clock, percent } from "../../lib/format.js";
import { isDark } from "../../lib/theme.js";
import { MARKS, mark } from "./events.js";
import { CELL_METRICS, cellAt, partitionText, periodText, rangeText } from "./model.js";
import { paint } from "./paint.js";

/** @typedef {import("./model.js").Heat} Heat */
/** @typedef {import("./model.js").Cell} Cell */
/** @typedef {{heat: Heat, metric: import("./model.js").Metric}} Attrs */

const ROW_LABELS_MAX = 12;
const TIME_LABELS = [0, 0.25, 0.5, 0.75, 1];
/** Steps in rows and columns. @type {Record<string, number[] | undefined>} */
const MOVES = { ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1], Home: [0, -Infinity], End: [0, Infinity] };

/** @type {(value: number, min: number, max: number) => number} */
const clamp = (value, min, max) => Math.min(Math.max(value, min), max);
/** @type {(heat: Heat, fraction: number) => number} */
const timeAt = (heat, fraction) => heat.start_ms + heat.firstMs + fraction * (heat.span_ms - heat.firstMs);
/** @type {(heat: Heat, ms: number) => string} */
const widthOf = (heat, ms) => `${(100 * ms) / (heat.span_ms - heat.firstMs)}%`;
/** @type {(heat: Heat, rows: number) => string} */
const heightOf = (heat, rows) => `${(100 * rows) / heat.rows.length}%`;
/** @type {(heat: Heat, row: number, ms: number) => object} */
const place = (heat, row, ms) => ({ top: heightOf(heat, row), left: widthOf(heat, ms - heat.firstMs) });
/** @param {Attrs} attrs */
const peakOf = ({ heat, metric }) => heat.cells.reduce((peak, cell) => Math.max(peak, metric.of(cell)), 1);

/** @type {Component<Attrs>} */
const Canvas = () => {
  const resizes = new ResizeObserver(() => m.redraw());
  /** @type {unknown[]} */
  let painted = [];
  /** @param {{dom: Element, attrs: Attrs}} vnode */
  function repaint({ dom, attrs }) {
    const inputs = [attrs.heat, attrs.metric, dom.clientWidth, isDark()];
    if (inputs.some((input, i) => input !== painted[i])) paint(/** @type {HTMLCanvasElement} */ (dom), attrs.heat, attrs.metric, peakOf(attrs));
    painted = inputs;
  }
  return { oncreate: ({ dom }) => resizes.observe(dom), onupdate: repaint, onremove: () => resizes.disconnect(), view: () => m("canvas") };
};

/** @param {Heat} heat */
function keyAxis(heat) {
  const step = Math.ceil(heat.rows.length / ROW_LABELS_MAX);
  /** @type {(row: number, position: number) => Children} */
  const label = (row, position) => m("span", { style: { top: heightOf(heat, row) } }, percent(position));
  return m(".heatmap-keys[aria-hidden=true]",
    heat.rows.map(({ position }, row) => row % step === 0 && row + step <= heat.rows.length && label(row, position)),
    label(heat.rows.length, 1));
}

/** Splits and merges are marked on their boundary, and refusals inside their partition. @param {Heat} heat */
const marks = (heat) => heat.events.filter(({ kind }) => kind in MARKS)
  .map(({ kind, row, from_ms }) => mark(kind, place(heat, kind === "refusal" ? row + 0.5 : row, from_ms)));

/** @type {(heat: Heat, cell: Cell) => Children} */
const outline = (heat, { band, from_ms, to_ms }) => m(".heatmap-cursor", {
  style: { ...place(heat, band.first_row, from_ms), width: widthOf(heat, to_ms - from_ms), height: heightOf(heat, band.end_row - band.first_row) },
});

/** @type {(heat: Heat, cell: Cell) => Children} */
const readout = (heat, cell) => [
  m("span", m("strong", partitionText(cell.band)), ` (${rangeText(heat, cell.band)})`),
  m("span", periodText(heat, cell)),
  CELL_METRICS.map(({ label, of, format }) => m("span", `${label} `, m("strong", format(of(cell))))),
];

/** @type {Component<Attrs>} */
const Grid = () => {
  /** The time is absolute, so that the selection follows its cell. @type {{row: number, time: number} | null} */
  let cursor = null;
  /** @type {(heat: Heat, row: number, time: number) => void} */
  const select = (heat, row, time) => {
    const marginMs = 1000; // start_ms varies slightly between responses
    cursor = { row: clamp(row, 0, heat.rows.length - 1), time: clamp(time, timeAt(heat, 0) + marginMs, timeAt(heat, 1) - marginMs) };
  };
  const deselect = () => { cursor = null; };

  /** @param {Heat} heat */
  const handlers = (heat) => ({
    /** A redraw that removes the plot also causes this event, and must not be reentered. @param {{redraw: boolean}} event */
    onblur(event) {
      deselect();
      event.redraw = false;
      queueMicrotask(() => m.redraw());
    },
    onmouseleave: deselect,
    onfocus: () => select(heat, cursor?.row ?? 0, cursor?.time ?? Infinity),
    /** @param {MouseEvent & {currentTarget: Element}} event */
    onmousemove({ clientX, clientY, currentTarget }) {
      const box = currentTarget.getBoundingClientRect();
      select(heat, Math.floor(((clientY - box.top) / box.height) * heat.rows.length), timeAt(heat, (clientX - box.left) / box.width));
    },
    /** @param {KeyboardEvent} event */
    onkeydown(event) {
      const move = MOVES[event.key];
      if (!move) return;
      event.preventDefault();
      select(heat, (cursor?.row ?? 0) + move[0], (cursor?.time ?? timeAt(heat, 1)) + move[1] * heat.column_ms);
    },
  });

  return {
    view({ attrs: { heat, metric } }) {
      const cell = cursor && cellAt(heat, cursor.row, cursor.time - heat.start_ms);
      return m(".heatmap-grid.small.muted",
        keyAxis(heat),
        m(".heatmap-plot[role=application][tabindex=0]", { "aria-label": "Heatmap. The arrow keys select a cell.", ...handlers(heat) },
          m(Canvas, { heat, metric }), cell && outline(heat, cell), marks(heat)),
        m(".heatmap-times[aria-hidden=true]", TIME_LABELS.map((fraction) => m("span", clock(timeAt(heat, fraction))))),
        m(".heatmap-readout[role=status]", cell ? readout(heat, cell) : m("span", "Point at a cell or use the arrow keys to see its figures.")));
    },
  };
};

/** @param {Attrs} attrs */
const legend = (attrs) => m(".heatmap-legend.small.muted",
  m("span", "0", m("span.heatmap-scale"), attrs.metric.format(peakOf(attrs))),
  Object.entries(MARKS).map(([kind, { label }]) => m("span", mark(kind), label)),
  m("span", m("span.heatmap-throttled"), "Throttled"));

/** @param {Heat} heat */
const cellTable = (heat) => m(DataTable, {
  label: "Heatmap data",
  rows: [...heat.cells].sort((a, b) => b.from_ms - a.from_ms),
  pageSize: 10,
  columns: [
    { title: "Time", cell: (cell) => periodText(heat, cell), sortBy: (cell) => cell.from_ms },
    { title: "Partition", cell: ({ band }) => band.group || "Several" },
    { title: "Key range", cell: ({ band }) => rangeText(heat, band), sortBy: ({ band }) => band.first_row },
    ...CELL_METRICS.map(({ label, of, format }) => ({ title: label, numeric: true, cell: (/** @type {Cell} */ cell) => format(of(cell)), sortBy: of })),
  ],
});

/** @type {Component<Attrs>} */
export const Plot = () => {
  let asTable = false;
  return {
    view: ({ attrs }) => m(".stack",
      asTable ? cellTable(attrs.heat) : m(Grid, { ...attrs }),
      m(".spread", asTable ? m("span") : legend(attrs),
        button({ small: true, kind: "quiet", onclick: () => { asTable = !asTable; } }, asTable ? "Show chart" : "Show data"))),
  };
};
