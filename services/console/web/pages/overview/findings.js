// The effect on clients, its cause and what to do, followed by any other problems and warnings.
import { card } from "../../components/layout.js";
import { badge } from "../../components/status.js";
import { count, plural } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { docHref } from "../docs/links.js";

/** @typedef {import("./health.js").Finding} Finding */
/** @typedef {import("./health.js").Cause} Cause */
/** @typedef {import("./health.js").Health} Health */

const TEXTS_SHOWN = 3;
/** @type {Record<import("./health.js").Effect, Tone>} */
const EFFECT_TONES = { served: "warn", degraded: "warn", unknown: "warn", partial: "bad", outage: "bad" };

/** Shows the `commands` in a sentence as code. @param {string} text */
export const withCode = (text) => text.split("`").map((part, i) => (i % 2 ? m("code.command", literal(part)) : literal(part)));

/** One fault often causes the same finding on many nodes. @param {Finding[]} all */
function groupByAdvice(all) {
  /** @type {Map<string, Finding[]>} */
  const groups = new Map();
  for (const finding of all) {
    const key = [finding.alert, finding.action].join();
    groups.set(key, [...(groups.get(key) ?? []), finding]);
  }
  return [...groups.values()];
}

/** @param {string} path in the repository, or where the manual is installed */
const runbookLink = (path) =>
  m("a.nowrap", { href: docHref(path.slice(path.lastIndexOf("docs/"))) }, path.includes("/runbooks/") ? "Open runbook" : "Open guide");

/** @param {Cause} cause */
const symptomList = ({ symptoms, symptom_count: total }) =>
  total > 0 && m("details.symptoms", m("summary", plural(total, "symptom")),
    m("ul", symptoms.map((text) => m("li", literal(text))), total > symptoms.length && m("li", `and ${count(total - symptoms.length)} more`)));

/** @param {Children} label @param {Finding[]} group @param {Children} [details] */
function findingRow(label, group, details) {
  const [{ action, runbook }] = group;
  const texts = group.map(({ text }) => m("p.finding-cause", withCode(text)));
  const more = texts.slice(TEXTS_SHOWN);
  return m("li.finding", [
    label,
    m(".finding-text", [
      texts.slice(0, TEXTS_SHOWN),
      more.length > 0 && m("details", m("summary", `${count(more.length)} more`), more),
      m("p.muted", withCode(action)),
      details,
    ]),
    runbookLink(runbook),
  ]);
}

/** @param {Health} health */
export function verdict({ effect, causes: [cause, ...others], daemons }) {
  const ready = daemons.filter(({ state }) => state === "ready").length;
  const isHealthy = !cause && effect.code === "served";
  return m("section.notice.verdict", { class: `tone-${isHealthy ? "ok" : EFFECT_TONES[effect.code]}`, "aria-label": "Health" },
    m(".spread", { role: "status" },
      m("h2.notice-title", isHealthy ? "The cluster is healthy. " : "", literal(effect.text)),
      m("span", `${count(ready)} of ${count(daemons.length)} daemons are ready.`)),
    cause && m("dl",
      m("dt", others.length > 0 ? "Main cause" : "Cause"), m("dd", withCode(cause.text)),
      m("dt", "Action"), m("dd", withCode(cause.action), " ", runbookLink(cause.runbook))),
    cause && symptomList(cause));
}

/** Show what the verdict leaves out. @param {Health} health */
export function findingsCard({ causes, findings, warnings }) {
  const rows = [
    ...causes.slice(1).map((cause) => findingRow(badge("bad", "Problem"), [cause], symptomList(cause))),
    ...groupByAdvice(findings).map((group) => findingRow(badge("warn", "Warning"), group)),
  ];
  const omitted = warnings - findings.length;
  return rows.length > 0 && card({ title: causes.length > 0 ? "Also needs attention" : "Needs attention" }, [
    m("ul.findings", rows),
    omitted > 0 && m("p.muted", withCode(`There are ${count(omitted)} more, which \`tercet status --json\` lists.`)),
  ]);
}
