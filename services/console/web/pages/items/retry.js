// Backoff for throttled requests. Retrying them is safe, because a throttled request has no effect.
import { ApiError } from "../../lib/api.js";

const THROTTLES = ["ProvisionedThroughputExceededException", "ThrottlingException", "RequestLimitExceeded"];
const ATTEMPTS_MAX = 20;
const FIRST_DELAY_MS = 50;
const DELAY_MS_MAX = 2000;

/** @template T @param {() => Promise<T>} send @param {() => boolean} isStopped */
export async function retryThrottled(send, isStopped) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof ApiError && THROTTLES.includes(error.type)) || attempt === ATTEMPTS_MAX) throw error;
      await new Promise((resolve) => void setTimeout(resolve, Math.min(FIRST_DELAY_MS * 2 ** attempt, DELAY_MS_MAX)));
      if (isStopped()) throw error;
    }
  }
}
