import type { SynapCore } from './client.js';
import { Collection, itemOf } from './collection.js';
import { type CommandOptions, checkNumbers } from './envelope.js';
import { SynapError, invalid, messageOf } from './errors.js';
import type { RoomEvent } from './events.js';
import { type Fields, camel } from './fields.js';
import { Groups } from './groups.js';
import { Hashes } from './hashes.js';
import { type Job, type JobRun, Jobs } from './jobs.js';
import { RawJson, stringifyJson } from './json.js';
import { Kv } from './kv.js';
import { Limits } from './limits.js';
import { Lists } from './lists.js';
import { type OffsetCommit, OrderedWorker } from './ordered-worker.js';
import { PubSub } from './pubsub.js';
import type { Delivery } from './queue-worker.js';
import { Queues } from './queues.js';
import { Rooms } from './rooms.js';
import { Sets } from './sets.js';
import { SortedSets } from './sorted-sets.js';
import { Topics } from './topics.js';
import { type FailedCondition, REQUIRE, type Step, TransactionAbortedError, explained } from './transaction-wire.js';
import { embedded, stored } from './values.js';

/** With `field`, a condition is about that field of a hash. */
export interface ConditionOptions {
  field?: string;
}

type CollectionSteps<C> = Omit<C, 'scan'>;

/** A step cannot wait for one reply before it sends the next request, so each key is a step of its own. */
class KvSteps extends Kv {
  protected override textsOf(keys: string[], call?: CommandOptions): Promise<(string | null)[]> {
    return Promise.all(keys.map((key) => this.get(key, call)));
  }
}

/** The steps that start, cancel and complete jobs. */
export interface JobSteps extends Pick<Jobs, 'run' | 'cancel'> {
  /** In the job's handler: acknowledges the job with this result. The worker ignores the handler's return value. */
  complete(job: Pick<Job, 'type' | 'receipt'>, result?: unknown): Promise<JobRun>;
}

/** The result of `build`: nothing, or an array of the results that the caller wants. */
export type TransactionResults = readonly unknown[] | [] | undefined | void;

/** The results, with each promise replaced by its value. */
export type Committed<R> = R extends readonly unknown[] ? { -readonly [I in keyof R]: Awaited<R[I]> } : undefined;

/**
 * Collects the steps of a transaction. The families have the methods of the client; their promises settle after the
 * commit. A condition sees the writes of earlier steps.
 */
export class Transaction {
  readonly kv: Omit<Kv, 'scan' | 'watch'>;
  readonly hashes: CollectionSteps<Hashes>;
  readonly lists: Lists;
  readonly sets: CollectionSteps<Sets>;
  readonly sortedSets: CollectionSteps<SortedSets>;
  readonly limits: Limits;
  readonly queues: Pick<
    Queues,
    | 'create'
    | 'delete'
    | 'publish'
    | 'publishAll'
    | 'ack'
    | 'ackAll'
    | 'nack'
    | 'reject'
    | 'extend'
    | 'promote'
    | 'discardDeadLetters'
    | 'purgeDeadLetters'
  >;
  readonly jobs: JobSteps;
  readonly rooms: Pick<Rooms, 'create' | 'delete' | 'publish' | 'publishAll'>;
  readonly topics: Pick<Topics, 'publish' | 'publishAll'>;
  readonly groups: Pick<Groups, 'createShared' | 'ack' | 'commit' | 'committedOffset'>;
  readonly pubsub: Pick<PubSub, 'publish'>;
  readonly #synap: SynapCore;
  readonly #steps: Step[] = [];
  readonly #watches: Record<string, Record<string, unknown>> = {};
  readonly #results = Promise.withResolvers<unknown[]>();
  /** The calls that have added no step. They have nothing to do, or an invalid argument. */
  readonly #unsent: Promise<unknown>[] = [];
  #offset: OffsetCommit | undefined;
  /** The event whose offset it commits. */
  #event: RoomEvent | undefined;
  #isOpen = true;

