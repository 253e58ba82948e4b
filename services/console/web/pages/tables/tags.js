// A table's tags.
import { dialogSlot } from "../../components/dialog-slot.js";
import { Dialog } from "../../components/dialog.js";
import { button, textField } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { dynamodb } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";
import { literal, visible } from "../../lib/text.js";
import { bind, draftDialog } from "./draft.js";

/** @typedef {{Key: string, Value: string}} Tag */

/** @param {string} ResourceArn @param {string} [NextToken] @returns {Promise<Tag[]>} */
async function listTags(ResourceArn, NextToken) {
  const response = await dynamodb("ListTagsOfResource", { ResourceArn, NextToken });
  return [...(response.Tags ?? []), ...(response.NextToken ? await listTags(ResourceArn, response.NextToken) : [])];
}

// Mithril would mistake attributes with a member named `tag` for a child.
const TagDialog = draftDialog((/** @type {{arn: string, existing?: Tag, isListed?: (key: string) => unknown}} */ { arn, existing: tag, isListed }) => {
  const draft = { Key: "", Value: "", ...tag };
  const hint = "Letters, digits, spaces and + - = . _ : / @";
  return {
    title: tag ? "Edit tag" : "Add tag",
    fields: () => [
      tag ? m("p.mono", literal(tag.Key)) : textField({ label: "Key", hint, attrs: { required: true }, ...bind(draft, "Key") }),
      textField({ label: "Value", hint, ...bind(draft, "Value") }),
    ],
    async onsubmit() {
      if (isListed?.(draft.Key)) throw new Error("A tag with this key already exists. Edit it, or choose another key.");
      await dynamodb("TagResource", { ResourceArn: arn, Tags: [draft] });
    },
  };
});

/** @type {Component<{arn: string}>} */
export const Tags = ({ attrs: { arn } }) => {
  const tags = resource(() => listTags(arn));
  const dialogs = dialogSlot(tags.refresh);
  const isListed = (/** @type {string} */ key) => tags.data?.some(({ Key }) => Key === key);

  /** @param {Tag} tag */
  function actions(tag) {
    const onsubmit = () => dynamodb("UntagResource", { ResourceArn: arn, TagKeys: [tag.Key] });
    const remove = dialogs.opener(Dialog, { title: "Remove tag", submitLabel: "Remove", danger: true, onsubmit },
      m("p", "Removing ", m("strong", literal(tag.Key)), " changes who can use the table if a policy refers to this tag."));
    return m(".nowrap",
      button({ small: true, label: `Edit tag ${visible(tag.Key)}`, onclick: dialogs.opener(TagDialog, { arn, existing: tag }) }, "Edit"),
      " ",
      button({ small: true, label: `Remove tag ${visible(tag.Key)}`, onclick: remove }, "Remove"));
  }

  /** @type {import("../../components/table.js").Column<Tag>[]} */
  const columns = [{ title: "Key", cell: ({ Key }) => literal(Key) }, { title: "Value", cell: ({ Value }) => literal(Value) }, { title: "", cell: actions }];

  return {
    onremove: tags.stop,
    view: () =>
      card({ title: "Tags", actions: button({ onclick: dialogs.opener(TagDialog, { arn, isListed }) }, "Add tag") },
        loaded(tags, (rows) => m(DataTable, { label: "Tags", rows, columns, empty: m("p.muted", "This table has no tags.") })),
        dialogs.view()),
  };
};
