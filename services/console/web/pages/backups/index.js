// The Backups page: the backups, recovery windows and jobs of all tables.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button, textField } from "../../components/form.js";
import { card, page, stat } from "../../components/layout.js";
import { empty, loaded } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { count, dateTime, plural } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { backupTable } from "./backup-table.js";
import { CreateBackup } from "./dialogs.js";
import { jobsCard } from "./jobs.js";
import { pagedView } from "./model.js";
import { condition, damageNotice, lastVerified, remark, tableLink, viewPager } from "./parts.js";
import { position } from "./timeline.js";

/** @typedef {import("./model.js").Verification & {table: string, fromMs: number, days: number}} WindowRow */

const TYPING_PAUSE_MS = 300;

/** The bars share one axis, which ends now. @param {{rows: WindowRow[], nowMs: number}} windows */
function windowTable({ rows, nowMs }) {
  const oldestMs = Math.min(...rows.map((row) => row.fromMs));
  /** @type {import("../../components/table.js").Column<WindowRow>[]} */
  const columns = [
    { title: "Table", cell: (row) => tableLink(row.table) },
    { title: "Status", cell: condition },
    {
      title: "Restorable",
      cell: (row) => [
        m(".backups-span", m("div", { style: { marginLeft: position(row.fromMs, oldestMs, nowMs) } })),
        remark(`Since ${dateTime(row.fromMs)}; keeps ${plural(row.days, "day")}`),
      ],
    },
    { title: "Last verified", cell: lastVerified },
    { title: "", cell: (row) => m("a.nowrap", { href: href(["tables", row.table, "backups"]) }, "Choose a time") },
  ];
  const none = empty({ title: "No recovery windows" }, "Turn on point-in-time recovery in a table's Backups tab.");
  return m(DataTable, { label: "Recovery windows", rows, columns, empty: none });
}

/** @param {string} label @param {number | undefined} value @param {Tone} [tone] Applies unless the value is 0. */
const figure = (label, value, tone) => stat({ label, value: value === undefined ? "–" : count(value), tone: value ? tone : undefined });

/** @type {Component} */
const Backups = () => {
  let filter = "";
  let typing = 0;
  const all = ["backups", "recovery_windows", "jobs"].map((name) => pagedView(name, () => ({ filter: filter.trim() })));
  const [backups, windows, jobs] = all;
  const dialogs = dialogSlot(() => all.forEach((each) => each.refresh()));

  /** @param {string} value */
  function onchange(value) {
    filter = value;
    clearTimeout(typing);
    typing = window.setTimeout(() => all.forEach((each) => each.seek(0)), TYPING_PAUSE_MS);
  }
  const search = { type: "search", placeholder: "Filter by name", maxlength: 255 };
  const actions = () => [
    textField({ label: "Filter by table or backup name", hideLabel: true, value: filter, onchange, attrs: search }),
    button({ kind: "primary", onclick: dialogs.opener(CreateBackup, {}) }, "Create backup"),
  ];

  return {
    onremove() {
      clearTimeout(typing);
      all.forEach((each) => each.stop());
    },
    view() {
      const damaged = (backups.data?.urgent ?? 0) + (windows.data?.urgent ?? 0);
      return page(
        { title: "Backups", subtitle: "Backups and recovery windows are verified by regular test restores.", actions: actions() },
        damageNotice(damaged),
        filter.trim() && m("p.muted", "The figures and lists cover only the names that match the filter."),
        m(".stats", [
          figure("Backups", backups.data?.total),
          figure("Recovery windows", windows.data?.total),
          figure("Damaged", backups.data && windows.data && damaged, "bad"),
          figure("Running jobs", jobs.data?.urgent, "info"),
        ]),
        card(
          { title: "All backups", flush: true },
          loaded(backups, ({ rows }) => [backupTable({ dialogs, rows, showsTable: true }), viewPager(backups)]),
        ),
        card({ title: "Point-in-time recovery", flush: true }, loaded(windows, (data) => [windowTable(data), viewPager(windows)])),
        jobsCard(dialogs, jobs),
        dialogs.view(),
      );
    },
  };
};

export default Backups;
