// A line chart over time, with a legend of the latest values and the same data as a table.
import { clock, compact, dateTime } from "../lib/format.js";
import { loadLibrary } from "../lib/library.js";
import { resource } from "../lib/resource.js";
import { literal, visible } from "../lib/text.js";
import { isDark, token } from "../lib/theme.js";
import { button } from "./form.js";
import { errorNotice } from "./status.js";
import { DataTable } from "./table.js";

const SERIES_COLORS = 6;
const FILL_ALPHA = "18";
const TICK_WIDTH_PX = 70;
const TICK_STEPS_MS = [5, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600].map((seconds) => seconds * 1000);
const MINUTE_MS = 60_000;
const TABLE_ROWS = 5;

/** @typedef {{label: string, values: (number | null)[], tone?: Tone, dashed?: boolean}} Series A null value is a gap. */
/**
 * @typedef {object} ChartAttrs
 * @property {string} label
 * @property {number[]} times ascending, in milliseconds since the epoch
 * @property {Series[]} series
 * @property {(value: number) => string} [format]
 * @property {number} [min] the axis extends below this value only if the data does; the default is 0
 * @property {number} [max]
 */

/** @param {Series} series @param {number} index */
const colorToken = ({ tone }, index) => (tone ? `--${tone}` : `--series-${(index % SERIES_COLORS) + 1}`);

/** Put the ticks at round times. @param {import("chart.js").Scale} axis */
function placeTicks(axis) {
  const minStep = ((axis.max - axis.min) * TICK_WIDTH_PX) / Math.max(axis.chart.width, TICK_WIDTH_PX);
  const step = TICK_STEPS_MS.find((candidate) => candidate >= minStep) ?? minStep;
  axis.ticks = [];
  for (let value = Math.ceil(axis.min / step) * step; value <= axis.max; value += step) axis.ticks.push({ value });
}

/** @param {string | number} time @param {number} _index @param {{value: number}[]} ticks */
const tickLabel = (time, _index, ticks) => clock(Number(time)).slice(0, ticks.some(({ value }) => value % MINUTE_MS) ? undefined : "hh:mm".length);

/** @param {ChartAttrs} attrs @returns {import("chart.js").ChartOptions<"line">} */
function optionsOf({ times, format = compact, min = 0, max }) {
  const text = { color: token("--muted"), font: { family: token("--font"), size: 11 } };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: "index", intersect: false },
    scales: {
      x: {
        type: "linear",
        min: times[0],
        max: times.at(-1),
        afterBuildTicks: placeTicks,
        grid: { display: false, drawBorder: false },
        ticks: { ...text, maxRotation: 0, callback: tickLabel },
      },
      y: {
        suggestedMin: min,
        beginAtZero: min === 0,
        max,
        grid: { color: token("--border"), drawBorder: false, drawTicks: false },
        ticks: { ...text, padding: 8, maxTicksLimit: 5, callback: (value) => format(Number(value)) },
      },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        callbacks: { title: ([point]) => dateTime(point?.parsed.x), label: ({ dataset, parsed }) => ` ${dataset.label}: ${format(parsed.y)}` },
      },
    },
  };
}

/** @param {Series} series @param {number} index @returns {import("chart.js").ChartDataset<"line">} */
function datasetOf(series, index) {
  const { label, values, dashed } = series;
  const color = token(colorToken(series, index));
  return {
    label: visible(label),
    data: [...values],
    borderColor: color,
    borderWidth: 1.75,
    borderDash: dashed ? [5, 4] : [],
    borderJoinStyle: "round",
    backgroundColor: color + FILL_ALPHA,
    fill: index === 0 && !dashed,
    clip: 4,
    pointBackgroundColor: color,
    pointRadius: values.map((_, i) => (values[i - 1] == null && values[i + 1] == null ? 2 : 0)), // a lone value has no line
  };
}

/** @type {Component<ChartAttrs>} */
const Plot = () => {
  /** @type {import("chart.js").Chart<"line"> | undefined} */
  let chart;
  let drawn = "";
  let timer = 0;

  /** @param {{dom: Element, attrs: ChartAttrs}} vnode */
  function draw({ dom, attrs }) {
    const content = JSON.stringify([attrs, isDark()]);
    if (content === drawn) return;
    drawn = content;
    const config = { data: { labels: [...attrs.times], datasets: attrs.series.map(datasetOf) }, options: optionsOf(attrs) };
    if (chart) Object.assign(chart, config).update();
    else chart = new Chart(/** @type {HTMLCanvasElement} */ (dom.firstChild), { type: "line", ...config });
  }

  /** Drawing takes longer than the rest of a page, so the page appears first. @param {{dom: Element, attrs: ChartAttrs}} vnode */
  function drawSoon(vnode) {
    clearTimeout(timer);
    timer = setTimeout(() => draw(vnode));
  }

  return {
    oncreate: drawSoon,
    onupdate: drawSoon,
    onremove() {
      clearTimeout(timer);
      chart?.destroy();
    },
    view: ({ attrs }) => m(".chart-plot", m("canvas", { role: "img", "aria-label": attrs.label })),
  };
};

/** @param {ChartAttrs} attrs @param {number | null | undefined} value */
const valueText = ({ format = compact }, value) => (value == null ? "–" : format(value));

/** @param {ChartAttrs} attrs */
const valueTable = (attrs) =>
  m(DataTable, {
    label: attrs.label,
    rows: [...attrs.times.keys()].reverse(),
    pageSize: TABLE_ROWS,
    columns: [
      { title: "Time", cell: (i) => clock(attrs.times[i]) },
      ...attrs.series.map(({ label, values }) => ({ title: literal(label), numeric: true, cell: (/** @type {number} */ i) => valueText(attrs, values[i]) })),
    ],
  });

/** @param {ChartAttrs} attrs */
const legend = (attrs) =>
  m("ul.chart-legend", attrs.series.map((series, index) =>
    m("li",
      m("span.chart-swatch", { style: { color: `var(${colorToken(series, index)})`, borderTopStyle: series.dashed ? "dotted" : "solid" } }),
      literal(series.label),
      m("strong", valueText(attrs, series.values.at(-1))))));

/** All charts share this, so that one retry draws them all. @type {Resource<boolean>} */
let library;

/** @param {ChartAttrs} attrs */
const plot = (attrs) => (library.data ? m(Plot, { ...attrs }) : errorNotice(library.error, { retry: library.refresh }) ?? m(".chart-plot"));

/** @type {Component<ChartAttrs>} */
export const TimeChart = () => {
  let asTable = false;
  if (!library || library.error) library = resource(() => loadLibrary("chart").then(() => true));
  return {
    view({ attrs }) {
      if (attrs.series.every(({ values }) => values.every((value) => value == null))) return m("p.chart-empty", "No data in this period");
      const toggle = asTable ? "Show chart" : "Show data";
      return m(".chart",
        asTable ? valueTable(attrs) : plot(attrs),
        m(".chart-footer", legend(attrs),
          button({ kind: "quiet", small: true, label: `${toggle}: ${attrs.label}`, onclick: () => (asTable = !asTable) }, toggle)));
    },
  };
};
