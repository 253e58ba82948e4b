// The verdict on the cluster, and each problem with its cause and runbook.
import { card } from "../../components/layout.js";
import { badge, notice } from "../../components/status.js";
import { count, plural } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { docHref } from "../docs/links.js";

/** @typedef {import("./health.js").Finding} Finding */

const CAUSES_SHOWN = 3;

/** Shows the `commands` in a sentence as code. @param {string} text */
const withCode = (text) => text.split("`").map((part, i) => (i % 2 ? m("code", literal(part)) : literal(part)));

/** One fault often causes the same finding on many nodes. @param {Finding[]} all */
function groupByAdvice(all) {
  /** @type {Map<string, Finding[]>} */
  const groups = new Map();
  for (const finding of all) {
    const key = [finding.problem, finding.alert, finding.action].join();
    groups.set(key, [...(groups.get(key) ?? []), finding]);
  }
  return [...groups.values()];
}

/** @param {Finding[]} group */
function findingRow(group) {
  const [{ problem, action, runbook }] = group;
  const causes = group.map(({ text }) => m("p.finding-cause", literal(text)));
  const more = causes.slice(CAUSES_SHOWN);
  return m("li.finding", [
    problem ? badge("bad", "Problem") : badge("warn", "Warning"),
    m(".finding-text", [
      causes.slice(0, CAUSES_SHOWN),
      more.length > 0 && m("details", m("summary", `${count(more.length)} more`), more),
      m("p.muted", withCode(action)),
    ]),
    m("a.nowrap", { href: docHref(runbook) }, runbook.includes("/runbooks/") ? "Open runbook" : "Open guide"),
  ]);
}

/** @param {import("./health.js").Health} health */
export function verdict({ problems, daemons }) {
  const ready = daemons.filter(({ state }) => state === "ready").length;
  const title = problems > 0 ? `The cluster has ${plural(problems, "problem")}` : "The cluster is healthy";
  return notice({ tone: problems > 0 ? "bad" : "ok", title }, `${count(ready)} of ${count(daemons.length)} daemons are ready.`);
}

/** @param {import("./health.js").Health} health */
export function findingsCard({ findings, problems, warnings }) {
  if (findings.length === 0) return null;
  const omitted = problems + warnings - findings.length;
  return card({ title: "Needs attention", subtitle: "Likely causes come first." }, [
    m("ul.findings", groupByAdvice(findings).map(findingRow)),
    omitted > 0 && m("p.muted", withCode(`There are ${count(omitted)} more, which \`tercet status --json\` lists.`)),
  ]);
}
