// The IAM API, with its XML responses converted to objects.
import { iam } from "../../lib/api.js";
import { href } from "../../lib/router.js";

/** @typedef {"User" | "Group" | "Role" | "Policy"} Kind */
/** @typedef {{kind: Kind, name: string}} Identity */
/** @typedef {Record<string, any>} Fields */

const PAGE_ITEMS = "1000";

/** @type {Record<Kind, string>} */
export const PLURAL = { User: "Users", Group: "Groups", Role: "Roles", Policy: "Policies" };

/**
 * An empty list cannot be told from an empty string, and becomes "".
 * @param {Element} element
 * @returns {any}
 */
function convert(element) {
  const children = [...element.children];
  if (children.length === 0) return element.textContent;
  if (children[0].localName === "member") return children.map(convert);
  return Object.fromEntries(children.map((child) => [child.localName, convert(child)]));
}

/**
 * @param {string} action
 * @param {Record<string, string>} params
 * @returns {Promise<Fields>}
 */
export async function call(action, params) {
  return convert((await iam(action, params)).documentElement)[`${action}Result`] || {};
}

/**
 * Returns the members of the named lists from all pages.
 * @param {string} action
 * @param {Record<string, string>} params
 * @param {...string} lists
 * @returns {Promise<any[]>}
 */
export async function list(action, params, ...lists) {
  const members = [];
  let next = {};
  for (;;) {
    const result = await call(action, { ...params, ...next, MaxItems: PAGE_ITEMS });
    members.push(...lists.flatMap((name) => result[name] || []));
    if (result.IsTruncated !== "true") return members;
    next = { Marker: result.Marker };
  }
}

/** @param {Kind} kind */
export const listAll = (kind) => list(`List${PLURAL[kind]}`, {}, PLURAL[kind]);

/** The parameter that names an identity. @param {Identity} identity */
export const named = ({ kind, name }) => ({ [`${kind}Name`]: name });

/** @param {string} arn */
export const nameInArn = (arn) => arn.slice(arn.lastIndexOf("/") + 1);

/** @param {string} arn */
export const isBuiltIn = (arn) => arn.startsWith("arn:aws:iam::aws:");

/** What requests identify an entity by. @param {Kind} kind @param {Fields} entity @returns {string} */
export const idOf = (kind, entity) => (kind === "Policy" ? entity.Arn : entity[`${kind}Name`]);

/** @param {Kind} kind @param {string} [id] Without it, the link leads to the list. */
export const accessHref = (kind, id) => href(["access", PLURAL[kind].toLowerCase(), ...(id ? [id] : [])]);
