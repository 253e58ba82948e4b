// The view "nodes". It asks every store for a census, so it is loaded often only while something changes.
import { view } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";

/**
 * @typedef {object} Report
 * @property {number} replicas
 * @property {number} leaders
 * @property {number} incomplete
 * @property {number} freeBytes
 * @property {number} logBytes
 * @property {number} busy A fraction.
 * @property {number} uptimeMs
 * @property {number} readsLevel
 * @property {string} diskDrain Why the store drains itself, if it does.
 * @typedef {object} Store
 * @property {string} node
 * @property {string} zone
 * @property {string} address
 * @property {"up" | "silent" | "draining" | "slow" | "full"} state
 * @property {Report} [report]
 * @typedef {{group: number, table: string, state: string, node: string, done: number, total: number, replicas: number}} Repair
 * @typedef {object} Inventory
 * @property {Store[]} stores
 * @property {Record<"leaderless" | "healing" | "moving" | "waiting" | "healthy", number>} groups
 * @property {Repair[]} repairs The first ones.
 * @property {number | null} formatLevel Null if the system tables cannot be read.
 */

const CHANGING_MS = 2000;
const CHANGING_PER_STORE_MS = 100;
const SETTLED_MIN_MS = 5000;
const SETTLED_PER_STORE_MS = 300;

/** @param {Inventory} inventory */
function lifetimeMs({ repairs, stores }) {
  const changing = repairs.length > 0 || stores.some(({ state }) => state === "silent" || state === "draining");
  return changing ? Math.max(CHANGING_MS, stores.length * CHANGING_PER_STORE_MS) : Math.max(SETTLED_MIN_MS, stores.length * SETTLED_PER_STORE_MS);
}

export function watchInventory() {
  /** @type {Resource<Inventory>} */
  const inventory = resource(() => view("nodes"), { everyMs: () => (inventory.data ? lifetimeMs(inventory.data) : CHANGING_MS) });
  return inventory;
}
