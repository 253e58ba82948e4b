// Badges, progress bars, notices, and the empty, loading, denied and failing states.
import { ApiError } from "../lib/api.js";
import { offerDenial } from "../lib/denial.js";
import { percent, sentence } from "../lib/format.js";
import { href } from "../lib/router.js";
import { literal } from "../lib/text.js";
import { button } from "./form.js";

/** @type {[RegExp, Tone][]} */
const STATUS_TONES = [
  [/^(ACTIVE|AVAILABLE|COMPLETED|ENABLED)$/i, "ok"],
  [/FAILED|INACCESSIBLE/i, "bad"],
  [/^(DELETING|DISABLING|CANCELLING)$/i, "warn"],
  [/ING$|^IN_PROGRESS$/i, "info"],
];

/** @param {Tone} tone @param {Children} text */
export const badge = (tone, text) => m("span.badge", { class: `tone-${tone}` }, text);

/** @param {string} status a status of the DynamoDB API, such as CREATING */
export const statusBadge = (status) => badge(STATUS_TONES.find(([pattern]) => pattern.test(status))?.[1] ?? "neutral", sentence(status));

/** @param {{label: string, fraction?: number | null, text?: Children, tone?: Tone}} attrs without a fraction, the bar is indeterminate */
export function progress({ label, fraction, text, tone = "info" }) {
  const known = Number.isFinite(fraction);
  return m(".progress", { class: `tone-${tone}` },
    m("progress", { "aria-label": label, ...(known && { value: fraction }) }),
    m("span.small.muted", text ?? (known && percent(fraction))));
}

/** @param {{tone?: Tone, title?: Children, actions?: Children}} attrs @param {Children[]} children */
export const notice = ({ tone = "info", title, actions }, ...children) =>
  m(".notice.spread", { class: `tone-${tone}`, role: tone === "bad" ? "alert" : "status" },
    m(".grow", title && m("strong.notice-title", title), m("div", children)),
    actions && m(".row", actions));

/** @param {ApiError} error */
const denialLink = (error) => m("a.button.small", { href: href(["access", "explain"]), onclick: () => offerDenial(error) }, "Why was this denied?");

/** Render nothing if there is no error. @param {Error | null | undefined} error @param {{title?: string, retry?: () => unknown}} options */
export function errorNotice(error, { title, retry } = {}) {
  if (!error) return null;
  const message = literal(error.message);
  if (error instanceof ApiError && error.denied) return notice({ tone: "warn", title: "Access denied", actions: denialLink(error) }, message);
  const actions = retry && button({ small: true, onclick: () => retry() }, "Try again");
  return notice({ tone: "bad", title, actions }, message, error instanceof ApiError && m(".small.muted", literal(error.type)));
}

/** @param {{title: Children, actions?: Children}} attrs @param {Children[]} children what would appear here, and how to get it */
export const empty = ({ title, actions }, ...children) =>
  m(".empty", m("strong", title), m(".muted", children), actions && m(".row", actions));

export const loading = (text = "Loading…") => m(".loading", { role: "status" }, m("span.spinner"), text);

/**
 * Render a resource. If a refresh fails, the earlier data remains below the error.
 * @template T
 * @param {Resource<T>} source @param {(data: T) => Children} render
 * @returns {Children}
 */
export function loaded({ data, error, refresh }, render) {
  if (data === undefined) return errorNotice(error, { title: "This could not be loaded", retry: refresh }) ?? loading();
  return [errorNotice(error, { title: "The data below may be out of date", retry: refresh }), render(data)];
}
