// Reads one page of tables through the API. The cost does not depend on the number of tables, and the user's policies
// decide what is shown.
import { dynamodb } from "../../lib/api.js";
import { describeTable } from "./model.js";

/** @typedef {{name: string, table?: import("./model.js").Table | null, error?: import("../../lib/api.js").ApiError}} Row */

const PAGE_SIZE = 20;
const NAME_CHARACTERS = "-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz"; // in ascending order
const NAME_LENGTH_MIN = 3;
const NAME_LENGTH_MAX = 255;

/** Return the last valid name that sorts before the prefix, if there is one. @param {string} prefix @returns {string | undefined} */
function nameBefore(prefix) {
  if (!prefix) return undefined;
  const stem = prefix.slice(0, -1);
  const lower = NAME_CHARACTERS[NAME_CHARACTERS.indexOf(prefix.slice(-1)) - 1];
  if (lower) return (stem + lower).padEnd(NAME_LENGTH_MAX, "z");
  return stem.length >= NAME_LENGTH_MIN ? stem : nameBefore(stem);
}

/** @param {string} prefix @param {string | undefined} after the last name of the previous page */
export async function listNames(prefix, after) {
  if (prefix.length > NAME_LENGTH_MAX || [...prefix].some((character) => !NAME_CHARACTERS.includes(character))) return { names: [], more: false };
  /** @type {{TableNames: string[]}} */
  const { TableNames } = await dynamodb("ListTables", { Limit: PAGE_SIZE + 1, ExclusiveStartTableName: after ?? nameBefore(prefix) });
  const names = TableNames.filter((name) => name.startsWith(prefix));
  return { names: names.slice(0, PAGE_SIZE), more: names.length > PAGE_SIZE };
}

/** A table that cannot be described does not hide the others. @param {string} name @returns {Promise<Row>} */
export const describeRow = (name) => describeTable(name).then((table) => ({ name, table }), (error) => ({ name, error }));
