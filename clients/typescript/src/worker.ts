import type { SynapCore } from './client.js';
import { SynapError, closedError, invalid, messageOf, notify, positive, report } from './errors.js';
import { onAbort } from './options.js';

/** A handler throws it if another attempt cannot succeed. */
export class PermanentFailure extends Error {
  override readonly name = 'PermanentFailure';
}

/** The handler of a queue or a job throws it to get the message again after the delay. This uses no attempt. */
export class Postpone extends Error {
  override readonly name = 'Postpone';
  readonly delayMs: number;

  constructor(delayMs: number) {
    super(`postponed by ${delayMs} ms`);
    this.delayMs = delayOf(delayMs);
  }
}

/** Rounds a delay up, because a computed one is rarely whole. */
export function delayOf(delayMs: number): number {
  if (!Number.isFinite(delayMs) || delayMs < 0) throw invalid(`delayMs must be a number from 0, not ${delayMs}`);
  return Math.ceil(delayMs);
}

/** `signal` asks the handler to stop: its job is cancelled, or the worker no longer waits for it. */
export type WorkHandler<D> = (delivery: D, signal: AbortSignal) => unknown;

export interface WorkerOptions {
  /** How long `close` waits for running handlers. Default: 30,000. */
  graceMs?: number;
  /** Receives failures of handlers and of calls. Default: log them. */
  onError?: (error: SynapError) => void;
}

export interface Worker {
  /** Takes no further work, waits for running handlers, and returns the rest to the server. */
  close(): Promise<void>;
  /** Resolves when the worker has ended, with the error if it has ended by itself. */
  readonly ended: Promise<SynapError | undefined>;
}

/** Trying again cannot help. */
const FATAL =
  /^(CLIENT_CLOSED|NO_WEBSOCKET|UNAUTHENTICATED|WRONG_CREDENTIALS|HOOK_REFUSED|NO_PERMISSION|INVALID_ARGUMENT|WRONG_TYPE|MEMBER_REPLACED)$/;

/** Resolves after the time, or earlier when the signal aborts. */
export function pause(millis: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      unwatch();
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : Math.max(0, millis));
    const unwatch = onAbort(signal, end);
  });
}

/** Waits for the work, at most for the time. */
export async function within(millis: number, work: Promise<unknown>): Promise<void> {
  const done = new AbortController();
  await Promise.race([work, pause(millis, done.signal)]).finally(() => done.abort());
}

/**
 * Runs a handler. After `millisMax` it fails with the error of `overdue` and aborts the handler's signal, because
 * nothing can stop a handler that hangs. That time limit ends when `abandoned` aborts.
 */
export function runHandler(
  handler: (signal: AbortSignal) => unknown,
  controller: AbortController,
  millisMax: number,
  overdue: () => SynapError,
  abandoned = controller.signal,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      stopTimer();
      controller.abort(overdue());
      reject(controller.signal.reason as SynapError);
    }, millisMax);
    const stopTimer = () => {
      clearTimeout(timer);
      unwatch();
    };
    const unwatch = onAbort(abandoned, stopTimer);
    void (async () => handler(controller.signal))().then(resolve, reject).then(stopTimer);
  });
}

/** What all workers share: a step that is repeated until the worker is closed, and the reports of errors. */
export abstract class WorkerLoop implements Worker {
  readonly ended: Promise<SynapError | undefined>;
  protected readonly synap: SynapCore;
  protected readonly graceMs: number;
  readonly #closing = new AbortController();
  readonly #onError: (error: SynapError) => void;
  #end!: (error: SynapError | undefined) => void;

  constructor(synap: SynapCore, { graceMs = 30_000, onError = report }: WorkerOptions) {
    if (synap.state === 'closed') throw closedError();
    this.synap = synap;
    this.graceMs = graceMs === 0 ? 0 : positive('graceMs', graceMs);
    this.#onError = onError;
    this.ended = new Promise((resolve) => (this.#end = resolve));
  }

  protected get closing(): AbortSignal {
    return this.#closing.signal;
  }

  protected abstract step(): Promise<void>;

  /** Ends the work after the last step. */
  protected abstract finish(): Promise<void>;

  start(): Worker {
    this.synap.workers.add(this);
    void this.#run().then(this.#end);
    return this;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.ended;
  }

  protected readonly failed = (error: unknown): SynapError => {
    const known = error instanceof SynapError ? error : new SynapError('INTERNAL', messageOf(error), { cause: error });
    notify(this.#onError, known);
    return known;
  };

  async #run(): Promise<SynapError | undefined> {
    let fatal: SynapError | undefined;
    for (let failures = 0; !this.closing.aborted;) {
      const start = Date.now();
      try {
        await this.step();
        failures = 0;
      } catch (thrown) {
        if (this.closing.aborted && thrown instanceof SynapError && thrown.code === 'ABORTED') break;
        const error = this.failed(thrown);
        if (FATAL.test(error.code)) {
          fatal = error;
          this.#closing.abort();
        }
        if (Date.now() - start > 5_000) failures = 0;
        await pause(Math.min(5_000, 100 * 2 ** failures++), this.closing);
      }
    }
    await this.finish().catch(this.failed);
    this.synap.workers.delete(this);
    return fatal;
  }
}
