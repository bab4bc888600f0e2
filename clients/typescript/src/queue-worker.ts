import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { messageOf } from './errors.js';
import { type Fields, asBytes, asJson, asText, only, valueOf } from './fields.js';
import { type LeaseOptions, LeaseWorker, heldCount, postponement } from './leases.js';
import type { Live } from './subscription.js';
import { PermanentFailure, type WorkHandler, delayOf } from './worker.js';

/** A message of a queue with its payload. */
export class QueueMessage {
  readonly queue: string;
  readonly id: string;
  readonly priority: number;
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
  readonly publishedMs: number;
  readonly headers: Record<string, string>;
  readonly messageKey?: string;
  readonly fairnessKey?: string;
  /** The server has published it for a webhook or a built-in job. */
  readonly trusted?: boolean;
  readonly #payload: string | Uint8Array;
  readonly #exactValues: boolean;

  constructor(queue: string, fields: Fields, exactValues = false) {
    this.#exactValues = exactValues;
    this.queue = queue;
    this.id = fields.message_id as string;
    this.priority = fields.priority as number;
    this.deliveryCount = fields.delivery_count as number;
    this.publishedMs = fields.published_ms as number;
    this.headers = fields.headers as Record<string, string>;
    this.messageKey = fields.message_key as string | undefined;
    this.fairnessKey = fields.fairness_key as string | undefined;
    this.trusted = fields.trusted as boolean | undefined;
    this.#payload = valueOf('payload', fields) as string | Uint8Array;
  }

  /** Throws a `PermanentFailure` if the payload is not text. */
  text(): string {
    return this.#decode(asText);
  }

  /** Throws a `PermanentFailure` if the payload is not JSON. */
  json<T = unknown>(): T {
    return this.#decode((payload) => asJson<T>(payload, this.#exactValues));
  }

  bytes(): Uint8Array {
    return asBytes(this.#payload);
  }

  #decode<T>(decode: (payload: string | Uint8Array) => T): T {
    try {
      return decode(this.#payload);
    } catch (cause) {
      throw new PermanentFailure(messageOf(cause), { cause });
    }
  }
}

/** Leaves a postponement to the worker. Returns false if no handler of the delivery runs. */
type Defer = (delivery: Delivery, delayMs: number) => boolean;

/** A message of a queue under a lease. */
export class Delivery extends QueueMessage {
  readonly receipt: string;
  /** Whether it was delivered before, also if that ended with a release or a lost connection. */
  readonly redelivered: boolean;
  readonly maxDeliveries: number;
  readonly #synap: SynapCore;
  readonly #defer: Defer | undefined;

  constructor(queue: string, fields: Fields, synap: SynapCore, defer?: Defer) {
    super(queue, fields, synap.exactValues);
    this.#synap = synap;
    this.#defer = defer;
    this.receipt = fields.receipt as string;
    this.redelivered = fields.redelivered === true || this.deliveryCount > 1;
    this.maxDeliveries = fields.max_deliveries as number;
  }

  /** Has it delivered again after the delay, without using an attempt. In a handler, this happens when it returns. */
  async postpone(delayMs: number, call?: CommandOptions): Promise<void> {
    const wholeMs = delayOf(delayMs);
    if (this.#defer?.(this, wholeMs)) return;
    const [, args] = postponement(wholeMs);
    await this.#synap.command('queue.nack', { ...args, queue: this.queue, receipt: this.receipt }, call);
  }
}

export interface QueueWorkerOptions extends LeaseOptions {
  /** The most messages that the worker holds, including those in handlers; up to 1,000. Default: `concurrency`. */
  prefetch?: number;
}

/** Receives through a subscription, so the server takes the messages back at once if the connection ends. */
export class QueueWorker extends LeaseWorker<Delivery> {
  readonly #queue: string;
  readonly #prefetch: number;
  readonly #defer: Defer = (delivery, delayMs) => this.postponeAfterHandler(delivery, delayMs);
  #subscription: Live | undefined;
  #unwatch: (() => void) | undefined;

  constructor(synap: SynapCore, queue: string, handler: WorkHandler<Delivery>, options: QueueWorkerOptions) {
    super(synap, 'queue', { queue }, handler, options);
    this.#queue = queue;
    this.#prefetch = heldCount('prefetch', options.prefetch ?? this.concurrency);
  }

  /** Lasts as long as the subscription. It stays open for running handlers, whose leases would end with it. */
  protected step(): Promise<void> {
    this.#unwatch ??= this.synap.onState(() => this.forgetWaiting());
    return new Promise((resolve, reject) => {
      const args = { queue: this.#queue, ...this.terms, prefetch: this.#prefetch };
      const onMessage = only(
        'message',
        (fields) => new Delivery(this.#queue, fields, this.synap, this.#defer),
        (each) => this.accept(each),
      );
      this.closing.onabort = () => resolve();
      this.#subscription = this.synap.subscribe('queue.subscribe', args, onMessage, {
        onError: (error) => {
          this.forgetWaiting();
          reject(error);
        },
      }) as Live;
    });
  }

  protected identityOf({ id, publishedMs }: Delivery): string {
    return `${id} ${publishedMs}`;
  }

  protected override pause(): Promise<void> {
    this.#subscription?.pause();
    return this.#roundTrip();
  }

  /** Closing the subscription releases only its own deliveries, and not those from before a shard migration. */
  protected override async release(receipts: string[]): Promise<void> {
    this.#unwatch?.();
    this.#subscription?.close();
    await this.#roundTrip();
    if (this.synap.state === 'connected') await super.release(receipts);
  }

  /** Commands are executed in order: with this answer, the server has executed the earlier ones. */
  async #roundTrip(): Promise<void> {
    if (this.synap.state === 'connected') await this.synap.command('auth.me');
  }
}
