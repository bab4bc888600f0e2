import type { SynapCore } from './client.js';
import { SynapError, handlerFailed, invalid, messageOf, positive } from './errors.js';
import { HandlerTransactions } from './handler-transactions.js';
import { randomId } from './json.js';
import { type Step, settledReceipts } from './transaction-wire.js';
import {
  PermanentFailure,
  Postpone,
  type WorkHandler,
  WorkerLoop,
  type WorkerOptions,
  runHandler,
  within,
} from './worker.js';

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

export const LEASE_OPTIONS = 'graceMs onError concurrency leaseMs leaseMaxMs consumer';

interface Leased {
  id: string;
  receipt: string;
  deliveryCount: number;
}

/** A message that a worker holds, before or in its handler. */
export interface Held<D> {
  /** The server can deliver a message again while the worker still has it. */
  latest: D;
  /** The receipt whose lease is not extended any more. */
  expired?: string;
  /** When it has arrived, by `performance.now()`. */
  since: number;
  controller: AbortController;
  /** Aborts when the worker no longer holds the message. */
  watch?: AbortController;
  /** The delivery with which its handler has started. */
  handled?: D;
  /** The delay with which the handler has called `postpone`. */
  postponeMs?: number;
  settling?: boolean;
  /** The server has removed the message. The delivery counts as in flight until the worker settles it. */
  removed?: boolean;
  /** A transaction of its handler has settled the delivery. */
  committed?: boolean;
  transactions?: HandlerTransactions;
}

/** After a nack in a transaction, the next delivery can arrive while the handler runs. */
function isCommitted<D>({ committed, latest, handled }: Held<D>): boolean {
  return committed === true && latest === handled;
}

/** The command that ends a delivery, and its arguments. */
export type Settlement = [verb: 'ack' | 'nack' | 'reject', args?: Record<string, unknown>];

export function postponement(delayMs: number): Settlement {
  return ['nack', { release: true, delay_ms: delayMs || undefined }];
}

type BatchReply = { results: { receipt: string; success: boolean; code: string; error: string }[] };

