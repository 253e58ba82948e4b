// Renders Markdown as Mithril elements. Only marked's lexer is used, so no text is ever parsed as HTML.
import { docHref } from "./links.js";

/**
 * @typedef {object} Token Which fields are present depends on the type.
 * @property {string} type
 * @property {string} text
 * @property {Token[]} [tokens]
 * @property {number} depth
 * @property {string} href
 * @property {boolean} ordered
 * @property {number} start
 * @property {Token[]} items
 * @property {Token[]} header
 * @property {Token[][]} rows
 */

/** @type {Record<string, string>} */
const ENTITIES = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"', "&#39;": "'" };
/** @type {Record<string, string>} */
const TAGS = { paragraph: "p", strong: "strong", em: "em", codespan: "code", blockquote: "blockquote", list_item: "li" };

/** The lexer escapes inline text for HTML. @param {string} text */
const unescaped = (text = "") => text.replace(/&#?\w+;/g, (entity) => ENTITIES[entity] ?? entity);
/** @param {string} heading */
const anchor = (heading) => heading.toLowerCase().replace(/[^\w -]/g, "").replace(/ /g, "-");

/** @param {Token} token @param {string} path The page's path in the repository. @returns {Children} */
export function render(token, path) {
  /** @type {(parent: Token) => Children} */
  const content = ({ tokens, text }) => tokens?.map((child) => render(child, path)) ?? unescaped(text);
  /** @type {(tag: string, cells: Token[]) => Children} */
  const row = (tag, cells) => m("tr", cells.map((cell) => m(tag, content(cell))));
  switch (token.type) {
    case "heading":
      return m(`h${token.depth}`, { id: `section-${anchor(token.text)}` }, content(token));
    case "code":
      return m("pre", { tabindex: 0 }, token.text);
    case "list": {
      const items = token.items.map((item) => render(item, path));
      return token.ordered ? m("ol", { start: token.start }, items) : m("ul", items);
    }
    case "table": {
      const body = token.rows.map((cells) => row("td", cells));
      return m(".manual-table", { tabindex: 0 }, m("table", m("thead", row("th", token.header)), m("tbody", body)));
    }
    case "link": {
      const href = docHref(token.href, path);
      return href ? m("a", { href }, content(token)) : m("span", { title: token.href }, content(token));
    }
    case "html":
      return token.text.startsWith("<!--") ? null : token.text;
    default:
      return token.type in TAGS ? m(TAGS[token.type], content(token)) : content(token);
  }
}
