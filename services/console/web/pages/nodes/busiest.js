// The tables that use the most of the stores' time.
import { card } from "../../components/layout.js";
import { empty, loaded, loading, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { view } from "../../lib/api.js";
import { count, duration, percent, plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";

/** @typedef {{table: string, threads: number, share: number, readUnits: number, writeUnits: number}} Row */
/** @typedef {{periodMs: number, refreshMs: number, missingStores: number, tables: Row[]}} Busiest */

const TITLE = "Busiest tables";
const REFRESH_MIN_MS = 2000;

/** @type {import("../../components/table.js").Column<Row>[]} */
const COLUMNS = [
  { title: "Table or index", cell: (row) => m("strong", literal(row.table)) },
  { title: "Time", numeric: true, cell: (row) => percent(row.threads, 1) },
  { title: "Share", cell: (row) => progress({ label: `Share of ${row.table}`, fraction: row.share }) },
  { title: "Read units/s", numeric: true, cell: (row) => count(row.readUnits) },
  { title: "Write units/s", numeric: true, cell: (row) => count(row.writeUnits) },
];

/** @param {Busiest} busiest */
const subtitle = ({ periodMs, missingStores }) => [
  periodMs > 0 && `The time that the stores spent on each table over ${duration(periodMs)}. A time of 100% is one thread.`,
  missingStores > 0 && ` ${plural(missingStores, "store")} did not report.`,
];

/** @param {Busiest} busiest */
function ranking({ periodMs, tables }) {
  if (periodMs === 0) return loading("Measuring…");
  const placeholder = empty({ title: "No time was reported" }, "The stores are idle, or have not been upgraded.");
  return m(DataTable, { label: TITLE, rows: tables, columns: COLUMNS, empty: placeholder });
}

/** @type {Component} */
export const BusiestTables = () => {
  /** @type {Resource<Busiest>} */
  const busiest = resource(() => view("busiest_tables"), { everyMs: () => Math.max(busiest.data?.refreshMs ?? 0, REFRESH_MIN_MS) });
  return {
    onremove: busiest.stop,
    view: () => card({ title: TITLE, subtitle: busiest.data && subtitle(busiest.data), flush: true }, loaded(busiest, ranking)),
  };
};
