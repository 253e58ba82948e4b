// Loads a large library on its first use, so that no page waits for one that it does not need.

/** @type {Map<string, Promise<unknown>>} */
const requests = new Map();

/**
 * Resolves when the library has defined its global. After a failure, the next call tries again, which import() would not.
 * @param {"chart" | "marked"} name
 */
export async function loadLibrary(name) {
  const src = `/vendor/${name}.js`;
  if (!requests.has(name)) {
    requests.set(name, new Promise((onload, onerror) => {
      document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror }));
    }));
  }
  try {
    await requests.get(name);
  } catch {
    requests.delete(name);
    throw new Error(`The browser could not load ${src}. Check that the console is running.`);
  }
}
