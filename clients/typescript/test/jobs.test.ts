import { expect, test } from 'vitest';
import { type Job, PermanentFailure, jobQueueOf } from '../src/index.js';
import { all, client, failure, gate, name, range } from './support.js';

const quiet = { onError: () => {} };

test('a job reports its progress and its result', async () => {
  const [{ jobs }, type, slow] = [client({ exactValues: true }), name(), gate()];
  const payload = { order_id: 2n ** 63n - 1n, numbers: [2 ** 60, 0.1 + 0.2, 1e-7, 10n ** 30n] };
  expect(await jobs.createType(type, { attemptsMax: 2 })).toMatchObject({ handler: 'worker', attemptsMax: 2 });
  const { id } = await jobs.run(type, payload, { key: 'k', correlationId: 'c' });
  expect((await jobs.run(type, 'other', { key: 'k' })).id).toBe(id);
  const seen: Job[] = [];
  const worker = jobs.worker(type, async (job) => {
    seen.push(job);
    await job.report({ progress: 50, note: 'half' });
    await slow.opened;
    await job.report({ result: job.payload });
  });
  await expect.poll(() => jobs.getRun(id)).toMatchObject({ status: 'running', progress: 50, note: 'half' });
  slow.open();
  await expect.poll(() => all(jobs.listRuns({ type }))).toMatchObject([{ id, status: 'completed' }]);
  expect((await jobs.getRun(id)).result).toEqual(payload);
  expect(seen).toMatchObject([{ id, type, payload, attempt: 1, correlationId: 'c' }]);
  expect((await failure(jobs.run(type, { at: new Date() }))).code).toBe('INVALID_ARGUMENT');
  expect(await jobs.updateType(type, { description: 'd' })).toMatchObject({ description: 'd', attemptsMax: 2 });
  await worker.close();
  await jobs.deleteType(type);
  expect(await all(jobs.listTypes({ type }))).toEqual([]);
});

test('a failed job becomes a dead letter, and a redrive continues its run', async () => {
  const [{ jobs, queues }, type] = [client(), name()];
  await jobs.createType(type, { attemptsMax: 2, backoffMs: 10 });
  const { id, queue } = await jobs.run(type);
  const attempts: number[] = [];
  jobs.worker(type, ({ attempt }) => attempts.push(attempt) < 3 && Promise.reject(new Error('no mail')), quiet);
  await expect.poll(() => jobs.getRun(id)).toMatchObject({ status: 'dead', lastError: 'no mail' });
  expect(await jobs.getType(type)).toMatchObject({ queue, deadLetters: 1 });
  await queues.redrive(queue);
  await expect.poll(() => jobs.getRun(id)).toMatchObject({ status: 'completed' });
  expect(attempts).toEqual([1, 2, 1]);
});

test('a schedule publishes jobs', async () => {
  const [{ jobs }, id] = [client(), name()];
  await jobs.createType(id);
  const settings = { timeZone: 'Europe/Berlin', payload: { user_id: 7 } };
  expect(await jobs.createSchedule(id, id, '@yearly', settings)).toMatchObject({ ...settings, paused: false });
  expect((await jobs.pauseSchedule(id)).paused).toBe(true);
  expect((await jobs.resumeSchedule(id)).paused).toBe(false);
  await jobs.updateSchedule(id, { cron: '0 7 1 1 *' });
  const { nextMs, payload } = await jobs.getSchedule(id);
  expect(payload).toEqual(settings.payload);
  expect(await jobs.getTimes({ schedule: id, count: 1 })).toMatchObject([{ tickMs: nextMs }]);
  await jobs.runSchedule(id);
  expect(await new Promise((resolve) => jobs.worker(id, resolve))).toMatchObject({ schedule: id, payload });
  expect(await all(jobs.listSchedules({ type: id }))).toHaveLength(1);
  await jobs.deleteSchedule(id);
  expect(await all(jobs.listSchedules({ type: id }))).toEqual([]);
});

test('dead letters of a queue are read and removed', async () => {
  const [{ queues }, queue] = [client(), name()];
  await queues.create(queue);
  await queues.publishAll(queue, [{ payload: { a: 1 } }, { payload: 'b' }, { payload: 'c' }]);
  for (const each of await queues.receive(queue, { max: 3 })) await queues.reject(each, `bad ${each.id}`);
  const dead = await queues.deadLetter(queue, '1');
  expect([dead.json(), dead.reason, dead.error]).toEqual([{ a: 1 }, 'rejected', 'bad 1']);
  expect(dead.history.at(-1)).toMatchObject({ event: 'rejected', atMs: dead.lastDiedMs });
  expect(await all(queues.deadLetters(queue, { diedBeforeMs: 1 }))).toEqual([]);
  await queues.redrive(queue, { ids: [] });
  expect(await queues.redriveState(queue)).toEqual({ active: false, halted: false, redriven: 0, diedAgain: 0 });
  expect(await queues.stopRedrive(queue)).toBe(false);
  expect([await queues.discardDeadLetters(queue, ['1', '9']), await queues.purgeDeadLetters(queue)]).toEqual([1, 2]);
});

