import { once } from 'node:events';
import { describe, expect, test, vi } from 'vitest';
import { JobFailedError, JobTimeoutError, Postpone, type Synap, type SynapError } from '../src/index.js';
import { all, client, failure, gate, name, proxied, range } from './support.js';

const HOUR_MS = 3_600_000;
const quiet = { onError: () => {} };

/** A client that records its commands. */
function recording(): [Synap, string[]] {
  const commands: string[] = [];
  class Recorder extends WebSocket {
    override send(text: string): void {
      commands.push((JSON.parse(text) as { command: string }).command);
      super.send(text);
    }
  }
  return [client({ WebSocket: Recorder }), commands];
}

async function declared({ jobs }: Synap, settings = {}): Promise<{ type: string; queue: string }> {
  return jobs.declareType(name(), { attemptsMax: 1, ...settings });
}

describe('results', () => {
  test('a job takes one call of its caller and one of its worker', async () => {
    const [synap, commands] = recording();
    const { type } = await declared(synap);
    synap.jobs.worker<number>(type, ({ payload }) => ({ twice_it: payload * 2 }), { returnsResult: true });
    const run = await synap.jobs.runAndWait(type, 21, { timeoutMs: HOUR_MS });
    expect(run).toMatchObject({ status: 'completed', result: { twice_it: 42 } });
    // A stalled machine makes the job slow enough to be watched.
    const calls = commands.filter((each) => /^(jobs\.(run|report)|queue\.ack)$/.test(each));
    expect(calls).toEqual(['jobs.run', 'jobs.report']);
    expect(await synap.jobs.waitFor(run.id)).toEqual(run);
  });

  test('a result can be as large as a message', async () => {
    const [synap, result] = [client(), 'x'.repeat(300_000)];
    const { type } = await declared(synap);
    synap.jobs.worker(type, () => result, { returnsResult: true });
    expect((await synap.jobs.runAndWait(type)).result).toBe(result);
  });

  test('without returnsResult, a return value is not stored', async () => {
    const synap = client();
    const { type } = await declared(synap);
    synap.jobs.worker(type, async (job) => job.report({ result: 'reported' }).then(() => new Map([[1, 2]])));
    expect((await synap.jobs.runAndWait(type)).result).toBe('reported');
  });

  test.each([
    ['cannot be encoded', () => new Map([[1, 2]])],
    ['is too large for the server', () => 'x'.repeat(600_000)],
    ['is too large for the client', () => 'x'.repeat(5 << 20)],
  ])('a result that %s fails the job at once', async (_, handler) => {
    const [synap, errors] = [client(), [] as SynapError[]];
    const { type } = await declared(synap, { attemptsMax: 5 });
    synap.jobs.worker(type, handler, { returnsResult: true, onError: (error) => errors.push(error) });
    const error = await failure(synap.jobs.runAndWait(type));
    expect(error).toBeInstanceOf(JobFailedError);
    const lastError: unknown = expect.stringContaining('the result cannot be stored');
    expect(error).toMatchObject({ code: 'JOB_FAILED', run: { status: 'dead', attempts: 1, lastError } });
    expect(errors).toMatchObject([{ message: lastError }]);
  });

  test('a result outlasts a lost connection without a second call of the handler', async () => {
    const [[distant, proxy], synap] = [await proxied({ timeoutMs: 300 }), client()];
    const { type } = await declared(synap, { attemptsMax: 100, backoffMs: 10 });
    const [failed, handler] = [gate(), vi.fn(() => (proxy.block(), 'kept'))];
    // On a busy machine the subscription can time out too, before the handler has blocked the proxy.
    const onError = () => {
      if (handler.mock.calls.length > 0) failed.open();
    };
    distant.jobs.worker(type, handler, { returnsResult: true, leaseMs: 2_000, onError });
    const run = synap.jobs.runAndWait(type);
    await failed.opened;
    proxy.unblock();
    expect([(await run).result, handler.mock.calls.length]).toEqual(['kept', 1]);
  });
});

