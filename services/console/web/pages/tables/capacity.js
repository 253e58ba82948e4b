// The throughput of tables and global indexes: how it is shown, entered and requested.
import { selectField, textField } from "../../components/form.js";
import { count } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { bind, draftDialog } from "./draft.js";
import { globalIndexes, updateTable } from "./model.js";

/** @typedef {import("./model.js").Table} Table */
/** @typedef {import("./model.js").Keyed} Keyed */
/** @typedef {ReturnType<typeof unitsDraft>} UnitsDraft */

export const ON_DEMAND = "PAY_PER_REQUEST";
const PROVISIONED = "PROVISIONED";
const MODES = [{ value: ON_DEMAND, label: "On demand" }, { value: PROVISIONED, label: "Provisioned" }];
const NO_MAXIMUM = -1;

/** @param {Table} table */
export const modeOf = (table) => table.BillingModeSummary?.BillingMode ?? PROVISIONED;

/** The units per second, where 0 means no limit. @param {Table} table @param {Keyed} keyed */
export function limitsOf(table, keyed = table) {
  const provisioned = modeOf(table) === PROVISIONED;
  const { read, write, maxRead, maxWrite } = unitsDraft(keyed);
  return { provisioned, read: Number(provisioned ? read : maxRead), write: Number(provisioned ? write : maxWrite) };
}

/** @param {Table} table @param {Keyed} keyed */
export function capacityText(table, keyed = table) {
  const { provisioned, read, write } = limitsOf(table, keyed);
  const units = [read && `${count(read)} read`, write && `${count(write)} write`].filter(Boolean).join(" and ");
  return provisioned ? `${units} units` : `On demand${units && `, up to ${units} units`}`;
}

/** @param {Partial<Keyed>} keyed */
export function unitsDraft({ ProvisionedThroughput: units, OnDemandThroughput: maximum } = {}) {
  const text = (value = 0) => (value > 0 ? String(value) : "");
  return {
    read: text(units?.ReadCapacityUnits),
    write: text(units?.WriteCapacityUnits),
    maxRead: text(maximum?.MaxReadRequestUnits),
    maxWrite: text(maximum?.MaxWriteRequestUnits),
  };
}

/** @param {{mode: string}} draft */
export const modeField = (draft) => selectField({ label: "Capacity mode", options: MODES, ...bind(draft, "mode") });

/** @param {string} mode @param {UnitsDraft} units */
export function unitFields(mode, units) {
  const required = mode === PROVISIONED;
  const common = { hint: required ? "Per second" : "Per second. Leave empty for no limit.", attrs: { type: "number", min: 1, step: 1, required } };
  return m(".fields",
    textField({ label: required ? "Read units" : "Maximum read units", ...common, ...bind(units, required ? "read" : "maxRead") }),
    textField({ label: required ? "Write units" : "Maximum write units", ...common, ...bind(units, required ? "write" : "maxWrite") }));
}

/**
 * Return the members of a request, or null if nothing has changed, which the API would reject.
 * @param {string} mode @param {UnitsDraft} units @param {UnitsDraft} before
 */
export function throughput(mode, units, before = unitsDraft()) {
  /** @param {keyof UnitsDraft} key */
  const changed = (key) => Number(units[key]) !== Number(before[key]);
  if (mode === PROVISIONED) {
    const ProvisionedThroughput = { ReadCapacityUnits: Number(units.read), WriteCapacityUnits: Number(units.write) };
    return changed("read") || changed("write") ? { ProvisionedThroughput } : null;
  }
  /** @param {keyof UnitsDraft} key */
  const maximum = (key) => (changed(key) ? Number(units[key]) || NO_MAXIMUM : undefined);
  const OnDemandThroughput = { MaxReadRequestUnits: maximum("maxRead"), MaxWriteRequestUnits: maximum("maxWrite") };
  return changed("maxRead") || changed("maxWrite") ? { OnDemandThroughput } : null;
}

/** Includes the global indexes, because a switch to provisioned capacity needs units for each of them. */
export const CapacityDialog = draftDialog((/** @type {{table: Table}} */ { table }) => {
  const draft = { mode: modeOf(table), units: unitsDraft(table) };
  const indexes = globalIndexes(table).map((index) => ({ index, units: unitsDraft(index) }));
  return {
    title: "Edit capacity",
    fields: () => [
      modeField(draft),
      m("fieldset", m("legend", "Table"), unitFields(draft.mode, draft.units)),
      indexes.map(({ index, units }) => m("fieldset", m("legend", "Index ", literal(index.IndexName)), unitFields(draft.mode, units))),
    ],
    async onsubmit() {
      const updates = indexes.flatMap(({ index, units }) => {
        const members = throughput(draft.mode, units, unitsDraft(index));
        return members ? { Update: { IndexName: index.IndexName, ...members } } : [];
      });
      const change = {
        ...(draft.mode !== modeOf(table) && { BillingMode: draft.mode }),
        ...throughput(draft.mode, draft.units, unitsDraft(table)),
        ...(updates.length > 0 && { GlobalSecondaryIndexUpdates: updates }),
      };
      if (Object.keys(change).length) await updateTable(table, change);
    },
  };
});
