// A table's Overview tab: its definition, its replicas and its traffic.
import { card, facts, stat } from "../../components/layout.js";
import { bytes, count, dateTime } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { capacityCharts, requestCharts } from "../traffic/charts.js";
import { trafficHistory } from "../traffic/history.js";
import { capacityText, limitsOf } from "./capacity.js";
import { keyText } from "./keys.js";
import { allIndexes } from "./model.js";
import { Replicas, otherReplicas } from "./replicas.js";

/** @type {Component<import("./model.js").TabAttrs>} */
const Overview = ({ attrs: { name } }) => {
  const history = trafficHistory(() => ({ table: name }));
  return {
    onremove: history.stop,
    view: ({ attrs: { table, refresh } }) =>
      m(".stack",
        m(".stats",
          stat({ label: "Items", value: count(table.ItemCount), hint: "Counted periodically" }),
          stat({ label: "Size", value: bytes(table.TableSizeBytes), hint: "Without indexes" }),
          stat({ label: "Indexes", value: count(allIndexes(table).length) }),
          stat({ label: "Regions", value: count(otherReplicas(table).length + 1) })),
        card({ title: "Definition" }, facts([
          ["Partition key", keyText(table, "HASH")],
          ["Sort key", keyText(table, "RANGE")],
          ["Capacity", capacityText(table)],
          ["Created", dateTime(table.CreationDateTime * 1000)],
          ["ARN", m("span.mono", literal(table.TableArn))],
        ])),
        otherReplicas(table).length > 0 && m(Replicas, { name, table, refresh }),
        history.section({ title: "Traffic", subtitle: "Reads and writes of this table's items." },
          (traffic, isUncertain) => [
            capacityCharts(traffic, limitsOf(table)),
            requestCharts(traffic, { isUncertain, isGlobal: otherReplicas(table).length > 0 }),
          ])),
  };
};

export default Overview;
