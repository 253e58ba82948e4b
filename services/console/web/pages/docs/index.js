// A runbook or another page of the manual. The pages are compiled in, so they need no internet access.
import { card, page } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { loadLibrary } from "../../lib/library.js";
import { resource } from "../../lib/resource.js";
import { queryParam } from "../../lib/router.js";
import { render } from "./markdown.js";

/** @param {string} path */
async function loadPage(path) {
  const [response] = await Promise.all([fetch(path), loadLibrary("marked")]);
  if (!response.ok) throw new Error(`The console's manual has no page ${path}.`);
  const [heading, ...body] = marked.lexer(await response.text());
  return { title: heading.text, body };
}

/** @type {Component<{area: string, name: string}>} */
const Manual = ({ attrs: { area, name } }) => {
  const path = `docs/${encodeURIComponent(area)}/${encodeURIComponent(name)}.md`;
  const text = resource(() => loadPage(path));
  let shownSection = "";
  function showSection() {
    const section = queryParam("section") ?? "";
    if (section !== shownSection) document.getElementById(`section-${section}`)?.scrollIntoView();
    shownSection = section;
  }
  return {
    onremove: text.stop,
    view: () =>
      page(
        { title: text.data?.title ?? "Manual", subtitle: path },
        loaded(text, ({ body }) =>
          card({}, m("article.manual", { oncreate: showSection, onupdate: showSection }, body.map((token) => render(token, path)))),
        ),
      ),
  };
};

export default Manual;
