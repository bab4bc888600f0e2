import type { CommandOptions } from './calls.js';
import type { SynapCore } from './client.js';
import { type RoomEvent, eventOf } from './events.js';
import { type Fields, orIf, snake } from './fields.js';
import { type LeaseOptions, LeaseWorker } from './leases.js';
import { OrderedWorker, type OrderedWorkerOptions } from './ordered-worker.js';
import type { WorkHandler, Worker } from './worker.js';

export interface SharedGroupSettings {
  /** Where a group starts when it is created: `first`, `last`, an offset or a time. */
  from?: string | number;
  leaseMs?: number;
  maxDeliveries?: number;
  backoffMinMs?: number;
  backoffMaxMs?: number;
  protectsEvents?: boolean;
  deadLettersMax?: number;
}

export type ExclusiveGroupSettings = ({ topic: string } | { room: string }) & {
  strategy?: 'round_robin' | 'range' | 'sticky';
  sessionTimeoutMs?: number;
};

export interface GroupDelivery<T = unknown> extends RoomEvent<T> {
  receipt: string;
  /** 1 for the first delivery. */
  deliveryCount: number;
  /** Whether it was delivered before, also if that delivery was released. */
  redelivered: boolean;
}

/** A receive cannot be cancelled, so closing a worker can take this long. */
const WAIT_MS = 1_000;

/** Consumer groups divide the events of a room or a topic among their members. */
export class Groups {
  readonly #synap: SynapCore;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  /** Creates a shared group, in which each event goes to one member, or changes its settings. */
  async createShared(
    room: string,
    group: string,
    settings: SharedGroupSettings = {},
    call?: CommandOptions,
  ): Promise<void> {
    const args = { ...snake(settings), from: settings.from?.toString(), room, group };
    await this.#synap.command('stream.group_create', args, call);
  }

  /** Creates an exclusive group, in which each partition belongs to one member. A group that exists stays as it is. */
  createExclusive(group: string, settings: ExclusiveGroupSettings, call?: CommandOptions): Promise<boolean> {
    const created = this.#synap.command('group.create', { ...snake(settings), group }, call);
    return created.then(() => true, orIf('GROUP_EXISTS', false));
  }

  /** Processes events of a shared group. An event is acknowledged if the handler returns, and retried if it throws. */
  worker<T = unknown>(
    room: string,
    group: string,
    handler: WorkHandler<GroupDelivery<T>>,
    options: LeaseOptions = {},
  ): Worker {
    return new SharedWorker(this.#synap, { room, group }, handler, options).start();
  }

  /** Joins an exclusive group, and processes the events of each assigned partition in order. */
  orderedWorker<T = unknown>(
    group: string,
    handler: WorkHandler<RoomEvent<T>>,
    options: OrderedWorkerOptions = {},
  ): Worker {
    return new OrderedWorker(this.#synap, group, handler, options).start();
  }
}

class SharedWorker<T> extends LeaseWorker<GroupDelivery<T>> {
  readonly #place: object;

  constructor(synap: SynapCore, place: object, handler: WorkHandler<GroupDelivery<T>>, options: LeaseOptions) {
    super(synap, 'stream', place, handler, options);
    this.#place = place;
  }

  protected async step(): Promise<void> {
    const limit = await this.free();
    if (this.closing.aborted || limit === 0) return;
    const args = { ...this.#place, ...this.terms, limit, wait_ms: WAIT_MS };
    // While a connection exists, the answer is awaited, because it can contain events that must be returned.
    const giveUp = new AbortController();
    this.closing.onabort = () => /connecting$/.test(this.synap.state) && giveUp.abort();
    const { data } = await this.synap.command<{ data: Fields[] }>('stream.receive', args, { signal: giveUp.signal });
    for (const fields of data) this.accept(eventOf(fields));
  }

  protected async release(receipts: string[]): Promise<void> {
    if (receipts.length > 0) await this.settle('nack', receipts, { release: true });
  }
}
