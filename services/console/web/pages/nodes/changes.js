// What is changing in the cluster: healing, drains and upgrades.
import { card, facts } from "../../components/layout.js";
import { badge, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { count, percent, plural } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { docHref } from "../docs/links.js";

/** @typedef {import("./inventory.js").Inventory} Inventory */
/** @typedef {import("./inventory.js").Repair} Repair */

/** @type {Record<string, [Tone, string]>} */
const STEPS = {
  leaderless: ["bad", "No leader"],
  silent: ["warn", "Member unreachable"],
  "too few members": ["warn", "Too few members"],
  learning: ["info", "Copying the log"],
  joining: ["info", "Joining"],
  log: ["info", "Waiting to copy items"],
  copying: ["info", "Copying items"],
};

/** @type {{title: string, cell: (repair: Repair) => Children}[]} */
const REPAIR_COLUMNS = [
  { title: "Group", cell: ({ group }) => String(group) },
  { title: "Table", cell: ({ table }) => literal(table) },
  { title: "Step", cell: ({ state }) => badge(...STEPS[state]) },
  { title: "Node", cell: ({ node }) => m("span.nowrap", literal(node || "–")) },
  { title: "Full replicas", cell: ({ state, replicas }) => (state === "leaderless" ? "Unknown" : `${replicas} of 3`) },
  {
    title: "Progress",
    cell: ({ group, done, total }) =>
      total > 0 ? progress({ label: `Copy of group ${group}`, fraction: done / total, text: percent(done / total) }) : "–",
  },
];

/** @param {string} path @param {string} text */
const docLink = (path, text) => m("a", { href: docHref(path) }, text);

/** @param {Inventory} inventory */
export function healingCard({ repairs, groups }) {
  if (repairs.length === 0) return null;
  const all = groups.leaderless + groups.healing + groups.moving + groups.waiting;
  const shown = all > repairs.length ? ` These are ${count(repairs.length)} of ${count(all)} partitions.` : "";
  return card(
    {
      title: "Healing and moves",
      subtitle: `A lost replica is replaced automatically if another node has room.${shown}`,
      flush: true,
    },
    m(DataTable, { label: "Healing and moves", rows: repairs, columns: REPAIR_COLUMNS, pageSize: 10 }),
  );
}

/** @param {import("./inventory.js").Store} store */
function drain({ node, report }) {
  const left = report?.replicas ? ` has ${plural(report.replicas, "replica")} left to move.` : " is empty.";
  return m("p", m("strong", literal(node)), left, report?.diskDrain && [" Cause: ", literal(report.diskDrain), "."]);
}

/** @param {Inventory} inventory */
export function drainsCard({ stores, formatLevel }) {
  const draining = stores.filter(({ state }) => state === "draining");
  const none =
    formatLevel === null
      ? "Drains are unknown while the system tables cannot be read."
      : ["No reachable node is being drained. To empty a node before you remove it, run ", m("code", "tercet drain NODE"), "."];
  return card(
    { title: "Drains", actions: docLink("docs/runbooks/drain.md", "How to drain") },
    draining.length > 0 ? draining.map(drain) : m("p.muted", none),
  );
}

/** @param {Inventory} inventory @param {number} versionCount */
function upgradeState({ stores, formatLevel }, versionCount) {
  const readable = Math.min(...stores.map(({ report }) => report?.readsLevel ?? 0));
  if (versionCount > 1) return "Several versions are running. Finish the upgrade, or roll it back.";
  if (readable === 0 || formatLevel === null) return "Unknown while a part of the cluster is unreachable.";
  if (readable <= formatLevel) return "No upgrade is pending.";
  return [`Every store can read level ${readable}. You can roll back until you run `, m("code", "tercet upgrade finalize"), "."];
}

/** @param {Inventory} inventory @param {import("../overview/health.js").Daemon[]} daemons */
export function upgradeCard(inventory, daemons) {
  const running = daemons.map(({ version }) => version).filter(Boolean);
  const versions = [...new Set(running)].map((version) =>
    m("div", literal(version), ` on ${plural(running.filter((other) => other === version).length, "daemon")}`),
  );
  return card(
    { title: "Upgrade", actions: docLink("docs/operating/upgrading.md", "How to upgrade") },
    facts([
      ["State", upgradeState(inventory, versions.length)],
      ["Versions", versions],
      ["Format level", String(inventory.formatLevel ?? "Unknown")],
    ]),
  );
}
