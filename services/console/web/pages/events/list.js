// The cluster's history of events, newest first.
import { card } from "../../components/layout.js";
import { badge, empty, loaded } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { view } from "../../lib/api.js";
import { ago, dateTime, sentence } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";

/** @typedef {{time_ms: number, kind: string, node: string, text: string}} ClusterEvent */
/** @typedef {{sources: number, events: ClusterEvent[]}} Timeline */

const POLL_MS = 10_000;
const RECENT_COUNT = 9;

/** @type {import("../../components/table.js").Column<ClusterEvent>[]} */
const COLUMNS = [
  { title: "Time", cell: (event) => m("span.nowrap", dateTime(event.time_ms)) },
  { title: "Kind", cell: ({ kind }) => badge("neutral", literal(sentence(kind))) },
  { title: "Node", cell: ({ node }) => m("span.nowrap", literal(node)) },
  { title: "Event", cell: ({ text }) => literal(text) },
];

/** @type {typeof COLUMNS} */
const BRIEF_COLUMNS = [{ title: "Time", cell: (event) => m("span.nowrap.muted", ago(event.time_ms)) }, ...COLUMNS.slice(-2)];

/** @param {() => {kind?: string, count?: number}} query @returns {Resource<Timeline>} */
export const watchEvents = (query) => resource(() => view("events", query()), { everyMs: POLL_MS });

/** @param {Timeline} timeline */
export function eventTable({ sources, events }, columns = COLUMNS) {
  const nothing = sources > 0 ? "No events" : empty({ title: "The history is unavailable" }, "No daemon that keeps it responds.");
  return m(".events", m(DataTable, { label: "Events", rows: [...events].reverse(), columns, empty: nothing }));
}

/** @type {Component} */
export const RecentEvents = () => {
  const timeline = watchEvents(() => ({ count: RECENT_COUNT }));
  const showAll = () => m("a", { href: href(["events"]) }, "Show all");
  return {
    onremove: timeline.stop,
    view: () =>
      card({ title: "Recent events", subtitle: "Elections, splits, healing and upgrades.", actions: showAll(), flush: true },
        loaded(timeline, (data) => eventTable(data, BRIEF_COLUMNS))),
  };
};
