// The hottest keys: those that dominated a busy partition, and the rankings of Contributor Insights.
import { button, selectField } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { empty, errorNotice, loaded, notice, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { dynamodb, view } from "../../lib/api.js";
import { compact, percent, plural } from "../../lib/format.js";
import { action, resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { periodText } from "./model.js";

const REFRESH_MS = 10_000;
const CHANGING_REFRESH_MS = 1000;
const PAGE_SIZE = 5;
const RANKINGS = [
  { value: "accessed_keys", label: "Most accessed partition keys" },
  { value: "accessed_items", label: "Most accessed items" },
  { value: "throttled_keys", label: "Most throttled partition keys" },
  { value: "throttled_items", label: "Most throttled items" },
];

/** @type {import("../../components/table.js").Column<{key?: string}>} */
const KEY_COLUMN = { title: "Key", cell: ({ key }) => (key === undefined ? m("span.muted", "Hidden") : m(".mono.heatmap-prose", literal(key))) };

/** @param {import("./model.js").Heat} heat */
export const hotKeysCard = (heat) => card({ title: "Hottest keys", flush: true }, m(DataTable, {
  label: "Hottest keys",
  rows: heat.events.filter(({ kind }) => kind === "hot_key").sort((a, b) => b.permille - a.permille),
  pageSize: PAGE_SIZE,
  empty: empty({ title: "No key stands out" }, "A key is listed when it gets a tenth of a busy partition's requests."),
  columns: [
    KEY_COLUMN,
    { title: "Peak share", cell: ({ permille, group }) => m("span.nowrap", percent(permille / 1000), m("span.muted", ` of partition ${group}`)) },
    { title: "Time", cell: (event) => m("span.nowrap", periodText(heat, event)) },
  ],
}));

/** @param {{key: string, percent: number, per_second: number}[]} rows */
const rankingTable = (rows) => m(DataTable, {
  label: "Sampled keys",
  rows,
  pageSize: PAGE_SIZE,
  empty: empty({ title: "No keys were sampled" }, "Keys appear here a few seconds after they are requested."),
  columns: [
    KEY_COLUMN,
    { title: "Share", cell: (row) => progress({ label: "Share of the requests", fraction: row.percent / 100 }) },
    { title: "Requests/s", numeric: true, cell: (row) => compact(row.per_second) },
  ],
});

/** @type {Component<{subject: {table: string, index?: string}}>} */
export const Insights = ({ attrs: { subject } }) => {
  let chosen = RANKINGS[0].value;
  /** The state that was just requested, until the cached view shows it. @type {boolean | null} */
  let awaited = null;
  const keys = resource(async () => {
    const data = await view("hot_keys", subject);
    if (data.enabled === awaited) awaited = null;
    return data;
  }, { everyMs: () => (awaited === null ? REFRESH_MS : CHANGING_REFRESH_MS) });
  const toggle = action(async () => {
    const enable = !keys.data.enabled;
    await dynamodb("UpdateContributorInsights",
      { TableName: subject.table, IndexName: subject.index, ContributorInsightsAction: enable ? "ENABLE" : "DISABLE" });
    awaited = enable;
    await keys.refresh();
  });

  return {
    onremove: keys.stop,
    view() {
      const options = RANKINGS.filter(({ value }) => keys.data?.[value]?.length);
      const shown = (options.find(({ value }) => value === chosen) ?? options[0])?.value;
      const actions = keys.data && [
        shown && selectField({ label: "Ranking", hideLabel: true, options, value: shown, onchange: (value) => { chosen = value; } }),
        button({ busy: toggle.busy || awaited !== null, onclick: () => toggle.run() }, keys.data.enabled ? "Turn off" : "Turn on"),
      ];
      return card({ title: "Contributor Insights", subtitle: "The keys of recent requests, sampled at any load", actions, flush: true },
        errorNotice(toggle.error),
        loaded(keys, (data) => {
          if (!data.shows_keys) return empty({ title: "Keys are hidden" }, "To see keys, you need permission to scan the whole table.");
          if (!data.enabled) return empty({ title: "Contributor Insights is off" }, "Turn it on to rank the most accessed and most throttled keys.");
          const missing = data.unreachable_stores;
          return [missing > 0 && notice({ tone: "warn" }, `${plural(missing, "store")} did not respond, so keys may be missing.`),
            rankingTable(data[shown] ?? [])];
        }));
    },
  };
};
