// An item while it is being edited: a tree of text that need not be valid yet.
import { visible } from "../../lib/text.js";
import { attributeNames, isSet, isVector, scalar, TYPE_NAMES } from "./values.js";

/** @typedef {import("./values.js").Item} Item */
/** @typedef {import("./values.js").Value} Value */
/**
 * Text controls hide control characters and change line endings, so such text is edited with JSON escapes.
 * @typedef {{text: string, escaped: boolean}} Text
 */
/** @typedef {{id: number, name: Text, type: string, content: Text, children: Draft[], added: boolean, folded: boolean}} Draft */

let lastId = 0;

/** @param {string} text @returns {Text} */
function toText(text) {
  const escaped = visible(text) !== text;
  return { escaped, text: escaped ? visible(JSON.stringify(text).slice(1, -1)) : text };
}

/** @param {Text} edited @param {string} path @returns {string} */
function fromText({ text, escaped }, path) {
  try {
    return escaped ? JSON.parse(`"${visible(text)}"`) : text;
  } catch {
    throw new Error(`${path} has an invalid escape. Write \\\\ for a backslash and \\" for a quote.`);
  }
}

/** @param {unknown} value */
const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** @param {string} type @param {unknown} content */
function hasShape(type, content) {
  if (type === "M") return isObject(content);
  if (type === "L" || isSet(type)) return Array.isArray(content);
  if (type === "NULL") return content === true;
  return Object.hasOwn(TYPE_NAMES, type) && typeof content === (type === "BOOL" ? "boolean" : "string");
}

/** @param {Value} value may come from the user, and is validated @returns {Draft} */
export function toDraft(value, name = "", path = name) {
  const entries = isObject(value) ? Object.entries(value) : [];
  if (entries.length !== 1 || !hasShape(...entries[0])) {
    throw new Error(`${path} must be a typed value such as {"S": "text"} or {"N": "1.5"}, with numbers in quotes.`);
  }
  const [[type, content]] = entries;
  const nested = typeof content === "object";
  const children = Object.entries(nested ? content : {}).map(([key, child]) =>
    type === "M" ? toDraft(child, key, `${path}.${key}`) : toDraft(type === "L" ? child : { [type[0]]: child }, "", `${path}[${key}]`));
  const folded = isVector(value);
  return { id: ++lastId, name: toText(name), type, content: toText(nested || type === "NULL" ? "" : String(content)), children, added: false, folded };
}

/** @param {Item} item @param {string[]} keyNames */
export const toDrafts = (item, keyNames) => attributeNames([item], keyNames).map((name) => toDraft(item[name], name));

/** @param {Draft} draft @param {string} path @returns {Value} */
function fromDraft({ type, content, children }, path) {
  if (type === "M") return { M: fromDrafts(children, `${path}.`) };
  if (type !== "L" && !isSet(type)) return content.text || type === "NULL" ? scalar(type, fromText(content, path), path) : { [type]: "" };
  const elements = children.map((child, i) => fromDraft(child, `${path}[${i}]`));
  return { [type]: type === "L" ? elements : elements.flatMap(Object.values) };
}

/** @param {Draft[]} drafts @returns {Item} */
export function fromDrafts(drafts, prefix = "") {
  const members = new Map();
  for (const draft of drafts) {
    const name = fromText(draft.name, prefix + draft.name.text);
    if (!name && draft.added) throw new Error("An attribute has no name. Name it or remove it.");
    if (members.has(name)) throw new Error(`There are two attributes named ${prefix}${name}.`);
    members.set(name, fromDraft(draft, prefix + name));
  }
  return Object.fromEntries(members);
}

/** @param {Item} item */
export const toJson = (item) => JSON.stringify(item, null, 2).split("\n").map(visible).join("\n");

/** JSON.parse keeps only the last member of each name. @param {string} json must be valid */
function rejectRepeatedNames(json) {
  /** @type {Set<string>[]} */
  const objects = [];
  for (const [token, string, colon] of json.matchAll(/("[^"\\]*(?:\\.[^"\\]*)*")\s*(:)?|[{}]/g)) {
    if (token === "{") objects.unshift(new Set());
    if (token === "}") objects.shift();
    if (!colon) continue;
    const name = JSON.parse(string);
    if (objects[0].has(name)) throw new Error(`There are two attributes named ${name}.`);
    objects[0].add(name);
  }
}

/** @param {string} text */
export function fromJson(text) {
  const item = JSON.parse(text);
  rejectRepeatedNames(text);
  if (!isObject(item)) throw new Error('An item must be a JSON object, such as {"id": {"S": "a"}}.');
  return fromDrafts(toDrafts(item, []));
}
