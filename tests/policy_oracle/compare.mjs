// Gives the same random pairs to Tercet and to the simulator, and prints a reduced form of those on which they differ.
import assert from "node:assert";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { parseArgs } from "node:util";
import { DIFFERENCES } from "./differences.mjs";
import { generate } from "./generate.mjs";

const BATCH = 1000;
const REPORTS_MAX = 5;
const VERDICT_SHARE_MIN = 0.1;

const { values: options } = parseArgs({
  options: { build: { type: "string" }, pairs: { type: "string", default: "2000" }, seed: { type: "string", default: "1" } },
});
const { runSimulation } = createRequire(`${options.build}/policy_oracle/`)("@cloud-copilot/iam-simulate");

function tercet(pairs) {
  const input = pairs.map((pair) => JSON.stringify(pair)).join("\n");
  return execFileSync(`${options.build}/bin/policy-decide`, { input, encoding: "utf8", stdio: "pipe" }).trim().split("\n");
}

async function simulator({ account, caller, action, resource, context, policies }) {
  const named = (list) => list.map((policy, i) => ({ name: `p${i}`, policy }));
  const response = await runSimulation({
    request: { principal: caller, action, resource: { resource, accountId: account }, contextVariables: context },
    identityPolicies: named(policies.identity),
    permissionBoundaryPolicies: policies.boundary.length ? named(policies.boundary) : undefined,
    sessionPolicy: policies.session[0],
    resourcePolicy: policies.resource[0] ?? policies.trust[0],
    serviceControlPolicies: [],
    resourceControlPolicies: [],
  }, {});
  assert.equal(response.resultType, "single", JSON.stringify(response.errors));
  assert.deepEqual(response.result.ignoredContextKeys ?? [], []);
  return response.overallResult;
}

// Yield each copy of `value` that lacks one element or member at any depth.
function* smaller(value) {
  if (typeof value !== "object") return;
  const entries = Object.entries(value);
  const build = (list) => (Array.isArray(value) ? list.map((entry) => entry[1]) : Object.fromEntries(list));
  for (const entry of entries) {
    if (entries.length > 1 && entry[0] !== "Version") yield build(entries.filter((other) => other !== entry));
    for (const part of smaller(entry[1])) yield build(entries.map((other) => (other === entry ? [entry[0], part] : other)));
  }
}

function* reductions(pair) {
  for (const [kind, list] of Object.entries(pair.policies)) {
    const without = list.length && kind !== "trust" ? [[]] : [];
    for (const part of [...without, ...smaller(list)]) yield { ...pair, policies: { ...pair.policies, [kind]: part } };
  }
}

async function reduce(pair) {
  for (const candidate of reductions(pair)) {
    // A reduction may be an invalid policy.
    const differs = await simulator(candidate).then((verdict) => verdict !== tercet([candidate])[0]).catch(() => false);
    if (differs) return reduce(candidate);
  }
  const text = JSON.stringify(pair.policies).toLowerCase();
  return { ...pair, context: Object.fromEntries(Object.entries(pair.context).filter(([key]) => text.includes(key.toLowerCase()))) };
}

for (const [rule, verdict, pair] of DIFFERENCES) {
  assert.equal(tercet([pair])[0], verdict, rule);
  assert.notEqual(await simulator(pair), verdict, `the simulator now agrees, so generate such pairs: ${rule}`);
}

const total = Number(options.pairs);
const agreed = { Allowed: 0, ExplicitlyDenied: 0, ImplicitlyDenied: 0 };
let differences = 0;
for (let first = 0; first < total; first += BATCH) {
  const pairs = Array.from({ length: Math.min(BATCH, total - first) }, (_, i) => generate(options.seed, first + i));
  const verdicts = tercet(pairs);
  for (const [i, pair] of pairs.entries()) {
    if (verdicts[i] === (await simulator(pair))) {
      agreed[verdicts[i]]++;
    } else if (differences++ < REPORTS_MAX) {
      const small = await reduce(pair);
      console.log(`pair ${first + i}: Tercet ${tercet([small])}, simulator ${await simulator(small)}\n${JSON.stringify(small)}`);
    }
  }
}
console.log(`seed ${options.seed}: ${total} pairs, ${differences} differences, agreed on ${JSON.stringify(agreed)}`);
if (differences > 0) process.exit(1);
assert(Math.min(...Object.values(agreed)) > VERDICT_SHARE_MIN * total, "the generator must produce every verdict often");
