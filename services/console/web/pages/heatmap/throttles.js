// Why requests were throttled. Stores count the limits of partitions and nodes, and routers count all others.
import { card } from "../../components/layout.js";
import { empty, loaded } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { clock, count } from "../../lib/format.js";
import { seconds } from "./model.js";

/** @typedef {{missingRouters: number, steps: {timeMs: number, throttles: Record<string, number>}[]}} Traffic */
/** @typedef {{cause: string, advice: string, code?: string}} Reason */

const BY_PARTITION = { cause: "A partition reached its limit", advice: "Spread the load over more keys, or raise the warm throughput." };
const BY_NODE = { cause: "A storage node was overloaded", advice: "Add storage nodes." };
/** The name of each limit and the advice, by the end of DynamoDB's reason. @type {Record<string, string[] | undefined>} */
const LIMITS = {
  ProvisionedThroughput: ["provisioned capacity", "Raise the capacity, or switch to on-demand."],
  MaxOnDemandThroughput: ["on-demand maximum", "Raise or remove the maximum."],
  AccountLimit: ["cluster-wide maximum", "Raise the routers' --on-demand-units-max."],
  KeyRangeThroughput: ["partition limit", "The index's heatmap shows which partition is hot."],
};

/** @param {string} code such as TableWriteProvisionedThroughputExceeded @returns {Reason} */
function reasonOf(code) {
  const [, owner, access, limit] = /^(Table|Index)(Read|Write)(\w+)Exceeded$/.exec(code) ?? [];
  const [name, advice = ""] = LIMITS[limit] ?? [];
  return { code, advice, cause: name ? `${access}s exceeded ${owner === "Table" ? "the table" : "an index"}'s ${name}` : code };
}

/** @param {import("./model.js").Heat} heat @param {Traffic} traffic @param {boolean} isIndex */
function tally(heat, traffic, isIndex) {
  /** @type {Map<string, Reason & {requests: number, lastMs: number}>} */
  const rows = new Map();
  /** @type {(reason: Reason, requests: number, timeMs: number) => void} */
  const add = (reason, requests, timeMs) => {
    const row = rows.get(reason.cause) ?? { requests: 0, lastMs: 0 };
    if (requests > 0) rows.set(reason.cause, { ...reason, requests: row.requests + requests, lastMs: Math.max(row.lastMs, timeMs) });
  };
  for (const cell of heat.cells) {
    add(BY_PARTITION, cell.byPartition * seconds(cell), heat.start_ms + cell.to_ms);
    add(BY_NODE, cell.byNode * seconds(cell), heat.start_ms + cell.to_ms);
  }
  const countedByStores = isIndex ? /^Index\w+KeyRange/ : /^Table\w+KeyRange/;
  for (const { timeMs, throttles } of traffic.steps.filter((step) => step.timeMs >= heat.start_ms)) {
    for (const code of Object.keys(throttles).filter((name) => !countedByStores.test(name))) add(reasonOf(code), throttles[code], timeMs);
  }
  return [...rows.values()].sort((a, b) => b.requests - a.requests);
}

/** @param {import("./model.js").Heat} heat @param {Resource<Traffic>} traffic @param {boolean} isIndex */
export const throttlesCard = (heat, traffic, isIndex) => card({ title: "Throttled requests", flush: true },
  loaded(traffic, (data) => m(DataTable, {
    label: "Throttled requests",
    rows: tally(heat, data, isIndex),
    empty: data.missingRouters > 0
      ? empty({ title: "No throttles are known" }, "Some routers did not report, so their throttles are missing.")
      : empty({ title: "Nothing was throttled in this period" }, "Requests that exceed a limit are counted here, by reason."),
    columns: [
      { title: "Reason", cell: ({ cause, advice, code }) => m(".heatmap-prose", { title: code ?? "" }, cause, m(".small.muted", advice)) },
      { title: "Requests", numeric: true, cell: ({ requests }) => count(Math.round(requests)) },
      { title: "Latest", numeric: true, cell: ({ lastMs }) => clock(lastMs) },
    ],
  })));
