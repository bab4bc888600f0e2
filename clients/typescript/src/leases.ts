import type { SynapCore } from './client.js';
import { SynapError, handlerFailed, invalid, messageOf, positive } from './errors.js';
import { randomId } from './json.js';
import { PermanentFailure, type WorkHandler, WorkerLoop, type WorkerOptions, runHandler, within } from './worker.js';

export interface LeaseOptions extends WorkerOptions {
  /** Handlers that run at the same time, up to 1,000. Default: 1. */
  concurrency?: number;
  /** After this time others receive the work of a process that has disappeared. Default: 30,000. */
  leaseMs?: number;
  /** A handler that runs longer than this and than `leaseMs` has failed. Default: one hour. */
  leaseMaxMs?: number;
  /** The name that the server shows. Default: a random one. */
  consumer?: string;
}

interface Leased {
  id: string;
  receipt: string;
  deliveryCount: number;
}

interface Job<D> {
  /** The server can deliver a message again while the worker still has it. */
  latest: D;
  /** The receipt whose lease is not extended any more. */
  expired?: string;
  controller: AbortController;
  started?: boolean;
  settling?: boolean;
}

/** The server accepts 1,000 receipts in a command. */
export const HELD_MAX = 1_000;
const ERROR_CHARS_MAX = 1_000;

export function heldCount(name: string, value: number): number {
  if (positive(name, value) > HELD_MAX) throw invalid(`${name} must be at most ${HELD_MAX}`);
  return value;
}

