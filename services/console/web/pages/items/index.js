// A table's Items tab. It opens with one page of items, which is cheap whatever the table's size.
import { button } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { errorNotice, loaded, loading } from "../../components/status.js";
import { action, resource } from "../../lib/resource.js";
import { scanDialog } from "./cost.js";
import { Cursor } from "./cursor.js";
import { Editor } from "./editor.js";
import { ImportDialog } from "./import.js";
import { buildRequest, newCondition } from "./request.js";
import { Results } from "./results.js";
import { hasSameKey, loadSchema } from "./schema.js";
import { searchForm } from "./search.js";
import { SimilarItems } from "./similar.js";
import { currentItem } from "./writes.js";

/** @typedef {import("./cursor.js").Read} Read */
/** @typedef {import("./request.js").Search} Search */
/** @typedef {import("./schema.js").Schema} Schema */
/** @typedef {import("./values.js").Item} Item */

/** @param {Schema} schema @param {Search} search @returns {Read} */
function readOf({ name, keys }, search) {
  const { operation, source } = search;
  return { operation, request: buildRequest(search), table: name, keys, source, scans: operation === "Scan" };
}

/** Whether one page of results can require reading the whole table. @param {Read} read */
const isCostly = ({ scans, request }) => scans && Boolean(request.FilterExpression);

/** @type {Component<{schema: Schema}>} */
const Browser = ({ attrs: { schema } }) => {
  /** @type {Search} */
  const search = { operation: "Scan", source: schema.sources[0], keys: schema.keys.map(newCondition), filters: [], descending: false };
  /** @type {Cursor} */
  let cursor;
  /** @type {(() => Children) | null} */
  let dialog = null;
  const onclose = () => (dialog = null);
  const onadd = () => isCostly(cursor.read) || show(cursor.read);

  /** @param {Read} read */
  function show(read) {
    cursor?.stop();
    cursor = new Cursor(read);
    cursor.show.run(0);
    open.error = null;
  }

  const submit = action(() => {
    const read = readOf(schema, search);
    if (isCostly(read)) dialog = () => scanDialog(read, () => show(read), onclose);
    else show(read);
  });

  // A row may be out of date, or have only the attributes that an index projects.
  const open = action(/** @param {Item} row @param {(item: Item) => Children} render */ async (row, render) => {
    dialog = null;
    const item = await currentItem(schema, row);
    if (!item) throw new Error("This item has been deleted. Choose Run to refresh the list.");
    dialog = () => render(item);
  });

  /** The row may be a search result, which the list need not contain. @param {Item} row @param {Item | null} saved */
  function replace(row, saved) {
    const listed = cursor.items.find((item) => hasSameKey(schema, item, row));
    if (listed) cursor.replace(listed, saved);
  }

  /** @param {Item} row */
  const onopen = (row) => open.run(row, (item) => m(Editor, { schema, item, onclose, onadd, onchange: (saved) => replace(row, saved) }));
  /** @param {Item} row */
  const onsimilar = (row) => open.run(row, (item) => m(SimilarItems, { schema, item, onopen, onclose }));

  const actions = () => [
    button({ onclick: () => (dialog = () => m(ImportDialog, { schema, onclose, onchange: onadd })) }, "Import"),
    button({ onclick: () => (dialog = () => m(Editor, { schema, item: null, onclose, onadd })) }, "Create item"),
  ];

  show(readOf(schema, search));
  return {
    onremove: () => cursor.stop(),
    view: () =>
      m(".stack",
        m(".item-search", card({}, searchForm(search, schema.sources, submit.run))),
        errorNotice(submit.error ?? open.error),
        m(Results, { cursor, onopen, onsimilar: schema.vectors.length > 0 && onsimilar, actions: actions(),
          hint: "Create an item, import a file, or change the search." }),
        dialog?.()),
  };
};

/** @type {Component<{name: string, table?: any}>} */
const ItemsTab = ({ attrs: { name } }) => {
  const described = resource(() => loadSchema(name));
  return {
    onremove: described.stop,
    view: ({ attrs: { table } }) =>
      table?.TableStatus === "CREATING" ? loading("The table is being created…") : loaded(described, (schema) => m(Browser, { schema })),
  };
};

export default ItemsTab;
