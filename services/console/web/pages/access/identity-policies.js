// The attached and inline policies of a user, group or role.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { resource } from "../../lib/resource.js";
import { literal } from "../../lib/text.js";
import { call, list, named, nameInArn } from "./iam.js";
import {
  ChooseDialog, confirmedButton, documentView, EditDialog, entityLink, entries, EXAMPLE_POLICY, rowButton,
} from "./parts.js";

/** @typedef {import("./iam.js").Identity} Identity */

/** @param {Identity} identity @returns {Promise<string[]>} The policies' ARNs. */
export const listAttached = async (identity) =>
  (await list(`ListAttached${identity.kind}Policies`, named(identity), "AttachedPolicies")).map((each) => each.PolicyArn);

/** @param {Identity} identity @returns {Promise<string[]>} The policies' names. */
export const listInline = (identity) => list(`List${identity.kind}Policies`, named(identity), "PolicyNames");

/** Calls an action such as PutUserPolicy. @param {string} verb @param {Identity} identity @param {Record<string, string>} params */
const policyCall = (verb, identity, params) => call(`${verb}${identity.kind}Policy`, { ...named(identity), ...params });

/** @type {Component<Identity>} */
export const AttachedPolicies = ({ attrs: identity }) => {
  const arns = resource(() => listAttached(identity));
  const dialogs = dialogSlot(arns.refresh);

  /** @param {string} PolicyArn @returns {[Children, Children]} */
  const entry = (PolicyArn) => [
    entityLink("Policy", PolicyArn),
    confirmedButton(dialogs, {
      verb: "Detach",
      subject: nameInArn(PolicyArn),
      name: identity.name,
      effect: `The policy will no longer apply to ${identity.name}.`,
      perform: () => policyCall("Detach", identity, { PolicyArn }),
    }),
  ];
  return {
    onremove: arns.stop,
    view() {
      const onclick = dialogs.opener(ChooseDialog, {
        title: "Attach a policy",
        kind: "Policy",
        except: arns.data ?? [],
        submitLabel: "Attach",
        save: (PolicyArn) => policyCall("Attach", identity, { PolicyArn }),
      });
      return card(
        { title: "Attached policies", actions: button({ small: true, onclick }, "Attach policy") },
        loaded(arns, (all) => entries(all.map(entry), "No managed policy is attached.")),
        dialogs.view(),
      );
    },
  };
};

/** @type {Component<Identity>} */
export const InlinePolicies = ({ attrs: identity }) => {
  const get = (/** @type {string} */ PolicyName) => policyCall("Get", identity, { PolicyName });
  const policies = resource(async () => Promise.all((await listInline(identity)).map(get)));
  const dialogs = dialogSlot(policies.refresh);
  /** @param {string} PolicyName @param {string} PolicyDocument */
  const put = (PolicyName, PolicyDocument) => policyCall("Put", identity, { PolicyName, PolicyDocument });
  const add = dialogs.opener(EditDialog, {
    title: "Add an inline policy",
    asksName: true,
    document: EXAMPLE_POLICY,
    async save(name, document) {
      if ((await listInline(identity)).some((other) => other.toLowerCase() === name.toLowerCase())) {
        throw new Error(`The inline policy ${name} already exists. Edit it, or choose another name.`);
      }
      await put(name, document);
    },
  });

  /** @param {import("./iam.js").Fields} policy */
  function entry({ PolicyName, PolicyDocument }) {
    const document = decodeURIComponent(PolicyDocument);
    const reread = async () => decodeURIComponent((await get(PolicyName)).PolicyDocument);
    const edit = dialogs.opener(EditDialog, { title: `Edit ${PolicyName}`, document, reread, save: (_, text) => put(PolicyName, text) });
    const remove = confirmedButton(dialogs, {
      verb: "Delete",
      subject: PolicyName,
      name: identity.name,
      effect: "This permanently deletes the inline policy.",
      perform: () => policyCall("Delete", identity, { PolicyName }),
    });
    const buttons = m(".row", rowButton("Edit", PolicyName, edit), remove);
    return [m(".row.spread", m("h3", literal(PolicyName)), buttons), documentView(document)];
  }

  return {
    onremove: policies.stop,
    view: () =>
      card(
        { title: "Inline policies", actions: button({ small: true, onclick: add }, "Add inline policy") },
        loaded(policies, (all) => (all.length > 0 ? m(".stack", all.map(entry)) : m("p.muted", "There is no inline policy."))),
        dialogs.view(),
      ),
  };
};
