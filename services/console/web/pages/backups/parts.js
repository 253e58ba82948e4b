// Small pieces that the Backups page and a table's backups tab share.
import { badge, notice } from "../../components/status.js";
import { pager } from "../../components/table.js";
import { ago, count, dateTime } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";

/** @param {string} name */
export const tableLink = (name, tab = "backups") => m("a", { href: href(["tables", name, tab]) }, literal(name));

/** @param {number} ms */
export const time = (ms) => m("span.nowrap", dateTime(ms));

/** A second line in a cell. @param {string | undefined} text */
export const remark = (text) => (text ? m(".backups-remark.small.muted", literal(text)) : null);

/** @param {import("./model.js").Verification} verification */
export const lastVerified = ({ verifiedMs }) =>
  verifiedMs ? m("span.nowrap", { title: dateTime(verifiedMs) }, ago(verifiedMs)) : m("span.muted.nowrap", "Not yet");

/** @param {{damage: string, creating?: boolean, problem?: string}} subject */
export function condition({ damage, creating, problem }) {
  if (damage) return [badge("bad", "Damaged"), remark(damage)];
  return creating ? [badge("info", "Creating"), remark(problem)] : badge("ok", "Available");
}

/** @param {number} damaged The number of damaged backups and recovery windows. */
export const damageNotice = (damaged) =>
  damaged > 0 &&
  notice(
    {
      tone: "bad",
      title: "A test restore found damage",
      actions: m("a", { href: href(["docs", "runbooks", "damaged-backup"]) }, "Open the runbook"),
    },
    "Restores that need the damaged data fail until the archive is repaired.",
  );

/** @param {ReturnType<typeof import("./model.js").pagedView>} paged */
export function viewPager({ data: { offset, limit, total, rows }, seek }) {
  if (total <= limit) return null;
  return pager({
    text: `${count(offset + 1)}–${count(offset + rows.length)} of ${count(total)}`,
    onprevious: offset > 0 ? () => seek(Math.max(offset - limit, 0)) : undefined,
    onnext: offset + limit < total ? () => seek(offset + limit) : undefined,
  });
}
