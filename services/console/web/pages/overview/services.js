// The number of ready daemons, by zone and by service.
import { card } from "../../components/layout.js";
import { badge } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { literal } from "../../lib/text.js";

/** @typedef {import("./health.js").Daemon} Daemon */
/** @typedef {{zone: string, members: Daemon[]}} Row */

/** @param {Daemon[]} daemons */
function readiness(daemons) {
  if (daemons.length === 0) return m("span.muted", "–");
  const ready = daemons.filter(({ state }) => state === "ready").length;
  if (ready === daemons.length) return badge("ok", `${ready}/${ready}`);
  return badge(ready === 0 ? "bad" : "warn", `${ready}/${daemons.length}`);
}

/** @param {Daemon[]} daemons */
export function servicesCard(daemons) {
  const zones = [...new Set(daemons.map(({ zone }) => zone))].sort();
  const roles = [...new Set(daemons.map(({ role }) => role))];
  const rows = zones.map((zone) => ({ zone: zone || "Unknown", members: daemons.filter((d) => d.zone === zone) }));
  const columns = [
    { title: "Zone", cell: (/** @type {Row} */ { zone }) => m("strong.nowrap", literal(zone)) },
    { title: "All", cell: (/** @type {Row} */ { members }) => readiness(members) },
    ...roles.map((role) => ({
      title: role,
      cell: (/** @type {Row} */ { members }) => readiness(members.filter((d) => d.role === role)),
    })),
  ];
  return card(
    { title: "Zones and services", subtitle: "Daemons that are ready, out of those expected.", flush: true },
    m(".services", m(DataTable, { label: "Ready daemons", rows: [...rows, { zone: "All", members: daemons }], columns })),
  );
}
