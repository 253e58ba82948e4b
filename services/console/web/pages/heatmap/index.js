// A table's Heatmap tab.
import { segmented, selectField } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { empty, loaded } from "../../components/status.js";
import { view } from "../../lib/api.js";
import { duration, plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { eventsCard } from "./events.js";
import { hotKeysCard, Insights } from "./keys.js";
import { METRICS, toHeat } from "./model.js";
import { Plot } from "./plot.js";
import { throttlesCard } from "./throttles.js";

const REFRESH_MS = 5000;
const TRAFFIC_MINUTES_MIN = 15;
const PERIODS = [{ value: 10, label: "10 min" }, { value: 60, label: "1 hour" }, { value: 360, label: "6 hours" }];
const COLORINGS = Object.values(METRICS).map(({ label }, value) => ({ value, label }));

/** @param {import("./model.js").Heat} heat */
const subtitleOf = (heat) =>
  `${plural(heat.partitions, "partition")}, ordered by the hash of the partition key. Each column covers ${duration(heat.column_ms)}.`;

/** @type {Component<{name: string, table?: import("../tables/model.js").Table}>} */
const Heatmap = ({ attrs: { name } }) => {
  const choice = { index: "", minutes: PERIODS[0].value };
  let coloring = 0;
  const subject = () => ({ table: name, ...(choice.index && { index: choice.index }) });
  const history = resource(async () => toHeat(await view("heatmap", { ...subject(), minutes: choice.minutes })), { everyMs: REFRESH_MS });
  const traffic = resource(() => view("table_traffic", { ...subject(), minutes: Math.max(choice.minutes, TRAFFIC_MINUTES_MIN) }), { everyMs: REFRESH_MS });

  /** @param {Partial<typeof choice>} change */
  function choose(change) {
    Object.assign(choice, change);
    history.reset();
    traffic.reset();
  }

  /** @param {{IndexName: string}[]} indexes */
  function controls(indexes) {
    const subjects = [{ value: "", label: "Table" }, ...indexes.map(({ IndexName }) => ({ value: IndexName, label: `Index ${IndexName}` }))];
    return [
      indexes.length > 0 && selectField({ label: "Table or index", hideLabel: true, options: subjects,
        value: choice.index, onchange: (index) => choose({ index }) }),
      selectField({ label: "Color by", hideLabel: true, options: COLORINGS, value: coloring, onchange: (value) => { coloring = value; } }),
      segmented({ label: "Period", options: PERIODS, value: choice.minutes, onchange: (minutes) => choose({ minutes }) }),
    ];
  }

  /** @param {import("./model.js").Heat} heat */
  const plot = (heat) => (heat.cells.length > 0
    ? m(Plot, { heat, metric: Object.values(METRICS)[coloring] })
    : empty({ title: "No traffic in this period" }, "Reads and writes appear here within ten seconds."));

  return {
    onremove() {
      history.stop();
      traffic.stop();
    },
    view({ attrs: { table } }) {
      const heat = history.data;
      const indexes = [...(table?.GlobalSecondaryIndexes ?? []), ...(table?.VectorIndexes ?? [])];
      return m(".stack.heatmap",
        card({ title: "Key heatmap", subtitle: heat && subtitleOf(heat), actions: controls(indexes) }, loaded(history, plot)),
        heat && [
          m(".heatmap-pair", hotKeysCard(heat), throttlesCard(heat, traffic, choice.index !== "")),
          eventsCard(heat),
          !table?.VectorIndexes?.some(({ IndexName }) => IndexName === choice.index) &&
            [m(Insights, { key: `index:${choice.index}`, subject: subject() })],
        ]);
    },
  };
};

export default Heatmap;
