// The state of asynchronous reads and changes. Both redraw the page when they finish.
import { ApiError } from "./api.js";

/**
 * @template T
 * @typedef {object} Resource
 * @property {T | undefined} data the latest result, which is kept if a later load fails
 * @property {Error | null} error
 * @property {boolean} loading
 * @property {() => Promise<void>} refresh loads again, and ignores the result of a load in progress
 * @property {() => Promise<void>} reset discards the data and loads again
 * @property {() => void} stop must be called when the component is removed
 */

/** @param {unknown} thrown */
function asError(thrown) {
  if (thrown instanceof TypeError || thrown instanceof ReferenceError) console.error(thrown); // a bug, so keep its stack
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/**
 * Load now, and again `everyMs` after each load finishes. Polling pauses in a hidden tab. It ends when access is
 * denied, because each attempt would be recorded in the audit log.
 * @template T
 * @param {() => Promise<T>} load
 * @param {{everyMs?: number | (() => number)}} options an interval of 0 means no polling
 * @returns {Resource<T>}
 */
export function resource(load, { everyMs = 0 } = {}) {
  let timer = 0;
  let generation = 0;
  let stopped = false;

  function cancel() {
    generation++;
    clearTimeout(timer);
    document.removeEventListener("visibilitychange", poll);
  }

  function poll() {
    if (document.hidden) document.addEventListener("visibilitychange", poll);
    else refresh();
  }

  async function refresh() {
    if (stopped) return;
    cancel();
    const started = generation;
    state.loading = true;
    const outcome = await Promise.resolve().then(load).then((data) => ({ data, error: null }), (thrown) => ({ error: asError(thrown) }));
    if (started !== generation) return;
    Object.assign(state, outcome, { loading: false });
    const delayMs = typeof everyMs === "function" ? everyMs() : everyMs;
    if (delayMs && !(state.error instanceof ApiError && state.error.denied)) timer = setTimeout(poll, delayMs);
    m.redraw();
  }

  /** @type {Resource<T>} */
  const state = {
    data: undefined,
    error: null,
    loading: true,
    refresh,
    reset() {
      Object.assign(state, { data: undefined, error: null });
      return refresh();
    },
    stop() {
      stopped = true;
      cancel();
    },
  };
  refresh();
  return state;
}

/**
 * Wrap a change. `run` resolves to whether it succeeded, and does nothing while an earlier run is in progress.
 * @template {unknown[]} Args
 * @param {{method(...args: Args): unknown}["method"]} perform a method type, because tsc infers parameters with inline types as optional
 */
export function action(perform) {
  const state = {
    busy: false,
    error: /** @type {Error | null} */ (null),
    /** @param {Args} args */
    async run(...args) {
      if (state.busy) return false;
      state.busy = true;
      state.error = null;
      state.error = await (async () => perform(...args))().then(() => null, asError);
      state.busy = false;
      m.redraw();
      return !state.error;
    },
  };
  return state;
}
