// Pages through the result of a Scan, a Query or a PartiQL SELECT.
import { dynamodb } from "../../lib/api.js";
import { action } from "../../lib/resource.js";
import { retryTransient } from "./retry.js";

export const PAGE_SIZE = 25;
const LIMIT_MAX = 10_000;

/** @typedef {import("./values.js").Item} Item */
/**
 * @typedef {object} Read
 * @property {string} operation
 * @property {Record<string, unknown>} request
 * @property {import("./schema.js").Key[]} keys the first columns
 * @property {string} table
 * @property {boolean} scans
 * @property {import("./schema.js").Source} [source] absent if the user may not describe the table
 */

export class Cursor {
  /** @param {Read} read */
  constructor(read) {
    this.read = read;
    /** @type {Item[]} All items up to the last page that was shown. */
    this.items = [];
    this.start = 0;
    this.examined = 0;
    this.units = 0;
    this.stopped = false;
    /** @type {object | null} The request members that continue the read, or null at its end. */
    this.position = {};
    this.show = action(/** @param {number} start */ (start) => this.fill(start));
  }

  /** Send one request. @param {number} [limit] @returns {Promise<Item[]>} */
  async next(limit) {
    const { operation, request } = this.read;
    const page = await retryTransient(() => dynamodb(operation, { ...request, ...this.position, Limit: limit }), () => this.stopped);
    this.examined += page.ScannedCount ?? 0;
    this.units += page.ConsumedCapacity?.CapacityUnits ?? 0;
    if (operation === "ExecuteStatement") this.position = page.NextToken ? { NextToken: page.NextToken } : null;
    else this.position = page.LastEvaluatedKey ? { ExclusiveStartKey: page.LastEvaluatedKey } : null;
    m.redraw();
    return page.Items;
  }

  /** Whether the current page needs further requests. */
  get incomplete() {
    return Boolean(this.position) && this.items.length < this.start + PAGE_SIZE;
  }

  /** Read until the page is full. Requests grow while a filter discards items. @param {number} start */
  async fill(start) {
    this.start = start;
    this.stopped = false;
    for (let limit = PAGE_SIZE; this.incomplete && !this.stopped; limit = Math.min(limit * 4, LIMIT_MAX)) {
      this.items.push(...(await this.next(limit)));
    }
  }

  /** Show an edit or a deletion without paying for the read again. @param {Item} row @param {Item | null} item */
  replace(row, item) {
    this.items = this.items.flatMap((other) => (other === row ? (item ?? []) : other));
    if (!this.stopped) this.show.run(this.start);
  }

  stop() {
    this.stopped = true;
  }
}
