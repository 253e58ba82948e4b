// Loads the routers' history of traffic for the period that the user has chosen.
import { segmented } from "../../components/form.js";
import { loaded, notice } from "../../components/status.js";
import { view } from "../../lib/api.js";
import { clock, plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";

/** @typedef {"requests" | "failed" | "throttled" | "readUnits" | "writeUnits" | "p50Ms" | "p99Ms"} Measure */
/**
 * @typedef {object} Traffic
 * @property {number} routers
 * @property {number} missingRouters
 * @property {number} completeSinceMs
 * @property {({timeMs: number} & Record<Measure, number | null>)[]} steps
 * @property {{timeMs: number, requests: number, failed: number}[]} windows
 */

const PERIODS = [{ value: 15, label: "15 min" }, { value: 60, label: "1 hour" }, { value: 360, label: "6 hours" }];
const REFRESH_MS = 10_000;

// The choice applies to every page.
let minutes = PERIODS[0].value;

/** @param {Traffic} traffic */
const missingNotice = ({ routers, missingRouters }) =>
  missingRouters > 0 && notice({ tone: "warn" }, `The charts leave out ${missingRouters} of ${plural(routers, "router")}, which did not report.`);

/** @param {Traffic | undefined} traffic */
const coverage = (traffic) =>
  traffic && traffic.completeSinceMs > traffic.steps[0].timeMs && ` Recorded in full since ${clock(traffic.completeSinceMs)}.`;

/** @param {() => {table?: string, index?: string}} subject without a table, the whole cluster */
export function trafficHistory(subject) {
  /** @type {Resource<Traffic>} */
  const traffic = resource(() => view(subject().table ? "table_traffic" : "traffic", { ...subject(), minutes }), { everyMs: REFRESH_MS });

  /** @param {number} value */
  function onchange(value) {
    minutes = value;
    traffic.refresh();
  }

  return {
    stop: traffic.stop,
    reset: traffic.reset,
    /** @param {{title: string, subtitle: string, controls?: Children}} heading @param {(traffic: Traffic, isStale: boolean) => Children} charts */
    section: ({ title, subtitle, controls }, charts) =>
      m("section.stack", { "aria-label": title },
        m(".spread",
          m("div", m("h2", title), m(".muted.small", subtitle, coverage(traffic.data))),
          m(".row", controls, segmented({ label: "Period", value: minutes, options: PERIODS, onchange }))),
        loaded(traffic, (data) => [missingNotice(data), m(".grid", charts(data, Boolean(traffic.error)))])),
  };
}
