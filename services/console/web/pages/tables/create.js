// The dialog that creates a table.
import { button, checkbox, textField } from "../../components/form.js";
import { dynamodb } from "../../lib/api.js";
import { href, navigate } from "../../lib/router.js";
import { ON_DEMAND, modeField, throughput, unitFields, unitsDraft } from "./capacity.js";
import { NAME_FIELD, bind, draftDialog, watchEdits } from "./draft.js";
import { indexDraft, indexFields, indexRequest } from "./index-form.js";
import { attributeDefinitions, keyFields, keySchema, keysDraft } from "./keys.js";

/** @typedef {ReturnType<typeof tableDraft>} TableDraft */

const tableDraft = () => ({
  name: "",
  keys: keysDraft(),
  mode: ON_DEMAND,
  units: unitsDraft(),
  indexes: /** @type {import("./index-form.js").IndexDraft[]} */ ([]),
  protection: false,
});

/** @param {TableDraft} draft */
function tableRequest({ name, keys, mode, units, indexes, protection }) {
  /** The API rejects an empty list. @param {boolean} local */
  const indexList = (local) => {
    const list = indexes.filter((index) => index.local === local).map((index) => indexRequest(index, mode));
    return list.length ? list : undefined;
  };
  return {
    TableName: name,
    KeySchema: keySchema(keys),
    AttributeDefinitions: attributeDefinitions([keys, ...indexes.map((index) => index.keys)]),
    BillingMode: mode,
    ...throughput(mode, units),
    GlobalSecondaryIndexes: indexList(false),
    LocalSecondaryIndexes: indexList(true),
    DeletionProtectionEnabled: protection,
  };
}

/** @param {TableDraft} draft */
const indexSection = ({ indexes, keys, mode }) => [
  indexes.map((index, i) =>
    m("fieldset.tables-index", { oncreate: ({ dom }) => dom.querySelector("input")?.focus() },
      m("legend", `Index ${i + 1} (${index.local ? "local" : "global"})`),
      m(".stack", indexFields(index, mode), m(".row", button({ small: true, onclick: () => indexes.splice(i, 1) }, "Remove index"))))),
  m(".row",
    button({ small: true, onclick: () => indexes.push(indexDraft()) }, "Add global index"),
    button({ small: true, disabled: !keys.sort.name, onclick: () => indexes.push(indexDraft(keys.partition)) }, "Add local index")),
  m(".muted.small", "A local index needs a table with a sort key, and cannot be added later."),
];

export const CreateTableDialog = draftDialog(() => {
  const draft = tableDraft();
  return {
    title: "Create table",
    submitLabel: "Create table",
    isEdited: watchEdits(draft),
    fields: () => [
      textField({ label: "Table name", ...NAME_FIELD, ...bind(draft, "name") }),
      keyFields(draft.keys),
      modeField(draft),
      unitFields(draft.mode, draft.units),
      checkbox({ label: "Protect the table from deletion", ...bind(draft, "protection") }),
      indexSection(draft),
    ],
    async onsubmit() {
      const request = tableRequest(draft);
      await dynamodb("CreateTable", request);
      navigate(href(["tables", request.TableName]));
    },
  };
});
