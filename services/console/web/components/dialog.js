// Modal dialogs. A dialog is open while it is rendered, and the browser keeps the keyboard focus inside it.
import { action } from "../lib/resource.js";
import { literal } from "../lib/text.js";
import { button, form, textField } from "./form.js";
import { errorNotice } from "./status.js";

/**
 * @typedef {object} DialogAttrs
 * @property {Children} title
 * @property {() => unknown} onclose must stop rendering the dialog
 * @property {() => unknown} [onsubmit] if it rejects, the dialog stays open and shows the error
 * @property {string} [submitLabel]
 * @property {boolean} [danger]
 * @property {boolean} [disabled] disables the submit button
 * @property {boolean} [wide]
 */

let lastId = 0;

/** @type {Component<DialogAttrs>} */
export const Dialog = () => {
  const titleId = `dialog-${++lastId}`;
  const opener = document.activeElement;
  const submit = action(/** @param {DialogAttrs} attrs */ async (attrs) => {
    await attrs.onsubmit?.();
    attrs.onclose();
  });
  // Closing during a change would hide its outcome.
  const oncancel = (/** @type {Event} */ event) => (submit.busy ? event.preventDefault() : undefined);

  return {
    oncreate: ({ dom }) => /** @type {HTMLDialogElement} */ (dom).showModal(),
    onremove: () => queueMicrotask(() => opener instanceof HTMLElement && opener.focus()),
    view({ attrs, children }) {
      const { title, onsubmit, submitLabel = "Save", danger, disabled, wide } = attrs;
      const onclose = () => attrs.onclose();
      return m("dialog.dialog", { class: wide ? "wide" : "", "aria-labelledby": titleId, oncancel, onclose },
        form(() => onsubmit && submit.run(attrs),
          m("h2", { id: titleId }, title),
          children,
          m("footer.stack",
            errorNotice(submit.error),
            m(".row",
              button({ onclick: onclose, disabled: submit.busy }, onsubmit ? "Cancel" : "Close"),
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
