// Locations within the console, which have the form #/segment/segment?query. A link is a plain `a` element.
import { encodeParams } from "./api.js";
import { hasUnsavedWork } from "./unsaved.js";

// The page follows this copy, because the browser changes its location before the user can be asked.
let shownHash = location.hash;

addEventListener("hashchange", () => {
  if (location.hash === shownHash) return;
  if (!hasUnsavedWork() || confirm("Leave this page? Your unfinished changes will be lost.")) shownHash = location.hash;
  else history.pushState(null, "", shownHash);
  m.redraw();
});

/** @param {string[]} segments @param {import("./api.js").Params} query */
export function href(segments, query = {}) {
  const encoded = encodeParams(query);
  return `#/${segments.map(encodeURIComponent).join("/")}${encoded && "?"}${encoded}`;
}

/** @param {string} target a result of href() @param {{replace?: boolean}} options whether to replace the history entry */
export function navigate(target, { replace = false } = {}) {
  if (replace) location.replace(target);
  else location.assign(target);
}

export const currentPath = () => shownHash.slice(1).split("?")[0] || "/";

/** A change of the query redraws the page but does not create it again. @param {string} name */
export const queryParam = (name) => new URLSearchParams(shownHash.replace(/^[^?]*/, "")).get(name);

/**
 * Return the parameters of a pattern such as /tables/:name, or null if the path does not match it.
 * @param {string} pattern @param {string} path
 * @returns {Record<string, string> | null}
 */
export function matchPath(pattern, path) {
  const match = new RegExp(`^${pattern.replace(/:(\w+)/g, "(?<$1>[^/]+)")}/?$`).exec(path);
  try {
    return match && Object.fromEntries(Object.entries(match.groups ?? {}).map(([name, value]) => [name, decodeURIComponent(value)]));
  } catch {
    return null; // invalid percent-encoding
  }
}
