import { SynapError } from './errors.js';
import { backoff } from './options.js';
import { pause } from './worker.js';

const BACKOFF = { backoffMinMs: 250, backoffMaxMs: 5_000 };

/**
 * Reads the state that a subscription's events apply to. A temporary failure must not end the subscription, so the
 * read is retried until the signal aborts; then the result is `undefined`.
 */
export async function reload<T>(read: () => Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      return await read();
    } catch (error) {
      // The link decides whether a refused login ends the subscription.
      if (!(error instanceof SynapError && (error.retryIsSafe || error.code === 'WRONG_CREDENTIALS'))) throw error;
      await pause(backoff(BACKOFF, failures), signal);
    }
  }
  return undefined;
}
