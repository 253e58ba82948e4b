// A table's point-in-time recovery: its setting, and the choice of a time to restore.
import { ConfirmByName, Dialog } from "../../components/dialog.js";
import { button, form, textField } from "../../components/form.js";
import { dynamodb } from "../../lib/api.js";
import { Restore } from "./dialogs.js";
import { timeline } from "./timeline.js";

/** @typedef {import("./model.js").RecoveryWindow} RecoveryWindow */
/** @typedef {import("../../components/dialog-slot.js").DialogSlot} DialogSlot */

const DAYS_MAX = 35;
const MINUTE_MS = 60000;

/** @param {string} TableName @param {number} [days] Without it, recovery is turned off. */
const setRecovery = (TableName, days) =>
  dynamodb("UpdateContinuousBackups", {
    TableName,
    PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: days !== undefined, RecoveryPeriodInDays: days },
  });

/** @type {Component<{name: string, current?: number, onclose: () => void}>} */
const Retention = ({ attrs: { name, current, onclose } }) => {
  let days = String(current ?? DAYS_MAX);
  const shared = { onsubmit: () => setRecovery(name, Number(days)), onclose };
  return {
    view() {
      const field = textField({
        label: "Days to keep",
        hint: current ? "A shorter period permanently discards the older history." : "The window starts now.",
        value: days,
        onchange: (value) => (days = value),
        attrs: { type: "number", min: 1, max: DAYS_MAX, required: true },
      });
      return current
        ? m(ConfirmByName, { ...shared, title: "Change the recovery period", name, submitLabel: "Change" }, field)
        : m(Dialog, { ...shared, title: "Turn on point-in-time recovery", submitLabel: "Turn on" }, field);
    },
  };
};

/** @param {DialogSlot} dialogs @param {string} name @param {RecoveryWindow | null} period */
export function recoveryButtons(dialogs, name, period) {
  const configure = dialogs.opener(Retention, { name, current: period?.days });
  const turnOff = dialogs.opener(
    ConfirmByName,
    { title: "Turn off point-in-time recovery", name, submitLabel: "Turn off", onsubmit: () => setRecovery(name) },
    "This permanently discards the recovery window. Backups remain.",
  );
  return [button({ onclick: configure }, period ? "Change period" : "Turn on"), period && button({ onclick: turnOff }, "Turn off")];
}

/** The value of a datetime-local field. @param {number} ms */
const localText = (ms) => new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE_MS).toISOString().split(".")[0];

/** @type {Component<{name: string, period: RecoveryWindow, backups: import("./model.js").Backup[], dialogs: DialogSlot}>} */
export const TimePicker = () => {
  /**
   * Both forms are kept, because a local time is ambiguous when the clocks go back.
   * @type {{ms: number, text: string} | null}
   */
  let chosen = null;
  const choice = (/** @type {number} */ ms) => ({ ms, text: localText(ms) });
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return {
    view({ attrs: { name, period, backups, dialogs } }) {
      const { ms, text } = chosen ?? choice(period.toMs);
      const valid = ms >= period.fromMs && ms <= period.toMs;
      const field = textField({
        label: `Time to restore (${zone})`,
        value: text,
        onchange: (value) => (chosen = { ms: new Date(value).getTime(), text: value }),
        attrs: { type: "datetime-local", step: 1, required: true, onfocus: () => (chosen = { ms, text }) },
      });
      return form(
        dialogs.opener(Restore, { table: name, atMs: ms }),
        timeline({ period, backups, atMs: valid ? ms : period.toMs, onchange: (to) => (chosen = choice(to)) }),
        m(".backups-picker", field, button({ type: "submit", kind: "primary", disabled: !valid }, "Restore to this time")),
        !valid && m("p.backups-invalid", { role: "alert" }, "Choose a time between the earliest and the latest."),
      );
    },
  };
};
