// A user's access keys.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button } from "../../components/form.js";
import { card, facts } from "../../components/layout.js";
import { badge, errorNotice, loaded, notice } from "../../components/status.js";
import { action, resource } from "../../lib/resource.js";
import { call, list } from "./iam.js";
import { confirmedButton, created, entries, rowButton } from "./parts.js";

/** @typedef {import("./iam.js").Fields} Fields */

/** @param {string} UserName */
export const listKeys = (UserName) => list("ListAccessKeys", { UserName }, "AccessKeyMetadata");

/** @param {Fields} key @param {() => void} onclick */
const secretNotice = (key, onclick) =>
  notice(
    { tone: "ok", title: "Save the secret now. It is shown only once.", actions: button({ small: true, onclick }, "Hide") },
    facts([
      ["Access key ID", m("code.access-secret", key.AccessKeyId)],
      ["Secret access key", m("code.access-secret", key.SecretAccessKey)],
    ]),
  );

/** @type {Component<{name: string}>} */
export const Keys = ({ attrs: { name } }) => {
  const keys = resource(() => listKeys(name));
  const dialogs = dialogSlot(keys.refresh);
  /** @type {Fields[]} */
  let secrets = [];
  const change = action(async (/** @type {() => Promise<unknown>} */ perform) => {
    await perform();
    await keys.refresh();
  });
  const create = async () => secrets.push((await call("CreateAccessKey", { UserName: name })).AccessKey);

  /** @param {Fields} key @returns {[Children, Children]} */
  function entry(key) {
    const subject = key.AccessKeyId;
    const params = { UserName: name, AccessKeyId: subject };
    const active = key.Status === "Active";
    const toggle = () => call("UpdateAccessKey", { ...params, Status: active ? "Inactive" : "Active" });
    const revocation = { subject, name, effect: "Applications that use this key will lose access." };
    return [
      [m("span.mono", subject), badge(active ? "ok" : "neutral", key.Status), m("span.muted", created(key))],
      [
        active
          ? confirmedButton(dialogs, { ...revocation, verb: "Deactivate", perform: toggle })
          : rowButton("Activate", subject, () => change.run(toggle)),
        confirmedButton(dialogs, { ...revocation, verb: "Delete", perform: () => call("DeleteAccessKey", params) }),
      ],
    ];
  }

  return {
    onremove: keys.stop,
    view: () =>
      card(
        {
          title: "Access keys",
          subtitle: "To rotate a key, create a second one, deploy it, and then deactivate and delete the first.",
          actions: button({ small: true, busy: change.busy, onclick: () => change.run(create) }, "Create access key"),
        },
        m(".stack", [
          errorNotice(change.error),
          secrets.map((key) => secretNotice(key, () => (secrets = secrets.filter((other) => other !== key)))),
          loaded(keys, (all) => entries(all.map(entry), "This user has no key, and so cannot sign requests.")),
        ]),
        dialogs.view(),
      ),
  };
};
