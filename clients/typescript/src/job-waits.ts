import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { SynapError, positive } from './errors.js';
import { camel } from './fields.js';
import type { JobRun } from './jobs.js';
import { backoff } from './options.js';
import { pause } from './worker.js';

/** An awaited job has ended as `dead`, `cancelled` or `unknown`. The code is `JOB_FAILED`. */
export class JobFailedError extends SynapError {
  readonly run: JobRun;

  constructor(run: JobRun) {
    super('JOB_FAILED', `the job ${run.id} has ended as ${run.status}${run.lastError ? `: ${run.lastError}` : ''}`);
    this.run = run;
  }
}

/** An awaited job has not ended in time, and is not cancelled. The code is `JOB_TIMEOUT`. */
export class JobTimeoutError extends SynapError {
  readonly id: string;

  /** `cause` is the error of the last call, if that has failed. */
  constructor(id: string, timeoutMs: number, cause?: SynapError) {
    const message = `the job ${id} has not ended within ${timeoutMs} ms${cause ? ` (${cause.message})` : ''}`;
    super('JOB_TIMEOUT', message, { cause, outcomeUnknown: true });
    this.id = id;
  }
}

/** The timeout of a wait covers all its calls. */
export type WaitCallOptions = Omit<CommandOptions, 'timeoutMs'>;

/** The longest wait that the server accepts. */
const WAIT_MS_MAX = 60_000;
/** A connection has 1,000 long polls. Half of them are short, so that any number of waits take turns. */
const LONG_WAITS_MAX = 500;
const SHORT_WAIT_MS = 1_000;
/** The time for the reply after the end of the last wait. */
const REPLY_MS = 1_000;
const BACKOFF = { backoffMinMs: 50, backoffMaxMs: 1_000 };

/** The long polls for the end of jobs: those of callers, and those with which workers learn of a cancellation. */
export class JobWaits {
  readonly #synap: SynapCore;
  #open = 0;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  /** Returns the completed run. `start` has the arguments of `jobs.run`, with a key that makes it idempotent. */
  async completion<R>(id: string, timeoutMs: number, call: WaitCallOptions = {}, start?: object): Promise<JobRun<R>> {
    const deadline = performance.now() + positive('timeoutMs', timeoutMs);
    let failure: SynapError | undefined;
    for (let leftMs = timeoutMs, failures = 0; leftMs > 0; leftMs = Math.ceil(deadline - performance.now())) {
      // A start must not queue up behind other long polls.
      const waitMs = start && this.#open >= 2 * LONG_WAITS_MAX ? 0 : Math.min(leftMs, this.#waitMsMax());
      const options = { ...call, timeoutMs: Math.min(leftMs + REPLY_MS, 2 ** 31 - 1) };
      const sentAt = performance.now();
      try {
        const run = await this.#ask<R>(start ? 'jobs.run' : 'jobs.get_run', start ?? { id }, waitMs, options);
        if (run.status === 'completed') return run;
        if (/^(dead|cancelled|unknown)$/.test(run.status)) throw new JobFailedError(run);
        start = failure = undefined;
      } catch (error) {
        if (!isTransient(error)) throw error;
        failure = error;
      }
      // A server that replies early, as one without `wait_ms` does, is polled with backoff.
      if (!failure && performance.now() - sentAt >= waitMs / 2) failures = 0;
      else await pause(Math.min(deadline - performance.now(), backoff(BACKOFF, failures++)), call.signal);
    }
    throw new JobTimeoutError(id, timeoutMs, failure);
  }

  /** Waits until `isWanted` accepts the run. Returns false when the signal aborts, or if the server cannot wait. */
  async until(id: () => string, isWanted: (run: JobRun) => boolean, signal: AbortSignal): Promise<boolean> {
    let canWait = true;
    const options = { signal, onIgnored: () => (canWait = false) };
    for (let failures = 0; canWait && !signal.aborted;) {
      const [waitMs, sentAt] = [this.#waitMsMax(), performance.now()];
      try {
        if (isWanted(await this.#ask('jobs.get_run', { id: id() }, waitMs, options))) return true;
      } catch (error) {
        // The history can lack the job for a moment, and the worker reports an outage itself.
        if (!(error instanceof SynapError)) throw error;
      }
      if (performance.now() - sentAt >= waitMs / 2) failures = 0;
      else await pause(backoff(BACKOFF, failures++), signal);
    }
    return false;
  }

  #waitMsMax(): number {
    return this.#open < LONG_WAITS_MAX ? WAIT_MS_MAX : SHORT_WAIT_MS;
  }

  async #ask<R>(command: string, args: object, waitMs: number, options: CommandOptions): Promise<JobRun<R>> {
    this.#open++;
    try {
      return camel(await this.#synap.command<object>(command, { wait_ms: waitMs, ...args }, options));
    } finally {
      this.#open--;
    }
  }
}

function isTransient(error: unknown): error is SynapError {
  if (!(error instanceof SynapError) || /^(ABORTED|CLIENT_CLOSED|TOO_MANY_IN_FLIGHT)$/.test(error.code)) return false;
  return error.retryIsSafe || error.outcomeUnknown;
}
