import type { SynapCore } from './client.js';
import { SynapError, handlerFailed, positive } from './errors.js';
import { type RoomEvent, eventOf } from './events.js';
import { only } from './fields.js';
import { HandlerTransactions } from './handler-transactions.js';
import { randomId } from './json.js';
import { onAbort } from './options.js';
import { REQUIRE, type Step, TransactionAbortedError } from './transaction-wire.js';
import {
  PermanentFailure,
  type WorkHandler,
  WorkerLoop,
  type WorkerOptions,
  pause,
  runHandler,
  within,
} from './worker.js';

export interface OrderedWorkerOptions extends WorkerOptions {
  /** A second worker with this name replaces the first. Default: a random one. */
  member?: string;
  /** An event is skipped after this many failed attempts. Default: never. */
  attempts?: number;
  /** An attempt that runs longer has failed. Default: one hour. */
  attemptMaxMs?: number;
}

interface Assignment {
  topic?: string;
  room?: string;
  generation: number;
  member_epoch: number;
  session_timeout_ms: number;
  partitions: number[];
  revoked: number[];
}

/** Reads one partition. */
interface Reader {
  /** The offset of the next event to process. */
  next: number | null;
  committed: number | null;
  /** Ends the subscription and further attempts. */
  stop: AbortController;
  stoppedAt?: number;
  /** Gives up the running handler. */
  abandon: AbortController;
  running?: Promise<void>;
  /** The event that is in the handler. */
  event?: RoomEvent;
  /** The transactions of the last attempt. */
  transactions?: HandlerTransactions;
  /** The commit of the worker or of a transaction; it never rejects. Two at once could move the offset back. */
  committing?: Promise<unknown>;
}

/** Sends a transaction with two more steps: the offset is still the known one, and its commit. */
export type OffsetCommit = <R>(send: (lastSteps: Step[]) => Promise<R>) => Promise<R>;

/** The worker asks for its assignment and commits this often. */
const TURN_MS = 500;

/** A member of an exclusive group. It processes its partitions in parallel, and each of them in order. */
export class OrderedWorker<T> extends WorkerLoop {
  readonly #names: { group: string; member_id: string };
  readonly #handler: WorkHandler<RoomEvent<T>>;
  readonly #attempts: number;
  readonly #attemptMaxMs: number;
  readonly #readers = new Map<number, Reader>();
  #assignment: Assignment | undefined;
  /** The session lasts at least for its timeout from this time on. */
  #renewedAt = 0;

  constructor(synap: SynapCore, group: string, handler: WorkHandler<RoomEvent<T>>, options: OrderedWorkerOptions) {
    super(synap, options);
    this.#names = { group, member_id: options.member ?? `worker-${randomId().slice(0, 12)}` };
    this.#handler = handler;
    this.#attempts = options.attempts === undefined ? Infinity : positive('attempts', options.attempts);
    this.#attemptMaxMs = positive('attemptMaxMs', options.attemptMaxMs ?? 3_600_000);
  }

