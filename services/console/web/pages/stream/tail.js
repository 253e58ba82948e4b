// Follows all shards of a stream. A shard is read after its parent has ended, which keeps each item's records in order.
import { ApiError, streams } from "../../lib/api.js";

export const RECORDS_KEPT = 500;
const SHARDS_PER_POLL = 16;
const RECORDS_PER_READ = 200;
const CONNECTIONS = 4;
const LIST_INTERVAL_MS = 10_000;

/**
 * @typedef {object} Shard
 * @property {string} id
 * @property {string} parent
 * @property {boolean} ended
 * @property {number} polledAt
 * @property {{ShardIteratorType: string, SequenceNumber?: string}} from where a new iterator must start
 * @property {boolean} [behind]
 * @property {string} [iterator]
 */

/** Unlike Promise.all, this leaves no request running when it fails. @param {Shard[]} shards @param {(shard: Shard) => Promise<void>} visit */
async function visitAll(shards, visit) {
  for (let i = 0; i < shards.length; i += CONNECTIONS) {
    for (const result of await Promise.allSettled(shards.slice(i, i + CONNECTIONS).map(visit))) {
      if (result.status === "rejected") throw result.reason;
    }
  }
}

export class Tail {
  /** @param {string} arn @param {boolean} fromOldest otherwise, only new records are read */
  constructor(arn, fromOldest) {
    this.arn = arn;
    this.skipsExisting = !fromOldest;
    /** @type {Map<string, Shard>} */
    this.shards = new Map();
    /** @type {any[]} Newest first. */
    this.records = [];
    this.total = 0;
    this.listedAt = 0;
    this.status = "";
    this.hasGap = false;
    /** @type {Promise<void> | null} */
    this.polling = null;
  }

  get readable() {
    return [...this.shards.values()].filter(({ ended, parent }) => !ended && (this.shards.get(parent)?.ended ?? true));
  }

  get ended() {
    return this.status === "DISABLED" && this.listedAt > 0 && !this.readable.length;
  }

  /** Concurrent calls share one round, so that no iterator is read twice. */
  poll() {
    return (this.polling ??= this.round().finally(() => (this.polling = null)));
  }

  async round() {
    if (Date.now() - this.listedAt > LIST_INTERVAL_MS || !this.readable.length) await this.list();
    await visitAll(this.readable.filter((shard) => !shard.iterator), (shard) => this.open(shard).catch((error) => this.recover(shard, error)));
    const due = this.readable.filter((shard) => shard.iterator).sort((a, b) => a.polledAt - b.polledAt).slice(0, SHARDS_PER_POLL);
    await visitAll(due, (shard) => this.read(shard).catch((error) => this.recover(shard, error)));
  }

  async list() {
    const listed = [];
    /** @type {any} */
    let page;
    do {
      page = (await streams("DescribeStream", { StreamArn: this.arn, ExclusiveStartShardId: page?.LastEvaluatedShardId })).StreamDescription;
      listed.push(...page.Shards);
    } while (page.LastEvaluatedShardId);
    for (const { ShardId: id, ParentShardId: parent, SequenceNumberRange: range } of listed) {
      const from = { ShardIteratorType: this.skipsExisting ? "LATEST" : "TRIM_HORIZON" };
      if (!this.shards.has(id)) this.shards.set(id, { id, parent, from, polledAt: 0, ended: this.skipsExisting && Boolean(range.EndingSequenceNumber) });
    }
    this.skipsExisting = false; // shards that appear later are read from their beginning
    this.status = page.StreamStatus;
    this.listedAt = Date.now();
  }

  /** @param {Shard} shard */
  async open(shard) {
    shard.iterator = (await streams("GetShardIterator", { StreamArn: this.arn, ShardId: shard.id, ...shard.from })).ShardIterator;
  }

  /** @param {Shard} shard */
  async read(shard) {
    shard.polledAt = Date.now();
    const { Records, NextShardIterator } = await streams("GetRecords", { ShardIterator: shard.iterator, Limit: RECORDS_PER_READ });
    shard.behind = Records.length === RECORDS_PER_READ;
    if (Records.length) shard.from = { ShardIteratorType: "AFTER_SEQUENCE_NUMBER", SequenceNumber: Records.at(-1).dynamodb.SequenceNumber };
    shard.iterator = NextShardIterator;
    shard.ended = !NextShardIterator;
    if (shard.ended) this.listedAt = 0;
    this.total += Records.length;
    this.records = [...Records.reverse(), ...this.records].slice(0, RECORDS_KEPT);
  }

  /** After a long pause, the iterator, the records or the whole shard may have expired. @param {Shard} shard @param {unknown} error */
  recover(shard, error) {
    const type = error instanceof ApiError && error.type;
    const gapEnd = error instanceof ApiError && /AFTER_SEQUENCE_NUMBER (\d+)/.exec(error.message)?.[1];
    if (gapEnd) shard.from = { ShardIteratorType: "AFTER_SEQUENCE_NUMBER", SequenceNumber: gapEnd };
    else if (type === "TrimmedDataAccessException" || type === "ResourceNotFoundException") shard.ended = true;
    else if (type !== "ExpiredIteratorException") throw error;
    this.hasGap ||= type !== "ExpiredIteratorException" || shard.from.ShardIteratorType === "LATEST";
    shard.iterator = undefined;
  }
}
