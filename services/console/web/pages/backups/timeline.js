// A table's recovery window and backups on a time axis. A slider over the window chooses the time to restore.
import { dateTime } from "../../lib/format.js";
import { visible } from "../../lib/text.js";
import { SECOND_MS } from "./model.js";

/** @typedef {import("./model.js").Backup} Backup */
/** @typedef {import("./model.js").RecoveryWindow} RecoveryWindow */

// Backups from before the window share this part of the axis, so that an old backup cannot squeeze the window.
const EARLIER_SHARE = 0.25;

/** @param {number} fraction */
const percentage = (fraction) => `${(100 * fraction).toFixed(2)}%`;

/** @param {number} ms @param {number} fromMs @param {number} toMs */
export const position = (ms, fromMs, toMs) => percentage(Math.min(Math.max((ms - fromMs) / (toMs - fromMs || 1), 0), 1));

/** The list of backups has the same information as text. @param {Backup[]} backups @param {number} fromMs @param {number} toMs */
const marks = (backups, fromMs, toMs) =>
  m(".timeline-marks", { "aria-hidden": "true" }, backups.map((backup) =>
    m(`span.timeline-mark.tone-${backup.damage ? "bad" : "ok"}`, {
      title: `${visible(backup.name)}, ${dateTime(backup.createdMs)}`,
      style: { left: position(backup.createdMs, fromMs, toMs) },
    }),
  ));

/** @param {string} label @param {number} ms */
const axisLabel = (label, ms) => m("span", m(".muted", label), dateTime(ms));

/** @param {Backup[]} backups Newest first. @param {number} toMs */
function earlierPart(backups, toMs) {
  const fromMs = backups[backups.length - 1].createdMs;
  return m("div", { style: { width: percentage(EARLIER_SHARE) } }, [
    marks(backups, fromMs, toMs),
    m(".timeline-gap"),
    m(".timeline-axis.small", axisLabel("Oldest backup", fromMs)),
  ]);
}

/** @param {{period: RecoveryWindow, backups: Backup[], atMs: number, onchange: (ms: number) => void}} options */
export function timeline({ period: { fromMs, toMs }, backups, atMs, onchange }) {
  const earlier = backups.filter((backup) => backup.createdMs < fromMs);
  const slider = m("input.timeline-window", {
    type: "range",
    "aria-label": "Position in the recovery window",
    "aria-valuetext": dateTime(atMs),
    max: (toMs - fromMs) / SECOND_MS,
    value: (atMs - fromMs) / SECOND_MS,
    oninput: (/** @type {{target: HTMLInputElement}} */ { target }) => onchange(fromMs + target.valueAsNumber * SECOND_MS),
  });
  return [
    m(".timeline", [
      earlier.length > 0 && earlierPart(earlier, fromMs),
      m(".timeline-period", [
        marks(backups.filter((backup) => backup.createdMs >= fromMs), fromMs, toMs),
        slider,
        m(".timeline-axis.small", axisLabel("Earliest", fromMs), axisLabel("Latest", toMs)),
      ]),
    ]),
    m(".timeline-legend.small.muted", { "aria-hidden": "true" }, [
      m("span", m("span.timeline-swatch"), "Restorable to any second"),
      m("span", m("span.timeline-mark.tone-ok"), "Backup"),
      backups.some((backup) => backup.damage) && m("span", m("span.timeline-mark.tone-bad"), "Damaged backup"),
    ]),
  ];
}
