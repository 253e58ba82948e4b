// The definition of a new secondary index, for a new or an existing table.
import { selectField, textArea, textField } from "../../components/form.js";
import { throughput, unitFields, unitsDraft } from "./capacity.js";
import { NAME_FIELD, bind } from "./draft.js";
import { keyFields, keySchema, keysDraft } from "./keys.js";

/** @typedef {ReturnType<typeof indexDraft>} IndexDraft */

export const PROJECTIONS = [
  { value: "ALL", label: "All attributes" },
  { value: "KEYS_ONLY", label: "Keys only" },
  { value: "INCLUDE", label: "Keys and chosen attributes" },
];

/** @param {import("./keys.js").KeyDraft} [partition] for a local index, the table's partition key */
export const indexDraft = (partition) => ({
  name: "",
  local: Boolean(partition),
  keys: { ...keysDraft(), ...(partition && { partition }) },
  projection: "ALL",
  attributes: "",
  units: unitsDraft(),
});

/** @param {IndexDraft} index @param {string} mode */
export const indexFields = (index, mode) => [
  textField({ label: "Index name", ...NAME_FIELD, ...bind(index, "name") }),
  keyFields(index.keys, index.local),
  selectField({ label: "Projection", options: PROJECTIONS, ...bind(index, "projection") }),
  index.projection === "INCLUDE" &&
    textArea({ label: "Attributes", hint: "One name on each line", attrs: { required: true, rows: 3 }, ...bind(index, "attributes") }),
  !index.local && unitFields(mode, index.units),
];

/** @param {IndexDraft} index @param {string} mode */
export const indexRequest = ({ name, keys, projection, attributes, units }, mode) => ({
  IndexName: name,
  KeySchema: keySchema(keys),
  Projection: { ProjectionType: projection, ...(projection === "INCLUDE" && { NonKeyAttributes: attributes.split("\n").filter(Boolean) }) },
  ...throughput(mode, units),
});
