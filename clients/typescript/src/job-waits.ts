import { Fifo } from './calls.js';
import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { SynapError, checkOptions, positive, unanswered } from './errors.js';
import { type Fields, camel } from './fields.js';
import type { JobRun } from './jobs.js';
import { backoff, onAbort } from './options.js';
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
/** A connection has 1,000 long polls. Callers leave some to workers and other calls. */
const CALLERS_MAX = 900;
/** With more open waits, those of workers are short, so that they take turns. */
const LONG_WAITS_MAX = 500;
const SHORT_WAIT_MS = 1_000;
/** The time for the reply after the end of the last wait. */
const REPLY_MS = 1_000;
const BACKOFF = { backoffMinMs: 50, backoffMaxMs: 1_000 };

/** The long polls for the end of jobs: those of callers, and those with which workers learn of a cancellation. */
export class JobWaits {
  readonly #synap: SynapCore;
  /** The callers without a slot. Each stays at most until its timeout. */
  readonly #queued = new Fifo<(hasSlot: boolean) => void>();
  #callers = 0;
  #open = 0;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  /**
   * Returns the completed run. `start` has the arguments of `jobs.run`, with a key that makes it idempotent unless it replaces.
   *
   * A caller keeps its slot until the end, and starts its job only when it has one. Without an open long poll, a busy
   * type could push the run out of the history before its result is read.
   */
  async completion<R>(id: string, timeoutMs: number, call: WaitCallOptions = {}, start?: Fields): Promise<JobRun<R>> {
    const deadline = performance.now() + positive('timeoutMs', timeoutMs);
    const hasSlot = this.#takeSlot() || (await this.#nextSlot(timeoutMs, call.signal));
    try {
      if (hasSlot || !start || call.signal?.aborted) return await this.#poll(id, timeoutMs, deadline, call, start);
      const message = `it was not started, because ${CALLERS_MAX} other jobs are awaited`;
      throw new JobTimeoutError(id, timeoutMs, unanswered('TOO_MANY_IN_FLIGHT', message, false));
    } finally {
      if (hasSlot) this.#releaseSlot();
    }
  }

  /** Returns the run when it has ended. Returns nothing if there is no such job, or when the signal aborts. */
  async endOf(id: string, signal: AbortSignal): Promise<JobRun | undefined> {
    for (let failures = 0; !signal.aborted;) {
      const [waitMs, sentAt] = [this.#open < LONG_WAITS_MAX ? WAIT_MS_MAX : SHORT_WAIT_MS, performance.now()];
      try {
        const run = await this.#ask('jobs.get_run', { id }, waitMs, { signal });
        if (hasEnded(run)) return run;
      } catch (error) {
        // The worker reports an outage itself.
        if (!(error instanceof SynapError)) throw error;
        if (error.code === 'JOB_NOT_FOUND') break;
      }
      if (performance.now() - sentAt >= waitMs / 2) failures = 0;
      else await pause(backoff(BACKOFF, failures++), signal);
    }
    return undefined;
  }

  #takeSlot(): boolean {
    if (this.#callers === CALLERS_MAX) return false;
    this.#callers++;
    return true;
  }

  /** Resolves with false after the timeout or an abort. */
  #nextSlot(timeoutMs: number, signal: AbortSignal | undefined): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasSlot = false) => {
        clearTimeout(timer);
        unwatch();
        this.#queued.delete(end);
        resolve(hasSlot);
      };
      const timer = setTimeout(end, signal?.aborted ? 0 : timeoutMs);
      const unwatch = onAbort(signal, end);
      this.#queued.add(end);
    });
  }

  #releaseSlot(): void {
    if (this.#queued.size > 0) this.#queued.shift()(true);
    else this.#callers--;
  }

  async #poll<R>(
    id: string,
    timeoutMs: number,
    deadline: number,
    call: WaitCallOptions,
    start: Fields | undefined,
  ): Promise<JobRun<R>> {
    checkOptions('the wait for a job', call, 'signal durability replicas replicasTimeoutMs traceparent');
    let failure: SynapError | undefined;
    let failures = 0;
    for (;;) {
      const sentAt = performance.now();
      const leftMs = Math.max(1, Math.ceil(deadline - sentAt));
      const waitMs = Math.min(leftMs, WAIT_MS_MAX);
      const options = { ...call, timeoutMs: Math.min(leftMs + REPLY_MS, 2 ** 31 - 1) };
      try {
        const run = await this.#ask<R>(start ? 'jobs.run' : 'jobs.get_run', start ?? { id }, waitMs, options);
        if (run.status === 'completed') return run;
        if (hasEnded(run)) throw new JobFailedError(run);
        start = failure = undefined;
      } catch (error) {
        if (!isTransient(error)) throw error;
        // A second start that replaces could run the job twice.
        if (start?.replace && error.outcomeUnknown && performance.now() < deadline) throw error;
        failure = error;
      }
      // A server that replies early, as during a failover, is polled with backoff.
      if (!failure && performance.now() - sentAt >= waitMs / 2) failures = 0;
      else await pause(Math.min(deadline - performance.now(), backoff(BACKOFF, failures++)), call.signal);
      if (performance.now() >= deadline) throw new JobTimeoutError(id, timeoutMs, failure);
    }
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

function hasEnded({ status }: JobRun): boolean {
  return /^(completed|dead|cancelled|unknown)$/.test(status);
}

function isTransient(error: unknown): error is SynapError {
  if (!(error instanceof SynapError) || /^(ABORTED|CLIENT_CLOSED|TOO_MANY_IN_FLIGHT)$/.test(error.code)) return false;
  return error.retryIsSafe || error.outcomeUnknown;
}
