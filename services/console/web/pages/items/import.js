// Imports a file. The whole file is checked and previewed before anything is written.
import { Dialog } from "../../components/dialog.js";
import { button, checkbox, selectField, textField } from "../../components/form.js";
import { errorNotice, loaded, notice, progress } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { reportFailure } from "../../components/toast.js";
import { convert } from "../../lib/api.js";
import { count, plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { protectWork } from "../../lib/unsaved.js";
import { encodeFile } from "./files.js";
import { itemGrid } from "./grid.js";
import { lastPerKey, Loader } from "./loader.js";

const PREVIEW_ROWS = 3;
const REMARKS_PER_PAGE = 5;
// The readers' messages name the options of `tercet import`, so the labels do too.
/** @type {[string, string, string | string[]][]} The name, the label, and an example or the choices. */
const OPTIONS = [
  ["types", "Column types (--types)", "Such as price:N,sold:BOOL"],
  ["decimal", "Decimal mark (--decimal)", ["point", "comma"]],
  ["separator", "Separator (--separator)", [",", ";", "tab", "|", ":"]],
  ["columns", "Column names (--columns)", "id,name if there is no header"],
  ["apostrophes", "Before formulas (--apostrophes)", ["keep", "remove"]],
  ["encoding", "Encoding (--encoding)", "Such as Shift_JIS"],
  ["format", "Format (--format)", ["csv", "json", "dynamodb-json", "ion"]],
  ["sourceTable", "Table in the file (--source-table)", ""],
];

/** @typedef {import("./schema.js").Schema} Schema */
/** @typedef {import("./loader.js").Remark} Remark */
/** @typedef {{count: number, first: Remark[]}} Remarks */
/** @typedef {ReturnType<typeof lastPerKey> & {invalid: Remarks, notes: Remarks, partial: boolean, deletes: number}} Checked */

/** @param {Schema} schema @param {File} file @param {object} options @returns {Promise<Checked>} */
async function checkFile(schema, file, options) {
  const parsed = await convert("import", { ...options, table: schema.name, keys: [...schema.keys, ...schema.indexKeys], file: await encodeFile(file) });
  const { writes, repeats } = lastPerKey(schema, parsed.writes);
  return { ...parsed, writes, repeats, deletes: writes.filter((write) => write.DeleteRequest).length };
}

/** @param {string} label @param {Remark[]} rows */
function remarkTable(label, rows, total = rows.length) {
  /** @type {import("../../components/table.js").Column<Remark>[]} */
  const columns = [
    { title: "Line", cell: ({ line }) => line || "" },
    { title: `${label} (${count(total)})`, cell: ({ text }) => literal(text) },
  ];
  return total > 0 && m(".item-remarks", m(DataTable, { label, rows, columns, pageSize: REMARKS_PER_PAGE }));
}

/** @param {Schema} schema @param {Checked} checked */
function preview(schema, { writes, invalid, notes, repeats, partial, deletes }) {
  const items = writes.slice(0, PREVIEW_ROWS).flatMap((write) => write.PutRequest?.Item ?? []);
  return [
    notice({ tone: invalid.count || partial || deletes || !writes.length ? "warn" : "info", title: `${plural(writes.length, "row")} can be imported` },
      invalid.count > 0 && `${plural(invalid.count, "invalid row")} will be left out. `,
      deletes > 0 && `The file deletes ${plural(deletes, "item")}, which requires "Replace existing items". `,
      notes.count > 0 && "Check the notes below on how the file was read. ",
      partial && "The file has only part of a table, because it ends with a token for the next page."),
    items.length > 0 && itemGrid(items, schema.keys),
    remarkTable("Invalid rows", invalid.first, invalid.count),
    remarkTable("Repeated keys", repeats),
    remarkTable("Notes", notes.first, notes.count),
  ];
}

/** @param {Loader} loader @param {Checked} checked */
function outcome(loader, { invalid, repeats, partial }) {
  const { writes, written, existing, rejected, remaining } = loader;
  if (!loader.finished) {
    const done = writes.length - remaining;
    return m(".row",
      m(".grow", progress({ label: "Import progress", fraction: done / writes.length, text: `${count(done)} of ${count(writes.length)}` })),
      button({ small: true, busy: loader.stopped, onclick: () => loader.stop() }, "Stop"));
  }
  const failed = invalid.count + rejected.length;
  const title = `Imported ${count(written)} of ${plural(writes.length + invalid.count + repeats.length, "row")}`;
  return [
    notice(failed || remaining ? { tone: "bad", title: `Import incomplete. ${title}` } : { tone: existing || repeats.length || partial ? "warn" : "ok", title },
      existing > 0 && `Skipped ${plural(existing, "row")} whose key is already in the table. `,
      repeats.length > 0 && `Skipped ${plural(repeats.length, "row")} whose key is repeated later in the file. `,
      partial && "The file has only part of a table. ",
      remaining > 0 && `The import stopped with ${plural(remaining, "row")} left. Import the file again to finish.`),
    errorNotice(loader.error),
    remarkTable("Invalid rows", [...rejected, ...invalid.first], failed),
  ];
}

/** @param {Record<string, string>} options @param {() => unknown} onchange called when the user has finished typing */
const optionFields = (options, onchange) =>
  m("details.item-options", { onchange }, m("summary", "Reading options"),
    m(".fields", OPTIONS.map(([name, label, values]) => {
      const field = { label, value: options[name] ?? "" };
      const set = (/** @type {string} */ value) => (options[name] = value);
      return typeof values === "string"
        ? textField({ ...field, onchange: set, attrs: { placeholder: values } })
        : selectField({ ...field, onchange: set, options: [{ value: "", label: "Detect" }, ...values] });
    })));

/** @type {Component<{schema: Schema, onclose: () => unknown, onchange: () => unknown}>} */
export const ImportDialog = ({ attrs: { schema, onclose, onchange } }) => {
  /** @type {File | undefined} */
  let file;
  /** @type {Loader | undefined} */
  let loader;
  let replace = false;
  let typedName = "";
  let removed = false;
  /** @type {Record<string, string>} */
  const options = {};
  const checked = resource(async () => (file ? checkFile(schema, file, options) : null));

  /** @param {Checked} data */
  async function start({ writes }) {
    loader = new Loader(schema, writes, replace);
    const release = protectWork(() => !removed);
    await loader.run();
    release();
    if (removed) reportFailure(`The import into ${schema.name} was interrupted after ${count(loader.written)} of ${plural(writes.length, "row")}`);
    else onchange();
  }

  function onsubmit() {
    if (!checked.data) throw new Error("The options have changed. Check the preview, and then import.");
    start(checked.data);
  }

  /** @param {{target: HTMLInputElement}} event */
  function choose({ target }) {
    file = target.files?.[0];
    checked.reset();
  }

  const setup = () => [
    m(".field",
      m("label", { for: "import-file" }, "File"),
      m("input#import-file[type=file]", { onchange: choose }),
      m(".field-help", "CSV, JSON, DynamoDB JSON or Ion, optionally compressed. CSV columns other than keys are strings unless you give their types.")),
    optionFields(options, checked.reset),
    file && loaded(checked, (data) => data && [
      preview(schema, data),
      checkbox({ label: "Replace existing items", hint: "Otherwise, rows with existing keys are skipped.", value: replace, onchange: (on) => (replace = on) }),
      replace &&
        textField({ label: "Type the name to confirm", hint: m("code", literal(schema.name)), value: typedName, onchange: (text) => (typedName = text) }),
    ]),
  ];

  return {
    onremove() {
      removed = true;
      checked.stop();
      loader?.stop();
    },
    view() {
      const { data } = checked;
      const frame = { title: "Import a file", wide: true };
      return [
        !loader && m(Dialog, {
          ...frame,
          submitLabel: data ? `Import ${plural(data.writes.length, "row")}` : "Import",
          danger: replace,
          disabled: !data?.writes.length || (replace ? typedName.trim() !== schema.name : data.deletes > 0),
          onsubmit,
          onclose: () => loader ?? onclose(),
        }, setup()),
        loader && data && m(Dialog, { ...frame, onclose }, outcome(loader, data)),
      ];
    },
  };
};
