// Shows items as the rows of a table.
import { button } from "../../components/form.js";
import { DataTable } from "../../components/table.js";
import { plural } from "../../lib/format.js";
import { literal, visible } from "../../lib/text.js";
import { attribute, attributeNames, isSet, isVector, TYPE_NAMES, valueText } from "./values.js";

const COLUMNS_MAX = 40;
const CELL_CHARS_MAX = 200;
const TOOLTIP_CHARS_MAX = 1000;
const SHORT_CHARS_MAX = 20;

/** @typedef {import("./values.js").Item} Item */
/** @typedef {import("../../components/table.js").Column<Item>} Column */

/** @param {string} text */
export const excerpt = (text) => [literal(text.slice(0, CELL_CHARS_MAX)), text.length > CELL_CHARS_MAX && m("span.muted", "…")];

/** @param {string} type @param {string} text */
const tooltip = (type, text) => `${TYPE_NAMES[type]}: ${visible(text.slice(0, TOOLTIP_CHARS_MAX))}${text.length > TOOLTIP_CHARS_MAX ? "…" : ""}`;

/** @param {import("./values.js").Value | undefined} value */
export function valueCell(value) {
  if (!value) return null;
  const [type] = Object.keys(value);
  const text = valueText(value);
  return m("span.item-value", { "data-type": type, title: tooltip(type, text) }, text ? excerpt(text) : m("em.muted", "empty"));
}

/** @param {object} value */
export const jsonBlock = (value) =>
  m("pre.item-json.mono", { tabindex: 0 }, JSON.stringify(value, null, 2).split("\n").map((line) => [literal(line), "\n"]));

/** @param {import("./values.js").Value | undefined} value @param {boolean} isKey */
function gridCell(value, isKey) {
  if (!value) return null;
  if (isKey) return m(".item-cell.key", valueCell(value));
  if (isVector(value)) return m(".item-cell.muted", { title: tooltip("L", valueText(value)) }, `[${plural(value.L.length, "number")}]`);
  return m(".item-cell", { class: !value.N && valueText(value).length > SHORT_CHARS_MAX ? "long" : "" }, valueCell(value));
}

/** Maps, lists and sets say little on one line, so their columns come last. @param {Item[]} items @param {string[]} keyNames */
function columnNames(items, keyNames) {
  const collections = new Set(items.flatMap(Object.entries).filter(([, v]) => v.M || v.L || isSet(Object.keys(v)[0])).map(([name]) => name));
  return attributeNames(items, keyNames).sort((a, b) => Number(collections.has(a)) - Number(collections.has(b)));
}

/** @param {Item[]} items @param {string} text @param {string} label precedes the row's number @param {(item: Item) => unknown} onclick @returns {Column} */
export const buttonColumn = (items, text, label, onclick) => ({
  title: "",
  cell: (item) => button({ kind: "quiet", small: true, label: `${label} ${items.indexOf(item) + 1}`, onclick: () => onclick(item) }, text),
});

/**
 * @param {Item[]} items @param {import("./schema.js").Key[]} keys @param {(item: Item) => unknown} [onopen]
 * @param {Column[]} extra columns before the attributes
 */
export function itemGrid(items, keys, onopen, extra = []) {
  const keyNames = keys.map(({ name }) => name);
  const names = columnNames(items, keyNames);
  /** @type {Column[]} */
  const columns = names.slice(0, COLUMNS_MAX).map((name) =>
    ({ title: excerpt(name), cell: (item) => gridCell(attribute(item, name), keyNames.includes(name)) }));
  columns.unshift(...extra);
  if (onopen) columns.unshift(buttonColumn(items, "Open", "Open item", onopen));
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
