// Conditional writes of one item.
//
// They use Expected and AttributeUpdates, because an expression has room for only about 150 comparisons. No condition
// can require that an item has no further attributes, so an update writes only the attributes that the user changed.
import { ApiError, dynamodb } from "../../lib/api.js";
import { keyOf } from "./schema.js";
import { attribute, attributeNames, changedNames } from "./values.js";

/** @typedef {import("./schema.js").Schema} Schema */
/** @typedef {import("./values.js").Item} Item */

/** Return false if the condition failed. @param {string} operation @param {object} request */
async function writeIf(operation, request) {
  try {
    await dynamodb(operation, request);
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.type === "ConditionalCheckFailedException") return false;
    throw error;
  }
}

/** Map each name to the item's value, or to `absent`. @param {Item} item @param {string[]} names @param {object} absent */
const valuesOf = (item, names, absent) => Object.fromEntries(names.map((name) => [name, attribute(item, name) ? { Value: item[name] } : absent]));

/** @param {Schema} schema @param {Item} item @returns {Promise<Item | null>} */
export const currentItem = async (schema, item) =>
  (await dynamodb("GetItem", { TableName: schema.name, Key: keyOf(schema, item), ConsistentRead: true })).Item ?? null;

/** Return false if the key exists. @param {Schema} schema @param {Item} Item */
export const createItem = (schema, Item) => writeIf("PutItem", { TableName: schema.name, Item, Expected: { [schema.keys[0].name]: { Exists: false } } });

/** Return false if the item has changed since `original` was read. @param {Schema} schema @param {Item} original @param {Item} edited */
export function updateItem(schema, original, edited) {
  const changed = changedNames(original, edited);
  if (!changed.length) throw new Error("There are no changes to save.");
  if (schema.keys.some(({ name }) => changed.includes(name))) throw new Error("An item's key cannot be changed. Use Duplicate to save it under another key.");
  return writeIf("UpdateItem", {
    TableName: schema.name,
    Key: keyOf(schema, original),
    AttributeUpdates: valuesOf(edited, changed, { Action: "DELETE" }),
    Expected: valuesOf(original, attributeNames([original, edited]), { Exists: false }),
  });
}

/** Return false if the item has changed. The extra read detects added attributes. @param {Schema} schema @param {Item} original */
export async function deleteItem(schema, original) {
  if (changedNames(original, (await currentItem(schema, original)) ?? {}).length) return false;
  return writeIf("DeleteItem", { TableName: schema.name, Key: keyOf(schema, original), Expected: valuesOf(original, Object.keys(original), {}) });
}

/**
 * Apply the user's changes to a newer version of the item. Maps are merged member by member.
 * @param {Item} original @param {Item} edited @param {Item} current @returns {Item}
 */
export function rebase(original, edited, current) {
  const merged = new Map(Object.entries(current));
  for (const name of changedNames(original, edited)) {
    const [base, mine, theirs] = [original, edited, current].map((item) => attribute(item, name));
    if (mine) merged.set(name, mine.M && theirs?.M ? { M: rebase(base?.M ?? {}, mine.M, theirs.M) } : mine);
    else merged.delete(name);
  }
  return Object.fromEntries(merged);
}
