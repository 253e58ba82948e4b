// The current page of a cursor, with its cost.
import { button } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { empty, errorNotice, loading, notice } from "../../components/status.js";
import { pager } from "../../components/table.js";
import { count } from "../../lib/format.js";
import { unitsText } from "./cost.js";
import { PAGE_SIZE } from "./cursor.js";
import { DownloadDialog } from "./download.js";
import { buttonColumn, itemGrid } from "./grid.js";

/** @typedef {import("./cursor.js").Cursor} Cursor */
/** @typedef {(item: import("./values.js").Item) => unknown} ItemAction */

/** @param {Cursor} cursor */
const summary = ({ items, examined, units }) =>
  [`${count(items.length)} returned`, examined && `${count(examined)} examined`, `${unitsText(units, "read")} consumed`].filter(Boolean).join(" · ");

/** Say why the page is not complete. @param {Cursor} cursor */
function interruption(cursor) {
  const retry = () => cursor.show.run(cursor.start);
  if (cursor.show.busy) return m(".spread", loading("Reading…"), button({ small: true, onclick: () => cursor.stop() }, "Stop"));
  return errorNotice(cursor.show.error, { title: "The read did not finish", retry }) ??
    notice({ tone: "warn", title: "Stopped", actions: button({ small: true, onclick: retry }, "Continue") }, "More items may match.");
}

/** @type {Component<{cursor: Cursor, onopen: ItemAction, onsimilar?: ItemAction | false, actions?: Children, hint: string}>} */
export const Results = () => {
  let downloading = false;
  return {
    view({ attrs: { cursor, onopen, onsimilar, actions, hint } }) {
      const { items, start, position, incomplete, read, show } = cursor;
      const shown = items.slice(start, start + PAGE_SIZE);
      const end = start + shown.length;
      const download = button({ disabled: !items.length, onclick: () => (downloading = true) }, "Download");
      const extra = onsimilar ? [buttonColumn(shown, "Similar", "Similar to item", onsimilar)] : [];
      return [
        card({ title: "Items", subtitle: m("span", { role: "status" }, summary(cursor)), actions: [download, actions], flush: true },
          incomplete && m(".item-status", interruption(cursor)),
          shown.length
            ? itemGrid(shown, read.keys, onopen, extra)
            : !incomplete && empty({ title: start ? "No more items" : "No items found" }, !start && hint),
          end > 0 && pager({
            text: shown.length > 0 && `${count(start + 1)}–${count(end)}${position ? "" : ` of ${count(items.length)}`}`,
            onprevious: start > 0 && (() => show.run(start - PAGE_SIZE)),
            onnext: (show.busy || (!incomplete && (Boolean(position) || end < items.length))) && (() => show.run(end)),
          })),
        downloading && m(DownloadDialog, { read, onclose: () => (downloading = false) }),
      ];
    },
  };
};
