// The dialog that creates, edits and deletes an item.
import { ConfirmByName, Dialog } from "../../components/dialog.js";
import { button, segmented, textArea } from "../../components/form.js";
import { errorNotice, notice } from "../../components/status.js";
import { toast } from "../../components/toast.js";
import { action } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { attributeRows } from "./attributes.js";
import { fromDrafts, fromJson, toDrafts, toJson } from "./draft.js";
import { comparison } from "./grid.js";
import { keyOf } from "./schema.js";
import { changedNames, valueText } from "./values.js";
import { createItem, currentItem, deleteItem, rebase, updateItem } from "./writes.js";

const FORM_LINES_MAX = 1500; // of JSON; a larger item opens as text, because its form would be slow

/** @typedef {import("./values.js").Item} Item */
/** @typedef {import("./schema.js").Schema} Schema */

class Edit {
  /** @param {Schema} schema @param {Item | null} original null for a new item */
  constructor(schema, original) {
    this.schema = schema;
    this.original = original;
    /** @type {{current: Item | null} | null} */
    this.conflict = null;
    /** @type {import("./draft.js").Draft[]} */
    this.drafts = [];
    /** @type {import("./draft.js").Draft[]} */
    this.keyDrafts = [];
    this.json = "";
    this.mode = "Form";
    this.load(original ?? Object.fromEntries(schema.keys.map(({ name, type }) => [name, { [type]: "" }])));
    if (toJson(fromDrafts(this.drafts.filter(({ folded }) => !folded))).split("\n").length > FORM_LINES_MAX) this.mode = "JSON";
    this.initial = this.item;
  }

  get changed() {
    try {
      return changedNames(this.initial, this.item).length > 0;
    } catch {
      return true; // only an edit can make the item invalid
    }
  }

  get item() {
    return this.mode === "Form" ? fromDrafts(this.drafts) : fromJson(this.json);
  }

  /** @param {Item} item */
  load(item, mode = this.mode) {
    const keyNames = this.schema.keys.map(({ name }) => name).filter((name) => Object.hasOwn(item, name));
    this.drafts = toDrafts(item, keyNames);
    this.keyDrafts = this.drafts.slice(0, keyNames.length);
    this.json = toJson(fromDrafts(this.drafts));
    this.mode = mode;
  }

  /** Keep the user's changes, and base them on another version of the item, or on none. @param {Item | null} current */
  rebase(current) {
    if (this.original && current) this.load(rebase(this.original, this.item, current));
    this.original = current;
    this.conflict = null;
  }

  async save() {
    const { schema, original, item } = this;
    if (await (original ? updateItem(schema, original, item) : createItem(schema, item))) return item;
    if (!original) throw new Error("An item with this key already exists. Choose another key, or edit that item.");
    this.conflict = { current: await currentItem(schema, original) };
    throw new Error("Your changes have not been saved yet.");
  }
}

/** @param {Item} original @param {Item | null} current @param {() => unknown} onclick */
function conflictNotice(original, current, onclick) {
  const actions = button({ small: true, onclick }, current ? "Merge with my changes" : "Continue as a new item");
  return m(".stack", { oncreate: ({ dom }) => dom.scrollIntoView({ block: "center" }) },
    notice({ tone: "warn", title: `This item was ${current ? "changed" : "deleted"} after you opened it`, actions },
      current && "Merging keeps your value of each attribute that you edited, including a whole list or set. Review the result, and save again."),
    current && comparison(changedNames(original, current), [["When opened", original], ["Now", current]]));
}

/**
 * `onchange` receives the item's new state, which is null after a deletion.
 * @type {Component<{schema: Schema, item: Item | null, onclose: () => unknown, onadd: () => unknown, onchange?: (item: Item | null) => unknown}>}
 */
export const Editor = ({ attrs: { schema, item, onclose, onadd, onchange } }) => {
  const edit = new Edit(schema, item);
  const step = action(/** @param {() => void} perform */ (perform) => perform());
  let deleting = false;

  async function save() {
    step.error = null;
    const saved = await edit.save();
    toast("Item saved");
    if (edit.original) onchange?.(saved);
    else onadd();
  }

  /** @param {Item} original */
  async function remove(original) {
    if (!(await deleteItem(schema, original))) throw new Error("The item was changed or deleted after you opened it. Open it again to see its current state.");
    toast("Item deleted");
    onchange?.(null);
    onclose();
  }

  return {
    view() {
      const { original, conflict, mode } = edit;
      return [
        m(Dialog, { title: original ? "Edit item" : "Create item", wide: true, onsubmit: save, isEdited: () => edit.changed, onclose },
          m(".spread",
            segmented({ label: "View", options: ["Form", "JSON"], value: mode, onchange: (next) => step.run(() => edit.load(edit.item, next)) }),
            original && m(".row",
              button({ small: true, onclick: () => edit.rebase(null) }, "Duplicate"),
              button({ small: true, onclick: () => (deleting = true) }, "Delete item"))),
          errorNotice(step.error),
          mode === "Form"
            ? attributeRows({ type: "M", path: "", children: edit.drafts, keys: edit.keyDrafts, keysFixed: Boolean(original) })
            : textArea({ label: "DynamoDB JSON", value: edit.json, onchange: (json) => (edit.json = json), attrs: { rows: 18 } }),
          original && conflict && conflictNotice(original, conflict.current, () => step.run(() => edit.rebase(conflict.current)))),
        original && deleting && m(ConfirmByName,
          { title: "Delete this item?", name: schema.name, onsubmit: () => remove(original), onclose: () => (deleting = false) },
          "The item ", m("code", literal(valueText({ M: keyOf(schema, original) }))), " will be deleted from this table."),
      ];
    },
  };
};
