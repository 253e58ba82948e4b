// The parts of DescribeTable's response that these pages use.
import { ApiError, dynamodb } from "../../lib/api.js";

/**
 * @typedef {object} Keyed What tables and indexes have in common.
 * @property {{AttributeName: string, KeyType: string}[]} KeySchema
 * @property {number} ItemCount
 * @property {{ReadCapacityUnits: number, WriteCapacityUnits: number}} [ProvisionedThroughput]
 * @property {{MaxReadRequestUnits?: number, MaxWriteRequestUnits?: number}} [OnDemandThroughput]
 */
/**
 * @typedef {{IndexName: string, IndexStatus?: string, Backfilling?: boolean, ItemCount: number, IndexSizeBytes: number,
 *   Projection: {ProjectionType: string, NonKeyAttributes?: string[]}}} AnyIndex
 */
/** @typedef {Keyed & AnyIndex} Index */
/**
 * @typedef {AnyIndex & {VectorAttribute: {AttributeName: string}, Dimensions: number, DistanceFunction: string,
 *   SearchSchema?: {AttributeName: string, SearchSchemaElementType: string}[]}} VectorIndex
 */
/** @typedef {{RegionName: string, ReplicaStatus: string, ReplicaStatusDescription?: string}} Replica */
/**
 * @typedef {object} TableFields
 * @property {string} TableName
 * @property {string} TableArn
 * @property {string} TableStatus
 * @property {number} TableSizeBytes
 * @property {number} CreationDateTime in seconds
 * @property {{AttributeName: string, AttributeType: string}[]} AttributeDefinitions
 * @property {{BillingMode: string}} [BillingModeSummary]
 * @property {Index[]} [GlobalSecondaryIndexes]
 * @property {Index[]} [LocalSecondaryIndexes]
 * @property {VectorIndex[]} [VectorIndexes]
 * @property {Replica[]} [Replicas]
 * @property {{StreamEnabled: boolean, StreamViewType: string}} [StreamSpecification]
 * @property {boolean} [DeletionProtectionEnabled]
 */
/** @typedef {Keyed & TableFields} Table */
/** @typedef {{name: string, table: Table, refresh: () => unknown}} TabAttrs */

export const CHANGING_REFRESH_MS = 1500;

/** Resolves to null if the table does not exist. @param {string} name @returns {Promise<Table | null>} */
export async function describeTable(name) {
  try {
    return (await dynamodb("DescribeTable", { TableName: name })).Table;
  } catch (error) {
    if (error instanceof ApiError && error.type === "ResourceNotFoundException") return null;
    throw error;
  }
}

/** @param {Table} table @param {object} change */
export const updateTable = ({ TableName }, change) => dynamodb("UpdateTable", { TableName, ...change });

/** @param {Table} table */
export const globalIndexes = (table) => table.GlobalSecondaryIndexes ?? [];

/** @param {Table} table */
export const secondaryIndexes = (table) => [...globalIndexes(table), ...(table.LocalSecondaryIndexes ?? [])];

/** @param {Table} table */
export const vectorIndexes = (table) => table.VectorIndexes ?? [];

/** @param {Table} table */
export const allIndexes = (table) => [...secondaryIndexes(table), ...vectorIndexes(table)];

/** @param {Table} table */
export const isChanging = (table) => table.TableStatus !== "ACTIVE" || allIndexes(table).some(({ IndexStatus = "ACTIVE" }) => IndexStatus !== "ACTIVE");
