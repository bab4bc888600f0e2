import { expect, expectTypeOf, test, vi } from 'vitest';
import {
  type RoomEvent,
  type Synap,
  SynapError,
  type Transaction,
  type TransactionAbortedError,
} from '../src/index.js';
import { explained } from '../src/transaction-wire.js';
import { client, failure, gate, name, range } from './support.js';

test.each(['websocket', 'http'] as const)('steps of all families have typed results over %s', async (transport) => {
  const [synap, key] = [client({ transport }), name()];
  await synap.topics.create(`${key}:topic`, 1);
  const results = await synap.transaction((tx) => {
    void tx.kv.set(key, Uint8Array.of(255));
    void tx.hashes.json().put(`${key}:hash`, 'a', [1]);
    void tx.queues.create(key);
    void tx.rooms.create(`${key}:room`);
    return [
      tx.kv.getBytes(key),
      tx.kv.increment(`${key}:count`, 2n),
      tx.hashes.json<number[]>().getAll(`${key}:hash`),
      tx.sets.add(`${key}:set`, []),
      tx.queues.publish(key, 'job'),
      tx.rooms.publish(`${key}:room`, { data: 7 }),
      tx.topics.publish(`${key}:topic`, { data: 7 }),
      tx.pubsub.publish(key, 'done'),
    ];
  });
  expectTypeOf(results[1]).toEqualTypeOf<bigint>();
  expectTypeOf(results[2]).toEqualTypeOf<Record<string, number[]>>();
  const first = { offset: 0 };
  expect(results).toMatchObject([Uint8Array.of(255), 2n, { a: [1] }, 0, { duplicate: false }, first, first, 0]);
});

test('a failed step is named, and leaves no change', async () => {
  const [synap, key] = [client(), name()];
  const error = await failure(synap.transaction((tx) => [tx.kv.set(key, 'sold'), tx.queues.publish(key, 'job')]));
  expect(error).toMatchObject({ code: 'QUEUE_NOT_FOUND', failedStep: { index: 1, command: 'queue.publish' } });
  expect(await synap.kv.get(key)).toBeNull();
});

test('an abort says which condition has failed', async () => {
  const [synap, key] = [client(), name()];
  const { version = 0 } = await synap.kv.set(key, '5');
  await synap.hashes.bytes().put(`${key}:hash`, 'a', Uint8Array.of(255));
  const run = (more: (tx: Transaction) => void) =>
    synap.transaction((tx) => {
      tx.requireEquals(key, 5);
      tx.requireEquals(`${key}:hash`, Uint8Array.of(255), { field: 'a' });
      tx.requireAtLeast(key, 5n);
      tx.requirePresent(key);
      tx.requireAbsent(`${key}:hash`, { field: 'b' });
      tx.watch(key, version);
      const sum = tx.kv.increment(key);
      more(tx);
      return [sum];
    });
  const conditionOf = async (more: (tx: Transaction) => void) =>
    ((await failure(run(more))) as TransactionAbortedError).condition;
  expect(await conditionOf((tx) => tx.requireAtMost(key, 5))).toEqual({ type: 'at_most', step: 6, key });
  expect(await conditionOf((tx) => tx.watchRoom(`${key}:room`, 3))).toMatchObject({ nextOffset: 0 });
  expect(await run(() => {})).toEqual([6]);
});

test.each<[string, (tx: Transaction, key: string) => unknown]>([
  ['an invalid value whose promise is dropped', (tx, key) => void tx.hashes.json().put(key, 'a', undefined)],
  ['a number that JSON lacks', (tx, key) => void tx.kv.increment(key, NaN)],
  ['call options of a step', (tx, key) => void tx.kv.increment(key, 1, { durability: 'fsync' })],
  ['an async function', async (tx, key) => [await tx.kv.increment(key), await tx.kv.increment(key)]],
])('nothing is sent with %s', async (_, build) => {
  const [synap, key] = [client(), name()];
  const committed = synap.transaction((tx) => {
    void tx.kv.set(key, 'first');
    return build(tx, `${key}:other`) as undefined;
  });
  expect((await failure(committed)).code).toBe('INVALID_ARGUMENT');
  expect(await synap.kv.get(key)).toBeNull();
});

