// Downloads all results of a read. A file is saved only if it is complete.
import { Dialog } from "../../components/dialog.js";
import { button, selectField } from "../../components/form.js";
import { progress } from "../../components/status.js";
import { toast } from "../../components/toast.js";
import { convert } from "../../lib/api.js";
import { plural } from "../../lib/format.js";
import { scanNotice, unitsText } from "./cost.js";
import { Cursor } from "./cursor.js";
import { encodeFile, FILE_MEGABYTES_MAX, MEGABYTE, saveFile } from "./files.js";

const BYTE_ORDER_MARK = "\ufeff"; // without it, Excel does not read a CSV file as UTF-8
const FORMATS = [
  { id: "dynamodb-json", label: "DynamoDB JSON", suffix: "json", hint: "One item per line. Lossless." },
  { id: "csv", label: "CSV", suffix: "csv", hint: "For spreadsheets. Types are lost, and text that looks like a formula gets a leading apostrophe." },
  { id: "typed-csv", label: "CSV with types", suffix: "csv", hint: "Columns are named NAME:TYPE, and formulas are escaped. Lossless." },
  { id: "ion", label: "Amazon Ion", suffix: "ion", hint: "Lossless." },
];

/** @type {Component<{read: import("./cursor.js").Read, onclose: () => unknown}>} */
export const DownloadDialog = ({ attrs: { read, onclose } }) => {
  let format = FORMATS[0];
  let itemCount = 0;
  /** @type {Cursor | null} */
  let running = null;

  /** @param {Cursor} cursor */
  async function readLines(cursor) {
    const pages = [];
    let size = 0;
    itemCount = 0;
    while (cursor.position) {
      const items = await cursor.next();
      const lines = items.map((Item) => `${JSON.stringify({ Item })}\n`).join("");
      pages.push(lines);
      itemCount += items.length;
      size += lines.length;
      if (cursor.stopped) throw new Error("The download was stopped, and no file was saved.");
      if (size > FILE_MEGABYTES_MAX * MEGABYTE) throw new Error(`The result exceeds ${FILE_MEGABYTES_MAX} MB, so no file was saved. Use tercet export.`);
    }
    return pages;
  }

  /** @param {Cursor} cursor */
  async function download(cursor) {
    const { id, suffix } = format;
    let parts = await readLines(cursor);
    if (suffix !== "json") {
      const { text } = await convert("export", { format: id, keys: read.keys, file: await encodeFile(new Blob(parts)) });
      parts = suffix === "csv" ? [BYTE_ORDER_MARK, text] : [text];
    }
    saveFile(`${read.table}.${suffix}`, parts);
    toast(`Downloaded ${plural(itemCount, "item")}`);
  }

  const onsubmit = () => download((running = new Cursor(read))).finally(() => (running = null));
  const options = FORMATS.map(({ label }, value) => ({ label, value }));
  return {
    onremove: () => running?.stop(),
    view: () =>
      m(Dialog, { title: "Download all results", submitLabel: "Download", onsubmit, onclose },
        selectField({ label: "Format", options, hint: format.hint, value: FORMATS.indexOf(format), onchange: (i) => (format = FORMATS[i]) }),
        read.scans && scanNotice(read),
        running && m(".row",
          m(".grow", progress({ label: "Download progress", text: `${plural(itemCount, "item")} · ${unitsText(running.units, "read")}` })),
          button({ small: true, onclick: () => running?.stop() }, "Stop"))),
  };
};
