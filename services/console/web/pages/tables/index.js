// The list of tables.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button, textField } from "../../components/form.js";
import { card, page } from "../../components/layout.js";
import { badge, empty, loaded, statusBadge } from "../../components/status.js";
import { DataTable, pager } from "../../components/table.js";
import { bytes, count } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { capacityText } from "./capacity.js";
import { CreateTableDialog } from "./create.js";
import { keyText } from "./keys.js";
import { describeRow, listNames } from "./listing.js";
import { CHANGING_REFRESH_MS, allIndexes } from "./model.js";

/** @typedef {import("./listing.js").Row} Row */

const REFRESH_MS = 15_000;
const DESCRIPTION_AGE_MS_MAX = 60_000;
const TYPING_PAUSE_MS = 150;

/** @param {(table: import("./model.js").Table) => Children} cell @returns {(row: Row) => Children} */
const described = (cell) => ({ table }) => (table ? cell(table) : "–");

/** @type {import("../../components/table.js").Column<Row>[]} */
const COLUMNS = [
  { title: "Name", cell: ({ name }) => m("a.tables-name", { href: href(["tables", name]) }, literal(name)) },
  { title: "Status", cell: ({ table, error }) => (table ? statusBadge(table.TableStatus) : badge("warn", error?.denied ? "Access denied" : "Unknown")) },
  { title: "Partition key", cell: described((table) => keyText(table, "HASH")) },
  { title: "Sort key", cell: described((table) => keyText(table, "RANGE")) },
  { title: "Capacity", cell: described((table) => m(".nowrap", capacityText(table))) },
  { title: "Indexes", numeric: true, cell: described((table) => count(allIndexes(table).length)) },
  { title: "Items", numeric: true, cell: described((table) => count(table.ItemCount)) },
  { title: "Size", numeric: true, cell: described((table) => bytes(table.TableSizeBytes)) },
];

/** @param {Row} row */
const inTransition = ({ table }) => Boolean(table && table.TableStatus !== "ACTIVE");

/** @type {Component} */
const Tables = () => {
  let search = "";
  let typingTimer = 0;
  let describedMs = 0;
  /** @type {string[]} The last name of each earlier page. */
  let trail = [];

  /** @type {Resource<{rows: Row[], more: boolean, prefix: string, earlier: string[]}>} */
  const list = resource(async () => {
    const [prefix, earlier] = [search.trim(), trail];
    const { names, more } = await listNames(prefix, earlier.at(-1));
    const recent = Date.now() - describedMs < DESCRIPTION_AGE_MS_MAX;
    if (!recent) describedMs = Date.now();
    const known = list.data?.rows.filter(({ table, error }) => error?.denied || (recent && table?.TableStatus === "ACTIVE"));
    const rows = await Promise.all(names.map((name) => known?.find((row) => row.name === name) ?? describeRow(name)));
    return { rows: rows.filter(({ table }) => table !== null), more, prefix, earlier };
  }, { everyMs: () => (list.data?.rows.some(inTransition) ? CHANGING_REFRESH_MS : REFRESH_MS) });
  const dialogs = dialogSlot(list.refresh);

  /** @param {string[]} earlier */
  const turnTo = (earlier) => () => {
    trail = earlier;
    list.refresh();
  };

  /** @param {string} value */
  function onchange(value) {
    search = value;
    clearTimeout(typingTimer);
    typingTimer = setTimeout(turnTo([]), TYPING_PAUSE_MS);
  }

  /** @param {NonNullable<typeof list.data>} data */
  function results({ rows, more, prefix, earlier }) {
    const placeholder = prefix || earlier.length
      ? empty({ title: "No matching tables" }, "The search matches the start of a name, and is case-sensitive.")
      : empty({ title: "No tables yet" }, "Choose Create table to add one. It needs only a name and a partition key.");
    const last = rows.at(-1);
    return card({ flush: true },
      m(DataTable, { label: "Tables", rows, columns: COLUMNS, empty: placeholder }),
      (more || earlier.length > 0) && pager({
        text: `Page ${earlier.length + 1}`,
        onprevious: earlier.length > 0 && turnTo(earlier.slice(0, -1)),
        onnext: more && last && turnTo([...earlier, last.name]),
      }));
  }

  return {
    onremove: list.stop,
    view: () =>
      page({ title: "Tables", actions: button({ kind: "primary", onclick: dialogs.opener(CreateTableDialog, {}) }, "Create table") },
        m(".tables-search",
          textField({ label: "Find tables", hideLabel: true, value: search, onchange, attrs: { type: "search", placeholder: "Name starts with…" } })),
        loaded(list, results),
        dialogs.view()),
  };
};

export default Tables;