test('a server without rollback is sent a condition, and is called too old', async () => {
  const synap = client();
  const command = vi.spyOn(synap, 'command');
  await synap.transaction((tx) => [tx.kv.increment(name())]);
  expect(command.mock.calls[0]?.[1]).toMatchObject({ commands: [{}, { command: 'transaction.require' }] });
  const refusal = new SynapError('UNKNOWN_COMMAND', "unknown command 'transaction.require'");
  expect(explained(refusal).message).toContain('needs a server newer than 1.2');
});

test('a worker does not settle again what a transaction has acknowledged', async () => {
  const [synap, source, paid] = [client(), name(), name()];
  await synap.transaction((tx) => [
    tx.queues.create(source),
    tx.queues.publish(source, 'job'),
    tx.rooms.create(source),
    tx.rooms.publish(source, { data: 'event' }),
    tx.groups.createShared(source, 'g', { from: 'first' }),
  ]);
  synap.queues.worker(source, (each) => synap.transaction((tx) => [tx.kv.increment(paid), tx.queues.ack(each)]));
  synap.groups.worker(source, 'g', (each) => synap.transaction((tx) => [tx.kv.increment(paid), tx.groups.ack(each)]));
  await expect.poll(() => synap.kv.get(paid)).toBe('2');
});

test('a message is unacknowledged after an abort', async () => {
  const [synap, queue] = [client(), name()];
  await synap.queues.create(queue, { maxDeliveries: 1 });
  await synap.queues.publish(queue, 'job');
  const options = { leaseMs: 3_600_000, onError: () => {} };
  synap.queues.worker(
    queue,
    (each) => synap.transaction((tx) => [tx.queues.ack(each), tx.requirePresent(queue)]),
    options,
  );
  await expect.poll(async () => (await synap.queues.stats(queue)).deadLetters).toBe(1);
});

async function orderedGroup(synap: Synap, events: number) {
  const [group, seen] = [name(), name()];
  await synap.rooms.create(group);
  await synap.rooms.publishAll(
    group,
    range(events).map((data) => ({ data })),
  );
  await synap.groups.createExclusive(group, { room: group });
  return {
    group,
    record: (event: RoomEvent<number>) =>
      synap.transaction((tx) => [tx.lists.json().addLast(seen, [event.data]), tx.commitOffset(event)]),
    async seenAtTheEnd() {
      await expect.poll(() => synap.groups.committedOffset(group, 0)).toBe(events);
      return synap.lists.json().range(seen);
    },
  };
}

test('the offset of a group without members is guarded', async () => {
  const synap = client();
  const { group } = await orderedGroup(synap, 2);
  const advance = () =>
    synap.transaction((tx) => [tx.requireCommittedOffset(group, 0, null), tx.groups.commit(group, { 0: 1 })]);
  await advance();
  expect(await failure(advance())).toMatchObject({ condition: { type: 'committed_offset', committedOffset: 1 } });
});

test('an ordered worker mixes its commits with those of transactions', async () => {
  const synap = client();
  const { group, record, seenAtTheEnd } = await orderedGroup(synap, 60);
  synap.groups.orderedWorker<number>(group, (event) => event.data % 3 === 0 && record(event));
  expect(await seenAtTheEnd()).toEqual(range(20).map((each) => 3 * each));
});

test('an ordered worker skips the events that another member has committed', async () => {
  const [synap, started, overtaken] = [client(), gate(), gate()];
  const { group, record, seenAtTheEnd } = await orderedGroup(synap, 4);
  synap.groups.orderedWorker<number>(
    group,
    async (event) => {
      started.open();
      await overtaken.opened;
      await record(event);
    },
    { member: 'a' },
  );
  await started.opened;
  const { generation } = await synap.command<{ generation: number }>('group.offsets', { group });
  await synap.command('group.commit', { group, member_id: 'a', generation, partition_id: 0, offset: 2 });
  overtaken.open();
  expect(await seenAtTheEnd()).toEqual([2, 3]);
});

