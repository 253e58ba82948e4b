// Gives canvases access to the design tokens. The theme follows the system's setting, and a change redraws the page.

const dark = matchMedia("(prefers-color-scheme: dark)");
dark.addEventListener("change", () => m.redraw());

export const isDark = () => dark.matches;

/** @param {string} name a property of styles/tokens.css, such as "--accent" */
export const token = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
