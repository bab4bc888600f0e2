import type { SynapCore } from './client.js';
import { type DeadLetter, type DeadLetterFilter, DeadMessage, type RedriveState } from './dead-letters.js';
import type { CommandOptions } from './envelope.js';
import { SynapError, checkOptions, invalid } from './errors.js';
import { type Fields, camel, field, pages, snake } from './fields.js';
import { LEASE_OPTIONS, refusalsOf } from './leases.js';
import { Delivery, QueueWorker, type QueueWorkerOptions } from './queue-worker.js';
import { type ListedMessage, type MessageState, StoredMessage } from './stored-messages.js';
import { type ValueRules, stored } from './values.js';
import type { WorkHandler, Worker } from './worker.js';

/** Limits across all workers. 0 means unlimited. */
export interface DeliveryLimits {
  /** The most messages under a lease, including prefetched ones. */
  inFlightMax?: number;
  /** The most messages under a lease for each fairness key. */
  fairnessInFlightMax?: number;
  /** The most deliveries in any window of `ratePeriodMs`. */
  rateMax?: number;
  /** Default: 1,000. */
  ratePeriodMs?: number;
}

export interface QueueSettings extends DeliveryLimits {
  maxDepth?: number;
  maxBytes?: number;
  overflow?: 'reject' | 'drop_oldest';
  leaseMs?: number;
  maxDeliveries?: number;
  defaultPriority?: number;
  prefetch?: number;
  messageTtlMs?: number;
  dedupWindowMs?: number;
  backoffMinMs?: number;
  backoffMaxMs?: number;
  fairnessEvery?: number;
  deadLettersMax?: number;
  deadLetterRetentionMs?: number;
}

export interface PublishOptions {
  /** 9 is delivered first, 0 last. */
  priority?: number;
  delayMs?: number;
  ttlMs?: number;
  maxDeliveries?: number;
  dedupId?: string;
  orderingKey?: string;
  /** The group of the message, such as its tenant. Within a priority, groups take turns. */
  fairnessKey?: string;
  /** While the queue has a message with this key, a further one is a duplicate. */
  messageKey?: string;
  /** Replaces the waiting message of `messageKey`, and restarts its delay. If that is leased, this one waits for it. */
  replace?: boolean;
  /** With `replace`: the longest total delay since the first of the replaced messages. */
  delayMsMax?: number;
  headers?: Record<string, string>;
}

export interface Published {
  id: string;
  /** The queue already had a message with the `dedupId` or the `messageKey`. */
  duplicate: boolean;
  /** The message has replaced a waiting one. */
  replaced?: boolean;
}

export interface ReceiveOptions {
  consumer?: string;
  max?: number;
  leaseMs?: number;
  waitMs?: number;
}

/** `backoff` excludes `delayMs` and `release`. */
export interface NackOptions {
  error?: string;
  delayMs?: number;
  backoff?: boolean;
  /** The message was not processed, so the delivery does not count. */
  release?: boolean;
}

export interface QueueStats {
  depth: number;
  ready: number;
  delayed: number;
  inFlight: number;
  deadLetters: number;
  /** The consumers that have messages in flight. */
  consumers: number;
  /** The consumers that have a subscription, wait in a receive, or hold a lease. */
  workersConnected: number;
  /** Up to 100 of them. */
  workers: ConnectedWorker[];
  published: number;
  acked: number;
  nacked: number;
  rejected: number;
  oldestReadyAgeMs: number;
}

export interface ConnectedWorker {
  consumer: string;
  inFlight: number;
  /** Only a subscription has one. */
  prefetch?: number;
  /** When its subscription or wait began; null if it only holds leases. */
  connectedMs: number | null;
}

type Held = Pick<Delivery, 'queue' | 'receipt'>;

