import { describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  type Delivery,
  type LeaseOptions,
  PermanentFailure,
  type Synap,
  type SynapError,
  type WorkHandler,
} from '../src/index.js';
import { client, gate, limitedKey, name, proxied, range } from './support.js';

const SETTINGS = { maxDeliveries: 2, backoffMinMs: 1, backoffMaxMs: 1 };

/** The same work as a queue and as a shared group. */
const SOURCES = {
  async queue(admin: Synap, count: number, settings = SETTINGS) {
    const queue = name();
    await admin.queues.create(queue, settings);
    await admin.queues.publishAll(
      queue,
      range(count).map((payload) => ({ payload })),
    );
    return {
      work: (synap: Synap, handler: WorkHandler<number>, options?: LeaseOptions) =>
        synap.queues.worker(queue, (delivery, signal) => handler(delivery.json(), signal), options),
      counts: () => admin.queues.stats(queue),
      dead: async () => (await admin.command<{ data: object[] }>('queue.dead', { queue })).data,
    };
  },
  async group(admin: Synap, count: number, settings = SETTINGS) {
    const place = { room: name(), group: 'g' };
    await admin.rooms.create(place.room);
    await admin.rooms.publishAll(
      place.room,
      range(count).map((data) => ({ data })),
    );
    await admin.groups.createShared(place.room, 'g', { ...settings, from: 'first' });
    return {
      work: (synap: Synap, handler: WorkHandler<number>, options?: LeaseOptions) =>
        synap.groups.worker<number>(place.room, 'g', ({ data }, signal) => handler(data, signal), options),
      counts: async () => (await admin.command<{ counts: { acked: number } }>('stream.group', place)).counts,
      dead: async () => (await admin.command<{ data: object[] }>('stream.dead', place)).data,
    };
  },
};

describe.each(['queue', 'group'] as const)('a worker of a %s', (kind) => {
  test('runs as many handlers as its concurrency', async () => {
    const [synap, full] = [client(), gate()];
    const source = await SOURCES[kind](synap, 50);
    const seen: number[] = [];
    let [running, most] = [0, 0];
    const handler = async (number: number) => {
      most = Math.max(most, ++running);
      if (running === 4) full.open();
      await full.opened;
      await synap.kv.get('none');
      seen.push(number);
      running--;
    };
    source.work(synap, handler, { concurrency: 4, ...(kind === 'queue' ? { prefetch: 20 } : {}) });
    await expect.poll(source.counts).toMatchObject({ acked: 50 });
    expect([most, seen.sort((a, b) => a - b)]).toEqual([4, range(50)]);
  });

  test('retries a failure, and rejects a permanent one', async () => {
    const synap = client();
    const source = await SOURCES[kind](synap, 2);
    const errors: SynapError[] = [];
    const fail = (number: number) => Promise.reject(number ? new PermanentFailure('never') : new Error('not yet'));
    source.work(synap, fail, { onError: (error) => errors.push(error) });
    await expect.poll(source.dead).toHaveLength(2);
    const dead = JSON.stringify(await source.dead());
    for (const text of ['max_deliveries', 'not yet', 'rejected', 'never']) expect(dead).toContain(text);
    expect(errors.map(({ code }) => code)).toEqual(Array(3).fill('HANDLER_FAILED'));
  });

  test('waits for its handler when the client closes, and returns the rest', async () => {
    const [admin, synap, started, slow] = [client(), client(), gate(), gate()];
    const source = await SOURCES[kind](admin, 3);
    const seen: number[] = [];
    source.work(synap, () => (started.open(), slow.opened));
    await started.opened;
    const closed = synap.close();
    slow.open();
    await closed;
    expect(await source.counts()).toMatchObject({ acked: 1 });
    source.work(admin, (number) => seen.push(number));
    await expect.poll(() => seen).toEqual([1, 2]);
  });

  test('gives up a handler after the grace time, without a failed delivery', async () => {
    const synap = client();
    const source = await SOURCES[kind](synap, 1);
    for (const _ of range(SETTINGS.maxDeliveries)) {
      let signal: AbortSignal | undefined;
      const worker = source.work(synap, (_, given) => ((signal = given), gate().opened), { graceMs: 0 });
      await expect.poll(() => signal).toBeDefined();
      await worker.close();
      expect(signal?.aborted).toBe(true);
    }
    expect(await source.dead()).toEqual([]);
  });

  test('retries the work of a hung handler, also with one place', async () => {
    const synap = client();
    // A stall of 400 ms lets a lease expire, which counts as a failed delivery.
    const source = await SOURCES[kind](synap, 1, { ...SETTINGS, maxDeliveries: 1_000 });
    const [signals, errors] = [[] as AbortSignal[], [] as string[]];
    const handler = (_: number, signal: AbortSignal) => signals.push(signal) === 1 && gate().opened;
    source.work(synap, handler, { leaseMs: 600, leaseMaxMs: 600, onError: ({ message }) => errors.push(message) });
    await expect.poll(source.counts).toMatchObject({ acked: 1 });
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
    expect(errors.join()).toContain('leaseMaxMs');
  });

  test('handles work once if the connection is lost meanwhile', async () => {
    const [[synap, proxy], slow] = [await proxied(), gate()];
    const source = await SOURCES[kind](client(), 1);
    let calls = 0;
    source.work(synap, () => (calls++, slow.opened), { onError: () => {} });
    await expect.poll(() => calls).toBe(1);
    proxy.block();
    await expect.poll(() => synap.state).toBe('reconnecting');
    slow.open();
    proxy.unblock();
    await expect.poll(source.counts).toMatchObject({ acked: 1 });
    expect(calls).toBe(1);
  });
});

