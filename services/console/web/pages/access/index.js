// The Access page: the lists of users, groups, roles and policies, their details, and explanations of denials.
import { page, tabs } from "../../components/layout.js";
import { href } from "../../lib/router.js";
import { EntityList } from "./entity-list.js";
import { Explain } from "./explain.js";
import { accessHref, PLURAL } from "./iam.js";
import { IdentityPage } from "./identity.js";
import { PolicyPage } from "./policy.js";

const KINDS = /** @type {import("./iam.js").Kind[]} */ (Object.keys(PLURAL));

/** @type {Component<{tab?: string, id?: string}>} */
const Access = ({ attrs: { tab, id } }) => {
  const kind = KINDS.find((each) => PLURAL[each].toLowerCase() === tab) ?? "User";
  const items = [
    ...KINDS.map((each) => ({ id: each, label: PLURAL[each], href: accessHref(each) })),
    { id: "explain", label: "Explain a denial", href: href(["access", "explain"]) },
  ];
  return {
    view() {
      if (id) return kind === "Policy" ? m(PolicyPage, { arn: id }) : m(IdentityPage, { kind, name: id });
      return page(
        { title: "Access", subtitle: "Who may do what. A change reaches every router within 10 seconds." },
        tabs({ label: "Access", current: tab === "explain" ? tab : kind, items }),
        tab === "explain" ? m(Explain) : m(EntityList, { kind }),
      );
    },
  };
};

export default Access;
