// The frame of a table's page. Each tab is loaded on its first visit, and receives the TabAttrs of model.js.
import { card, page, tabs } from "../../components/layout.js";
import { empty, loaded, statusBadge } from "../../components/status.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { CHANGING_REFRESH_MS, describeTable, isChanging } from "./model.js";

const REFRESH_MS = 10_000;

/**
 * A tab without `needsTable` is shown before the description has loaded, and also if the user may not read it.
 * @type {{id: string, label: string, needsTable?: boolean, load: () => Promise<{default: any}>}[]}
 */
const TABS = [
  { id: "overview", label: "Overview", needsTable: true, load: () => import("./overview.js") },
  { id: "items", label: "Items", load: () => import("../items/index.js") },
  { id: "indexes", label: "Indexes", needsTable: true, load: () => import("./indexes.js") },
  { id: "heatmap", label: "Heatmap", load: () => import("../heatmap/index.js") },
  { id: "stream", label: "Stream", load: () => import("../stream/index.js") },
  { id: "backups", label: "Backups", load: () => import("../backups/tab.js") },
  { id: "settings", label: "Settings", needsTable: true, load: () => import("./settings.js") },
];

const missingTable = () =>
  card({}, empty({ title: "This table does not exist", actions: m("a.button", { href: href(["backups"]) }, "Look for a backup") },
    "Check the name, which is case-sensitive. The table may have been deleted."));

/** @type {Component<{name: string, tab: string}>} */
const TablePage = ({ attrs: { name, tab } }) => {
  const current = TABS.find(({ id }) => id === tab) ?? TABS[0];
  const items = TABS.map(({ id, label }) => ({ id, label, href: href(["tables", name, id]) }));
  const code = resource(current.load);
  /** @type {Resource<import("./model.js").Table | null>} */
  const table = resource(() => describeTable(name), { everyMs: () => (table.data && isChanging(table.data) ? CHANGING_REFRESH_MS : REFRESH_MS) });
  const content = () => loaded(code, (module) => m(module.default, { name, table: table.data, refresh: table.refresh }));
  const body = () => [tabs({ label: "Table", current: current.id, items }), current.needsTable ? loaded(table, content) : content()];

  return {
    onremove() {
      table.stop();
      code.stop();
    },
    view: () =>
      page({ title: literal(name), parent: { label: "Tables", href: href(["tables"]) }, actions: table.data && statusBadge(table.data.TableStatus) },
        table.data === null ? missingTable() : body()),
  };
};

export default TablePage;
