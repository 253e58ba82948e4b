// The page of one managed policy: its document, its versions and the identities that use it.
import { dialogSlot } from "../../components/dialog-slot.js";
import { Dialog } from "../../components/dialog.js";
import { card, page } from "../../components/layout.js";
import { badge, loaded } from "../../components/status.js";
import { resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { deleteButton } from "./deletion.js";
import { accessHref, call, idOf, isBuiltIn, list, nameInArn } from "./iam.js";
import { confirmedButton, created, documentView, EditDialog, entityLink, entries, rowButton } from "./parts.js";

/** @typedef {import("../../components/dialog-slot.js").DialogSlot} DialogSlot */
/** @typedef {{VersionId: string, CreateDate: string, inEffect: boolean, document: string}} Version */

/** @param {string} PolicyArn @returns {Promise<Version[]>} */
async function loadVersions(PolicyArn) {
  const versions = await list("ListPolicyVersions", { PolicyArn }, "Versions");
  return Promise.all(
    versions.map(async ({ VersionId, CreateDate, IsDefaultVersion }) => {
      const { Document } = (await call("GetPolicyVersion", { PolicyArn, VersionId })).PolicyVersion;
      return { VersionId, CreateDate, inEffect: IsDefaultVersion === "true", document: decodeURIComponent(Document) };
    }),
  );
}

/** @param {Version[]} versions */
const documentInEffect = (versions) => versions.find((version) => version.inEffect)?.document ?? "";

/** @type {Component<{PolicyArn: string, version: Version, onclose: () => void}>} */
const VersionDialog = ({ attrs: { PolicyArn, version: { VersionId, document }, onclose } }) => {
  const onsubmit = () => call("SetDefaultPolicyVersion", { PolicyArn, VersionId });
  const title = `Version ${VersionId}`;
  return {
    view: () => m(Dialog, { title, wide: true, submitLabel: "Use this version", onsubmit, onclose }, documentView(document)),
  };
};

/** @param {DialogSlot} dialogs @param {string} PolicyArn @param {Version} version @returns {[Children, Children]} */
function versionEntry(dialogs, PolicyArn, version) {
  const { VersionId } = version;
  const description = [VersionId, m("span.muted", created(version))];
  if (version.inEffect) return [description, badge("ok", "In effect")];
  const remove = confirmedButton(dialogs, {
    verb: "Delete",
    subject: VersionId,
    name: nameInArn(PolicyArn),
    effect: "This permanently deletes an unused version of the policy.",
    perform: () => call("DeletePolicyVersion", { PolicyArn, VersionId }),
  });
  return [description, [rowButton("View", VersionId, dialogs.opener(VersionDialog, { PolicyArn, version })), remove]];
}

/** @param {DialogSlot} dialogs @param {string} PolicyArn @param {Version[]} versions */
function documentCards(dialogs, PolicyArn, versions) {
  const document = documentInEffect(versions);
  if (isBuiltIn(PolicyArn)) {
    return card({ title: "Document", subtitle: "A built-in policy cannot be changed." }, documentView(document));
  }
  const edit = dialogs.opener(EditDialog, {
    title: `Edit ${nameInArn(PolicyArn)}`,
    hint: "Saving creates a version and puts it into effect. A policy can have five versions.",
    document,
    reread: async () => documentInEffect(await loadVersions(PolicyArn)),
    save: (_, PolicyDocument) => call("CreatePolicyVersion", { PolicyArn, PolicyDocument, SetAsDefault: "true" }),
  });
  return [
    card({ title: "Document", actions: rowButton("Edit", "policy", edit) }, documentView(document)),
    card({ title: "Versions" }, entries(versions.map((version) => versionEntry(dialogs, PolicyArn, version)), "")),
  ];
}

/** @param {import("./iam.js").Fields} entity @returns {[Children, Children]} */
function holderEntry(entity) {
  const kind = /** @type {const} */ (["User", "Group"]).find((each) => idOf(each, entity)) ?? "Role";
  return [entityLink(kind, idOf(kind, entity)), badge("neutral", kind)];
}

/** @type {Component<{arn: string}>} */
export const PolicyPage = ({ attrs: { arn } }) => {
  const versions = resource(() => loadVersions(arn));
  const holders = resource(() =>
    list("ListEntitiesForPolicy", { PolicyArn: arn }, "PolicyUsers", "PolicyGroups", "PolicyRoles"),
  );
  const dialogs = dialogSlot(versions.refresh);
  return {
    onremove: () => [versions, holders].forEach((each) => each.stop()),
    view: () =>
      page(
        {
          title: literal(nameInArn(arn)),
          subtitle: literal(arn),
          parent: { label: "Policies", href: accessHref("Policy") },
          actions: !isBuiltIn(arn) && deleteButton(dialogs, "Policy", arn),
        },
        loaded(versions, (all) => documentCards(dialogs, arn, all)),
        card(
          { title: "Used by" },
          loaded(holders, (all) => entries(all.map(holderEntry), "Attach this policy on the page of a user, group or role.")),
        ),
        dialogs.view(),
      ),
  };
};