  private constructor(synap: SynapCore) {
    this.#synap = synap;
    const core = { exactValues: synap.exactValues, command: this.#add } as SynapCore;
    this.kv = this.#tracked(new KvSteps(core));
    this.hashes = this.#tracked(new Hashes(core));
    this.lists = this.#tracked(new Lists(core));
    this.sets = this.#tracked(new Sets(core));
    this.sortedSets = this.#tracked(new SortedSets(core));
    this.limits = this.#tracked(new Limits(core));
    this.queues = this.#tracked(new Queues(core));
    this.jobs = this.#tracked(jobStepsOf(core));
    this.rooms = this.#tracked(new Rooms(core));
    this.topics = this.#tracked(new Topics(core));
    this.groups = this.#tracked(new Groups(core));
    this.pubsub = this.#tracked(new PubSub(core));
    ignore(this.#results.promise);
  }

  /** As `Synap.transaction`, for a `SynapCore`. */
  static run<R extends TransactionResults>(
    synap: SynapCore,
    build: (transaction: Transaction) => R,
    call?: CommandOptions,
  ): Promise<Committed<R>> {
    const transaction = new Transaction(synap);
    const result = transaction.#run(build, call);
    const handlers = [...synap.workers]
      .flatMap((worker) => worker.handlersOf?.(transaction.#steps, transaction.#event) ?? [])
      .filter((each) => each.state === 'running');
    for (const each of handlers) each.add(transaction.#results.promise, result);
    return result;
  }

  /** Adds any command that can be a step. */
  command<T = unknown>(name: string, args: object = {}): Promise<T> {
    return ignore(this.#add(name, args) as Promise<T>);
  }

  requireAbsent(key: string, options?: ConditionOptions): void {
    this.#require({ ...options, key, absent: true });
  }

  requirePresent(key: string, options?: ConditionOptions): void {
    this.#require({ ...options, key, absent: false });
  }

  /** Text and bytes are compared as they are, other values as their JSON text. */
  requireEquals(key: string, value: unknown, options?: ConditionOptions): void {
    this.#require({ ...options, key, equals: itemOf(stored(value, this.#synap)) });
  }

  /** A missing key or field counts as 0. */
  requireAtLeast(key: string, bound: number | bigint, options?: ConditionOptions): void {
    this.#require({ ...options, key, at_least: bound });
  }

  /** A missing key or field counts as 0. */
  requireAtMost(key: string, bound: number | bigint, options?: ConditionOptions): void {
    this.#require({ ...options, key, at_most: bound });
  }

  /** An exclusive group must have committed exactly this offset; `null` means that it has committed none. */
  requireCommittedOffset(group: string, partition: number, offset: number | null): void {
    this.#require({ group_id: group, partition_id: partition, committed_offset: offset });
  }

  /** The key must have this version before the first step; 0 means absent. */
  watch(key: string, version: number): void {
    this.#watched('watch')[key] = version;
  }

  /** The next event of the room must have this offset before the first step. */
  watchRoom(room: string, nextOffset: number): void {
    this.#watched('watch_rooms')[room] = nextOffset;
  }

  /** The message must still be leased with this receipt. */
  watchDelivery({ queue, receipt }: Pick<Delivery, 'queue' | 'receipt'>): void {
    ((this.#watched('watch_receipts')[queue] ??= []) as string[]).push(receipt);
  }

  /** In the handler of an ordered worker: commits the offset after its event, unless another member has. */
  commitOffset(event: RoomEvent): void {
    this.#checkOpen();
    if (this.#offset) throw invalid('a transaction commits the offset of one event');
    for (const worker of this.#synap.workers) {
      if (worker instanceof OrderedWorker) this.#offset ??= worker.offsetCommit(event);
    }
    if (!this.#offset) throw new SynapError('STALE_GENERATION', `no ordered worker of this client has ${event.id}`);
    this.#event = event;
  }

  /** It calls `build` before it returns. */
  async #run<R extends TransactionResults>(
    build: (transaction: Transaction) => R,
    call: CommandOptions | undefined,
  ): Promise<Committed<R>> {
    let wanted: R;
    try {
      wanted = this.#build(build);
      this.#results.resolve(await this.#commit(call));
    } catch (error) {
      this.#results.reject(error);
      throw error;
    }
    return (wanted && (await Promise.all(wanted))) as Committed<R>;
  }

  #build<R>(build: (transaction: Transaction) => R): R {
    try {
      const wanted = build(this);
      if (wanted === undefined || Array.isArray(wanted)) return wanted;
      // The steps after an await would be missing.
      ignore(Promise.resolve(wanted));
      throw invalid('the function of a transaction must not be async; it returns nothing, or an array of results');
    } finally {
      this.#isOpen = false;
    }
  }

  async #commit(call: CommandOptions | undefined): Promise<unknown[]> {
    // Without an await, the transaction is sent before the caller's next call.
    if (this.#unsent.length > 0) await Promise.all(this.#unsent);
    const send = (lastSteps: Step[]) => this.#send([...this.#steps, ...lastSteps], call);
    return this.#offset ? this.#offset(send) : send([]);
  }

  async #send(commands: Step[], call: CommandOptions | undefined): Promise<unknown[]> {
    // A server without rollback knows no condition, so it refuses a transaction that has one.
    if (!commands.some(({ command }) => command === REQUIRE)) commands.push({ command: REQUIRE, payload: {} });
    type Reply = { results?: unknown[]; message: string; failed_condition: Fields };
    const reply = await this.#synap
      .command<Reply>('transaction.run', { ...this.#watches, commands }, call)
      .catch((error: unknown) => Promise.reject(explained(error as SynapError)));
    if (!reply.results)
      throw new TransactionAbortedError(reply.message, camel<FailedCondition>(reply.failed_condition));
    return reply.results;
  }

  readonly #add = (command: string, payload: object, call?: CommandOptions): Promise<unknown> => {
    if (Object.keys(call ?? {}).length > 0) throw invalid('a step has no call options; pass them to the transaction');
    const index = this.#append(command, payload);
    return this.#results.promise.then((results) => results[index]);
  };

  #require(condition: object): void {
    this.#append(REQUIRE, condition);
  }

  #append(command: string, payload: object): number {
    this.#checkOpen();
    checkNumbers(payload);
    return this.#steps.push({ command, payload: snapshotOf(payload) }) - 1;
  }

  #watched(kind: string): Record<string, unknown> {
    this.#checkOpen();
    return (this.#watches[kind] ??= Object.create(null) as Record<string, unknown>);
  }

  #checkOpen(): void {
    if (!this.#isOpen) throw invalid('the function of the transaction has returned, so it takes no more steps');
  }

  /**
   * Watches the calls of a family. An async method reports an invalid argument only through its promise, which the
   * caller need not look at. The transaction must not commit without that step.
   */
  #tracked<F extends object>(family: F): F {
    return new Proxy(family, {
      get: (_, name) => {
        const member: unknown = Reflect.get(family, name);
        if (typeof member !== 'function') return member;
        return (...args: unknown[]): unknown => {
          this.#checkOpen();
          const count = this.#steps.length;
          const result: unknown = Reflect.apply(member, family, args);
          if (result instanceof Collection) return this.#tracked(result);
          if (this.#steps.length === count) this.#unsent.push(Promise.resolve(result));
          return ignore(Promise.resolve(result));
        };
      },
    });
  }
}

function jobStepsOf(core: SynapCore): JobSteps {
  const complete: JobSteps['complete'] = async ({ type, receipt }, result) =>
    camel(await core.command<object>('jobs.report', { type, receipt, complete: true, result: embedded(result, core) }));
  return Object.assign(new Jobs(core), { complete });
}

/** Copies the arguments of a step, because the program can change them before the transaction is sent. */
function snapshotOf(payload: object): Fields {
  const copy = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(copy);
    return typeof value === 'object' && value !== null ? new RawJson(stringifyJson(value)) : value;
  };
  try {
    return Object.fromEntries(Object.entries(payload).map(([name, value]) => [name, copy(value)]));
  } catch (error) {
    throw invalid(`the arguments are not JSON: ${messageOf(error)}`, error);
  }
}

/** The transaction reports the failure of a step, so the promise of the step is no unhandled rejection. */
function ignore<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}
