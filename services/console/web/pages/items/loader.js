// Writes the rows of a file to a table, and counts only what a router has confirmed.
import { ApiError, dynamodb } from "../../lib/api.js";
import { retryTransient } from "./retry.js";
import { keyOf } from "./schema.js";
import { createItem } from "./writes.js";

const BATCH_WRITES_MAX = 25;
const BATCH_CHARS_MAX = 1_000_000;
const CONNECTIONS = 4;

/** @typedef {import("./schema.js").Schema} Schema */
/** @typedef {{line: number, PutRequest?: any, DeleteRequest?: any}} Write */
/** @typedef {{line: number, text: string}} Remark */

/** Keep the last row of each key, so that the rows can be written in any order. @param {Schema} schema @param {Write[]} writes */
export function lastPerKey(schema, writes) {
  /** @type {Map<string, Write>} */
  const latest = new Map();
  /** @type {Remark[]} */
  const repeats = [];
  for (const write of writes) {
    const key = JSON.stringify(keyOf(schema, write.PutRequest?.Item ?? write.DeleteRequest.Key));
    const earlier = latest.get(key);
    if (earlier) repeats.push({ line: earlier.line, text: `Line ${write.line} has the same key and replaces this row.` });
    latest.set(key, write);
  }
  return { writes: [...latest.values()], repeats };
}

export class Loader {
  /** @param {Schema} schema @param {Write[]} writes @param {boolean} replace if false, all writes must be puts */
  constructor(schema, writes, replace) {
    this.schema = schema;
    this.writes = writes;
    this.replace = replace;
    this.taken = 0;
    this.written = 0;
    this.existing = 0;
    /** @type {Remark[]} */
    this.rejected = [];
    /** @type {Error | null} */
    this.error = null;
    this.stopped = false;
    this.finished = false;
  }

  get remaining() {
    return this.writes.length - this.written - this.existing - this.rejected.length;
  }

  async run() {
    await Promise.all(Array.from({ length: CONNECTIONS }, () => this.work()));
    this.finished = true;
    m.redraw();
  }

  stop() {
    this.stopped = true;
  }

  async work() {
    try {
      while (this.taken < this.writes.length && !this.stopped) {
        await this.write(this.take());
        m.redraw();
      }
    } catch (error) {
      this.error ??= /** @type {Error} */ (error);
      this.stop();
    }
  }

  take() {
    const start = this.taken;
    const end = Math.min(start + (this.replace ? BATCH_WRITES_MAX : 1), this.writes.length); // a batch cannot have conditions
    for (let size = 0; this.taken < end && size < BATCH_CHARS_MAX; ) size += JSON.stringify(this.writes[this.taken++]).length;
    return this.writes.slice(start, this.taken);
  }

  /** One invalid row fails its batch, whose rows are then sent separately. @param {Write[]} batch */
  async write(batch) {
    try {
      if (this.replace) await this.sendBatch(batch);
      else if (await retryTransient(() => createItem(this.schema, batch[0].PutRequest.Item), () => this.stopped)) this.written++;
      else this.existing++;
    } catch (error) {
      if (!(error instanceof ApiError) || error.type !== "ValidationException") throw error;
      if (batch.length === 1) this.rejected.push({ line: batch[0].line, text: error.message });
      else for (const write of batch) await this.write([write]);
    }
  }

  /** @param {Write[]} batch */
  async sendBatch(batch) {
    let pending = batch.map(({ PutRequest, DeleteRequest }) => ({ PutRequest, DeleteRequest }));
    const send = async () => {
      const { UnprocessedItems = {} } = await dynamodb("BatchWriteItem", { RequestItems: { [this.schema.name]: pending } });
      const unprocessed = Object.values(UnprocessedItems).flat();
      if (unprocessed.length === pending.length) throw new ApiError("ThrottlingException", "The table is not accepting writes. Check its capacity.");
      this.written += pending.length - unprocessed.length;
      pending = unprocessed;
    };
    while (pending.length && !this.stopped) await retryTransient(send, () => this.stopped);
  }
}
