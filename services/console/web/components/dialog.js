// Modal dialogs. A dialog is open while it is rendered, and the browser keeps the keyboard focus inside it.
import { action } from "../lib/resource.js";
import { literal } from "../lib/text.js";
import { protectWork } from "../lib/unsaved.js";
import { button, form, textField } from "./form.js";
import { errorNotice } from "./status.js";
import { reportFailure } from "./toast.js";

/**
 * @typedef {object} DialogAttrs
 * @property {Children} title
 * @property {() => unknown} onclose must stop rendering the dialog
 * @property {() => unknown} [onsubmit] if it rejects, the dialog stays open and shows the error
 * @property {() => boolean} [isEdited] while it returns true, Escape does not close the dialog, and leaving the page needs confirmation
 * @property {string} [submitLabel]
 * @property {boolean} [danger]
 * @property {boolean} [disabled] disables the submit button
 * @property {boolean} [wide]
 */

let lastId = 0;

/** @type {Component<DialogAttrs>} */
export const Dialog = ({ attrs: { isEdited = () => false } }) => {
  const titleId = `dialog-${++lastId}`;
  const opener = document.activeElement;
  const release = protectWork(isEdited);
  const submit = action(/** @param {DialogAttrs} attrs */ async (attrs) => {
    await attrs.onsubmit?.();
    release(); // onsubmit may have started a navigation
    attrs.onclose();
  });
  let removed = false;

  /** The Back button can remove a dialog during its change. @param {DialogAttrs} attrs */
  async function run(attrs) {
    await submit.run(attrs);
    if (removed && submit.error) reportFailure(`An action on an earlier page failed. ${submit.error.message}`);
  }

  /**
   * Escape must not hide the outcome of a change or discard edits. Browsers do not let a page cancel it twice in a row,
   * so the dialog opens again instead.
   * @param {DialogAttrs} attrs @param {HTMLDialogElement} dialog
   */
  function onescape(attrs, dialog) {
    if (removed) return;
    if (submit.busy || isEdited()) {
      if (!submit.busy) submit.error = new Error("Your changes have not been saved. Choose Cancel to discard them.");
      dialog.showModal();
    } else {
      attrs.onclose();
    }
  }

  return {
    oncreate: ({ dom }) => /** @type {HTMLDialogElement} */ (dom).showModal(),
    onremove() {
      removed = true;
      release();
      queueMicrotask(() => opener instanceof HTMLElement && opener.focus());
    },
    view({ attrs, children }) {
      const { title, onsubmit, submitLabel = "Save", danger, disabled, wide } = attrs;
      const onclose = (/** @type {{target: HTMLDialogElement}} */ { target }) => onescape(attrs, target);
      return m("dialog.dialog", { class: wide ? "wide" : "", "aria-labelledby": titleId, onclose },
        form(() => onsubmit && run(attrs),
          m("h2", { id: titleId }, title),
          children,
          m("footer.stack", {},
            errorNotice(submit.error),
            m(".row",
              button({ onclick: () => attrs.onclose(), disabled: submit.busy }, onsubmit ? "Cancel" : "Close"),
              onsubmit && button({ type: "submit", kind: danger ? "danger" : "primary", busy: submit.busy, disabled }, submitLabel)))));
    },
  };
};

/** Confirms a destructive action. The children say what will be lost. @type {Component<DialogAttrs & {name: string}>} */
export const ConfirmByName = () => {
  let typed = "";
  return {
    view: ({ attrs: { name, ...attrs }, children }) =>
      m(Dialog, { submitLabel: "Delete", ...attrs, danger: true, disabled: attrs.disabled || typed.trim() !== name },
        m(".confirm-text", children),
        textField({ label: "Type the name to confirm", hint: m("code", literal(name)), value: typed, onchange: (value) => (typed = value) })),
  };
};
