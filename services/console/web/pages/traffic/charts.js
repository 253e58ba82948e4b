// The charts of a history of traffic.
import { TimeChart } from "../../components/chart.js";
import { card } from "../../components/layout.js";
import { duration, percent } from "../../lib/format.js";

/** @typedef {import("./history.js").Traffic} Traffic */
/** @typedef {import("./history.js").Measure} Measure */
/** @typedef {import("../../components/chart.js").ChartAttrs} ChartAttrs */

const OBJECTIVE = 0.9999;
const GLOBAL_OBJECTIVE = 0.99999;
const AVAILABILITY_AXIS_MIN = 0.9996;

/** @param {string} title @param {string} subtitle @param {{timeMs: number}[]} points @param {Omit<ChartAttrs, "label" | "times">} attrs */
const chart = (title, subtitle, points, attrs) =>
  card({ title, subtitle }, m(TimeChart, { label: title, times: points.map(({ timeMs }) => timeMs), ...attrs }));

/** @param {Traffic["steps"]} steps @param {Measure} measure @param {string} label @param {Tone} [tone] */
const line = (steps, measure, label, tone) => ({ label, tone, values: steps.map((step) => step[measure]) });

/**
 * Routers do not count the requests that never reach them, so their latest figure needs confirmation.
 * @typedef {object} AvailabilityOptions
 * @property {boolean} [isUncertain] the cluster is not known to serve requests now
 * @property {number | null} [ceiling] the availability that clients see now, which then replaces a higher figure
 * @property {boolean} [isGlobal]
 */

/** @param {Traffic["windows"]} windows @param {AvailabilityOptions} options */
function availabilityChart(windows, { isUncertain, ceiling, isGlobal }) {
  const values = windows.map(({ requests, failed }) => (requests ? 1 - failed / requests : null));
  if (isUncertain) {
    const latest = Math.min(values.pop() ?? 1, ceiling ?? 1);
    values.push(latest < 1 ? latest : null);
  }
  const target = isGlobal ? GLOBAL_OBJECTIVE : OBJECTIVE;
  const objective = values.some((value) => value !== null) ? target : null;
  const tone = (values.at(-1) ?? 1) < target ? "bad" : "ok";
  return chart("Availability", "Of the requests that reached a router, in five-minute windows", windows, {
    series: [{ label: "Availability", values, tone }, { label: "Objective", values: values.map(() => objective), tone: "neutral", dashed: true }],
    format: (value) => percent(value, 3),
    min: AVAILABILITY_AXIS_MIN,
    max: 1,
  });
}

/** @param {Traffic} traffic @param {AvailabilityOptions} options */
export const requestCharts = ({ steps, windows }, options) => [
  chart("Requests", "Per second", steps, { series: [line(steps, "requests", "Requests"), line(steps, "failed", "Server errors", "bad")] }),
  chart("Latency", "Measured in the routers", steps, { series: [line(steps, "p50Ms", "Median"), line(steps, "p99Ms", "99th percentile")], format: duration }),
  chart("Throttles", "Requests and batch items per second", steps, { series: [line(steps, "throttled", "Throttled", "warn")] }),
  availabilityChart(windows, options),
];

/** @param {Traffic} traffic @param {{provisioned: boolean, read: number, write: number}} limits 0 means no limit */
export function capacityCharts({ steps }, { provisioned, read, write }) {
  /** @type {(title: string, measure: Measure, limit: number) => Children} */
  const againstLimit = (title, measure, limit) => {
    const ceiling = { label: provisioned ? "Provisioned now" : "Maximum now", values: steps.map(() => limit), dashed: true };
    return chart(title, "Units per second", steps, { series: [line(steps, measure, "Consumed"), ...(limit ? [ceiling] : [])] });
  };
  return [againstLimit("Read capacity", "readUnits", read), againstLimit("Write capacity", "writeUnits", write)];
}
