// A table's Indexes tab.
import { dialogSlot } from "../../components/dialog-slot.js";
import { ConfirmByName } from "../../components/dialog.js";
import { button, selectField } from "../../components/form.js";
import { card, facts } from "../../components/layout.js";
import { badge, empty, loaded, progress, statusBadge } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { view } from "../../lib/api.js";
import { bytes, count, plural, sentence } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { capacityCharts } from "../traffic/charts.js";
import { trafficHistory } from "../traffic/history.js";
import { CapacityDialog, limitsOf, modeOf } from "./capacity.js";
import { draftDialog, watchEdits } from "./draft.js";
import { PROJECTIONS, indexDraft, indexFields, indexRequest } from "./index-form.js";
import { attributeDefinitions, attributesText, keyText } from "./keys.js";
import { allIndexes, globalIndexes, secondaryIndexes, updateTable, vectorIndexes } from "./model.js";

/** @typedef {import("./model.js").Table} Table */
/** @typedef {import("./model.js").Index} Index */
/** @typedef {import("./model.js").AnyIndex} AnyIndex */
/** @typedef {import("./model.js").VectorIndex} VectorIndex */
/** @typedef {import("../../components/table.js").Column} Column */
/** @typedef {{index: string, items: number, itemsDone: number, partitions: number, partitionsDone: number, leaderless: number}} Backfill */

const BACKFILL_REFRESH_MS = 3000;

const CreateIndexDialog = draftDialog((/** @type {{table: Table}} */ { table }) => {
  const index = indexDraft();
  return {
    title: "Create global index",
    submitLabel: "Create index",
    isEdited: watchEdits(index),
    fields: () => indexFields(index, modeOf(table)),
    onsubmit: () => updateTable(table, {
      AttributeDefinitions: attributeDefinitions([index.keys]),
      GlobalSecondaryIndexUpdates: [{ Create: indexRequest(index, modeOf(table)) }],
    }),
  };
});

/** @param {Backfill} backfill */
function backfillProgress({ index, items, itemsDone, partitions, partitionsDone, leaderless }) {
  const label = `Backfill of ${index}`;
  if (leaderless) return progress({ label, tone: "warn", text: `Waiting for ${plural(leaderless, "partition")} without a leader` });
  return [
    progress({ label, fraction: items ? itemsDone / items : partitionsDone / partitions }),
    m(".muted.small", `${count(itemsDone)} of ${plural(items, "item")} read, ${count(partitionsDone)} of ${plural(partitions, "partition")} finished`),
  ];
}

/** @type {Component<{name: string}>} */
const Backfills = ({ attrs: { name } }) => {
  /** @type {Resource<Backfill[]>} */
  const backfills = resource(() => view("backfills", { table: name }), { everyMs: BACKFILL_REFRESH_MS });
  return {
    onremove: backfills.stop,
    view: () =>
      card({ title: "Backfill", subtitle: "A new index can be queried once the existing items have been copied into it." },
        loaded(backfills, (list) => facts(list.map((backfill) => [literal(backfill.index), backfillProgress(backfill)])))),
  };
};

/** Needs a table with a global index. @type {Component<{table: Table}>} */
const Consumption = ({ attrs }) => {
  let [chosen] = globalIndexes(attrs.table);
  const history = trafficHistory(() => ({ table: attrs.table.TableName, index: chosen.IndexName }));

  /** @param {Table} table @param {string} name falls back to the first index if this one was deleted */
  function choose(table, name) {
    const previous = chosen;
    chosen = globalIndexes(table).find(({ IndexName }) => IndexName === name) ?? globalIndexes(table)[0];
    if (chosen.IndexName !== previous.IndexName) history.reset();
  }

  return {
    onremove: history.stop,
    onbeforeupdate: ({ attrs: { table } }) => choose(table, chosen.IndexName),
    view({ attrs: { table } }) {
      const options = globalIndexes(table).map(({ IndexName }) => IndexName);
      const controls = selectField({ label: "Charted index", hideLabel: true, options, value: chosen.IndexName, onchange: (name) => choose(table, name) });
      return history.section({ title: "Consumption", subtitle: "Each global index has its own capacity.", controls },
        (traffic) => capacityCharts(traffic, limitsOf(table, chosen)));
    },
  };
};

/** @param {AnyIndex} index */
const projectionText = ({ Projection: { ProjectionType, NonKeyAttributes } }) =>
  NonKeyAttributes ? ["Keys", NonKeyAttributes.map((name) => [", ", literal(name)])] : PROJECTIONS.find(({ value }) => value === ProjectionType)?.label;

