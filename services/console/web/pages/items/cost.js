// What a read has cost, and the warning before a full scan.
import { Dialog } from "../../components/dialog.js";
import { notice } from "../../components/status.js";
import { bytes, plural } from "../../lib/format.js";
import { literal } from "../../lib/text.js";

const READ_UNIT_BYTES = 4096;

/** @typedef {import("./cursor.js").Read} Read */

/** @param {number} units @param {"read" | "write"} kind */
export const unitsText = (units, kind) => `${units.toLocaleString("en")} ${kind} unit${units === 1 ? "" : "s"}`;

/** @param {import("./schema.js").Source} source */
function estimate({ itemCount, sizeBytes, global }) {
  const units = Math.ceil(sizeBytes / READ_UNIT_BYTES) / (global ? 2 : 1);
  return `It has about ${plural(itemCount, "item")} (${bytes(sizeBytes)}), which cost about ${unitsText(units, "read")}. `;
}

/** @param {Read} read */
export const scanNotice = ({ table, source }) =>
  notice({ tone: "warn", title: ["This can read all of ", literal(source?.index || table)] },
    source && source.sizeBytes > 0 && estimate(source),
    "A scan consumes capacity for every item that it examines, and can throttle your applications.");

/** @param {Read} read @param {() => unknown} onsubmit @param {() => unknown} onclose */
export const scanDialog = (read, onsubmit, onclose) =>
  m(Dialog, { title: "Run a full scan?", submitLabel: "Run scan", onsubmit, onclose },
    scanNotice(read),
    m("p", "The scan pauses when a page is full, and you can stop it at any time. To read less, query by partition key."));
