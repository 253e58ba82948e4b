// The editor's form: a row for each attribute, with nested rows for maps, lists and sets.
import { button, selectField, textArea, textField } from "../../components/form.js";
import { plural } from "../../lib/format.js";
import { toDraft } from "./draft.js";
import { isSet, TYPE_NAMES, typeOptions } from "./values.js";

const TYPES = typeOptions(Object.keys(TYPE_NAMES));

/** @typedef {import("./draft.js").Draft} Draft */
/** @typedef {{type: string, children: Draft[], path: string, keys?: Draft[], keysFixed?: boolean}} Parent */

/** @param {string} type */
const isContainer = (type) => type === "M" || type === "L" || isSet(type);

/** @param {string} label @param {import("./draft.js").Text} text @param {Record<string, unknown>} attrs */
const bound = (label, text, attrs) => ({
  label,
  attrs,
  hideLabel: true,
  value: text.text,
  onchange: (/** @type {string} */ value) => (text.text = value),
  hint: text.escaped && "Uses JSON escapes",
});

/** @param {Draft} draft @param {string} type */
function setType(draft, type) {
  draft.type = type;
  draft.folded = false;
  if (type === "BOOL" && draft.content.text !== "false") draft.content.text = "true";
  if (isSet(type)) for (const child of draft.children) child.type = type[0];
}

/** @param {Parent} parent */
function addButton({ type, children, path }) {
  const text = type === "M" ? "Add attribute" : "Add element";
  const onclick = () => children.push({ ...toDraft({ [isSet(type) ? type[0] : "S"]: "" }), added: true });
  return m(".item-add", button({ small: true, label: path ? `${text} to ${path}` : text, onclick }, text));
}

/** @param {Draft} draft @param {string} path */
function unfoldButton(draft, path) {
  const text = `Show ${plural(draft.children.length, "number")}`;
  const onclick = () => {
    draft.folded = false;
    draft.children[0].added = true; // takes the focus from this button, which disappears
  };
  return button({ label: `${text} of ${path}`, onclick }, text);
}

/** @param {Draft} draft @param {string} path @param {{isKey: boolean, readOnly: boolean}} options */
function valueField({ type, content }, path, { isKey, readOnly }) {
  const label = `Value of ${path}`;
  if (type === "NULL" || isContainer(type)) return m("span");
  if (type === "BOOL") return selectField({ ...bound(label, content, {}), options: ["true", "false"] });
  if (type === "S" && !isKey) return textArea(bound(label, content, { rows: 1 }));
  return textField(bound(label, content, { readOnly, class: "mono", required: isKey || type === "N", placeholder: type === "B" ? "Base64" : "" }));
}

/** @param {Parent} parent @param {Draft} draft @param {number} i @returns {Children} */
function row(parent, draft, i) {
  const named = parent.type === "M";
  const path = named ? `${parent.path}${parent.path && "."}${draft.name.text || "new attribute"}` : `${parent.path}[${i}]`;
  const isKey = Boolean(parent.keys?.includes(draft));
  /** @type {(root: Element | null, selector: string) => void} */
  const focus = (root, selector) => /** @type {HTMLElement | null} */ (root?.querySelector(selector))?.focus();
  const oncreate = (/** @type {{dom: Element}} */ { dom }) => draft.added && focus(dom, "input, textarea");
  const remove = (/** @type {Event} */ { target }) => {
    parent.children.splice(parent.children.indexOf(draft), 1);
    focus(/** @type {Element} */ (target).closest(".item-attributes"), ":scope > .item-add button");
  };
  return m("div", { key: draft.id, oncreate },
    m(".item-attribute",
      named ? textField(bound(`Name of ${path}`, draft.name, { readOnly: isKey, placeholder: "Name" })) : m("span.item-note", `[${i}]`),
      isKey || isSet(parent.type)
        ? m("span.item-note", TYPE_NAMES[draft.type])
        : selectField({ label: `Type of ${path}`, hideLabel: true, options: TYPES, value: draft.type, onchange: (type) => setType(draft, type) }),
      draft.folded ? unfoldButton(draft, path) : valueField(draft, path, { isKey, readOnly: isKey && Boolean(parent.keysFixed) }),
      isKey ? m("span.item-note", "Key") : button({ kind: "quiet", label: `Remove ${path}`, onclick: remove }, "×")),
    isContainer(draft.type) && !draft.folded && attributeRows({ ...draft, path }));
}

/** @param {Parent} parent */
export const attributeRows = (parent) => m(".item-attributes", parent.children.map((draft, i) => row(parent, draft, i)), addButton(parent));
