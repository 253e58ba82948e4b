// Restores, exports, imports and bulk puts, with their progress.
import { ConfirmByName, Dialog } from "../../components/dialog.js";
import { button } from "../../components/form.js";
import { card, facts } from "../../components/layout.js";
import { badge, empty, loaded, notice, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { dynamodb } from "../../lib/api.js";
import { bytes, count, dateTime, duration, plural, sentence } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { arnOf, SECOND_MS } from "./model.js";
import { remark, tableLink, time, viewPager } from "./parts.js";

/**
 * @typedef {{kind: "restore" | "export" | "import" | "bulk", id: string, table: string, source: string, status: string,
 *   running: boolean, problem: string, startedMs: number, endedMs: number, atMs: number, items: number,
 *   expectedItems: number, failedItems: number, bytes: number, expectedBytes: number}} Job
 */
/** @typedef {import("../../components/dialog-slot.js").DialogSlot} DialogSlot */

const TITLES = { restore: "Restore", export: "Export", import: "Import", bulk: "Bulk put" };
/** @type {Record<string, Tone>} */
const TONES = { IN_PROGRESS: "info", COMPLETED: "ok", COMPLETED_WITH_ERRORS: "warn", FAILED: "bad" };
const RUNNING_FRACTION_MAX = 0.99; // The expected number of items is an estimate.

/** @param {Job} job */
const jobArn = ({ kind, table, id }) => arnOf(kind === "bulk" ? `bulk-operation/${id}` : `table/${table}/${kind}/${id}`);

/** Lists the values of a description. @param {object} description @returns {[string, Children][]} */
const flatten = (description, path = "") =>
  Object.entries(description).flatMap(([name, value]) => {
    const label = path + name.replace(/([a-z\d])([A-Z])/g, "$1 $2");
    if (typeof value === "object") return name === "TableCreationParameters" ? [] : flatten(value, `${label}: `);
    return [[label, name.endsWith("Time") ? dateTime(value * SECOND_MS) : literal(String(value))]];
  });

/**
 * Buckets and failure messages, which may quote items, come from the API and need its permissions.
 * @type {Component<{job: Job, onclose: () => void}>}
 */
const Details = ({ attrs: { job, onclose } }) => {
  const noun = job.kind === "bulk" ? "BulkOperation" : TITLES[job.kind];
  const details = resource(() => dynamodb(`Describe${noun}`, { [`${noun}Arn`]: jobArn(job) }));
  const content = () => loaded(details, (response) => facts(flatten(Object.values(response)[0])));
  return {
    onremove: details.stop,
    view: () => m(Dialog, { title: `${TITLES[job.kind]} details`, wide: true, onclose }, content()),
  };
};

/** @param {Job} job */
function progressCell(job) {
  const items = plural(job.items, "item") + (job.failedItems ? `, ${count(job.failedItems)} failed` : "");
  if (!job.running) return items + (job.endedMs ? ` in ${duration(job.endedMs - job.startedMs)}` : "");
  const label = `${TITLES[job.kind]} of ${job.table || job.source}`;
  if (!job.expectedBytes && !job.expectedItems) return progress({ label, text: `${items} so far` });
  const fraction = job.expectedBytes ? job.bytes / job.expectedBytes : job.items / job.expectedItems;
  const text = job.expectedBytes
    ? `${items}; ${bytes(job.bytes)} of ${bytes(job.expectedBytes)}`
    : `${count(job.items)} of about ${plural(job.expectedItems, "item")}`;
  return progress({ label, fraction: Math.min(fraction, RUNNING_FRACTION_MAX), text });
}

/** @param {DialogSlot} dialogs @param {Job} job */
function actions(dialogs, job) {
  const onsubmit = () => dynamodb("CancelBulkOperation", { BulkOperationArn: jobArn(job) });
  const stop = dialogs.opener(
    ConfirmByName,
    { title: "Stop the bulk put", name: job.table, submitLabel: "Stop", onsubmit },
    "The items that have been written stay in the table.",
  );
  return m(".backups-actions", [
    job.kind !== "restore" && button({ small: true, onclick: dialogs.opener(Details, { job }) }, "Details"),
    job.kind === "bulk" && job.status === "IN_PROGRESS" && button({ small: true, onclick: stop }, "Stop"),
  ]);
}

/**
 * A failed restore deletes its table, which holds the only record of the job. This reports a restore that vanishes.
 * @type {Component<{rows: Job[]}>}
 */
const LostRestores = () => {
  const lost = new Set();
  /** @type {string[]} */
  let running = [];
  const check = (/** @type {string} */ TableName) =>
    dynamodb("DescribeTable", { TableName }).catch((error) => {
      if (error.type === "ResourceNotFoundException") lost.add(TableName);
      m.redraw();
    });
  /** @param {{attrs: {rows: Job[]}}} vnode */
  function compare({ attrs: { rows } }) {
    const current = rows.filter((job) => job.kind === "restore" && job.table && job.status !== "COMPLETED").map((job) => job.table);
    running.filter((table) => !current.includes(table)).forEach(check);
    current.forEach((table) => lost.delete(table));
    running = current;
  }
  const report = (/** @type {string} */ table) =>
    notice(
      { tone: "bad", title: ["The restore into ", literal(table), " did not finish"] },
      "Its table has been deleted. If the restore failed, the log of tercet-backup has the cause.",
    );
  return { oninit: compare, onbeforeupdate: compare, view: () => [...lost].map(report) };
};

/** @param {DialogSlot} dialogs @param {ReturnType<typeof import("./model.js").pagedView>} jobs */
export function jobsCard(dialogs, jobs) {
  /** @type {import("../../components/table.js").Column<Job>[]} */
  const columns = [
    { title: "Job", cell: (job) => m("span.nowrap", TITLES[job.kind]) },
    {
      title: "Table",
      cell: (job) => [
        job.table ? tableLink(job.table, "overview") : "Another table", // Its name needs tercet:ViewCluster.
        remark(job.kind === "restore" ? `From ${job.source || "another table"} as of ${dateTime(job.atMs)}` : ""),
      ],
    },
    { title: "Status", cell: (job) => [badge(TONES[job.status] ?? "neutral", sentence(job.status)), remark(job.problem)] },
    { title: "Progress", cell: progressCell },
    { title: "Started", cell: (job) => time(job.startedMs) },
    { title: "", cell: (job) => actions(dialogs, job) },
  ];
  const none = empty({ title: "No jobs" }, "Restores, exports, imports and bulk puts appear here with their progress.");
  return card(
    { title: "Jobs", subtitle: "Running jobs, and those started in the last 30 days.", flush: true },
    loaded(jobs, ({ rows }) => [m(LostRestores, { rows }), m(DataTable, { label: "Jobs", rows, columns, empty: none }), viewPager(jobs)]),
  );
}