describe('waits', () => {
  test('a repeated start gets the result', async () => {
    const synap = client();
    const { type } = await declared(synap);
    synap.jobs.worker(type, () => 7, { returnsResult: true });
    const resultOfStart = async () => (await synap.jobs.runAndWait(type, 1, { key: 'k' })).result;
    expect([await resultOfStart(), await resultOfStart()]).toEqual([7, 7]);
  });

  test('a timeout names the job, which still runs', async () => {
    const synap = client();
    const { type } = await declared(synap);
    const error = (await failure(synap.jobs.runAndWait(type, 1, { timeoutMs: 100, key: 'k' }))) as JobTimeoutError;
    expect(error).toBeInstanceOf(JobTimeoutError);
    expect(error).toMatchObject({ code: 'JOB_TIMEOUT', id: `${type}:k` });
    synap.jobs.worker(type, () => 'late', { returnsResult: true });
    expect((await synap.jobs.waitFor(error.id)).result).toBe('late');
  });

  test('a wait ends at once for an unknown job, an abort or a closed client', async () => {
    const [synap, closing, controller] = [client(), client(), new AbortController()];
    const { type } = await declared(synap);
    const { id } = await synap.jobs.run(type);
    const waits = [
      synap.jobs.waitFor(`${type}:none`, HOUR_MS),
      synap.jobs.runAndWait(name(), 1, { timeoutMs: HOUR_MS }),
      synap.jobs.waitFor(id, HOUR_MS, { signal: controller.signal }),
      closing.jobs.waitFor(id, HOUR_MS),
    ].map(failure);
    await Promise.all([synap.jobs.getRun(id), closing.jobs.getRun(id)]);
    controller.abort();
    await closing.close();
    const codes = (await Promise.all(waits)).map(({ code }) => code);
    expect(codes).toEqual(['JOB_NOT_FOUND', 'JOB_NOT_FOUND', 'ABORTED', 'CLIENT_CLOSED']);
  });

  test('a burst of callers that exceeds the history and the long polls gets every result', async () => {
    const synap = client();
    const { type } = await declared(synap);
    synap.jobs.worker(type, ({ payload }) => payload, { returnsResult: true, concurrency: 200 });
    const runs = await Promise.all(
      range(1_300).map((each) => synap.jobs.runAndWait(type, each, { timeoutMs: HOUR_MS })),
    );
    expect(runs.map(({ result }) => result)).toEqual(range(1_300));
  });

  test('a caller above the limit starts no job, but still finds an ended one', async () => {
    const [synap, controller] = [client(), new AbortController()];
    const { type, queue } = await declared(synap);
    const [open, ended] = [await synap.jobs.run(type), await synap.jobs.run(type)];
    await synap.jobs.cancel(ended.id);
    const waits = range(1_000).map(() => failure(synap.jobs.waitFor(open.id, HOUR_MS, { signal: controller.signal })));
    const refused = await failure(synap.jobs.runAndWait(type, 1, { timeoutMs: 10 }));
    expect(refused).toMatchObject({ code: 'JOB_TIMEOUT', cause: { code: 'TOO_MANY_IN_FLIGHT' } });
    expect(await synap.queues.stats(queue)).toMatchObject({ published: 2 });
    await expect.poll(async () => (await failure(synap.jobs.waitFor(ended.id, 10))).code).toBe('JOB_FAILED');
    controller.abort();
    expect(new Set((await Promise.all(waits)).map(({ code }) => code))).toEqual(new Set(['ABORTED']));
  });
});

describe('cancellation', () => {
  test('a running handler is told, and a prefetched job does not start', async () => {
    const [[synap, commands], started, ending] = [recording(), [] as unknown[], gate()];
    const { type, queue } = await declared(synap, { inFlightMax: 2 });
    const [running, prefetched] = [await synap.jobs.run(type, 'running'), await synap.jobs.run(type, 'prefetched')];
    let reason: unknown;
    const handler = async ({ payload }: { payload: unknown }, signal: AbortSignal) => {
      if (started.push(payload) > 1) return;
      await once(signal, 'abort');
      reason = signal.reason;
      await ending.opened;
      signal.throwIfAborted();
    };
    synap.jobs.worker(type, handler, { prefetch: 2, leaseMs: HOUR_MS });
    await expect.poll(() => commands.filter((each) => each === 'jobs.get_run')).toHaveLength(2);
    for (const { id } of [prefetched, running]) expect((await synap.jobs.cancel(id)).status).toBe('cancelled');
    await expect.poll(() => reason).toMatchObject({ code: 'JOB_CANCELLED' });
    const next = synap.jobs.runAndWait(type, 'next');
    await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ published: 3, ready: 0, inFlight: 2 });
    expect(started).toEqual(['running']);
    ending.open();
    expect((await synap.jobs.cancel((await next).id)).status).toBe('completed');
    expect(started).toEqual(['running', 'next']);
    expect(await synap.queues.stats(queue)).toMatchObject({ inFlight: 0 });
  });

  test('the handler of a purged job is told', async () => {
    const [synap, told] = [client(), gate()];
    const { type, queue } = await declared(synap);
    await synap.jobs.run(type);
    synap.jobs.worker(
      type,
      async (_, signal) => {
        signal.onabort = told.open;
        await synap.command('queue.purge', { queue, scope: 'all' });
        await told.opened;
      },
      { leaseMs: 1_500 },
    );
    await told.opened;
  });

  test.each([false, true])('a job that is cancelled as it ends causes no error, result: %s', async (returnsResult) => {
    const synap = client();
    const { type } = await declared(synap);
    const worker = synap.jobs.worker(type, ({ id }) => synap.jobs.cancel(id), { returnsResult });
    expect(await failure(synap.jobs.runAndWait(type))).toMatchObject({ run: { status: 'cancelled' } });
    await worker.close();
  });

  test('a handler that ignores the cancellation loses its place after leaseMaxMs', async () => {
    const synap = client();
    const { type } = await declared(synap, { attemptsMax: 100, backoffMs: 10 });
    await synap.jobs.run(type, 'hangs');
    const hang = (id: string) => synap.jobs.cancel(id).then(() => new Promise(() => {}));
    const options = { ...quiet, leaseMs: 1_000, leaseMaxMs: 1_000 };
    synap.jobs.worker(type, ({ id, payload }) => payload === 'hangs' && hang(id), options);
    expect((await synap.jobs.runAndWait(type)).status).toBe('completed');
  });

  test('a copy of the message of a cancelled job runs to its end', async () => {
    const [synap, commands] = recording();
    const { type, queue } = await declared(synap);
    const { id, messageId = '' } = await synap.jobs.run(type);
    const original = await synap.queues.peek(queue, messageId);
    await synap.jobs.cancel(id);
    await synap.queues.publish(queue, original.text(), { headers: original.headers });
    const watched = () => expect.poll(() => commands.filter((each) => each === 'jobs.get_run').length);
    synap.jobs.worker(type, () => watched().toBe(1));
    await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ acked: 1 });
  });
});