/** Runs handlers for leased deliveries, extends the leases, and settles them. */
export abstract class LeaseWorker<D extends Leased> extends WorkerLoop {
  protected readonly concurrency: number;
  /** The arguments for receiving. */
  protected readonly terms: { consumer: string; lease_ms: number };
  readonly #family: 'queue' | 'stream';
  readonly #place: object;
  readonly #handler: WorkHandler<D>;
  readonly #leaseMaxMs: number;
  readonly #jobs = new Map<string, Job<D>>();
  readonly #running = new Set<Promise<void>>();
  /** The identities of messages whose handler has succeeded and whose acknowledgement has failed. */
  readonly #unacknowledged = new Set<string>();
  #waiting: Job<D>[] = [];
  #onFree: (() => void) | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    synap: SynapCore,
    family: 'queue' | 'stream',
    place: object,
    handler: WorkHandler<D>,
    options: LeaseOptions,
  ) {
    super(synap, options);
    this.concurrency = heldCount('concurrency', options.concurrency ?? 1);
    const consumer = options.consumer ?? `worker-${randomId().slice(0, 12)}`;
    this.terms = { consumer, lease_ms: positive('leaseMs', options.leaseMs ?? 30_000) };
    this.#leaseMaxMs = Math.max(positive('leaseMaxMs', options.leaseMaxMs ?? 3_600_000), this.terms.lease_ms);
    this.#family = family;
    this.#place = place;
    this.#handler = handler;
  }

  /** Waits until a further handler can run, and returns how many can. */
  protected async free(): Promise<number> {
    if (this.#running.size >= this.concurrency) {
      await new Promise<void>((resolve) => {
        this.#onFree = resolve;
        this.closing.onabort = () => resolve();
      });
    }
    return this.concurrency - this.#running.size;
  }

  /** Tells messages with the same id apart: a server that has lost its data reuses ids and receipts. */
  protected abstract identityOf(delivery: D): string;

  protected accept(delivery: D): void {
    const known = this.#jobs.get(delivery.id);
    if (known && this.identityOf(known.latest) === this.identityOf(delivery)) {
      known.latest = delivery;
      return;
    }
    if (known) this.#drop(known);
    const job = { latest: delivery, controller: new AbortController() };
    this.#jobs.set(delivery.id, job);
    this.#waiting.push(job);
    this.#timer ??= setInterval(() => void this.#extend().catch(this.failed), this.terms.lease_ms / 3);
    this.#startJobs();
  }

  /** The server has taken back the deliveries that no handler has started. */
  protected forgetWaiting(): void {
    for (const job of this.#waiting) this.#jobs.delete(job.latest.id);
    this.#waiting = [];
  }

  /** Resolves when no further delivery arrives. Those of running handlers stay leased. */
  protected async pause(): Promise<void> {}

  /** Releases the unsettled deliveries when the worker closes. */
  protected release(receipts: string[]): Promise<void> {
    return this.#giveBack(receipts);
  }

  protected async finish(): Promise<void> {
    if (this.#running.size > 0) {
      await Promise.all([within(this.graceMs, Promise.all(this.#running)), this.#releaseWaiting().catch(this.failed)]);
    }
    clearInterval(this.#timer);
    const jobs = [...this.#jobs.values()];
    const unfinished = jobs.filter((job) => !job.settling);
    for (const job of unfinished) this.#jobs.delete(job.latest.id);
    for (const job of unfinished) job.controller.abort();
    await this.release(unfinished.map((job) => job.latest.receipt));
  }

  /** Returns the errors of the receipts that the server has refused. */
  protected async settle(verb: string, receipts: string[], args: object = {}): Promise<Map<string, SynapError>> {
    type Results = { results: { receipt: string; success: boolean; code: string; error: string }[] };
    const { results } = await this.synap.command<Results>(`${this.#family}.${verb}`, {
      ...this.#place,
      ...args,
      receipts,
    });
    const refused = results.filter((each) => !each.success);
    return new Map(
      refused.map(({ receipt, code, error }) => [receipt, new SynapError(code, `${verb} of ${receipt}: ${error}`)]),
    );
  }

  /** Other workers can start the prefetched deliveries while the handlers of this one end. */
  async #releaseWaiting(): Promise<void> {
    await this.pause();
    const receipts = this.#waiting.map((job) => job.latest.receipt);
    this.forgetWaiting();
    await this.#giveBack(receipts);
  }

  async #giveBack(receipts: string[]): Promise<void> {
    if (receipts.length > 0) await this.settle('nack', receipts, { release: true });
  }

  #startJobs(): void {
    while (!this.closing.aborted && this.#running.size < this.concurrency) {
      const job = this.#waiting.shift();
      if (!job) return;
      const run: Promise<void> = this.#process(job).finally(() => {
        this.#running.delete(run);
        this.#startJobs();
        this.#onFree?.();
      });
      this.#running.add(run);
    }
  }

  async #process(job: Job<D>): Promise<void> {
    const handled = job.latest;
    const { id } = handled;
    const identity = this.identityOf(handled);
    job.started = true;
    const [verb, args] = this.#unacknowledged.delete(identity) ? ['ack'] : await this.#handle(job);
    if (this.#jobs.get(id) !== job) return;
    job.settling = true;
    let settled: D;
    try {
      settled = await this.#settleLatest(job, handled, verb, args);
    } catch (error) {
      settled = job.latest;
      if (verb === 'ack') this.#remember(identity);
      this.failed(error);
    }
    if (this.#jobs.get(id) !== job) return;
    this.#jobs.delete(id);
    // The next attempt after a nack can arrive before the answer. A closing worker releases it.
    if (job.latest !== settled) this.accept(job.latest);
  }

  async #settleLatest(job: Job<D>, handled: D, verb: string, args?: object): Promise<D> {
    for (;;) {
      const { latest } = job;
      // The server has counted the expired lease as the failure, so the later delivery gets its own attempt.
      if (verb === 'nack' && latest.deliveryCount > handled.deliveryCount) return handled;
      const refusal = (await this.settle(verb, [latest.receipt], args)).get(latest.receipt);
      if (!refusal) return latest;
      if (latest === job.latest) throw refusal;
    }
  }

  async #handle(job: Job<D>): Promise<[verb: string, args?: object]> {
    const { latest, controller } = job;
    const overdue = () => new SynapError('LEASE_LOST', `the handler of ${latest.receipt} runs longer than leaseMaxMs`);
    try {
      await runHandler((signal) => this.#handler(latest, signal), controller, this.#leaseMaxMs, overdue);
      return ['ack'];
    } catch (thrown) {
      if (this.#jobs.get(latest.id) === job) this.failed(controller.signal.aborted ? thrown : handlerFailed(thrown));
      const error = messageOf(thrown)
        .slice(0, ERROR_CHARS_MAX)
        .replace(/\p{Surrogate}/gu, '\uFFFD');
      return thrown instanceof PermanentFailure ? ['reject', { error }] : ['nack', { error, backoff: true }];
    }
  }

  #remember(identity: string): void {
    const [oldest = ''] = this.#unacknowledged.add(identity);
    if (this.#unacknowledged.size > HELD_MAX) this.#unacknowledged.delete(oldest);
  }

  async #extend(): Promise<void> {
    const held = [...this.#jobs.values()]
      .filter((job) => !job.settling && job.expired !== job.latest.receipt)
      .slice(0, HELD_MAX)
      .map((job) => [job, job.latest.receipt] as const);
    if (held.length === 0 || this.synap.state === 'reconnecting') return;
    const refused = await this.settle(
      'extend',
      held.map(([, receipt]) => receipt),
      { lease_ms: this.terms.lease_ms },
    );
    for (const [job, receipt] of held) {
      const refusal = refused.get(receipt);
      if (!refusal || job.settling || job.latest.receipt !== receipt) continue;
      job.expired = receipt;
      if (job.started) this.failed(refusal);
      else this.#drop(job);
    }
  }

  #drop(job: Job<D>): void {
    if (!this.#waiting.includes(job)) return;
    this.#waiting = this.#waiting.filter((each) => each !== job);
    this.#jobs.delete(job.latest.id);
  }
}
