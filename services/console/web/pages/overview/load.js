// The load of each service, and what to scale.
import { card, facts } from "../../components/layout.js";
import { notice, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { bytes, count } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { withCode } from "./findings.js";

/** @typedef {import("./health.js").Health} Health */
/** @typedef {import("./health.js").Service} Service */

/** @param {Service} service */
const saturationBar = ({ role, saturation, saturated }) =>
  saturation === null ? m("span.muted", "–") : progress({ label: `Saturation of ${role}`, fraction: saturation, tone: saturated ? "warn" : "info" });

/** @type {import("../../components/table.js").Column<Service>[]} */
const COLUMNS = [
  { title: "Service", cell: ({ role }) => literal(role) },
  { title: "Running", numeric: true, cell: ({ instances }) => count(instances) },
  { title: "Saturation", cell: saturationBar },
  { title: "CPU cores", numeric: true, cell: (service) => service.cpu_cores?.toFixed(2) ?? "–" },
  { title: "Memory", numeric: true, cell: (service) => bytes(service.memory_bytes) },
];

/** @param {Health} health */
export const scalingAdvice = ({ load: { advice } }) =>
  advice && notice({ tone: "warn", title: literal(advice.text) }, withCode(advice.action), " ", advice.command && m("code.command", literal(advice.command)));

/** @param {Health} health */
export function loadCard({ load, addCommands }) {
  const commands = Object.entries(addCommands).filter(([, command]) => command);
  return card({ title: "Load", subtitle: "Saturation of the busiest instance; CPU and memory of all together.", flush: true },
    m(".load", m(DataTable, { label: "Load", rows: load.services, columns: COLUMNS, empty: "No daemon reports its load" })),
    commands.length > 0 && m("details.pager", m("summary", "Add an instance"),
      facts(commands.map(([role, command]) => [role, m("code.command", literal(command))]))));
}