test('declarations can be repeated, and keep the pause of an operator', async () => {
  const [{ jobs, queues }, id, limits] = [client(), name(), { inFlightMax: 5, rateMax: 100, ratePeriodMs: 2_000 }];
  await jobs.declareType(id);
  const { queue } = await jobs.declareType(id, limits);
  expect(await jobs.getType(id)).toMatchObject({ ...limits, workersConnected: 0 });
  jobs.worker(id, () => {}, { consumer: 'one', prefetch: 3 });
  const workers = [{ consumer: 'one', inFlight: 0, prefetch: 3 }];
  await expect.poll(() => queues.stats(queue)).toMatchObject({ consumers: 0, workersConnected: 1, workers });
  await jobs.declareSchedule(id, id, '@yearly');
  await jobs.pauseSchedule(id);
  const schedule = await jobs.declareSchedule(id, id, '@monthly', { overlap: 'skip' });
  expect(schedule).toMatchObject({ cron: '@monthly', overlap: 'skip', paused: true });
});

describe('postponing', () => {
  test('a job keeps its attempt, whether its handler throws or calls postpone', async () => {
    const [synap, attempts] = [client(), [] as number[]];
    const { type } = await declared(synap);
    const handler = async (job: { attempt: number; postpone(delayMs: number): Promise<void> }) => {
      if (attempts.push(job.attempt) === 1) throw new Postpone(0.5);
      if (attempts.length === 2) void job.postpone(0);
      return attempts.length;
    };
    synap.jobs.worker(type, handler, { returnsResult: true });
    expect([(await synap.jobs.runAndWait(type)).result, attempts]).toEqual([3, [1, 1, 1]]);
    expect(() => new Postpone(NaN)).toThrow('delayMs');
  });

  test('a received message shows when it is due, and can be promoted', async () => {
    const [{ queues }, queue] = [client(), name()];
    await queues.create(queue, { maxDeliveries: 1, inFlightMax: 1 });
    await queues.publishAll(queue, [{ payload: 'a' }, { payload: 'b' }]);
    const deliveries = await queues.receive(queue, { max: 2 });
    expect(deliveries).toHaveLength(1);
    await deliveries[0]?.postpone(HOUR_MS);
    const message = await queues.peek(queue, '1');
    expect([message.state, message.text()]).toEqual(['delayed', 'a']);
    expect(message.dueMs).toBeGreaterThanOrEqual(message.publishedMs + HOUR_MS);
    expect(await all(queues.messages(queue, { state: 'delayed' }))).toMatchObject([{ id: '1', dueMs: message.dueMs }]);
    expect([await queues.promote(queue, []), await queues.promote(queue, ['1', '2'])]).toEqual([0, 1]);
    expect(await queues.stats(queue)).toMatchObject({ ready: 2, deadLetters: 0 });
  });
});

test('discarding dead letters spares one that was redriven', async () => {
  const [{ queues }, queue] = [client(), name()];
  await queues.create(queue);
  await queues.publishAll(queue, [{ payload: 'a' }, { payload: 'b' }]);
  for (const each of await queues.receive(queue, { max: 2 })) await queues.reject(each);
  await queues.redrive(queue, { ids: ['1'] });
  expect(await queues.discardDeadLetters(queue, ['1', '2'])).toBe(1);
  expect(await queues.stats(queue)).toMatchObject({ ready: 1, deadLetters: 0 });
});
