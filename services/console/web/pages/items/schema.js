// The keys of a table and its indexes.
import { dynamodb } from "../../lib/api.js";
import { attribute, changedNames } from "./values.js";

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
/**
 * @typedef {object} VectorSource a vector index, which cannot be queried or scanned
 * @property {string} index
 * @property {string} vector the name of the attribute
 * @property {number} dimensions
 * @property {string} distance
 * @property {string} [hash] the name of the HASH attribute
 */
/** @typedef {{name: string, keys: Key[], indexKeys: Key[], sources: Source[], vectors: VectorSource[]}} Schema */

/** @param {import("../tables/model.js").VectorIndex} index @returns {VectorSource} */
const vectorSource = (index) => ({
  index: index.IndexName,
  vector: index.VectorAttribute.AttributeName,
  dimensions: index.Dimensions,
  distance: index.DistanceFunction,
  hash: index.SearchSchema?.find((element) => element.SearchSchemaElementType === "HASH")?.AttributeName,
});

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
  /** @type {VectorSource[]} */
  const vectors = (Table.VectorIndexes ?? []).map(vectorSource);
  /** @param {string} name */
  const isIndexKey = (name) => sources.some((source) => source.keys.some((key) => key.name === name)) || vectors.some(({ hash }) => hash === name);
  const indexKeys = defined.filter(({ name }) => !keys.some((key) => key.name === name))
    .map((key) => (isIndexKey(key.name) ? key : { ...key, role: "INLINE_FILTER" }));
  return { name: table, keys, sources, vectors, indexKeys };
}

/** @param {Schema} schema @param {import("./values.js").Item} item */
export const keyOf = (schema, item) => Object.fromEntries(schema.keys.map(({ name }) => [name, attribute(item, name) ?? {}]));

/** @param {Schema} schema @param {import("./values.js").Item} a @param {import("./values.js").Item} b */
export const hasSameKey = (schema, a, b) => changedNames(keyOf(schema, a), keyOf(schema, b)).length === 0;
