// Formats measurements. Do not use these for the numbers in items, which must remain exact strings.

const UNKNOWN = "–";
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const threeDigits = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 }).format;

/**
 * Make a formatter show a dash for a missing value.
 * @param {(value: number) => string} format
 * @returns {(value: number | null | undefined) => string}
 */
const orUnknown = (format) => (value) => (value == null || !Number.isFinite(value) ? UNKNOWN : format(value));

/** 1,234,567.5 */
export const count = orUnknown(new Intl.NumberFormat("en-US", { maximumFractionDigits: 1 }).format);

/** 1.23M */
export const compact = orUnknown(new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 }).format);

/** 1.5 MiB */
export const bytes = orUnknown((value) => {
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), BYTE_UNITS.length - 1);
  return `${count(value / 1024 ** power)} ${BYTE_UNITS[power]}`;
});

/** A fraction below 1 is never rounded up to 100%. @param {number | null | undefined} fraction */
export function percent(fraction, decimals = 0) {
  if (fraction == null || !Number.isFinite(fraction)) return UNKNOWN;
  const limit = fraction < 1 ? 100 - 10 ** -decimals : Infinity;
  return `${Number(Math.min(fraction * 100, limit).toFixed(decimals))}%`;
}

/** 1.25 ms, 12 s, 3 h 20 min */
export const duration = orUnknown((ms) => {
  /** @type {(majorMs: number, major: string, minorMs: number, minor: string) => string} */
  const twoUnits = (majorMs, major, minorMs, minor) => {
    const rest = Math.floor((ms % majorMs) / minorMs);
    return `${Math.floor(ms / majorMs)} ${major}${rest ? ` ${rest} ${minor}` : ""}`;
  };
  if (ms < SECOND_MS) return `${threeDigits(ms)} ms`;
  if (ms < MINUTE_MS) return `${threeDigits(ms / SECOND_MS)} s`;
  if (ms < HOUR_MS) return twoUnits(MINUTE_MS, "min", SECOND_MS, "s");
  if (ms < DAY_MS) return twoUnits(HOUR_MS, "h", MINUTE_MS, "min");
  return twoUnits(DAY_MS, "d", HOUR_MS, "h");
});

/** 2026-01-31 14:05:09, in the browser's time zone. The Swedish locale uses the order of ISO 8601. */
export const dateTime = orUnknown(new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeStyle: "medium" }).format);

/** 14:05:09 */
export const clock = orUnknown(new Intl.DateTimeFormat("sv-SE", { timeStyle: "medium" }).format);

/** 5 min ago */
export const ago = orUnknown((timeMs) => {
  const elapsedMs = Date.now() - timeMs;
  const unitMs = [DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS].find((unit) => elapsedMs >= unit);
  return unitMs ? `${duration(elapsedMs - (elapsedMs % unitMs))} ago` : "just now";
});

/** 1 item, 2 items @param {number} n @param {string} noun */
export const plural = (n, noun, nouns = `${noun}s`) => `${count(n)} ${n === 1 ? noun : nouns}`;

/** IN_PROGRESS becomes "In progress". @param {string} constant */
export const sentence = (constant) => constant.charAt(0).toUpperCase() + constant.slice(1).toLowerCase().replaceAll("_", " ");
