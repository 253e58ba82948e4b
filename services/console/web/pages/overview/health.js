// The view "health", which the Overview and Nodes pages share.
import { view } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";

/**
 * @typedef {{text: string, alert: string, action: string, runbook: string}} Finding
 * @typedef {Finding & {symptoms: string[], symptom_count: number}} Cause
 * @typedef {"served" | "degraded" | "partial" | "outage" | "unknown"} Effect
 * @typedef {{role: string, instances: number, saturated: boolean} & Record<"saturation" | "cpu_cores" | "memory_bytes", number | null>} Service
 * @typedef {object} Daemon
 * @property {string} role
 * @property {string} node
 * @property {string} zone
 * @property {string} address
 * @property {string} version
 * @property {"ready" | "unready" | "down"} state
 * @property {number | null} diskUsed A fraction.
 * @typedef {"groups" | "shortGroups" | "restorePointAgeS" | "scrubAgeS" | "testRestoreAgeS" | "fullestDiskPercent"
 *   | "clockOffsetS" | "certificateDays" | "jobsRunning" | "jobsWaiting" | "streams"} Figure
 * @typedef {object} Health
 * @property {number} reportedMs
 * @property {number} problems
 * @property {number} warnings
 * @property {{code: Effect, text: string}} effect
 * @property {Cause[]} causes The cause of the effect is first.
 * @property {Finding[]} findings The first warnings.
 * @property {number | null} availability A fraction.
 * @property {{services: Service[], advice: {text: string, action: string, command: string} | null}} load
 * @property {Record<string, string>} addCommands By role; empty if the deployment cannot scale it.
 * @property {Daemon[]} daemons
 * @property {Record<Figure, number | null> & {fullestNode: string, encryption: string}} summary
 */

/** @param {Health} health */
export const isServed = ({ effect }) => effect.code === "served" || effect.code === "degraded";

// A ping times out after 1 s, so even a hung daemon is reported within 5 s.
export const HEALTH_EVERY_MS = 2500;

/** @returns {Resource<Health>} */
export const watchHealth = () => resource(() => view("health"), { everyMs: HEALTH_EVERY_MS });