test('dead letters of a shared group are read, redriven and removed', async () => {
  const [{ rooms, groups }, room] = [client(), name()];
  await rooms.create(room);
  await groups.createShared(room, 'g');
  await rooms.publishAll(room, [{ data: 0 }, { data: 1 }]);
  const seen: number[] = [];
  groups.worker(room, 'g', ({ offset }) => seen.push(offset) < 3 && Promise.reject(new PermanentFailure('no')), quiet);
  await expect.poll(() => all(groups.deadLetters(room, 'g'))).toMatchObject([{ offset: 0 }, { offset: 1 }]);
  expect(await groups.deadLetter(room, 'g', 1)).toMatchObject({ reason: 'rejected', lastError: 'no' });
  await groups.redrive(room, 'g', { offsets: [1] });
  await expect.poll(() => seen).toEqual([0, 1, 1]);
  await groups.stopRedrive(room, 'g');
  expect((await groups.redriveState(room, 'g')).active).toBe(false);
  expect([await groups.purgeDeadLetters(room, 'g', { offsets: [] }), await groups.purgeDeadLetters(room, 'g')]).toEqual(
    [0, 1],
  );
});

test('a job of a tagged type has options, is replaced, and says why it waits', async () => {
  const [{ jobs }, type] = [client(), `{${name()}}index`];
  const settings = { fairnessInFlightMax: 2, dedupWindowMs: 5_000 };
  expect(await jobs.createType(type, settings)).toMatchObject({ ...settings, queue: jobQueueOf(type) });
  const startMs = Date.now();
  const [runAt, options] = [new Date(startMs + 3_600_000), { priority: 8, orderingKey: 'o', fairnessKey: 'acme' }];
  const { id } = await jobs.run(type, 'old', { ...options, key: 'k', runAt });
  const delayed = await jobs.getRun(id, { withPayload: true });
  expect(delayed).toMatchObject({ ...options, waitingReason: 'delay', payload: 'old' });
  // The server converts the time to a delay, which starts later in the same call.
  expect(Math.abs((delayed.runAtMs ?? 0) - runAt.getTime())).toBeLessThan(500 + Date.now() - startMs);
  expect(await jobs.run(type, 'new', { key: 'k', replace: true, delayMsMax: 1 })).toMatchObject({ replaced: true });
  expect((await failure(jobs.run(type, 1, { runAt: new Date(NaN) }))).code).toBe('INVALID_ARGUMENT');

  const others = await Promise.all(range(4).map(async () => (await jobs.run(type)).id));
  const scanned = await all(jobs.scanRuns(type, { limit: 2 }));
  expect(scanned.map((each) => each.id).sort()).toEqual([id, ...others].sort());
  jobs.worker(type, ({ payload }) => payload, { returnsResult: true });
  expect((await jobs.waitFor(id)).result).toBe('new');
});

test('a message has a message key and a fairness key', async () => {
  const [{ queues }, queue, keys] = [client(), name(), { messageKey: 'k', fairnessKey: 'acme' }];
  await queues.create(queue, { fairnessInFlightMax: 1 });
  await queues.publish(queue, 'old', { ...keys, delayMs: 3_600_000 });
  expect(await queues.publish(queue, 'again', keys)).toMatchObject({ duplicate: true });
  expect(await queues.publish(queue, 'new', { ...keys, replace: true, delayMsMax: 1 })).toMatchObject({
    replaced: true,
  });
  await queues.publish(queue, 'next', { ...keys, messageKey: 'next' });
  const deliveries = await queues.receive(queue, { max: 2 });
  expect(deliveries).toMatchObject([keys]);
  expect(deliveries[0]?.text()).toBe('new');
  expect(await queues.peekByKey(queue, 'next')).toMatchObject({ waitingReason: 'fairness_limit' });
});

test('a transaction starts, cancels and completes jobs, which the worker does not settle again', async () => {
  const [synap, type] = [client(), name()];
  const { queue } = await synap.jobs.createType(type, { attemptsMax: 2, backoffMs: 10 });
  const [first, second] = await synap.transaction((tx) => [tx.jobs.run(type, 1), tx.jobs.run(type, 2)]);
  expect(await synap.transaction((tx) => [tx.jobs.cancel(second.id)])).toMatchObject([{ status: 'cancelled' }]);
  const errors: unknown[] = [];
  const handler = async (job: Job) => {
    const commit = synap.transaction((tx) => {
      tx.requireAtLeast(type, 2 - job.attempt);
      return [tx.jobs.complete(job, { by: job.attempt }), tx.kv.increment(type)];
    });
    return commit.then(
      () => 'ignored',
      () => 'caught',
    );
  };
  const worker = synap.jobs.worker(type, handler, { returnsResult: true, onError: ({ cause }) => errors.push(cause) });
  expect((await synap.jobs.waitFor(first.id)).result).toEqual({ by: 2 });
  await worker.close();
  expect(errors).toMatchObject([{ code: 'TRANSACTION_ABORTED' }]);
  expect(await synap.kv.get(type)).toBe('1');
  expect(await synap.queues.stats(queue)).toMatchObject({ acked: 1, depth: 0 });
});
