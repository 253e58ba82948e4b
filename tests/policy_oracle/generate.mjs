// Generates a request and its policies from a seed. Names come from small pools, and patterns are mostly derived from
// the request, so that matches and near misses are both common. The constructs in differences.mjs are avoided.
import { createHash } from "node:crypto";

export const ACCOUNT = "000000000000";
export const IAM = `arn:aws:iam::${ACCOUNT}`;
export const STS = `arn:aws:sts::${ACCOUNT}`;
export const TABLE = `arn:aws:dynamodb:us-east-1:${ACCOUNT}:table`;
const NAMES = ["ann", "Ann", "anna", "bob", "a.n", "nan"];
const WORDS = [...NAMES, "a+(n)", "a/b:c", "añn"];
const ITEM_ACTIONS = ["GetItem", "BatchGetItem", "Query", "PutItem", "UpdateItem", "DeleteItem", "PartiQLSelect"];
const ACTIONS = [...[...ITEM_ACTIONS, "Scan", "GetRecords", "TagResource", "ListTables"].map((a) => `dynamodb:${a}`), "sts:AssumeRole"];
const PRINCIPALS = ["*", ACCOUNT, `${IAM}:root`, `${IAM}:user/bob`, `${IAM}:role/bob`, `${STS}:assumed-role/ann/bob`];

const ordered = (type) => ["Equals", "NotEquals", "LessThan", "LessThanEquals", "GreaterThan", "GreaterThanEquals"].map((o) => type + o);
const STRING = { operators: ["Equals", "EqualsIgnoreCase", "Like"].flatMap((o) => [`String${o}`, `StringNot${o}`]), values: WORDS };
const SET = { ...STRING, isSet: true };
const onItems = (action) => ITEM_ACTIONS.includes(action.split(":")[1]);
// `given` says for which actions the simulator accepts the key. `operands` defaults to `values`.
const KEYS = {
  "aws:username": { ...STRING, values: NAMES },
  "aws:PrincipalTag/team": STRING,
  "aws:UserAgent": { ...STRING, values: [...WORDS, "*", "a?n"] },
  "dynamodb:LeadingKeys": { ...SET, given: onItems },
  "dynamodb:Attributes": { ...SET, given: onItems },
  "aws:TagKeys": SET,
  "aws:MultiFactorAuthAge": { operators: ordered("Numeric"), values: ["-10", "-2", "0", "1.5", "1.50", "9", "10"] },
  "aws:CurrentTime": {
    operators: ordered("Date"),
    values: ["2024-02-29T23:59:59Z", "2024-03-01T00:00:00Z", "2024-03-01T00:00:01Z"],
    operands: ["2024-03-01", "2024-03-01T01:00:01+01:00", "2024-02-29T18:30:00-05:30", "2024-02-29T23:59:59.5Z"],
  },
  "aws:SecureTransport": { operators: ["Bool"], values: ["true", "false"] },
  "aws:PrincipalTag/blob": { operators: ["BinaryEquals"], values: ["QQ==", "qQ==", "QUI="] },
  "aws:SourceIp": {
    operators: ["IpAddress", "NotIpAddress"],
    values: ["10.0.0.1", "10.127.3.4", "10.128.0.0", "2001:db8::1", "2001:db8:8000::"],
    operands: ["10.0.0.0/9", "10.0.0.1/32", "0.0.0.0/1", "2001:db8::/33", "2001:DB8::/32"],
  },
  "aws:PrincipalArn": { operators: ["ArnEquals", "ArnNotEquals", "ArnLike", "ArnNotLike"], values: NAMES.map((n) => `${IAM}:user/${n}`) },
};

class Generator {
  constructor(seed) {
    this.bytes = createHash("shake256", { outputLength: 8192 }).update(seed).digest();
    this.used = 0;
  }

  below(bound) { return this.bytes.readUInt16LE(2 * this.used++) % bound; }
  chance(percent) { return this.below(100) < percent; }
  pick(list) { return list[this.below(list.length)]; }
  several(most, make) { return Array.from({ length: 1 + this.below(most) }, make); }
  oneOrList(make) { return this.chance(50) ? make() : this.several(3, make); }
  anyCase(text) { return this.chance(85) ? text : this.pick([text.toLowerCase(), text.toUpperCase()]); }

  wildcards(text) {
    while (this.chance(45)) {
      const at = this.below(text.length + 1);
      const [wildcard, replaced] = this.pick([["*", this.below(5)], ["*", text.length], ["?", 1]]);
      text = text.slice(0, at) + wildcard + text.slice(at + replaced);
    }
    return text;
  }

  variable(needsValue) {
    const key = this.pick(["aws:username", "aws:PrincipalTag/team", "aws:UserAgent"]);
    const hasDefault = this.chance(30) || (needsValue && !(key in this.request.context));
    return "${" + this.anyCase(key) + (hasDefault ? `, '${this.pick(NAMES)}'}` : "}");
  }

  arnPattern(arn, needsValue) {
    const fields = arn.split(":");
    const region = this.chance(90) ? fields[3] : "us-west-2";
    const [, type, name] = fields.slice(5).join(":").match(/(.*?\/)(.*)/);
    const ending = this.chance(20) ? this.variable(needsValue) + this.pick(["", "*"]) : this.wildcards(name);
    const rest = this.chance(10) ? "*" : type + ending;
    return [...fields.slice(0, 3), this.wildcards(region), this.wildcards(fields[4]), rest].join(":");
  }

