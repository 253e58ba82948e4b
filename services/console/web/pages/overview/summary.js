// The figures that `tercet status` prints.
import { card, facts, stat } from "../../components/layout.js";
import { clock, count, duration, percent, plural } from "../../lib/format.js";
import { literal } from "../../lib/text.js";

/** @typedef {import("./health.js").Health} Health */

/** @param {number | null} figure @param {(figure: number) => string} format */
const known = (figure, format, otherwise = "Unknown") => (figure === null ? otherwise : format(figure));
/** @param {number} seconds */
const age = (seconds) => (seconds < 1 ? "Just now" : `${duration(Math.round(seconds) * 1000)} ago`);

/** @param {Health} health */
function availabilityStat({ effect: { code }, availability }) {
  const label = "Availability now";
  if (code === "outage") return stat({ label, value: "0%", hint: "Clients are not served", tone: "bad" });
  if (code === "partial") return stat({ label, value: "Partial", hint: "Some requests fail", tone: "bad" });
  if (availability === null) return stat({ label, value: "Unknown", hint: "Not confirmed by probes" });
  return stat({ label, value: percent(availability, 1), hint: "Measured by the canaries", tone: availability < 1 ? "warn" : undefined });
}

/** @param {Health} health @param {boolean} isCurrent */
export function headline(health, isCurrent) {
  const s = health.summary;
  return m(".stats", [
    isCurrent && availabilityStat(health),
    stat({
      label: "Partitions with a leader",
      value: known(s.groups, count),
      hint: known(s.shortGroups, (n) => `${count(n)} under-replicated`, "No storage node responds"),
      tone: s.shortGroups ? "warn" : undefined,
    }),
    stat({ label: "Fullest disk", value: known(s.fullestDiskPercent, (n) => percent(n / 100)), hint: literal(s.fullestNode) }),
    stat({
      label: "Latest restore point",
      value: known(s.restorePointAgeS, age),
      hint: s.restorePointAgeS === null ? "No scrubber reports one" : "Earlier writes are archived",
    }),
    stat({ label: "Running jobs", value: known(s.jobsRunning, count), hint: s.jobsRunning !== null && `${count(s.jobsWaiting ?? 0)} waiting` }),
  ]);
}

/** @param {Health} health */
export function detailsCard({ summary: s, daemons, reportedMs }) {
  const versions = new Set(daemons.map(({ version }) => version).filter(Boolean));
  return card(
    { title: "Details", subtitle: `As reported at ${clock(reportedMs)}.` },
    facts([
      ["Full scrub", known(s.scrubAgeS, age, "None since the scrubbers started")],
      ["Test restore", known(s.testRestoreAgeS, age, "None recorded")],
      ["Encryption at rest", s.encryption.charAt(0).toUpperCase() + s.encryption.slice(1)],
      ["Certificates", known(s.certificateDays, (n) => (n < 0 ? "Expired" : `Valid for ${plural(n, "day")}`), "None")],
      ["Largest clock offset", known(s.clockOffsetS, (n) => duration(n * 1000))],
      ["Streams", known(s.streams, count)],
      ["Versions", literal([...versions].join(", ") || "Unknown")],
    ]),
  );
}
