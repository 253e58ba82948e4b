// Links to the pages of the manual that are compiled into the console.
import { href } from "../../lib/router.js";

const EMBEDDED = /^\/docs\/(runbooks|operating|using|concepts)\/([\w-]+)\.md$/;

/**
 * Returns the route of a page, or undefined if the console does not contain it.
 * @param {string} link A path, optionally followed by "#section".
 * @param {string} from The path in the repository to which `link` is relative.
 */
export function docHref(link, from = "") {
  const url = new URL(link, `${location.origin}/${from}`);
  const match = url.origin === location.origin && EMBEDDED.exec(url.pathname);
  if (!match) return undefined;
  return href(["docs", match[1], match[2]], url.hash ? { section: url.hash.slice(1) } : {});
}
