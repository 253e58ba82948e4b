// A table with sorting and paging in the browser.
import { count } from "../lib/format.js";
import { button } from "./form.js";
import { empty } from "./status.js";

const DEFAULT_PAGE_SIZE = 25;
const collator = new Intl.Collator("en", { numeric: true });

/**
 * @template [Row=any]
 * @typedef {object} Column
 * @property {Children} title an empty title marks a column of buttons
 * @property {(row: Row) => Children} cell
 * @property {boolean} [numeric] aligns the column to the right
 * @property {(row: Row) => string | number} [sortBy]
 */

/** @typedef {(() => unknown) | null | false} PageTurn */

/** A button without a handler is disabled. @param {{text?: Children, onprevious?: PageTurn, onnext?: PageTurn}} attrs */
export function pager({ text, onprevious, onnext }) {
  /** @type {(label: string, turn?: PageTurn) => Children} */
  const turnButton = (label, turn) => button({ small: true, disabled: !turn, onclick: () => turn && turn() }, label);
  return m(".pager.spread", m("span.muted.small", text), m(".row", turnButton("Previous", onprevious), turnButton("Next", onnext)));
}

/** @param {string | number} a @param {string | number} b */
const compare = (a, b) => (typeof a === "number" && typeof b === "number" ? a - b : collator.compare(String(a), String(b)));

/** @param {Column} column */
const alignment = (column) => (column.numeric || !column.title ? "numeric" : "");

/** @type {Component<{label: string, rows: readonly any[], columns: Column[], pageSize?: number, empty?: Children}>} */
export const DataTable = () => {
  let pageIndex = 0;
  let sortIndex = -1;
  let descending = false;

  /** @param {Column} column @param {number} index */
  function header(column, index) {
    const onclick = () => {
      descending = index === sortIndex ? !descending : Boolean(column.numeric);
      sortIndex = index;
      pageIndex = 0;
    };
    const title = column.title || m("span.sr-only", "Actions");
    const order = index === sortIndex && { "aria-sort": descending ? "descending" : "ascending" };
    return m("th[scope=col]", { class: alignment(column), ...order }, column.sortBy ? m("button[type=button]", { onclick }, title) : title);
  }

  return {
    view({ attrs: { label, rows, columns, pageSize = DEFAULT_PAGE_SIZE, empty: placeholder = "Nothing to show" } }) {
      if (!rows.length) return typeof placeholder === "string" ? empty({ title: placeholder }) : placeholder;
      const sortBy = columns[sortIndex]?.sortBy;
      const sorted = sortBy ? [...rows].sort((a, b) => compare(sortBy(a), sortBy(b)) * (descending ? -1 : 1)) : rows;
      const size = Math.min(pageSize, rows.length);
      pageIndex = Math.min(pageIndex, Math.ceil(rows.length / size) - 1);
      const start = pageIndex * size;
      const end = Math.min(start + size, rows.length);
      return m(".data-table",
        m(".table-scroll", { tabindex: 0 },
          m("table", { "aria-label": label },
            m("thead", m("tr", columns.map(header))),
            m("tbody", sorted.slice(start, end).map((row) =>
              m("tr", columns.map((column) => m("td", { class: alignment(column) }, column.cell(row)))))))),
        rows.length > size && pager({
          text: `${count(start + 1)}–${count(end)} of ${count(rows.length)}`,
          onprevious: start > 0 && (() => pageIndex--),
          onnext: end < rows.length && (() => pageIndex++),
        }));
    },
  };
};