test('a worker extends the lease of a running handler', async () => {
  const [synap, queue, slow] = [client(), name(), gate()];
  await synap.queues.create(queue, { maxDeliveries: 1_000 });
  await synap.queues.publish(queue, 'slow');
  const operations: string[] = [];
  const changes = { families: ['queue'], match: [queue] };
  await synap.subscribe<{ operation: string }>('changes.subscribe', changes, (each) => operations.push(each.operation))
    .ready;
  synap.queues.worker(queue, () => slow.opened, { leaseMs: 600, onError: () => {} });
  await expect.poll(() => operations.filter((each) => each === 'extended').length).toBeGreaterThan(1);
  slow.open();
  await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ acked: 1 });
});

test('the failure of a handler that has lost its lease does not fail the next delivery', async () => {
  const [synap, queue] = [client(), name()];
  await synap.queues.create(queue, SETTINGS);
  await synap.queues.publish(queue, 'slow');
  const counts: number[] = [];
  const handler = async (delivery: Delivery) => {
    if (counts.push(delivery.deliveryCount) > 1) return;
    // The server counts this as it counts an expired lease.
    await synap.command('queue.nack', { queue, receipts: [delivery.receipt] });
    await vi.waitUntil(async () => (await synap.queues.stats(queue)).inFlight === 1, 60_000);
    throw new Error('late');
  };
  synap.queues.worker(queue, handler, { onError: () => {} });
  await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ depth: 0 });
  expect(counts).toEqual([1, 2]);
});

test.each(['runs', 'has succeeded'])('an id is handled again for another message, if its handler %s', async (state) => {
  const [queue, slow, refused] = [name(), gate(), gate()];
  let deliverOther = () => {};
  /** A server that has lost its data refuses the receipts, and starts its ids again. */
  class Emptied extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol);
      this.addEventListener('message', ({ data }) => {
        const message = JSON.parse(String(data)) as { type?: string; payload: unknown };
        if (message.type !== 'message' || message.payload !== 'old') return;
        const other = JSON.stringify({ ...message, payload: 'new', published_ms: 1 });
        deliverOther = () => this.dispatchEvent(new MessageEvent('message', { data: other }));
      });
    }

    override send(text: string): void {
      const { command, request_id } = JSON.parse(text) as { command: string; request_id: string };
      if (command !== 'queue.ack') return super.send(text);
      const data = JSON.stringify({ request_id, success: false, code: 'QUEUE_NOT_FOUND', error: 'no such queue' });
      setTimeout(() => this.dispatchEvent(new MessageEvent('message', { data })));
    }
  }
  const synap = client({ WebSocket: Emptied });
  await synap.queues.create(queue);
  await synap.queues.publish(queue, 'old');
  const seen: string[] = [];
  synap.queues.worker(queue, (delivery) => (seen.push(delivery.text()), slow.opened), { onError: refused.open });
  await expect.poll(() => seen).toEqual(['old']);
  if (state === 'has succeeded') await (slow.open(), refused.opened);
  deliverOther();
  slow.open();
  await expect.poll(() => seen).toEqual(['old', 'new']);
});

