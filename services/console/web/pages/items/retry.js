// Backoff for requests that were throttled or found their item locked by a transaction. They had no effect, so a retry is safe.
import { ApiError } from "../../lib/api.js";

const TRANSIENT_ERRORS = ["ProvisionedThroughputExceededException", "ThrottlingException", "RequestLimitExceeded", "TransactionConflictException"];
const ATTEMPTS_MAX = 20;
const FIRST_DELAY_MS = 50;
const DELAY_MS_MAX = 2000;

/** @template T @param {() => Promise<T>} send @param {() => boolean} isStopped */
export async function retryTransient(send, isStopped) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof ApiError && TRANSIENT_ERRORS.includes(error.type)) || attempt === ATTEMPTS_MAX) throw error;
      await new Promise((resolve) => void setTimeout(resolve, Math.min(FIRST_DELAY_MS * 2 ** attempt, DELAY_MS_MAX)));
      if (isStopped()) throw error;
    }
  }
}
