// The building blocks of a page.

/**
 * @param {{title: Children, subtitle?: Children, actions?: Children, parent?: {label: string, href: string}}} attrs
 * @param {Children[]} children
 */
export const page = ({ title, subtitle, actions, parent }, ...children) =>
  m(".page.stack",
    m("header.page-header.spread",
      m("div", parent && m("a.page-parent", { href: parent.href }, parent.label), m("h1", title), subtitle && m(".muted", subtitle)),
      actions && m(".row", actions)),
    children);

/**
 * @param {{title?: Children, subtitle?: Children, actions?: Children, flush?: boolean}} attrs `flush` removes the padding, for a table
 * @param {Children[]} children
 */
export const card = ({ title, subtitle, actions, flush }, ...children) =>
  m("section.card",
    (title || actions) && m("header.card-header.spread",
      m("div", title && m("h2", title), subtitle && m(".muted.small", subtitle)),
      actions && m(".row", actions)),
    m(".card-body", { class: flush ? "flush" : "stack" }, children));

/** A headline figure, for use in `.stats`. @param {{label: string, value: Children, hint?: Children, tone?: Tone}} attrs */
export const stat = ({ label, value, hint, tone }) =>
  m(".stat", { class: tone ? `tone-${tone}` : "" }, m(".stat-label", label), m(".stat-value", value), hint && m(".muted.small", hint));

/** A list of labels and values. @param {(Children[] | false | null | undefined)[]} pairs */
export const facts = (pairs) => m("dl.facts", pairs.map((pair) => pair && m("div", m("dt", pair[0]), m("dd", pair[1]))));

/** Links to the parts of a page. @param {{label: string, current: string, items: {id: string, label: Children, href: string}[]}} attrs */
export const tabs = ({ label, current, items }) =>
  m("nav.tabs", { "aria-label": label },
    items.map((item) => m("a", { href: item.href, "aria-current": item.id === current ? "page" : "false" }, item.label)));