/** Queues deliver each message to one consumer, at least once. */
export class Queues {
  readonly #synap: SynapCore;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  /** Creates the queue, or changes its settings. Returns whether it was created. With `xx`, it must exist. */
  async create(
    queue: string,
    settings: QueueSettings & { xx?: boolean } = {},
    call?: CommandOptions,
  ): Promise<boolean> {
    return (await this.#synap.command<{ created: boolean }>('queue.create', { ...snake(settings), queue }, call))
      .created;
  }

  /** An internal queue of the server needs `force`. */
  async delete(queue: string, options?: CommandOptions & { force?: boolean }): Promise<void> {
    const { force, ...call } = options ?? {};
    await this.#synap.command('queue.delete', { queue, force }, call);
  }

  async stats(queue: string, call?: CommandOptions): Promise<QueueStats> {
    const stats = await this.#synap.command<{ workers: Fields[] }>('queue.stats', { queue }, call);
    return camel({ ...stats, workers: stats.workers.map(camel) });
  }

  /** Lists messages without receiving them. */
  async *messages(
    queue: string,
    filter: { state?: MessageState } = {},
    call?: CommandOptions,
  ): AsyncGenerator<ListedMessage> {
    for await (const fields of pages(this.#synap, 'queue.messages', { ...snake(filter), queue }, call)) {
      yield withId<ListedMessage>(fields);
    }
  }

  /** Returns a message without receiving it. */
  peek(queue: string, id: string, call?: CommandOptions): Promise<StoredMessage> {
    return this.#peek(queue, { message_id: id }, call);
  }

  /** Returns the newest message with this `messageKey`, without receiving it. */
  peekByKey(queue: string, messageKey: string, call?: CommandOptions): Promise<StoredMessage> {
    return this.#peek(queue, { message_key: messageKey }, call);
  }

  /** Makes delayed messages ready at once, and returns how many were delayed. */
  promote(queue: string, ids: readonly string[], call?: CommandOptions): Promise<number> {
    return this.#count('queue.promote', queue, 'ids', ids, call);
  }

  /** Text and bytes are stored as they are, other values as JSON. */
  async publish(
    queue: string,
    payload: unknown,
    options: PublishOptions = {},
    call?: CommandOptions,
  ): Promise<Published> {
    return withId(
      await this.#synap.command('queue.publish', { ...messageOf(payload, options, this.#synap), queue }, call),
    );
  }

  /** Publishes all messages or none. */
  async publishAll(
    queue: string,
    messages: readonly (PublishOptions & { payload: unknown })[],
    call?: CommandOptions,
  ): Promise<Published[]> {
    if (messages.length === 0) return [];
    const args = {
      queue,
      messages: messages.map(({ payload, ...options }) => messageOf(payload, options, this.#synap)),
    };
    return (await this.#synap.command<{ messages: Fields[] }>('queue.mpublish', args, call)).messages.map(
      withId<Published>,
    );
  }

  /** Calls the handler for each message. It is acknowledged if the handler returns, and retried if it throws. */
  worker(queue: string, handler: WorkHandler<Delivery>, options: QueueWorkerOptions = {}): Worker {
    checkOptions('a worker', options, `${LEASE_OPTIONS} prefetch`);
    return new QueueWorker(this.#synap, queue, handler, options).start();
  }

  async receive(queue: string, options: ReceiveOptions = {}, call?: CommandOptions): Promise<Delivery[]> {
    const args = { ...snake(options), queue };
    const { messages } = await this.#synap.command<{ messages: Fields[] }>('queue.receive', args, call);
    return messages.map((fields) => new Delivery(queue, fields, this.#synap));
  }

  ack(delivery: Held, call?: CommandOptions): Promise<void> {
    return this.#settle('ack', delivery, {}, call);
  }

  /**
   * Acknowledges deliveries of one queue in one request. If the server refuses some, it still acknowledges the others,
   * and the call fails with an error that lists them in `refused`.
   */
  async ackAll(deliveries: readonly Held[], call?: CommandOptions): Promise<void> {
    const [queue, other] = new Set(deliveries.map((each) => each.queue));
    if (deliveries.length === 0) return;
    if (other !== undefined) throw invalid(`the deliveries belong to different queues: ${queue} and ${other}`);
    const receipts = deliveries.map((each) => each.receipt);
    const refused = refusalsOf('ack', await this.#synap.command('queue.ack', { queue, receipts }, call));
    const [first] = refused.values();
    if (!first) return;
    const message = `${refused.size} of ${receipts.length} acks were refused; ${first.message}`;
    throw Object.assign(new SynapError(first.code, message), { refused });
  }

  nack(delivery: Held, options: NackOptions = {}, call?: CommandOptions): Promise<void> {
    return this.#settle('nack', delivery, options, call);
  }

  /** Makes the message a dead letter. */
  reject(delivery: Held, error?: string, call?: CommandOptions): Promise<void> {
    return this.#settle('reject', delivery, { error }, call);
  }

  extend(delivery: Held, leaseMs: number, call?: CommandOptions): Promise<void> {
    return this.#settle('extend', delivery, { leaseMs }, call);
  }

  async *deadLetters(queue: string, filter: DeadLetterFilter = {}, call?: CommandOptions): AsyncGenerator<DeadLetter> {
    for await (const fields of pages(this.#synap, 'queue.dead', { ...snake(filter), queue }, call))
      yield withId<DeadLetter>(fields);
  }

  /** A dead letter with its payload and its history. */
  async deadLetter(queue: string, id: string, call?: CommandOptions): Promise<DeadMessage> {
    return new DeadMessage(
      queue,
      await this.#synap.command('queue.deadget', { queue, message_id: id }, call),
      this.#synap.exactValues,
    );
  }

  /** Starts to publish dead letters again: those with the ids, or all that match. */
  async redrive(
    queue: string,
    which: DeadLetterFilter & { ids?: string[]; limit?: number; ratePerSecond?: number } = {},
    call?: CommandOptions,
  ): Promise<void> {
    if (which.ids?.length !== 0) await this.#synap.command('queue.redrive', { ...snake(which), queue }, call);
  }

  async redriveState(queue: string, call?: CommandOptions): Promise<RedriveState> {
    return camel(await this.#synap.command<object>('queue.redrivestate', { queue }, call));
  }

  /** Returns whether a redrive was running. */
  async stopRedrive(queue: string, call?: CommandOptions): Promise<boolean> {
    return (await this.#synap.command<{ stopped: boolean }>('queue.redrivestop', { queue }, call)).stopped;
  }

  /** Removes dead letters by their ids, and returns how many. A message that was redriven meanwhile stays. */
  discardDeadLetters(queue: string, ids: readonly string[], call?: CommandOptions): Promise<number> {
    return this.#count('queue.remove', queue, 'dead_ids', ids, call);
  }

  /** Removes all dead letters, and returns their number. */
  async purgeDeadLetters(queue: string, call?: CommandOptions): Promise<number> {
    return (await this.#synap.command<{ purged: number }>('queue.purge', { queue, scope: 'dead' }, call)).purged;
  }

  async #peek(queue: string, which: Fields, call?: CommandOptions): Promise<StoredMessage> {
    const fields = await this.#synap.command<Fields>('queue.peek', { ...which, queue }, call);
    return new StoredMessage(queue, fields, this.#synap.exactValues);
  }

  /** Returns for how many ids the command has succeeded. */
  async #count(
    command: string,
    queue: string,
    argument: string,
    ids: readonly string[],
    call?: CommandOptions,
  ): Promise<number> {
    if (ids.length === 0) return 0;
    const { results } = await this.#synap.command<{ results: Fields[] }>(command, { queue, [argument]: ids }, call);
    return results.filter((each) => each.success).length;
  }

  async #settle(verb: string, { queue, receipt }: Held, options: object, call?: CommandOptions): Promise<void> {
    await this.#synap.command(`queue.${verb}`, { ...snake(options), queue, receipt }, call);
  }
}

function messageOf(payload: unknown, options: PublishOptions, rules: ValueRules): Fields {
  return { ...snake(options), ...field('payload', stored(payload, rules)) };
}

function withId<T>({ message_id: id, ...rest }: Fields): T {
  return camel({ id, ...rest });
}
