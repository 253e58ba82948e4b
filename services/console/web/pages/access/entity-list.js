// Lists and creates the users, groups, roles or managed policies.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button, textField } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { badge, empty, loaded } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { session } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";
import { navigate } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { accessHref, call, idOf, isBuiltIn, listAll, named, PLURAL } from "./iam.js";
import { created, EditDialog, entityLink, EXAMPLE_POLICY, policyOf } from "./parts.js";

/** @typedef {import("./iam.js").Kind} Kind */
/** @typedef {import("./iam.js").Fields} Fields */

const PURPOSE = {
  User: "Give each person and application a user, and keep the root user's keys for emergencies.",
  Group: "A group gives its policies to all of its users.",
  Role: "A role provides temporary credentials to the principals that it trusts.",
  Policy: "A managed policy can be attached to many users, groups and roles.",
};

/** @param {Kind} kind */
function initialDocument(kind) {
  if (kind === "Policy") return { parameter: "PolicyDocument", document: EXAMPLE_POLICY };
  if (kind !== "Role") return {};
  const document = policyOf({ Effect: "Allow", Action: "sts:AssumeRole", Principal: { AWS: session.identity?.arn } });
  return { parameter: "AssumeRolePolicyDocument", document, documentLabel: "Trust policy" };
}

/** @param {Kind} kind */
function creation(kind) {
  const { parameter, ...editor } = initialDocument(kind);
  /** @param {string} name @param {string} document */
  const save = async (name, document) => {
    const result = await call(`Create${kind}`, { ...named({ kind, name }), ...(parameter && { [parameter]: document }) });
    navigate(accessHref(kind, idOf(kind, result[kind])));
  };
  return { title: `Create ${kind.toLowerCase()}`, asksName: true, save, ...editor };
}

/** @param {Kind} kind @returns {import("../../components/table.js").Column<Fields>[]} */
function columns(kind) {
  const name = {
    title: "Name",
    cell: (/** @type {Fields} */ row) => entityLink(kind, idOf(kind, row)),
    sortBy: (/** @type {Fields} */ row) => row[`${kind}Name`],
  };
  if (kind === "Policy") {
    return [
      name,
      { title: "Type", cell: (row) => (isBuiltIn(row.Arn) ? badge("neutral", "Built in") : badge("info", "Custom")) },
      { title: "Attachments", numeric: true, cell: (row) => row.AttachmentCount, sortBy: (row) => Number(row.AttachmentCount) },
    ];
  }
  return [
    name,
    { title: "ARN", cell: (row) => m("span.mono.muted.nowrap", literal(row.Arn)) },
    { title: "Created", cell: created, sortBy: (row) => row.CreateDate },
  ];
}

/** @type {Component<{kind: Kind}>} */
export const EntityList = ({ attrs: { kind } }) => {
  const entities = resource(() => listAll(kind));
  const dialogs = dialogSlot(entities.refresh);
  const create = creation(kind);
  const nouns = PLURAL[kind].toLowerCase();
  let filter = "";

  /** @param {Fields[]} all */
  const table = (all) =>
    m(DataTable, {
      label: PLURAL[kind],
      rows: all.filter((row) => row[`${kind}Name`].toLowerCase().includes(filter.trim().toLowerCase())),
      columns: columns(kind),
      pageSize: 25,
      empty: all.length > 0 ? empty({ title: `No ${nouns} match` }) : empty({ title: `No ${nouns} yet` }, PURPOSE[kind]),
    });
  const actions = () => [
    textField({
      label: `Filter ${nouns}`,
      hideLabel: true,
      value: filter,
      onchange: (value) => (filter = value),
      attrs: { type: "search", placeholder: "Filter by name" },
    }),
    button({ kind: "primary", onclick: dialogs.opener(EditDialog, create) }, create.title),
  ];
  return {
    onremove: entities.stop,
    view: () => [card({ title: PLURAL[kind], actions: actions(), flush: true }, loaded(entities, table)), dialogs.view()],
  };
};
