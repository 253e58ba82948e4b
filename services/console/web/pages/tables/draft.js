// Dialogs that edit a draft, which is a plain object that holds what the user has entered.
import { Dialog } from "../../components/dialog.js";

/** The attributes of a field for the name of a table or an index. */
export const NAME_FIELD = {
  hint: "3 to 255 letters, digits, underscores, hyphens and periods",
  attrs: { required: true, pattern: "[A-Za-z0-9_.\\-]{3,255}" },
};

/**
 * Connect a control to a property of a draft.
 * @template Draft
 * @template {keyof Draft} Key
 * @param {Draft} draft @param {Key} key
 */
export const bind = (draft, key) => ({ value: draft[key], onchange: (/** @type {Draft[Key]} */ value) => void (draft[key] = value) });

/** Return a function that tells whether the draft has changed since this call. @param {object} draft */
export function watchEdits(draft) {
  const initial = JSON.stringify(draft);
  return () => JSON.stringify(draft) !== initial;
}

/**
 * Define a dialog. `open` runs once, so a refresh of the page does not disturb the draft.
 * @template Attrs
 * @param {(attrs: Attrs) => Omit<import("../../components/dialog.js").DialogAttrs, "onclose"> & {fields: () => Children}} open
 * @returns {Component<Attrs & {onclose: () => void}>}
 */
export const draftDialog = (open) => ({ attrs }) => {
  const { fields, ...dialog } = open(attrs);
  return { view: () => m(Dialog, { ...dialog, onclose: attrs.onclose }, fields()) };
};
