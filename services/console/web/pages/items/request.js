// Builds a Scan or Query from the search form. Names and values are always passed as placeholders.
import { scalar } from "./values.js";

/** @typedef {{name: string, type: string, operator: string, texts: string[], role?: string}} Condition */
/**
 * @typedef {object} Search
 * @property {string} operation Scan or Query
 * @property {import("./schema.js").Source} source
 * @property {Condition[]} keys
 * @property {Condition[]} filters
 * @property {boolean} descending
 */

/** In each template, # stands for the attribute and ? for a value. @type {Record<string, string>} */
export const OPERATORS = {
  "=": "# = ?", "≠": "# <> ?", "<": "# < ?", "≤": "# <= ?", ">": "# > ?", "≥": "# >= ?",
  between: "# BETWEEN ? AND ?",
  "begins with": "begins_with(#, ?)",
  contains: "contains(#, ?)",
  "does not contain": "NOT contains(#, ?)",
  exists: "attribute_exists(#)",
  "does not exist": "attribute_not_exists(#)",
};

/** @param {string} operator */
export const operandCount = (operator) => OPERATORS[operator].split("?").length - 1;

/** @param {import("./schema.js").Key} key @returns {Condition} */
export const newCondition = (key) => ({ ...key, operator: "=", texts: ["", ""] });

/** @param {Search} search */
export function buildRequest({ operation, source, keys, filters, descending }) {
  /** @type {Record<string, any>} */
  const request = { TableName: source.table, IndexName: source.index || undefined, ConsistentRead: !source.global, ReturnConsumedCapacity: "TOTAL" };
  let placeholders = 0;

  /** @param {string} member @param {string} prefix @param {unknown} value */
  function bind(member, prefix, value) {
    const placeholder = `${prefix}p${placeholders++}`;
    (request[member] ??= {})[placeholder] = value;
    return placeholder;
  }

  /** @param {Condition} condition */
  function expression({ name, type, operator, texts }) {
    let operand = 0;
    return OPERATORS[operator].replace(/[#?]/g, (mark) =>
      mark === "#" ? bind("ExpressionAttributeNames", "#", name) : bind("ExpressionAttributeValues", ":", scalar(type, texts[operand++], name)));
  }

  if (operation === "Query") {
    const given = keys.filter(({ operator, texts }) => texts.slice(0, operandCount(operator)).some(Boolean));
    request.KeyConditionExpression = given.map(expression).join(" AND ");
    request.ScanIndexForward = !descending;
  }
  if (filters.length) request.FilterExpression = filters.map(expression).join(" AND ");
  return request;
}
