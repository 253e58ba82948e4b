// The view "health", which the Overview and Nodes pages share.
import { view } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";

/**
 * @typedef {{problem: boolean, text: string, alert: string, action: string, runbook: string}} Finding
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
 * @property {Finding[]} findings The first ones.
 * @property {Daemon[]} daemons
 * @property {Record<Figure, number | null> & {fullestNode: string, encryption: string}} summary
 */

// A ping times out after 1 s, so even a hung daemon is reported within 5 s.
export const HEALTH_EVERY_MS = 2500;

/** @returns {Resource<Health>} */
export const watchHealth = () => resource(() => view("health"), { everyMs: HEALTH_EVERY_MS });
