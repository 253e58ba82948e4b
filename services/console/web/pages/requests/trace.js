// The data of the `requests` view, and how both pages display it.
import { badge } from "../../components/status.js";
import { literal } from "../../lib/text.js";

/**
 * @typedef {object} Span
 * @property {string} id
 * @property {string} parentId
 * @property {string} name
 * @property {string} service
 * @property {string} address
 * @property {string} group
 * @property {number} offsetMs
 * @property {number} durationMs
 * @property {string} error
 * @property {boolean} fault
 *
 * @typedef {object} Trace
 * @property {string} traceId
 * @property {string} requestId
 * @property {string} router
 * @property {string} table
 * @property {number} startMs
 * @property {string} longestStep
 * @property {number} omittedSpans
 * @property {Span[]} spans The first one covers the whole request.
 *
 * @typedef {{requests: Trace[], routers: number, missing: {router: string, problem: string}[]}} Slowest
 */

/** @param {Span} span */
export function outcome({ error, fault }) {
  return error ? badge(fault ? "bad" : "warn", literal(error.replace(/Exception$/, ""))) : badge("ok", "OK");
}
