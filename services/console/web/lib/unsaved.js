// Tracks the work that would be lost with the current page, such as an edited item or a running import.

/** @type {Set<() => boolean>} */
const checks = new Set();

/** Return a function that ends the protection. @param {() => boolean} isUnsaved */
export function protectWork(isUnsaved) {
  checks.add(isUnsaved);
  return () => void checks.delete(isUnsaved);
}

export const hasUnsavedWork = () => [...checks].some((isUnsaved) => isUnsaved());

addEventListener("beforeunload", (event) => {
  if (hasUnsavedWork()) event.preventDefault();
});
