// Runs one PartiQL statement. It is planned first, so that a scan, an update or a deletion can be confirmed.
import { ConfirmByName, Dialog } from "../../components/dialog.js";
import { button, form, textArea } from "../../components/form.js";
import { card, facts, page } from "../../components/layout.js";
import { errorNotice, notice } from "../../components/status.js";
import { ApiError, convert, dynamodb, session } from "../../lib/api.js";
import { sentence } from "../../lib/format.js";
import { action } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { scanDialog, unitsText } from "../items/cost.js";
import { Cursor } from "../items/cursor.js";
import { jsonBlock } from "../items/grid.js";
import { Results } from "../items/results.js";
import { loadSchema } from "../items/schema.js";

const EXAMPLES = [
  ["Query a table", `SELECT * FROM "music" WHERE artist = 'Ella'`],
  ["Query an index", `SELECT song FROM "music"."by-year" WHERE "year" = 1958`],
  ["Insert an item", `INSERT INTO "music" VALUE {'artist': 'Nina Simone', 'song': 'Sinnerman'}`],
  ["Update an item", `UPDATE "music" SET plays = 1 WHERE artist = 'Nina Simone' AND song = 'Sinnerman'`],
];

/** @typedef {import("../items/cursor.js").Read} Read */

/** Without permission to describe the table, assume a scan. @param {string} statement @param {string} table @param {string} index @returns {Promise<Read>} */
async function planSelect(statement, table, index) {
  const schema = await loadSchema(table).catch((error) => (error instanceof ApiError && error.denied ? null : Promise.reject(error)));
  const source = schema?.sources.find((candidate) => candidate.index === index);
  if (schema && !source) throw new Error(`The table ${table} has no index named ${index}.`);
  const scans = !source || (await convert("plan", { statement, keys: source.keys })).scans;
  const request = { Statement: statement, ConsistentRead: source ? !source.global : !index, ReturnConsumedCapacity: "TOTAL" };
  return { operation: "ExecuteStatement", request, table, source, scans, keys: schema?.keys ?? [] };
}

/** @param {any} response */
const writeResult = ({ ConsumedCapacity, Items = [] }) => [
  notice({ tone: "ok", title: "The statement was executed" }, `${unitsText(ConsumedCapacity?.CapacityUnits ?? 0, "write")} consumed`),
  Items.map((/** @type {object} */ item) => card({ title: "Returned item" }, jsonBlock(item))),
];

const examples = () =>
  card({ title: "Examples", subtitle: "Names take double quotes, and strings take single quotes." },
    facts(EXAMPLES.map(([label, text]) => [label, m("code", text)])));

/** @type {Map<string | undefined, string>} Each user's statement outlives the page and the session, until the tab is reloaded. */
const statements = new Map();

/** @type {Component} */
const PartiqlPage = () => {
  const user = session.identity?.arn;
  let text = statements.get(user) ?? "";
  /** @type {Cursor | null} */
  let cursor = null;
  /** @type {object | null} */
  let written = null;
  /** @type {(() => Children) | null} */
  let dialog = null;
  const onclose = () => (dialog = null);
  const onopen = (/** @type {object} */ item) => (dialog = () => m(Dialog, { title: "Item", wide: true, onclose }, jsonBlock(item)));

  /** @param {Read} read */
  function show(read) {
    cursor = new Cursor(read);
    cursor.show.run(0);
  }

  const submit = action(/** @param {string} statement */ async (statement) => {
    cursor?.stop();
    cursor = written = null;
    const { verb, table, index } = await convert("plan", { statement });
    const write = async () => (written = await dynamodb("ExecuteStatement", { Statement: statement, ReturnConsumedCapacity: "TOTAL" }));
    if (verb === "SELECT") {
      const read = await planSelect(statement, table, index);
      if (read.scans) dialog = () => scanDialog(read, () => show(read), onclose);
      else show(read);
    } else if (verb === "UPDATE" || verb === "DELETE") {
      const labels = { title: `${sentence(verb)} this item?`, submitLabel: sentence(verb) };
      dialog = () => m(ConfirmByName, { ...labels, name: table, onsubmit: write, onclose }, m("code", literal(statement)));
    } else {
      await write();
    }
  });

  /** @param {KeyboardEvent} event */
  function onkeydown({ key, ctrlKey, metaKey, repeat }) {
    if (key === "Enter" && (ctrlKey || metaKey) && !repeat) submit.run(text);
  }

  return {
    onremove() {
      statements.set(user, text);
      cursor?.stop();
    },
    view: () =>
      page({ title: "PartiQL", subtitle: "Read and change items with SQL statements." },
        card({}, form(() => submit.run(text),
          textArea({ label: "Statement", value: text, onchange: (value) => (text = value), attrs: { rows: 5, required: true, onkeydown } }),
          m(".row", button({ type: "submit", kind: "primary", busy: submit.busy }, "Run"), m("span.muted.small", "Ctrl+Enter")))),
        errorNotice(submit.error),
        written && writeResult(written),
        cursor ? m(Results, { cursor, onopen, hint: "Attribute names and strings are case-sensitive." }) : examples(),
        dialog?.()),
  };
};

export default PartiqlPage;
