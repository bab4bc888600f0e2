import { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { Groups } from './groups.js';
import { Hashes } from './hashes.js';
import { Jobs } from './jobs.js';
import { Kv } from './kv.js';
import { Limits } from './limits.js';
import { Lists } from './lists.js';
import { Logs } from './logs.js';
import { Presence } from './presence.js';
import { PubSub } from './pubsub.js';
import { Queues } from './queues.js';
import { Rooms } from './rooms.js';
import { Sets } from './sets.js';
import { SortedSets } from './sorted-sets.js';
import { Topics } from './topics.js';
import { type Committed, Transaction, type TransactionResults } from './transaction.js';

/** A client of a Synap server with all families. For a smaller bundle, use `SynapCore` and single families. */
export class Synap extends SynapCore {
  readonly kv = new Kv(this);
  readonly hashes = new Hashes(this);
  readonly lists = new Lists(this);
  readonly sets = new Sets(this);
  readonly sortedSets = new SortedSets(this);
  readonly queues = new Queues(this);
  readonly jobs = new Jobs(this);
  readonly rooms = new Rooms(this);
  readonly topics = new Topics(this);
  readonly groups = new Groups(this);
  readonly pubsub = new PubSub(this);
  readonly presence = new Presence(this);
  readonly limits = new Limits(this);
  readonly logs = new Logs(this);

  /**
   * Executes all steps that `build` adds, or none. `build` must not be async. If it returns an array of the promises of
   * steps, the result has their values. It fails with a `TransactionAbortedError`, or with the error of a step.
   */
  transaction<R extends TransactionResults>(
    build: (transaction: Transaction) => R,
    call?: CommandOptions,
  ): Promise<Committed<R>> {
    return Transaction.run(this, build, call);
  }
}
