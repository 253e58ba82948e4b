// Attribute values in DynamoDB JSON. Numbers always remain strings.

/** @typedef {Record<string, any>} Value one type and its content, such as {N: "1"} */
/** @typedef {Record<string, Value>} Item */

/** @type {Record<string, string>} */
export const TYPE_NAMES = {
  S: "String", N: "Number", B: "Binary", BOOL: "Boolean", NULL: "Null",
  M: "Map", L: "List", SS: "String set", NS: "Number set", BS: "Binary set",
};

const VECTOR_LENGTH_MIN = 16;
const VECTOR_LENGTH_MAX = 4096;

/** @param {string[]} types */
export const typeOptions = (types) => types.map((value) => ({ value, label: TYPE_NAMES[value] }));

/** @param {string} type */
export const isSet = (type) => ["SS", "NS", "BS"].includes(type);

/** Whether this looks like an embedding, which has too many numbers to show. @param {Value} value */
export const isVector = ({ L }) =>
  Array.isArray(L) && L.length >= VECTOR_LENGTH_MIN && L.length <= VECTOR_LENGTH_MAX && L.every((element) => element?.N !== undefined);

/** Unlike `item[name]`, this works for names such as "constructor". @param {Item} item @param {string} name */
export const attribute = (item, name) => (Object.hasOwn(item, name) ? item[name] : undefined);

/** Return the names of all attributes, sorted after those in `first`. @param {Item[]} items @param {string[]} first */
export function attributeNames(items, first = []) {
  const names = new Set(items.flatMap(Object.keys));
  return [...new Set([...first.filter((name) => names.has(name)), ...[...names].sort()])];
}

/** Compare the values' JSON, which routers return in a canonical form. @param {Item} before @param {Item} after */
export const changedNames = (before, after) =>
  attributeNames([before, after]).filter((name) => JSON.stringify(attribute(before, name)) !== JSON.stringify(attribute(after, name)));

/** Format a value for reading. Only nested strings are quoted. @param {Value} value @returns {string} */
export function valueText(value, nested = false) {
  const [[type, content]] = Object.entries(value);
  if (type === "M") return `{${Object.entries(content).map(([name, member]) => `${name}: ${valueText(member, true)}`).join(", ")}}`;
  if (type === "L") return `[${content.map((/** @type {Value} */ element) => valueText(element, true)).join(", ")}]`;
  if (isSet(type)) return `<<${content.map((/** @type {string} */ element) => valueText({ [type[0]]: element }, true)).join(", ")}>>`;
  if (type === "S" && nested) return JSON.stringify(content);
  return type === "NULL" ? "null" : String(content);
}

/**
 * Convert typed text to a value. The router checks a number's precision and range.
 * @param {string} type @param {string} text @param {string} name for the error message
 * @returns {Value}
 */
export function scalar(type, text, name) {
  const trimmed = text.trim();
  if (type === "S") return { S: text };
  if (type === "NULL") return { NULL: true };
  if (type === "N" && !/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(trimmed)) {
    throw new Error(`${name} must be a number such as -1234.5, without separators.`);
  }
  if (type === "B" && (trimmed.length % 4 || !/^[A-Za-z0-9+/]*={0,2}$/.test(trimmed))) throw new Error(`${name} must be base64, such as aGk=.`);
  if (type !== "BOOL") return { [type]: trimmed };
  if (!/^(true|false)$/i.test(trimmed)) throw new Error(`${name} must be true or false.`);
  return { BOOL: trimmed.toLowerCase() === "true" };
}