test('a closing worker releases prefetched messages at once, and takes no more', async () => {
  const [synap, queue, slow] = [client(), name(), gate()];
  await synap.queues.create(queue);
  await synap.queues.publishAll(queue, [{ payload: 'running' }, { payload: 'prefetched' }]);
  const worker = synap.queues.worker(queue, () => slow.opened, { prefetch: 10, graceMs: 600_000 });
  onTestFinished(slow.open);
  await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ inFlight: 2 });
  const closed = worker.close();
  await expect.poll(() => synap.queues.stats(queue)).toMatchObject({ inFlight: 1, ready: 1 });
  await synap.queues.publish(queue, 'later');
  expect(await synap.queues.receive(queue, { max: 2 })).toMatchObject([{ deliveryCount: 1 }, { redelivered: false }]);
  slow.open();
  await closed;
  expect(await synap.queues.stats(queue)).toMatchObject({ acked: 1 });
});

test('a worker that closes while its subscription is reopened takes no more', async () => {
  const [admin, queue, slow, reopening, opened] = [client(), name(), gate(), gate(), gate()];
  let open: (() => void) | undefined;
  let openings = 0;
  // A follower opens a subscription after its read fence, and executes other commands at once.
  class Fenced extends WebSocket {
    override send(text: string): void {
      if (!text.includes('"queue.subscribe"') || ++openings === 1) return super.send(text);
      const { request_id } = JSON.parse(text) as { request_id: string };
      this.addEventListener(
        'message',
        ({ data }) => String(data).includes(`"request_id":"${request_id}"`) && opened.open(),
      );
      open = () => super.send(text);
      reopening.open();
    }
  }
  const [synap, proxy] = await proxied({ WebSocket: Fenced });
  await admin.queues.create(queue);
  await admin.queues.publishAll(queue, [{ payload: 'running' }, { payload: 'prefetched' }]);
  let calls = 0;
  const options = { prefetch: 10, graceMs: 600_000, onError: () => {} };
  const worker = synap.queues.worker(queue, () => (calls++, slow.opened), options);
  onTestFinished(slow.open);
  await expect.poll(() => calls).toBe(1);
  proxy.cut();
  await reopening.opened;
  void worker.close();
  // The second round trip follows all that the closing worker sends.
  for (const _ of range(2)) await synap.command('auth.me');
  open?.();
  await opened.opened;
  await expect.poll(() => synap.command('subscription.list')).toMatchObject({ subscriptions: [] });
  await expect.poll(() => admin.queues.stats(queue)).toMatchObject({ inFlight: 0 });
});

test('a worker waits for its queue, and ends if its login is refused', async () => {
  const [synap, queue] = [client(), name()];
  const seen: string[] = [];
  synap.queues.worker(queue, (delivery) => seen.push(delivery.text()), { onError: ({ code }) => seen.push(code) });
  await expect.poll(() => seen).toContain('QUEUE_NOT_FOUND');
  await synap.queues.create(queue);
  await synap.queues.publish(queue, 'first');
  await expect.poll(() => seen).toContain('first');
  const refused = client({ token: 'a-key-that-nobody-has' }).queues.worker(queue, () => {}, { onError: () => {} });
  expect((await refused.ended)?.code).toMatch(/WRONG_CREDENTIALS|UNAUTHENTICATED/);
});

