// Shows items as the rows of a table.
import { button } from "../../components/form.js";
import { DataTable } from "../../components/table.js";
import { literal } from "../../lib/text.js";
import { attribute, attributeNames, TYPE_NAMES, valueText } from "./values.js";

const COLUMNS_MAX = 40;
const CELL_CHARS_MAX = 200;

/** @typedef {import("./values.js").Item} Item */

/** @param {string} text */
export const excerpt = (text) => [literal(text.slice(0, CELL_CHARS_MAX)), text.length > CELL_CHARS_MAX && m("span.muted", "…")];

/** @param {import("./values.js").Value | undefined} value */
export function valueCell(value) {
  if (!value) return null;
  const [type] = Object.keys(value);
  const text = valueText(value);
  return m("span.item-value", { "data-type": type, title: TYPE_NAMES[type] }, text ? excerpt(text) : m("em.muted", "empty"));
}

/** @param {object} value */
export const jsonBlock = (value) =>
  m("pre.item-json.mono", { tabindex: 0 }, JSON.stringify(value, null, 2).split("\n").map((line) => [literal(line), "\n"]));

/** @param {Item[]} items @param {import("./schema.js").Key[]} keys @param {(item: Item) => unknown} [onopen] */
export function itemGrid(items, keys, onopen) {
  const names = attributeNames(items, keys.map(({ name }) => name));
  /** @type {import("../../components/table.js").Column<Item>[]} */
  const columns = names.slice(0, COLUMNS_MAX).map((name) => ({ title: excerpt(name), cell: (item) => valueCell(attribute(item, name)) }));
  if (onopen) {
    columns.unshift({ title: "", cell: (item) => button({ small: true, label: `Open item ${items.indexOf(item) + 1}`, onclick: () => onopen(item) }, "Open") });
  }
  return m(".item-grid",
    m(DataTable, { label: "Items", rows: items, columns, pageSize: items.length }),
    names.length > COLUMNS_MAX && m(".pager.muted.small", `${COLUMNS_MAX} of ${names.length} attributes are shown. Open an item to see all of them.`));
}

/** Show attributes of several versions of an item side by side. @param {string[]} names @param {[string, Item][]} versions */
export function comparison(names, versions) {
  const columns = versions.map(([title, item]) =>
    ({ title, cell: (/** @type {string} */ name) => valueCell(attribute(item, name)) ?? m("em.muted", "absent") }));
  return m(DataTable, { label: "Changes", rows: names, columns: [{ title: "Attribute", cell: excerpt }, ...columns], empty: "No differences" });
}
