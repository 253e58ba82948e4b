// The keys of tables and indexes: how they are shown, entered and requested.
import { selectField, textField } from "../../components/form.js";
import { literal } from "../../lib/text.js";
import { bind } from "./draft.js";

/** @typedef {{name: string, type: string}} KeyDraft */
/** @typedef {{partition: KeyDraft, sort: KeyDraft}} KeysDraft */

const TYPES = [{ value: "S", label: "String" }, { value: "N", label: "Number" }, { value: "B", label: "Binary" }];

/**
 * A global index may have several keys of each kind.
 * @param {import("./model.js").Table} table @param {"HASH" | "RANGE"} kind @param {import("./model.js").Keyed} keyed
 */
export const keyText = (table, kind, keyed = table) => attributesText(table, keyed.KeySchema.filter(({ KeyType }) => KeyType === kind));

/** @param {import("./model.js").Table} table @param {{AttributeName: string}[]} attributes */
export function attributesText(table, attributes) {
  const keys = attributes.map(({ AttributeName }) => {
    const type = table.AttributeDefinitions.find((attribute) => attribute.AttributeName === AttributeName)?.AttributeType;
    return m(".tables-key", m(".mono", literal(AttributeName)), m(".muted.small.nowrap", TYPES.find(({ value }) => value === type)?.label));
  });
  return keys.length ? keys : m("span.muted", "None");
}

/** @returns {KeysDraft} */
export const keysDraft = () => ({ partition: { name: "", type: "S" }, sort: { name: "", type: "S" } });

/** @param {KeyDraft} key @param {string} label @param {string} hint @param {boolean} required */
const keyField = (key, label, hint, required) =>
  m(".fields",
    textField({ label, hint, attrs: { required }, ...bind(key, "name") }),
    selectField({ label: `${label} type`, options: TYPES, ...bind(key, "type") }));

/** A local index has the partition key of its table, and needs a sort key. @param {KeysDraft} keys */
export const keyFields = ({ partition, sort }, local = false) => [
  !local && keyField(partition, "Partition key", "Spreads the items over partitions.", true),
  keyField(sort, "Sort key", `${local ? "" : "Optional. "}Orders items with the same partition key.`, local),
];

/** @param {KeysDraft} keys */
export const keySchema = ({ partition, sort }) =>
  [{ AttributeName: partition.name, KeyType: "HASH" }, { AttributeName: sort.name, KeyType: "RANGE" }].filter((key) => key.AttributeName);

/** @param {KeysDraft[]} drafts */
export function attributeDefinitions(drafts) {
  const types = new Map();
  for (const { name, type } of drafts.flatMap(({ partition, sort }) => [partition, sort])) {
    if (types.has(name) && types.get(name) !== type) throw new Error(`The attribute "${name}" must have the same type in every key.`);
    if (name) types.set(name, type);
  }
  return [...types].map(([AttributeName, AttributeType]) => ({ AttributeName, AttributeType }));
}
