// The keys of a table and its indexes.
import { dynamodb } from "../../lib/api.js";
import { attribute } from "./values.js";

/** @typedef {{name: string, type: string, role?: string}} Key */
/**
 * @typedef {object} Source a table or an index
 * @property {string} table
 * @property {string} index empty for the table itself
 * @property {boolean} global
 * @property {Key[]} keys
 * @property {number} itemCount approximate
 * @property {number} sizeBytes approximate
 */
/** @typedef {{name: string, keys: Key[], indexKeys: Key[], sources: Source[]}} Schema */

/** @param {string} table @returns {Promise<Schema>} */
export async function loadSchema(table) {
  const { Table } = await dynamodb("DescribeTable", { TableName: table });
  /** @type {Key[]} */
  const defined = Table.AttributeDefinitions.map((/** @type {any} */ a) => ({ name: a.AttributeName, type: a.AttributeType }));
  const globals = Table.GlobalSecondaryIndexes ?? [];
  /** @type {Source[]} */
  const sources = [Table, ...(Table.LocalSecondaryIndexes ?? []), ...globals].map((owner) => ({
    table,
    index: owner.IndexName ?? "",
    global: globals.includes(owner),
    keys: owner.KeySchema.map((/** @type {any} */ key) => ({ ...defined.find(({ name }) => name === key.AttributeName), role: key.KeyType })),
    itemCount: owner.ItemCount ?? 0,
    sizeBytes: owner.TableSizeBytes ?? owner.IndexSizeBytes ?? 0,
  }));
  const { keys } = sources[0];
  return { name: table, keys, sources, indexKeys: defined.filter(({ name }) => !keys.some((key) => key.name === name)) };
}

/** @param {Schema} schema @param {import("./values.js").Item} item */
export const keyOf = (schema, item) => Object.fromEntries(schema.keys.map(({ name }) => [name, attribute(item, name) ?? {}]));