test('a worker ends if it has no permission', async () => {
  const { key } = await limitedKey();
  const worker = client({ token: key }).queues.worker(name(), () => {}, { onError: () => {} });
  expect((await worker.ended)?.code).toBe('NO_PERMISSION');
});

test('a handler can throw what has no text', async () => {
  const synap = client();
  const source = await SOURCES.queue(synap, 1);
  source.work(synap, () => Promise.reject(Object.create(null)), { onError: () => {} });
  await expect.poll(source.dead).toHaveLength(1);
});

describe('an ordered worker', () => {
  test('hands partitions over without a repeated or missing event', async () => {
    const [synap, topic] = [client(), name()];
    await synap.topics.create(topic, 4);
    await synap.groups.createExclusive(topic, { topic });
    const seen = new Map<string, number[]>();
    const members = new Set<string>();
    const join = (member: string) =>
      client().groups.orderedWorker(
        topic,
        ({ room, offset }) => {
          members.add(member);
          seen.set(room, [...(seen.get(room) ?? []), offset]);
        },
        { member },
      );
    let published = 0;
    const publishUntil = (member: string) =>
      expect.poll(() => synap.topics.publish(topic, { data: published++ }).then(() => [...members])).toContain(member);
    const first = join('a');
    await publishUntil('a');
    const second = join('b');
    await publishUntil('b');
    await first.close();
    for (const _ of range(8)) await synap.topics.publish(topic, { data: published++ });
    await expect.poll(() => [...seen.values()].flat().length).toBe(published);
    await second.close();
    for (const offsets of seen.values()) expect(offsets).toEqual(range(offsets.length));
    expect(await synap.command('group.stats', { group: topic })).toMatchObject({ lag: 0, member_count: 0 });
  });

  test('commits the event whose handler succeeds while the worker closes', async () => {
    const [synap, room, started, finish] = [client(), name(), gate(), gate()];
    await synap.rooms.create(room);
    await synap.rooms.publishAll(room, [{ data: 'slow' }]);
    await synap.groups.createExclusive(room, { room });
    const worker = synap.groups.orderedWorker(room, () => (started.open(), finish.opened));
    await started.opened;
    const closed = worker.close();
    finish.open();
    await closed;
    expect(await synap.command('group.offsets', { group: room })).toMatchObject({ offsets: [{ offset: 1 }] });
  });

  test('retries the event of a hung handler before later ones', async () => {
    const [synap, room] = [client(), name()];
    await synap.rooms.create(room);
    await synap.rooms.publishAll(room, [{ data: 'hangs' }, { data: 'later' }]);
    await synap.groups.createExclusive(room, { room });
    const seen: unknown[] = [];
    const handler = ({ data }: { data: unknown }) => seen.push(data) === 1 && gate().opened;
    synap.groups.orderedWorker(room, handler, { attemptMaxMs: 50, graceMs: 0, onError: () => {} });
    await expect.poll(() => seen).toEqual(['hangs', 'hangs', 'later']);
  });

  test('retries in order, follows a reset, and ends when it is replaced', async () => {
    const [synap, room] = [client(), name()];
    await synap.rooms.create(room);
    await synap.rooms.publishAll(room, [{ data: 'bad' }, { data: 'good' }]);
    await synap.groups.createExclusive(room, { room });
    const seen: unknown[] = [];
    const handler = ({ data }: { data: unknown }) => (
      seen.push(data),
      data === 'bad' && Promise.reject(new Error('no'))
    );
    const worker = synap.groups.orderedWorker(room, handler, { member: 'm', attempts: 2, onError: () => {} });
    await expect.poll(() => seen).toEqual(['bad', 'bad', 'good']);
    await synap.command('group.reset', { group: room, partition_id: 0, offset: 0 });
    await expect.poll(() => seen.slice(3)).toEqual(['bad', 'bad', 'good']);
    await synap.command('group.join', { group: room, member_id: 'm', generation: 0 });
    expect((await worker.ended)?.code).toBe('MEMBER_REPLACED');
  });
});