  resourceOf(action) {
    const name = this.pick(NAMES);
    if (action.endsWith("ListTables")) return "*";
    if (action.endsWith("AssumeRole")) return `${IAM}:role/${name}`;
    if (action.endsWith("GetRecords")) return `${TABLE}/${name}/stream/2024-03-01T00:00:00.000`;
    return /Query|Scan/.test(action) && this.chance(40) ? `${TABLE}/${name}/index/${this.pick(NAMES)}` : `${TABLE}/${name}`;
  }

  newRequest() {
    const action = this.pick(ACTIONS);
    const name = this.pick(NAMES);
    const context = {};
    for (const [key, { values, isSet, given }] of Object.entries(KEYS)) {
      if (this.chance(80) && (!given || given(action))) context[key] = isSet ? this.several(3, () => this.pick(values)) : this.pick(values);
    }
    const who = this.chance(50) ? { caller: `${IAM}:user/${name}` } : { caller: `${STS}:assumed-role/${name}/ann`, role: `${IAM}:role/${name}` };
    return { account: ACCOUNT, ...who, action, resource: this.resourceOf(action), context };
  }

  operand(key, operator) {
    const actual = key === "aws:SourceIp" ? [] : [this.request.context[key] ?? []].flat();
    const value = this.pick(actual.length && this.chance(40) ? actual : (KEYS[key].operands ?? KEYS[key].values));
    if (operator.startsWith("Arn")) return this.arnPattern(value, operator.includes("Not"));
    if (!operator.startsWith("String")) return value;
    if (this.chance(20)) return this.variable(operator.includes("Not"));
    if (this.chance(5) && operator.endsWith("Like")) return this.pick(["${*}", "a${?}n"]);
    return operator.endsWith("Like") || this.chance(20) ? this.wildcards(value) : value;
  }

  condition() {
    const key = this.pick(Object.keys(KEYS));
    if (this.chance(10)) return ["Null", key, this.pick(["true", "false"])];
    const operator = this.pick(KEYS[key].operators);
    const set = KEYS[key].isSet || this.chance(10) ? this.pick(["ForAllValues:", "ForAnyValue:"]) : "";
    const suffix = this.chance(20) ? "IfExists" : "";
    return [set + operator + suffix, key, this.oneOrList(() => this.operand(key, operator))];
  }

  conditions() {
    const blocks = {};
    const byKey = new Map(this.several(2, () => this.condition()).map((c) => [c[1], c]));
    for (const [operator, key, operands] of byKey.values()) blocks[operator] = { ...blocks[operator], [this.anyCase(key)]: operands };
    return blocks;
  }

  actionPattern(kind) {
    if (this.chance(15)) return "*";
    const [service, name] = (kind === "trust" || this.chance(75) ? this.request.action : this.pick(ACTIONS)).split(":");
    return this.anyCase(`${service}:${this.wildcards(name)}`);
  }

  resourcePattern(needsValue) {
    const { action, resource } = this.request;
    if (this.chance(30)) return "*";
    if (resource === "*" || this.chance(10)) return this.arnPattern(`${TABLE}/${this.pick(NAMES)}`, needsValue);
    return this.arnPattern(this.chance(85) ? resource : this.resourceOf(action), needsValue);
  }

  principals(avoided) {
    const { caller, role } = this.request;
    const pool = [...PRINCIPALS, ...Array(3).fill([caller, role ?? caller]).flat()].filter((name) => !avoided.includes(name));
    return { AWS: this.oneOrList(() => this.pick(pool)) };
  }

  principalElement(kind, effect) {
    if (kind !== "resource" && kind !== "trust") return {};
    if (effect === "Allow" && this.hasSessionPolicy) return { Principal: this.principals(["*", this.request.caller]) };
    if (kind === "resource" && effect === "Deny" && this.chance(30)) return { NotPrincipal: this.principals([ACCOUNT, `${IAM}:root`]) };
    return { Principal: kind === "resource" && this.chance(10) ? "*" : this.principals([]) };
  }

  statement(kind) {
    const effect = this.chance(18) ? "Deny" : "Allow";
    const s = { Effect: effect, ...this.principalElement(kind, effect) };
    s[this.chance(12) ? "NotAction" : "Action"] = this.oneOrList(() => this.actionPattern(kind));
    if (kind !== "trust" && this.chance(12)) s.NotResource = this.oneOrList(() => this.resourcePattern(true));
    else if (kind !== "trust") s.Resource = this.oneOrList(() => this.resourcePattern(false));
    if (this.chance(60)) s.Condition = this.conditions();
    return s;
  }

  policies(kind, isPresent, most = 1) {
    const policy = () => ({ Version: "2012-10-17", Statement: this.oneOrList(() => this.statement(kind)) });
    return isPresent ? this.several(most, policy) : [];
  }

  pair() {
    const request = (this.request = this.newRequest());
    this.hasSessionPolicy = request.role && this.chance(35);
    const policies = {
      identity: this.policies("identity", this.chance(90), 2),
      boundary: this.policies("boundary", this.chance(25)),
      session: this.policies("session", this.hasSessionPolicy),
      resource: this.policies("resource", request.resource.startsWith(TABLE) && this.chance(50)),
      trust: this.policies("trust", request.action === "sts:AssumeRole"),
    };
    return { ...request, policies };
  }
}

export const generate = (seed, number) => new Generator(`${seed}/${number}`).pair();
