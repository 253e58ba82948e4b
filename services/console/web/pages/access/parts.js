// Small pieces that the Access pages share.
import { ConfirmByName, Dialog } from "../../components/dialog.js";
import { button, selectField, textArea, textField } from "../../components/form.js";
import { loading } from "../../components/status.js";
import { dateTime } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { literal, visible } from "../../lib/text.js";
import { accessHref, idOf, listAll, nameInArn } from "./iam.js";

/** @typedef {import("./iam.js").Kind} Kind */

const JSON_TOKENS = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Indents JSON without parsing it, which would round the numbers in conditions. @param {string} json */
export function indented(json) {
  let depth = 0;
  const newline = () => `\n${"  ".repeat(depth)}`;
  const tokens = (json.match(JSON_TOKENS) ?? []).map((token) => {
    const opens = "{[".includes(token);
    const closes = "}]".includes(token);
    depth += Number(opens) - Number(closes);
    if (opens || token === ",") return token + newline();
    if (closes) return newline() + token;
    return token === ":" ? ": " : visible(token);
  });
  return tokens.join("");
}

/** @param {object} statement */
export const policyOf = (statement) => JSON.stringify({ Version: "2012-10-17", Statement: [statement] });

export const EXAMPLE_POLICY = policyOf({
  Effect: "Allow",
  Action: ["dynamodb:DescribeTable", "dynamodb:GetItem", "dynamodb:Query"],
  Resource: "arn:aws:dynamodb:*:*:table/TABLE_NAME",
});

/** @param {string} json */
export const documentView = (json) =>
  m("pre.access-document.mono", indented(json).split("\n").map((line) => [literal(line), "\n"]));

/** @param {Kind} kind @param {string} id */
export const entityLink = (kind, id) => m("a", { href: accessHref(kind, id) }, literal(nameInArn(id)));

/** @param {{CreateDate?: string}} entity */
export const created = (entity) => m("span.nowrap", dateTime(Date.parse(entity.CreateDate ?? "")));

/** A button whose accessible name includes its row. @param {string} verb @param {string} subject @param {() => void} onclick */
export const rowButton = (verb, subject, onclick) =>
  button({ small: true, label: `${verb} ${visible(subject)}`, onclick }, verb);

/** @param {[Children, Children][]} rows A description and its buttons. @param {string} none */
export const entries = (rows, none) =>
  rows.length === 0
    ? m("p.muted", none)
    : m("ul.access-entries", rows.map(([what, buttons]) => m("li", m(".row", what), m(".row", buttons))));

/**
 * Asks for a name, a policy document, or both. IAM has no conditional writes, so `reread` fetches the stored document
 * just before it is replaced.
 * @type {Component<{title: string, asksName?: boolean, document?: string, documentLabel?: string, hint?: string,
 *   reread?: () => Promise<string>, save: (name: string, document: string) => Promise<unknown>, onclose: () => void}>}
 */
export const EditDialog = ({ attrs: { title, asksName, document, documentLabel, hint, reread, save, onclose } }) => {
  let name = "";
  let text = indented(document ?? "");
  const initial = text;
  const isEdited = () => text !== initial;
  async function onsubmit() {
    if (reread && (await reread()) !== document) {
      throw new Error("The policy was changed after this page loaded. Copy your text, choose Cancel, and edit the current policy.");
    }
    await save(name.trim(), text.trim());
  }
  return {
    view: () =>
      m(Dialog, { title, onclose, onsubmit, isEdited, submitLabel: asksName ? "Create" : "Save", wide: Boolean(document) }, [
        asksName &&
          textField({
            label: "Name",
            hint: "Letters, digits and + = , . @ _ -",
            value: name,
            onchange: (value) => (name = value),
            attrs: { required: true },
          }),
        document &&
          textArea({
            label: documentLabel ?? "Policy document",
            hint,
            value: text,
            onchange: (value) => (text = value),
            attrs: { rows: 16, required: true },
          }),
      ]),
  };
};

/**
 * Asks for an existing entity. A caller who cannot list them types its name instead.
 * @type {Component<{title: string, kind: Kind, except: string[], submitLabel: string,
 *   save: (id: string) => Promise<unknown>, onclose: () => void}>}
 */
export const ChooseDialog = ({ attrs: { title, kind, except, submitLabel, save, onclose } }) => {
  const all = resource(() => listAll(kind));
  let value = "";
  const onchange = (/** @type {string} */ id) => (value = id);
  const field = () => {
    if (all.error) return textField({ label: kind === "Policy" ? "Policy ARN" : `${kind} name`, value, onchange });
    if (!all.data) return loading();
    const ids = all.data.map((entity) => idOf(kind, entity)).filter((id) => !except.includes(id));
    const prompt = ids.length > 0 ? "Choose…" : `Create a ${kind.toLowerCase()} first`;
    const options = [{ value: "", label: prompt }, ...ids.map((id) => ({ value: id, label: nameInArn(id) }))];
    return selectField({ label: kind, value, onchange, options });
  };
  return {
    onremove: all.stop,
    view: () => m(Dialog, { title, onclose, submitLabel, disabled: !value, onsubmit: () => save(value) }, field()),
  };
};

/**
 * A button for a destructive change, which asks for the name of the entity that it affects.
 * @param {import("../../components/dialog-slot.js").DialogSlot} dialogs
 * @param {{verb: string, subject: string, name: string, effect: string, perform: () => Promise<unknown>}} change
 */
export function confirmedButton(dialogs, { verb, subject, name, effect, perform }) {
  const attrs = { title: `${verb} ${subject}`, name, submitLabel: verb, onsubmit: perform };
  return rowButton(verb, subject, dialogs.opener(ConfirmByName, attrs, effect));
}
