// The cases in which Tercet deliberately differs from the simulator: Tercet's rule, its verdict, and an example.
import { ACCOUNT, IAM, STS, TABLE } from "./generate.mjs";

const SESSION = `${STS}:assumed-role/ann/job`;
const policy = (elements) => [{
  Version: "2012-10-17",
  Statement: { Effect: "Allow", Action: "*", ...(elements.NotResource ? {} : { Resource: "*" }), ...elements },
}];
const pair = (policies, context = {}) => ({
  account: ACCOUNT, caller: SESSION, role: `${IAM}:role/ann`, action: "dynamodb:GetItem", resource: `${TABLE}/ann`, context,
  policies: { identity: [], boundary: [], session: [], resource: [], trust: [], ...policies },
});
const when = (operator, key, operand, value) => pair({ identity: policy({ Condition: { [operator]: { [key]: operand } } }) }, { [key]: value });

export const DIFFERENCES = [
  // The IAM User Guide states these three rules.
  ["A session policy does not limit a grant to the session itself", "Allowed",
    pair({ session: policy({ Action: "dynamodb:Scan" }), resource: policy({ Principal: { AWS: SESSION } }) })],
  ["A negated operator matches a variable without a value", "Allowed", when("StringNotEquals", "aws:UserAgent", "${aws:username}", "x")],
  ["A resource whose variable has no value matches nothing", "ExplicitlyDenied",
    pair({ identity: policy({ Effect: "Deny", NotResource: TABLE + "/${aws:username}*" }) })],

  // The simulator's reading of these would silently disable a Deny.
  ["The account in NotPrincipal exempts only the root user", "ExplicitlyDenied",
    pair({ resource: policy({ Effect: "Deny", NotPrincipal: { AWS: `${IAM}:root` } }) })],
  ["A wildcard also works in the resource type", "ExplicitlyDenied",
    pair({ identity: policy({ Effect: "Deny", Resource: `arn:aws:dynamodb:*:${ACCOUNT}:t*/ann` }) })],
  ["A key with several values does not need a set operator", "Allowed", when("StringEquals", "dynamodb:LeadingKeys", ["a", "b"], ["a", "b"])],

  // The simulator agrees only if the other fields of the ARN match.
  ["An Allow whose NotResource lacks a variable allows nothing", "ImplicitlyDenied",
    pair({ identity: policy({ NotResource: "arn:aws:dynamodb:us-west-2:*:table/${aws:username}" }) })],

  // The simulator reads these values differently.
  ["A time may be given in seconds since 1970", "Allowed", when("DateEquals", "aws:CurrentTime", "1709251200", "2024-03-01T00:00:00Z")],
  ["0.0.0.0/0 contains every IPv4 address", "Allowed", when("IpAddress", "aws:SourceIp", "0.0.0.0/0", "10.0.0.1")],
  ["An address needs no prefix length", "Allowed", when("NotIpAddress", "aws:SourceIp", "10.0.0.1", "2001:db8::1")],
  ["Numbers are exact", "Allowed", when("NumericLessThan", "aws:MultiFactorAuthAge", "9007199254740993", "9007199254740992")],
  ["Escapes also work in operators without wildcards", "ImplicitlyDenied", when("StringNotEquals", "aws:UserAgent", "a${?}n", "a?n")],
];
