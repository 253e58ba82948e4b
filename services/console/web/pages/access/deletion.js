// Deletes an entity. IAM requires everything that belongs to it to be removed first.
import { ConfirmByName } from "../../components/dialog.js";
import { button } from "../../components/form.js";
import { toast } from "../../components/toast.js";
import { session } from "../../lib/api.js";
import { navigate } from "../../lib/router.js";
import { accessHref, call, list, named, nameInArn } from "./iam.js";
import { listAttached, listInline } from "./identity-policies.js";
import { listKeys } from "./keys.js";
import { listMemberships } from "./memberships.js";

/** @typedef {import("./iam.js").Kind} Kind */
/** @typedef {{action: string, params: Record<string, string>}} Step */

const EFFECT = {
  User: "This permanently deletes the user with its access keys and inline policies.",
  Group: "This permanently deletes the group and its inline policies. Its users remain.",
  Role: "This permanently deletes the role and its inline policies, and ends its sessions.",
  Policy: "This permanently deletes all versions of the policy.",
};

const DENY_ALL = "arn:aws:iam::aws:policy/AWSDenyAll";

/**
 * Removing a policy with a Deny could widen access, so access ends first: a user loses its keys, and a group its users.
 * A role's sessions cannot be deleted, so a permissions boundary denies them everything, even what a table's policy allows.
 * Unlike any other policy, a boundary can remain until the role is gone.
 * @param {import("./iam.js").Identity} identity
 * @returns {Promise<Step[]>}
 */
async function identitySteps(identity) {
  const { kind, name } = identity;
  const step = (/** @type {string} */ action, params = {}) => ({ action, params: { ...named(identity), ...params } });
  const [keys, memberships, attached, inline] = await Promise.all([
    kind === "User" ? listKeys(name) : [],
    kind === "Role" ? [] : listMemberships(identity),
    listAttached(identity),
    listInline(identity),
  ]);
  return [
    ...(kind === "Role" ? [step("PutRolePermissionsBoundary", { PermissionsBoundary: DENY_ALL })] : []),
    ...keys.map(({ AccessKeyId }) => step("DeleteAccessKey", { AccessKeyId })),
    ...memberships.map((other) => step("RemoveUserFromGroup", named(other))),
    ...attached.map((PolicyArn) => step(`Detach${kind}Policy`, { PolicyArn })),
    ...inline.map((PolicyName) => step(`Delete${kind}Policy`, { PolicyName })),
  ];
}

/** @param {string} PolicyArn @returns {Promise<Step[]>} */
async function policySteps(PolicyArn) {
  const { Policy } = await call("GetPolicy", { PolicyArn });
  if (Policy.AttachmentCount !== "0" || Policy.PermissionsBoundaryUsageCount !== "0") {
    throw new Error("The policy is in use. Detach it from its users, groups and roles first.");
  }
  return (await list("ListPolicyVersions", { PolicyArn }, "Versions"))
    .filter(({ VersionId }) => VersionId !== Policy.DefaultVersionId)
    .map(({ VersionId }) => ({ action: "DeletePolicyVersion", params: { PolicyArn, VersionId } }));
}

/** @param {Kind} kind @param {string} name */
function isSignedInAs(kind, name) {
  const arn = (session.identity?.arn ?? "").toLowerCase();
  if (kind === "Role") return arn.includes(`:assumed-role/${name.toLowerCase()}/`);
  return kind === "User" && arn.includes(":user/") && nameInArn(arn) === name.toLowerCase();
}

/** @param {Step[]} steps */
async function runSteps(steps) {
  for (const [done, { action, params }] of steps.entries()) {
    await call(action, params).catch((error) => {
      if (done) error.message = `The deletion stopped after ${done} of ${steps.length} steps. Delete again to finish. ${error.message}`;
      throw error;
    });
  }
}

/** @param {Kind} kind @param {string} id */
async function deleteEntity(kind, id) {
  if (isSignedInAs(kind, id)) throw new Error(`You are signed in as ${id}. Sign in as someone else to delete it.`);
  const identity = { kind, name: id };
  const removal = { action: `Delete${kind}`, params: kind === "Policy" ? { PolicyArn: id } : named(identity) };
  // The first attempt shows whether the caller may delete the entity, before any part of it is removed.
  await runSteps([removal]).catch(async (error) => {
    if (error.type !== "DeleteConflict") throw error;
    const steps = await (kind === "Policy" ? policySteps(id) : identitySteps(identity));
    await runSteps([...steps, removal]);
  });
}

/** @param {import("../../components/dialog-slot.js").DialogSlot} dialogs @param {Kind} kind @param {string} id */
export function deleteButton(dialogs, kind, id) {
  const title = `Delete ${kind.toLowerCase()}`;
  const name = nameInArn(id);
  const onsubmit = async () => {
    await deleteEntity(kind, id);
    toast(`Deleted ${name}.`);
    navigate(accessHref(kind));
  };
  const onclick = dialogs.opener(ConfirmByName, { title, name, submitLabel: "Delete", onsubmit }, EFFECT[kind]);
  return button({ kind: "danger", onclick }, title);
}
