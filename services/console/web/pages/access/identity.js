// The page of one user, group or role. Each card loads separately, because each needs its own permission.
import { dialogSlot } from "../../components/dialog-slot.js";
import { card, facts, page } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { ApiError } from "../../lib/api.js";
import { duration } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { deleteButton } from "./deletion.js";
import { accessHref, call, named, PLURAL } from "./iam.js";
import { AttachedPolicies, InlinePolicies } from "./identity-policies.js";
import { Keys } from "./keys.js";
import { Memberships } from "./memberships.js";
import { ChooseDialog, confirmedButton, created, documentView, EditDialog, entityLink, rowButton } from "./parts.js";

/** @typedef {import("./iam.js").Identity} Identity */
/** @typedef {import("./iam.js").Fields} Fields */
/** @typedef {import("../../components/dialog-slot.js").DialogSlot} DialogSlot */

/** @param {DialogSlot} dialogs @param {Identity} identity @param {string | undefined} arn */
function boundary(dialogs, identity, arn) {
  const subject = "permissions boundary";
  const choose = dialogs.opener(ChooseDialog, {
    title: "Set the permissions boundary",
    kind: "Policy",
    except: arn ? [arn] : [],
    submitLabel: "Set",
    save: (id) => call(`Put${identity.kind}PermissionsBoundary`, { ...named(identity), PermissionsBoundary: id }),
  });
  const remove = confirmedButton(dialogs, {
    verb: "Remove",
    subject,
    name: identity.name,
    effect: `${identity.name} will be able to do everything that its policies allow.`,
    perform: () => call(`Delete${identity.kind}PermissionsBoundary`, named(identity)),
  });
  return m(".row", arn ? entityLink("Policy", arn) : "None", rowButton("Set", subject, choose), arn && remove);
}

/** @param {DialogSlot} dialogs @param {Identity} identity @param {Fields} entity */
function summary(dialogs, identity, entity) {
  const tag = (/** @type {Fields} */ { Key, Value }) => m("div", literal(Key), " = ", literal(Value));
  /** @type {[string, Children][]} */
  const rows = [
    ["ARN", m("span.mono", literal(entity.Arn))],
    ["Created", created(entity)],
    ["Description", entity.Description && literal(entity.Description)],
    ["Longest session", entity.MaxSessionDuration && duration(entity.MaxSessionDuration * 1000)],
    ["Tags", entity.Tags && entity.Tags.map(tag)],
    [
      "Permissions boundary",
      identity.kind !== "Group" && boundary(dialogs, identity, entity.PermissionsBoundary?.PermissionsBoundaryArn),
    ],
  ];
  return card({ title: "Summary" }, facts(rows.filter(([, value]) => value)));
}

/** @param {DialogSlot} dialogs @param {Fields} role */
function trustPolicy(dialogs, { RoleName, AssumeRolePolicyDocument }) {
  const document = decodeURIComponent(AssumeRolePolicyDocument);
  const edit = dialogs.opener(EditDialog, {
    title: "Edit the trust policy",
    document,
    reread: async () => decodeURIComponent((await call("GetRole", { RoleName })).Role.AssumeRolePolicyDocument),
    save: (_, PolicyDocument) => call("UpdateAssumeRolePolicy", { RoleName, PolicyDocument }),
  });
  const actions = rowButton("Edit", "trust policy", edit);
  return card({ title: "Trust policy", subtitle: "Who may assume this role.", actions }, documentView(document));
}

/** @type {Component<Identity>} */
export const IdentityPage = ({ attrs: { kind, name } }) => {
  const identity = { kind, name };
  const entity = resource(async () => (await call(`Get${kind}`, named(identity)))[kind]);
  const dialogs = dialogSlot(entity.refresh);
  const explainHref = href(["access", "explain"], { principal: `${kind.toLowerCase()}/${name}` });
  return {
    onremove: entity.stop,
    view() {
      const { error } = entity;
      // If the entity is missing or IAM is unreachable, every card would repeat the error.
      const hasCards = !(error instanceof ApiError) || error.denied || (Boolean(entity.data) && error.type !== "NoSuchEntity");
      const actions = hasCards && [m("a.button", { href: explainHref }, "Test a request"), deleteButton(dialogs, kind, name)];
      return page(
        { title: literal(name), parent: { label: PLURAL[kind], href: accessHref(kind) }, actions },
        loaded(entity, (data) => summary(dialogs, identity, data)),
        hasCards && [
          kind === "User" && m(Keys, { name }),
          m(".grid", m(AttachedPolicies, { ...identity }), kind !== "Role" && m(Memberships, { ...identity })),
          m(InlinePolicies, { ...identity }),
          kind === "Role" && entity.data && trustPolicy(dialogs, entity.data),
        ],
        dialogs.view(),
      );
    },
  };
};