  handlersOf(_: readonly Step[], event?: object): HandlerTransactions[] {
    if (!event) return [];
    return [...this.#readers.values()].flatMap((each) => (each.event === event && each.transactions) || []);
  }

  /** Returns nothing unless a handler of this worker has the event. */
  offsetCommit(event: RoomEvent): OffsetCommit | undefined {
    const [partition, reader] = [...this.#readers].find(([, each]) => each.event === event) ?? [];
    if (!reader) return undefined;
    const [place, offset] = [{ group_id: this.#names.group, partition_id: partition }, event.offset + 1];
    return async (send) => {
      while (reader.committing) await reader.committing;
      if (reader.abandon.signal.aborted || (reader.committed ?? 0) >= offset) {
        throw new SynapError('STALE_GENERATION', 'the event is committed, or another handler has it');
      }
      const guard = { command: REQUIRE, payload: { ...place, committed_offset: reader.committed } };
      const member = { member_id: this.#names.member_id, generation: this.#assignment?.generation };
      return committing([reader], async () => {
        try {
          const result = await send([guard, { command: 'group.commit', payload: { ...place, ...member, offset } }]);
          reader.committed = reader.next = offset;
          return result;
        } catch (error) {
          if (makesOffsetUnknown(error)) discard(reader);
          throw error;
        }
      });
    };
  }

  protected async step(): Promise<void> {
    this.closing.onabort = () => this.#readers.forEach((reader) => reader.stop.abort());
    if (!this.#assignment) {
      const now = Date.now();
      this.#assignment = await this.#ask<Assignment>('join', { generation: 0 });
      this.#renewedAt = now;
    }
    await this.#turn();
    await pause(Math.min(TURN_MS, (this.#assignment?.session_timeout_ms ?? 0) / 4), this.closing);
  }

  protected async finish(): Promise<void> {
    // The turns go on, so that the session outlasts a slow handler.
    while (this.#assignment && this.#readers.size > 0) {
      const running = [...this.#readers.values()].map((reader) => reader.running);
      await within(Math.min(TURN_MS, this.graceMs), Promise.all(running));
      await this.#turn().catch(async (error: unknown) => {
        await within(this.graceMs, Promise.all(running));
        this.#forget();
        throw error;
      });
    }
    if (this.#assignment) await this.#ask('leave');
  }

  async #turn(): Promise<void> {
    try {
      await this.#follow(await this.#refresh());
    } catch (error) {
      const code = error instanceof SynapError ? error.code : '';
      if (/^(MEMBER_NOT_FOUND|MEMBER_REPLACED|GROUP_NOT_FOUND)$/.test(code)) this.#forget();
      if (code !== 'STALE_GENERATION') throw error;
    }
  }

  #forget(): void {
    this.#assignment = undefined;
    for (const reader of this.#readers.values()) {
      reader.stop.abort();
      reader.abandon.abort();
    }
    this.#readers.clear();
  }

  async #refresh(): Promise<Assignment> {
    const before = this.#assignment;
    const assignment = await this.#ask<Assignment>('assignment');
    if (assignment.member_epoch !== before?.member_epoch) {
      throw new SynapError('MEMBER_REPLACED', `another worker has joined as ${this.#names.member_id}`);
    }
    const now = Date.now();
    if (now - this.#renewedAt > assignment.session_timeout_ms / 4) {
      await this.#ask('heartbeat');
      this.#renewedAt = now;
    }
    if (assignment.generation !== before.generation) {
      const offsets = await this.#offsets();
      for (const [partition, reader] of this.#readers) {
        const held = assignment.partitions.includes(partition) || assignment.revoked.includes(partition);
        // The progress of this reader must not overwrite a reset of the offsets, or the commits of another member.
        if (!held || offsets.get(partition) !== reader.committed) discard(reader);
      }
    }
    return (this.#assignment = assignment);
  }

  /** Commits, stops the readers of lost partitions, releases these, and starts the readers of further ones. */
  async #follow(assignment: Assignment): Promise<void> {
    const { generation, partitions, revoked } = assignment;
    const readers = [...this.#readers];
    for (const partition of revoked) this.#readers.get(partition)?.stop.abort();
    const ended = readers.filter(
      ([, { stoppedAt, running }]) => stoppedAt && (!running || Date.now() - stoppedAt >= this.graceMs),
    );
    const ahead = readers
      .filter(([, reader]) => reader.next !== reader.committed && !reader.committing)
      .map(([id, reader]) => ({ id, reader, offset: reader.next }));
    if (ahead.length > 0) {
      const offsets = ahead.map(({ id, offset }) => ({ partition_id: id, offset }));
      await committing(
        ahead.map(({ reader }) => reader),
        async () => {
          await this.#ask('commit', { generation, offsets });
          for (const { reader, offset } of ahead) reader.committed = offset;
        },
      );
    }
    for (const [partition, reader] of ended) {
      reader.abandon.abort();
      this.#readers.delete(partition);
    }
    if (this.closing.aborted) return;
    if (revoked.length > 0 && !revoked.some((each) => this.#readers.has(each))) await this.#ask('join', { generation });
    const missing = partitions.filter((each) => !this.#readers.has(each));
    if (missing.length === 0) return;
    const offsets = await this.#offsets();
    for (const partition of this.closing.aborted ? [] : missing) {
      const room = assignment.room ?? `${assignment.topic}/${partition}`;
      this.#readers.set(partition, this.#read(room, offsets.get(partition) ?? null));
    }
  }

  #read(room: string, offset: number | null): Reader {
    const reader: Reader = {
      next: offset,
      committed: offset,
      stop: new AbortController(),
      abandon: new AbortController(),
    };
    reader.stop.signal.addEventListener('abort', () => (reader.stoppedAt = Date.now()));
    const onEvent = async (event: RoomEvent<T>) => {
      reader.event = event;
      await (reader.running = this.#process(reader, event));
      reader.running = reader.event = undefined;
    };
    this.synap.subscribe(
      'stream.subscribe',
      { room, from: offset ?? 'first' },
      only('event', eventOf<RoomEvent<T>>, onEvent),
      {
        credit: 256,
        signal: reader.stop.signal,
        onGap: () =>
          this.failed(new SynapError('CURSOR_EXPIRED', `events of ${room} were removed before they were processed`)),
        onError: (error) => {
          this.failed(error);
          reader.stop.abort();
        },
      },
    );
    return reader;
  }

  async #process(reader: Reader, event: RoomEvent<T>): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      // After the end of the session, another member can own the partition.
      if (Date.now() - this.#renewedAt > (this.#assignment?.session_timeout_ms ?? 0)) reader.stop.abort();
      if (reader.stop.signal.aborted) return;
      try {
        await this.#attempt(reader, event);
        break;
      } catch (thrown) {
        if (reader.abandon.signal.aborted) return;
        this.failed(handlerFailed(thrown));
        const isCommitted = reader.committed === event.offset + 1;
        if (isCommitted || thrown instanceof PermanentFailure || attempt >= this.#attempts) break;
        await pause(Math.min(10_000, 50 * 2 ** attempt), reader.stop.signal);
      }
    }
    if (!reader.abandon.signal.aborted) reader.next = event.offset + 1;
  }

  #attempt(reader: Reader, event: RoomEvent<T>): Promise<unknown> {
    const controller = new AbortController();
    const unwatch = onAbort(reader.abandon.signal, () => controller.abort());
    const overdue = () => new SynapError('DEADLINE_PASSED', `the handler of ${event.id} runs longer than attemptMaxMs`);
    const transactions = (reader.transactions = new HandlerTransactions());
    const handler = (signal: AbortSignal) => transactions.run(() => this.#handler(event, signal));
    return runHandler(handler, controller, this.#attemptMaxMs, overdue).finally(unwatch);
  }

  async #offsets(): Promise<Map<number, number | null>> {
    type Offsets = { offsets: { partition_id: number; offset: number | null }[] };
    const { offsets } = await this.synap.command<Offsets>('group.offsets', { group: this.#names.group });
    return new Map(offsets.map((each) => [each.partition_id, each.offset]));
  }

  #ask<A>(verb: string, args: object = {}): Promise<A> {
    return this.synap.command(`group.${verb}`, { ...this.#names, ...args });
  }
}

/** Ends a reader without a further commit. Its successor starts at the offset that the server has. */
function discard(reader: Reader): void {
  reader.stop.abort();
  reader.abandon.abort();
  reader.next = reader.committed;
}

/** Runs a commit, and keeps other commits of these readers away meanwhile. */
function committing<R>(readers: Reader[], commit: () => Promise<R>): Promise<R> {
  const result = commit();
  const end = () => readers.forEach((reader) => (reader.committing = undefined));
  const ended = result.then(end, end);
  for (const reader of readers) reader.committing = ended;
  return result;
}

/** Whether the worker must read its assignment and the committed offset again after this failure of a transaction. */
function makesOffsetUnknown(error: unknown): boolean {
  if (error instanceof TransactionAbortedError) return error.condition.type === 'committed_offset';
  return (
    error instanceof SynapError && (error.outcomeUnknown || /^(STALE_GENERATION|MEMBER_NOT_FOUND)$/.test(error.code))
  );
}