/** @param {Table} table @returns {import("../../components/table.js").Column<Index>[]} */
const secondaryColumns = (table) => [
  { title: "Kind", cell: (index) => (index.IndexStatus ? "Global" : "Local") },
  { title: "Partition key", cell: (index) => keyText(table, "HASH", index) },
  { title: "Sort key", cell: (index) => keyText(table, "RANGE", index) },
];

/** @param {Table} table @param {VectorIndex} index @param {string} role */
const searchSchemaText = (table, { SearchSchema = [] }, role) =>
  attributesText(table, SearchSchema.filter((element) => element.SearchSchemaElementType === role));

/** @param {VectorIndex} index */
const vectorText = ({ VectorAttribute, Dimensions, DistanceFunction }) => [
  m(".mono", literal(VectorAttribute.AttributeName)),
  m(".muted.small.nowrap", `${sentence(DistanceFunction)}, ${plural(Dimensions, "dimension")}`),
];

/** @param {Table} table @returns {import("../../components/table.js").Column<VectorIndex>[]} */
const vectorColumns = (table) => [
  { title: "Vector", cell: vectorText },
  { title: "Partition key", cell: (index) => searchSchemaText(table, index, "HASH") },
  { title: "Filters", cell: (index) => searchSchemaText(table, index, "INLINE_FILTER") },
];

/** @type {Component<import("./model.js").TabAttrs>} */
const Indexes = ({ attrs: { name, refresh } }) => {
  const dialogs = dialogSlot(refresh);

  /** @param {Table} table @param {AnyIndex} index @param {string} updates */
  function deleteButton(table, { IndexName, IndexStatus }, updates) {
    const onsubmit = () => updateTable(table, { [updates]: [{ Delete: { IndexName } }] });
    const onclick = dialogs.opener(ConfirmByName, { title: "Delete index", name, onsubmit },
      ["Queries of the index ", m("strong", literal(IndexName)), " will fail. The table keeps its items. Confirm with the table's name."]);
    return button({ small: true, label: `Delete ${IndexName}`, disabled: IndexStatus === "DELETING", onclick }, "Delete");
  }

  /**
   * Local indexes have no status.
   * @param {Table} table @param {Column[]} own the columns of one kind of index @param {string} updates its member of UpdateTable
   * @returns {import("../../components/table.js").Column<AnyIndex>[]}
   */
  const columns = (table, [first, ...rest], updates) => [
    { title: "Name", cell: (index) => m(".tables-name", literal(index.IndexName)) },
    first,
    { title: "Status", cell: (index) => (index.Backfilling ? badge("info", "Backfilling") : statusBadge(index.IndexStatus ?? table.TableStatus)) },
    ...rest,
    { title: "Projection", cell: projectionText },
    { title: "Items", numeric: true, cell: (index) => count(index.ItemCount) },
    { title: "Size", numeric: true, cell: (index) => bytes(index.IndexSizeBytes) },
    { title: "", cell: (index) => index.IndexStatus && deleteButton(table, index, updates) },
  ];

  return {
    view({ attrs: { table } }) {
      const hasGlobal = globalIndexes(table).length > 0;
      const actions = [
        hasGlobal && button({ onclick: dialogs.opener(CapacityDialog, { table }) }, "Edit capacity"),
        button({ kind: "primary", onclick: dialogs.opener(CreateIndexDialog, { table }) }, "Create index"),
      ];
      const placeholder = empty({ title: "No secondary indexes" }, "An index lets you query by attributes other than the table's key.");
      return m(".stack",
        card({ title: "Secondary indexes", actions, flush: true },
          m(DataTable, { label: "Indexes", rows: secondaryIndexes(table), empty: placeholder,
            columns: columns(table, secondaryColumns(table), "GlobalSecondaryIndexUpdates") })),
        vectorIndexes(table).length > 0 &&
          card({ title: "Vector indexes", subtitle: "To search one, choose Similar beside an item in the Items tab.", flush: true },
            m(DataTable, { label: "Vector indexes", rows: vectorIndexes(table), columns: columns(table, vectorColumns(table), "VectorIndexUpdates") })),
        allIndexes(table).some((index) => index.Backfilling) && m(Backfills, { name }),
        hasGlobal && m(Consumption, { table }),
        dialogs.view());
    },
  };
};

export default Indexes;
