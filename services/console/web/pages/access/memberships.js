// The groups of a user, or the users of a group.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { resource } from "../../lib/resource.js";
import { call, idOf, list, named, PLURAL } from "./iam.js";
import { ChooseDialog, confirmedButton, entityLink, entries } from "./parts.js";

/** @typedef {import("./iam.js").Identity} Identity */

const SIDES = /** @type {const} */ ({
  ofUser: { kind: "Group", listing: "ListGroupsForUser", title: "Add to group", none: "This user is in no group." },
  ofGroup: { kind: "User", listing: "GetGroup", title: "Add user", none: "This group has no users." },
});

/** @param {Identity} identity */
const otherSide = ({ kind }) => (kind === "User" ? SIDES.ofUser : SIDES.ofGroup);

/** @param {Identity} identity @returns {Promise<Identity[]>} */
export async function listMemberships(identity) {
  const { kind, listing } = otherSide(identity);
  return (await list(listing, named(identity), PLURAL[kind])).map((entity) => ({ kind, name: idOf(kind, entity) }));
}

/** @type {Component<Identity>} */
export const Memberships = ({ attrs: identity }) => {
  const { kind, title, none } = otherSide(identity);
  const others = resource(() => listMemberships(identity));
  const dialogs = dialogSlot(others.refresh);
  const pair = (/** @type {string} */ name) => ({ ...named(identity), ...named({ kind, name }) });

  /** @param {Identity} other @returns {[Children, Children]} */
  const entry = ({ name }) => [
    entityLink(kind, name),
    confirmedButton(dialogs, {
      verb: "Remove",
      subject: name,
      name: pair(name).UserName,
      effect: "The group's policies will no longer apply to the user.",
      perform: () => call("RemoveUserFromGroup", pair(name)),
    }),
  ];
  return {
    onremove: others.stop,
    view() {
      const onclick = dialogs.opener(ChooseDialog, {
        title,
        kind,
        except: others.data?.map(({ name }) => name) ?? [],
        submitLabel: "Add",
        save: (name) => call("AddUserToGroup", pair(name)),
      });
      return card(
        { title: PLURAL[kind], actions: button({ small: true, onclick }, title) },
        loaded(others, (all) => entries(all.map(entry), none)),
        dialogs.view(),
      );
    },
  };
};
