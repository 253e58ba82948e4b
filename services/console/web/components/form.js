// Buttons and labeled controls. The caller owns each value and receives changes through `onchange`.

/**
 * @template T
 * @typedef {object} FieldAttrs
 * @property {string} label
 * @property {T} value
 * @property {(value: T) => unknown} onchange
 * @property {Children} [hint]
 * @property {Children} [error]
 * @property {boolean} [hideLabel] keeps the label for screen readers only
 * @property {Record<string, unknown>} [attrs] further attributes of the control, such as `type` or `required`
 */
/**
 * @template T
 * @typedef {FieldAttrs<T> & {options: readonly (T | {value: T, label: string})[]}} ChoiceAttrs
 */
/** @typedef {{target: HTMLInputElement}} ControlEvent */

let lastId = 0;

/**
 * A busy button ignores clicks but is not disabled, because a disabled button loses the keyboard focus.
 * @param {{onclick?: (event: Event) => unknown, kind?: "primary" | "danger" | "quiet", small?: boolean, busy?: boolean,
 *   disabled?: boolean, type?: "button" | "submit", label?: string}} attrs `label` replaces the text for screen readers
 * @param {Children[]} children
 */
export const button = ({ onclick, kind, small, busy = false, disabled = false, type = "button", label }, ...children) =>
  m("button.button", {
    type,
    disabled,
    class: [kind, small && "small"].filter(Boolean).join(" "),
    "aria-disabled": String(busy || disabled),
    ...(label && { "aria-label": label }),
    onclick: (/** @type {Event} */ event) => (busy ? event.preventDefault() : void onclick?.(event)),
  }, busy && m("span.spinner"), m("span", children));

/** @param {() => unknown} onsubmit @param {Children[]} children */
export const form = (onsubmit, ...children) =>
  m("form.stack", {
    onsubmit(/** @type {Event} */ event) {
      event.preventDefault();
      event.stopPropagation(); // a dialog's form may be inside a page's form
      onsubmit();
    },
  }, children);

/**
 * Connects a control to its label and its help text.
 * @type {Component<{field: FieldAttrs<any>, layout?: string, control: (attrs: object) => Children}>}
 */
const Field = () => {
  const id = `field-${++lastId}`;
  return {
    view: ({ attrs: { field: { label, hint, error, hideLabel, attrs }, layout = "field", control } }) =>
      m("div", { class: layout },
        m("label", { for: id, class: hideLabel ? "sr-only" : "" }, label),
        control({ id, "aria-describedby": `${id}-help`, "aria-invalid": String(Boolean(error)), ...attrs }),
        m(".field-help", { id: `${id}-help`, hidden: !error && !hint }, error ? m(".field-error", { role: "alert" }, error) : hint)),
  };
};

/** @param {string} selector @returns {(field: FieldAttrs<string>) => Children} */
const textControl = (selector) => (field) => {
  const oninput = (/** @type {ControlEvent} */ { target }) => field.onchange(target.value);
  const verbatim = { autocomplete: "off", autocapitalize: "off", spellcheck: false };
  return m(Field, { field, control: (attrs) => m(selector, { ...verbatim, ...attrs, value: field.value, oninput }) });
};

export const textField = textControl("input");
export const textArea = textControl("textarea.mono");

/** @param {FieldAttrs<boolean>} field */
export function checkbox(field) {
  const onclick = (/** @type {ControlEvent} */ { target }) => void field.onchange(target.checked);
  return m(Field, { field, layout: "checkbox", control: (attrs) => m("input[type=checkbox]", { ...attrs, checked: field.value, onclick }) });
}

/** @template {string | number} T @param {ChoiceAttrs<T>} field */
const choicesOf = (field) => field.options.map((option) => (typeof option === "object" ? option : { value: option, label: String(option) }));

/** @template {string | number} T @param {ChoiceAttrs<T>} field */
export function selectField(field) {
  const choices = choicesOf(field);
  const onchange = (/** @type {{target: HTMLSelectElement}} */ { target }) => field.onchange(choices[target.selectedIndex].value);
  const options = () => choices.map(({ value, label }) => m("option", { value, selected: value === field.value }, label));
  return m(Field, { field, control: (attrs) => m("select", { ...attrs, onchange }, options()) });
}

/** A row of buttons of which one is pressed. Only screen readers get the label. @template {string | number} T @param {ChoiceAttrs<T>} field */
export const segmented = (field) =>
  m(".segmented", { role: "group", "aria-label": field.label },
    choicesOf(field).map(({ value, label }) =>
      m("button[type=button]", { ...field.attrs, "aria-pressed": String(value === field.value), onclick: () => field.onchange(value) }, label)));
