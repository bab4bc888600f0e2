import type { SynapCore } from './client.js';
import { SynapError, messageOf } from './errors.js';
import { orIf } from './fields.js';
import { directRunId, jobQueueOf } from './job-names.js';
import type { JobWaits } from './job-waits.js';
import type { JobRun } from './jobs.js';
import type { Held, Settlement } from './leases.js';
import { type Delivery, QueueWorker, type QueueWorkerOptions } from './queue-worker.js';
import { embedded } from './values.js';
import { PermanentFailure, type WorkHandler } from './worker.js';

export interface JobWorkerOptions extends QueueWorkerOptions {
  /** Stores the handler's return value as the result of the job. Default: false. */
  returnsResult?: boolean;
}

/** The worker watches a job for its cancellation once it has held it for this time. */
const WATCH_AFTER_MS = 250;
/** The worker no longer holds the job. */
const GONE = /^(LEASE_LOST|MESSAGE_NOT_FOUND)$/;
/** No attempt can store this result. */
const RESULT_REFUSED = /^(INVALID_ARGUMENT|BODY_TOO_LARGE|VALUE_TOO_LARGE)$/;

/** A queue worker that stores results, and tells a handler when its job is cancelled. */
export class JobWorker extends QueueWorker {
  readonly #type: string;
  readonly #waits: JobWaits;
  readonly #returnsResult: boolean;
  /** One timer for all jobs, so that a short job costs none. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #hasFinished = false;

  constructor(
    synap: SynapCore,
    waits: JobWaits,
    type: string,
    handler: WorkHandler<Delivery>,
    options: JobWorkerOptions,
  ) {
    super(synap, jobQueueOf(type), handler, options);
    this.#type = type;
    this.#waits = waits;
    this.#returnsResult = options.returnsResult ?? false;
  }

  protected override accept(delivery: Delivery): void {
    super.accept(delivery);
    if (!this.#hasFinished) this.#timer ??= setTimeout(() => this.#watchSlowJobs(), WATCH_AFTER_MS);
  }

  protected override release(receipts: string[]): Promise<void> {
    this.#hasFinished = true;
    clearTimeout(this.#timer);
    return super.release(receipts);
  }

  protected override successOf(value: unknown): Settlement {
    if (!this.#returnsResult) return ['ack'];
    try {
      return ['ack', { complete: true, result: embedded(value, this.synap) }];
    } catch (cause) {
      throw unstorable(cause);
    }
  }

  protected override async settleOne(receipt: string, settlement: Settlement): Promise<SynapError | undefined> {
    const [verb, args] = settlement;
    if (verb !== 'ack' || !args) return super.settleOne(receipt, settlement);
    try {
      await this.synap.command('jobs.report', { type: this.#type, receipt, ...args });
      return undefined;
    } catch (error) {
      if (!(error instanceof SynapError)) throw error;
      if (GONE.test(error.code)) return error;
      if (!RESULT_REFUSED.test(error.code)) throw error;
      const { message } = this.failed(new SynapError(error.code, unstorable(error).message, { cause: error }));
      return super.settleOne(receipt, ['reject', { error: message }]);
    }
  }

  protected override async refused(held: Held<Delivery>, error: unknown): Promise<void> {
    const isGone = error instanceof SynapError && GONE.test(error.code);
    if (isGone && (await this.#isCancelled(held).catch(() => false))) this.#cancel(held);
    else this.failed(error);
  }

  #watchSlowJobs(): void {
    this.#timer = undefined;
    for (const held of this.held.values()) {
      const leftMs = Math.ceil(held.since + WATCH_AFTER_MS - performance.now());
      if (leftMs > 0) this.#timer ??= setTimeout(() => this.#watchSlowJobs(), leftMs);
      else if (!held.watch && !held.settling) this.#watch(held).catch(this.failed);
    }
  }

  /** A prefetched job is watched too, so that its handler does not start after the cancellation. */
  async #watch(held: Held<Delivery>): Promise<void> {
    held.watch = new AbortController();
    const run = await this.#waits.endOf(this.#runIdOf(held), held.watch.signal);
    if (run?.status === 'cancelled') this.#cancel(held);
  }

  /** A job that is purged, or whose type is deleted, leaves no run. That counts as a cancellation. */
  #isCancelled(held: Held<Delivery>): Promise<boolean> {
    return this.synap
      .command<Pick<JobRun, 'status'>>('jobs.get_run', { id: this.#runIdOf(held) })
      .then(({ status }) => status === 'cancelled', orIf('JOB_NOT_FOUND', true));
  }

  #cancel(held: Held<Delivery>): void {
    const id = held.latest.messageKey ?? this.#runIdOf(held);
    this.abandon(held, new SynapError('JOB_CANCELLED', `the job ${id} was cancelled`));
  }

  /** The job's own id can name another message: its successor, or a later job with its key. */
  #runIdOf({ latest }: Held<Delivery>): string {
    return directRunId(this.#type, latest.id);
  }
}

function unstorable(cause: unknown): PermanentFailure {
  return new PermanentFailure(`the result cannot be stored: ${messageOf(cause)}`, { cause });
}