/** The errors of the receipts that the server has refused in a batch. */
export function refusalsOf(verb: string, { results }: BatchReply): Map<string, SynapError> {
  const refused = results.filter((each) => !each.success);
  return new Map(
    refused.map(({ receipt, code, error }) => [receipt, new SynapError(code, `${verb} of ${receipt}: ${error}`)]),
  );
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
  /** By message id, in the order of arrival. */
  protected readonly held = new Map<string, Held<D>>();
  readonly #family: 'queue' | 'stream';
  readonly #place: object;
  readonly #handler: WorkHandler<D>;
  readonly #leaseMaxMs: number;
  readonly #running = new Set<Promise<void>>();
  /** The identities of messages whose handler has succeeded and whose acknowledgement has failed. */
  readonly #unacknowledged = new Map<string, Settlement>();
  /** Aborts at the end of the grace period. */
  readonly #finished = new AbortController();
  #waiting: Held<D>[] = [];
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

  handlersOf(steps: readonly Step[]): HandlerTransactions[] {
    const receipts = settledReceipts(steps, this.#family, this.#place);
    if (receipts.size === 0) return [];
    const jobs = [...this.held.values()].filter((job) => receipts.has(job.handled?.receipt));
    return jobs.flatMap((job) => job.transactions ?? []);
  }

  /** Notes the deliveries that a transaction has settled. */
  committed(steps: readonly Step[]): void {
    const receipts = settledReceipts(steps, this.#family, this.#place);
    if (receipts.size === 0) return;
    for (const job of this.held.values()) job.committed ||= receipts.has(job.handled?.receipt);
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
    const known = this.held.get(delivery.id);
    if (known && this.identityOf(known.latest) === this.identityOf(delivery)) {
      known.latest = delivery;
      return;
    }
    if (known) this.#drop(known);
    const job = { latest: delivery, since: performance.now(), controller: new AbortController() };
    this.held.set(delivery.id, job);
    this.#waiting.push(job);
    this.#timer ??= setInterval(() => void this.#extend().catch(this.failed), this.terms.lease_ms / 3);
    this.#startJobs();
  }

  /** The server has taken back the deliveries that no handler has started. */
  protected forgetWaiting(): void {
    for (const job of this.#waiting) this.#forget(job);
    this.#waiting = [];
  }

  /** Lets the running handler of a delivery end with a postponement. Returns false if there is none. */
  protected postponeAfterHandler(delivery: D, delayMs: number): boolean {
    const job = this.held.get(delivery.id);
    if (job?.handled !== delivery || job.settling) return false;
    job.postponeMs = delayMs;
    return true;
  }

  /** Gives up a message that the server has removed. Its handler is told, and keeps its place until it ends. */
  protected abandon(job: Held<D>, reason: SynapError): void {
    if (job.settling || job.committed || this.held.get(job.latest.id) !== job) return;
    job.removed = true;
    job.watch?.abort();
    if (job.handled) job.controller.abort(reason);
    else this.#discard(job);
  }

  /** How to settle a delivery whose handler has returned. An error counts as the handler's. */
  protected successOf?(value: unknown): Settlement;

  /** Returns the error if the server refuses the receipt. */
  protected async settleOne(receipt: string, [verb, args]: Settlement): Promise<SynapError | undefined> {
    return (await this.settle(verb, [receipt], args)).get(receipt);
  }

  /** A delivery whose handler has started could not be extended or settled. */
  protected async refused(_: Held<D>, error: unknown): Promise<void> {
    this.failed(error);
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
    const jobs = [...this.held.values()];
    const unfinished = jobs.filter((job) => !job.settling);
    for (const job of unfinished) this.#forget(job);
    for (const job of unfinished) job.controller.abort();
    for (const job of jobs) job.watch?.abort();
    this.#finished.abort();
    await this.release(unfinished.filter((job) => !isCommitted(job)).map((job) => job.latest.receipt));
  }

  /** Returns the errors of the receipts that the server has refused. */
  protected async settle(verb: string, receipts: string[], args: object = {}): Promise<Map<string, SynapError>> {
    return refusalsOf(verb, await this.synap.command(`${this.#family}.${verb}`, { ...this.#place, ...args, receipts }));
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

  async #process(job: Held<D>): Promise<void> {
    const handled = job.latest;
    const { id } = handled;
    const identity = this.identityOf(handled);
    job.handled = handled;
    const remembered = this.#unacknowledged.get(identity);
    this.#unacknowledged.delete(identity);
    const settlement = remembered ?? (await this.#handle(job));
    if (this.held.get(id) !== job) return;
    job.settling = true;
    let settled: D;
    try {
      settled = job.committed ? handled : await this.#settleLatest(job, handled, settlement);
    } catch (error) {
      settled = job.latest;
      if (settlement[0] === 'ack' && !job.removed) this.#remember(identity, settlement);
      await this.refused(job, error);
    }
    if (this.held.get(id) !== job) return;
    this.#forget(job);
    // The next attempt after a nack can arrive before the answer. A closing worker releases it.
    if (job.latest !== settled) this.accept(job.latest);
  }

  async #settleLatest(job: Held<D>, handled: D, settlement: Settlement): Promise<D> {
    for (;;) {
      const { latest } = job;
      if (job.removed) return this.#giveBack([latest.receipt]).then(() => latest);
      // The server has counted the expired lease as the failure, so the later delivery gets its own attempt.
      if (settlement[0] === 'nack' && latest.deliveryCount > handled.deliveryCount) return handled;
      const refusal = await this.settleOne(latest.receipt, settlement);
      if (!refusal) return latest;
      if (latest === job.latest) throw refusal;
    }
  }

  async #handle(job: Held<D>): Promise<Settlement> {
    const { latest, controller } = job;
    const overdue = () => new SynapError('LEASE_LOST', `the handler of ${latest.receipt} runs longer than leaseMaxMs`);
    try {
      const transactions = (job.transactions = new HandlerTransactions());
      const handler = (signal: AbortSignal) => transactions.run(() => this.#handler(latest, signal));
      const value = await runHandler(handler, controller, this.#leaseMaxMs, overdue, this.#finished.signal);
      return job.postponeMs === undefined ? (this.successOf?.(value) ?? ['ack']) : postponement(job.postponeMs);
    } catch (thrown) {
      if (thrown instanceof Postpone && this.#family === 'queue') return postponement(thrown.delayMs);
      // A postponement also holds after a failed transaction.
      if (job.postponeMs !== undefined && job.transactions?.state === 'returned') return postponement(job.postponeMs);
      if (this.held.get(latest.id) === job && !job.removed)
        this.failed(controller.signal.aborted ? thrown : handlerFailed(thrown));
      const error = messageOf(thrown)
        .slice(0, ERROR_CHARS_MAX)
        .replace(/\p{Surrogate}/gu, '\uFFFD');
      return thrown instanceof PermanentFailure ? ['reject', { error }] : ['nack', { error, backoff: true }];
    }
  }

  #remember(identity: string, settlement: Settlement): void {
    const [oldest = ''] = this.#unacknowledged.set(identity, settlement).keys();
    if (this.#unacknowledged.size > HELD_MAX) this.#unacknowledged.delete(oldest);
  }

  async #extend(): Promise<void> {
    const held = [...this.held.values()]
      .filter((job) => !job.settling && !job.removed && !isCommitted(job) && job.expired !== job.latest.receipt)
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
      if (!refusal || job.settling || isCommitted(job) || job.latest.receipt !== receipt) continue;
      job.expired = receipt;
      if (job.handled) void this.refused(job, refusal);
      else this.#discard(job);
    }
  }

  /** Drops a prefetched delivery that is no longer valid. That of a cancelled job has a place in flight to free. */
  #discard(job: Held<D>): void {
    this.#drop(job);
    this.#giveBack([job.latest.receipt]).catch(this.failed);
  }

  #drop(job: Held<D>): void {
    if (!job.handled) this.#waiting = this.#waiting.filter((each) => each !== job);
    this.#forget(job);
  }

  #forget(job: Held<D>): void {
    if (this.held.get(job.latest.id) === job) this.held.delete(job.latest.id);
    job.watch?.abort();
  }
}
