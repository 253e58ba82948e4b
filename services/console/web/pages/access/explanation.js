// Renders a router's explanation of a request, or the result of a policy simulation.
import { card, facts } from "../../components/layout.js";
import { badge, notice } from "../../components/status.js";
import { literal } from "../../lib/text.js";
import { accessHref, nameInArn } from "./iam.js";
import { documentView } from "./parts.js";

/** @typedef {import("./iam.js").Fields} Fields */

/** @type {[RegExp, import("./iam.js").Kind][]} */
const INLINE_OWNERS = [[/^user\//, "User"], [/^group\//, "Group"], [/^role\//, "Role"]];

/** The items of a transaction often have the same explanation. @param {Fields[]} all */
const distinct = (all) => [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];

/** Links to the page where the policy is edited. @param {string} name */
function policyLink(name) {
  if (/^arn:aws:iam::\w+:policy\//.test(name)) return m("a", { href: accessHref("Policy", name) }, literal(nameInArn(name)));
  const kind = INLINE_OWNERS.find(([prefix]) => prefix.test(name))?.[1];
  return kind ? m("a", { href: accessHref(kind, name.split("/")[1]) }, literal(name)) : literal(name);
}

/** @param {boolean} allowed @param {string} principal @param {Children} detail */
const verdict = (allowed, principal, detail) =>
  notice({ tone: allowed ? "ok" : "bad", title: allowed ? "Allowed" : "Denied" }, detail || literal(principal));

/** @param {Fields} check */
function reason({ Decision, Statements, Reason, PolicyType }) {
  if (Decision === "allowed") return Statements.length > 0 ? "A statement allows this." : "The root user needs no policy.";
  if (Decision === "explicitDeny") return "A statement denies this explicitly, which overrides every Allow.";
  if (Reason) return `This is denied because ${Reason}.`;
  return `No ${PolicyType} allows this.${Statements.length > 0 ? "" : " No statement covers the action."}`;
}

/** @param {Fields} statement */
function statementView({ Effect, PolicyType, Policy, Number: number, Sid, Text, Result }) {
  const tone = Effect === "Deny" ? "bad" : "ok";
  const applies = Result === "decides" || Result === "matches";
  return m(`.access-statement.tone-${applies ? tone : "neutral"}`, [
    m("p", badge(tone, Effect), ` Statement ${number}`, Sid && literal(` (${Sid})`), ` of the ${PolicyType} `, policyLink(Policy)),
    m("strong", literal(applies ? `This statement ${Result}.` : `It does not apply: ${Result}.`)),
    m("details", { open: Result === "decides" }, m("summary", "Statement text"), documentView(Text)),
  ]);
}

/** @param {Fields} key @returns {[Children, Children]} */
const contextRow = ({ Key, Values }) => [
  literal(Key),
  Values.length > 0 ? Values.map((/** @type {string} */ value) => m(".mono", literal(value))) : m("span.muted", "Absent"),
];

/** @param {Fields} check */
function checkCard(check) {
  const actions = check.Decision === "allowed" ? badge("ok", "Allowed") : badge("bad", "Denied");
  return card(
    { title: check.Action, subtitle: literal(check.Resource), actions },
    m(".stack", [
      m("p", literal(reason(check))),
      check.Statements.map(statementView),
      check.Context.length > 0 && [m("h3", "Condition keys of the request"), facts(check.Context.map(contextRow))],
      distinct(check.Warnings).map(({ Policy, Message }) =>
        notice({ tone: "warn", title: "Policy warning" }, m("p", policyLink(Policy), ": ", literal(Message))),
      ),
    ]),
  );
}

/** @param {Fields} explanation The response that services/router/README.md describes. */
export const explanationView = ({ Allowed, Principal, Message, Checks }) => [
  verdict(Allowed, Principal, Message && literal(Message)),
  distinct(Checks).map(checkCard),
];

/** @param {string} principal @param {Fields} result One result of SimulatePrincipalPolicy. */
export function simulationView(principal, result) {
  const Statements = result.MatchedStatements || [];
  const bounded = result.PermissionsBoundaryDecisionDetail?.AllowedByPermissionsBoundary === "false";
  const cause =
    result.EvalDecision === "implicitDeny"
      ? `No ${bounded ? "permissions boundary" : "identity-based policy"} allows this.`
      : reason({ Decision: result.EvalDecision, Statements });
  const source = (/** @type {Fields} */ { SourcePolicyId, SourcePolicyType, StartPosition }) =>
    m("div", literal(`${SourcePolicyId} (${SourcePolicyType} policy), line ${StartPosition.Line}`));
  return [
    verdict(result.EvalDecision === "allowed", principal, cause),
    card(
      { title: literal(result.EvalActionName), subtitle: literal(result.EvalResourceName) },
      facts([
        ["Principal", literal(principal)],
        ["Deciding statements", Statements.length > 0 ? Statements.map(source) : "None"],
        ["Absent condition keys", literal((result.MissingContextValues || ["None"]).join(", "))],
      ]),
    ),
  ];
}