type Handling = (synap: Synap, settle: (tx: Transaction) => unknown) => unknown;
const aborting: (...args: Parameters<Handling>) => Promise<unknown> = (synap, settle) =>
  synap.transaction((tx) => [settle(tx), tx.requirePresent('never set')]);

test.each<[string, boolean, Handling]>([
  ['is in flight', true, (...args) => void aborting(...args)],
  ['is in flight with a callback', true, (...args) => void aborting(...args).catch(() => {})],
  [
    'has aborted unobserved',
    true,
    async (synap, settle) => {
      let step!: Promise<unknown>;
      void aborting(synap, (tx) => [settle(tx), (step = tx.kv.get('never set'))]);
      await failure(step);
    },
  ],
  [
    'has aborted in an async function that the handler does not await',
    true,
    async (...args) => {
      const aborted = gate();
      const wrapper = async () => void (await aborting(...args));
      void wrapper().catch(aborted.open);
      await aborted.opened;
    },
  ],
  ['has aborted, which the handler has caught', true, (...args) => failure(aborting(...args))],
  [
    'has aborted, and a later one has settled the item',
    false,
    (synap, settle) => aborting(synap, settle).catch(() => synap.transaction((tx) => [settle(tx)])),
  ],
  [
    'is replaced by one that commits',
    false,
    (synap, settle) => {
      void aborting(synap, settle);
      void synap.transaction((tx) => [settle(tx)]);
    },
  ],
])('a handler returns while its transaction %s; the attempt fails: %s', async (_, fails, handling) => {
  const synap = client();
  const { group, seenAtTheEnd } = await orderedGroup(synap, 1);
  await synap.queues.create(group, { maxDeliveries: 1 });
  await synap.queues.publish(group, 'job');
  await synap.groups.createShared(group, 'g', { from: 'first' });
  const [started, causes] = [new Set<string>(), [] as unknown[]];
  const options = { onError: (error: SynapError) => void causes.push((error.cause as SynapError | undefined)?.code) };
  const firstAttempt = (worker: string, settle: (tx: Transaction) => unknown) =>
    !started.has(worker) && started.add(worker) && handling(synap, settle);
  const workers = [
    synap.queues.worker(group, (each) => firstAttempt('queue', (tx) => tx.queues.ack(each)), options),
    synap.groups.worker(group, 'g', (each) => firstAttempt('shared', (tx) => tx.groups.ack(each)), options),
    synap.groups.orderedWorker(group, (each) => firstAttempt('ordered', (tx) => tx.commitOffset(each)), options),
  ];
  await expect.poll(() => started.size).toBe(3);
  await seenAtTheEnd();
  await Promise.all(workers.map((each) => each.close()));
  expect(causes).toEqual(range(fails ? 3 : 0).map(() => 'TRANSACTION_ABORTED'));
  expect((await synap.queues.stats(group)).deadLetters).toBe(fails ? 1 : 0);
});

test('a handler postpones its message after its transaction has aborted', async () => {
  const [synap, queue, errors] = [client(), name(), [] as SynapError[]];
  await synap.queues.create(queue, { maxDeliveries: 1 });
  await synap.queues.publish(queue, 'job');
  const worker = synap.queues.worker(
    queue,
    (delivery) => aborting(synap, (tx) => tx.queues.ack(delivery)).catch(() => delivery.postpone(3_600_000)),
    { onError: (error) => void errors.push(error) },
  );
  await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ ready: 0, inFlight: 0 });
  await worker.close();
  expect(await synap.queues.stats(queue)).toMatchObject({ delayed: 1, deadLetters: 0 });
  expect(errors).toEqual([]);
});

test('a step keeps the arguments that it was given', async () => {
  const [synap, room] = [client(), name()];
  const args = { key: '', value: { seats: [0n] } };
  await synap.transaction((tx) => {
    for (const seat of [1n, 2n ** 60n + 1n]) {
      args.key = `${room}:${seat}`;
      args.value.seats[0] = seat;
      void tx.command('kv.set', args);
    }
  });
  expect(await synap.kv.get(`${room}:1`)).toBe('{"seats":[1]}');
  expect(await synap.kv.get(args.key)).toBe('{"seats":[1152921504606846977]}');
});
