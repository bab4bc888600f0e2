import { describe, expect, test, vi } from 'vitest';
import { type ChannelMessage, type KeyEvent, type LogRecord, parseJson, path, stringifyJson } from '../src/index.js';
import { all, client, failure, name, range } from './support.js';

const BINARY = new Uint8Array([0xff, 0, 0xfe]);
const LARGE = 2n ** 63n - 2n;

describe.each(['websocket', 'http'] as const)('over %s', (transport) => {
  test('keys hold text, bytes and JSON under any name', async () => {
    const { kv } = client({ transport });
    for (const key of ['..', '.', 'a/b', '%', '%2F', '🙂', 'a b?c#d', '__proto__']) {
      await kv.set(key, `${transport} ${key}`);
      expect(await kv.get(key)).toBe(`${transport} ${key}`);
      expect([await kv.delete(key), await kv.delete(key), await kv.get(key)]).toEqual([true, false, null]);
    }
    const key = name();
    await kv.set(key, BINARY);
    expect(await kv.getBytes(key)).toEqual(BINARY);
    expect((await failure(kv.get(key))).code).toBe('CODEC_FAILED');
    await kv.set(key, '');
    expect(await kv.get(key)).toBe('');
    for (const value of ['42', null, [1, 2], { user_id: LARGE, text: `"${LARGE}` }]) {
      await kv.setJson(key, value);
      expect(await kv.getJson(key)).toEqual(value);
    }
  });

  test('getAll returns the stored texts of the keys that exist', async () => {
    const [{ kv }, key] = [client({ transport }), name()];
    const json = ['null', '{ "a": [1.50, "]"],\n"b": 1e3 }', '-0', 'false', `${LARGE}`, '[]', ' [1] ', '"quoted"'];
    const texts = [...json, '{"value_base64":"/w=="}', 'plain, "🙂"', ''];
    const values = Object.fromEntries(range(1_201).map((i) => [`${key}:${i}`, texts[i % texts.length]!]));
    await kv.setAll(Object.fromEntries(Object.entries(values).slice(0, 600)));
    await kv.setAll(Object.fromEntries(Object.entries(values).slice(600)));
    expect(await kv.getAll([key, ...Object.keys(values), `${key}:0`])).toStrictEqual(values);
    expect(await kv.getAll([])).toEqual({});
    await kv.set(key, BINARY);
    expect((await failure(kv.getAll([key]))).code).toBe('CODEC_FAILED');
    expect((await failure(kv.getAll(key as never))).code).toBe('INVALID_ARGUMENT');
  });

  test('getAll reads more than one reply can hold', async () => {
    const [{ kv }, key] = [client({ transport }), name()];
    const values = Object.fromEntries(range(40).map((i) => [`${key}:${i}`, `${i}`.padStart(1_000_000, 'x')]));
    for (const [each, value] of Object.entries(values)) await kv.set(each, value);
    const found = await kv.getAll(Object.keys(values));
    expect(Object.keys(values).filter((each) => found[each] !== values[each])).toEqual([]);
    for (const each of Object.keys(values)) await kv.delete(each);
  });

  test('conditions, versions and expiry', async () => {
    const [{ kv }, key] = [client({ transport }), name()];
    expect(await kv.set(key, 'a', { ifPresent: true })).toEqual({ written: false });
    const { version } = await kv.set(key, 'a', { ifAbsent: true, ttlMs: 600_000 });
    expect(await kv.getWithVersion(key)).toEqual({ value: 'a', version });
    expect((await kv.set(key, 'b', { ifAbsent: true })).written).toBe(false);
    expect((await kv.set(key, 'b', { ifVersion: version, keepTtl: true }, { durability: 'fsync' })).written).toBe(true);
    expect((await kv.set(key, 'c', { ifVersion: version })).written).toBe(false);
    expect(await kv.delete(key, { ifVersion: version })).toBe(false);
    expect(await kv.ttl(key)).toBeLessThanOrEqual(600_000);
    expect([await kv.persist(key), await kv.ttl(key), await kv.expire(key, 1)]).toEqual([true, Infinity, true]);
    await expect.poll(() => kv.exists(key)).toBe(false);
    expect(await kv.ttl(key)).toBeNull();
    expect((await failure(kv.set(key, 'x', { ttlMs: NaN }))).message).toBe('the argument ttl_ms is NaN');
  });

  test('counters are not rounded', async () => {
    const [{ kv }, key] = [client({ transport }), name()];
    expect(await kv.increment(key)).toBe(1);
    expect(await kv.increment(key, LARGE - 1n)).toBe(LARGE);
    expect((await failure(kv.increment(key))).message).toContain(`${LARGE + 1n}`);
    expect(await failure(kv.increment(key))).toMatchObject({
      code: 'OVERFLOW',
      retryIsSafe: false,
      outcomeUnknown: false,
    });
  });

  test('a message is received, returned, rejected and redriven', async () => {
    const [{ queues }, queue] = [client({ transport }), name()];
    expect((await failure(queues.publish(queue, 'x'))).code).toBe('QUEUE_NOT_FOUND');
    expect([await queues.create(queue, { maxDeliveries: 9 }), await queues.create(queue)]).toEqual([true, false]);
    await queues.publishAll(queue, [{ payload: [1, 2] }, { payload: BINARY, dedupId: 'd', headers: { a_b: 'c' } }]);
    expect(await queues.publish(queue, 'again', { dedupId: 'd' })).toEqual({ id: '2', duplicate: true });
    const [first, second] = await queues.receive(queue, { max: 2, waitMs: 100 });
    expect([first!.json(), second!.bytes(), second!.headers]).toEqual([[1, 2], BINARY, { a_b: 'c' }]);
    await queues.extend(first!, 60_000);
    await queues.nack(first!, { release: true });
    expect((await failure(queues.ack(first!))).code).toBe('LEASE_LOST');
    await queues.reject(second!, 'unreadable');
    expect(await all(queues.deadLetters(queue))).toMatchObject([{ id: '2', reason: 'rejected', error: 'unreadable' }]);
    await queues.redrive(queue, { ids: ['2'] });
    expect(await queues.stats(queue)).toMatchObject({ ready: 2, inFlight: 0, deadLetters: 0 });
    expect(first!.redelivered).toBe(false);
    expect(await queues.receive(queue)).toMatchObject([{ deliveryCount: 1, redelivered: true }]);
    await queues.create(`{logs}:${queue}`);
    expect((await failure(queues.delete(`{logs}:${queue}`))).code).toBe('INVALID_ARGUMENT');
    await queues.delete(`{logs}:${queue}`, { force: true });
    await queues.delete(queue);
  });

  test('events keep their data', async () => {
    const [{ rooms }, room] = [client({ transport }), name()];
    expect(await rooms.create(room, { retention: { ageMs: 600_000 } })).toBe(true);
    const event = { event: 'placed', data: { order_id: LARGE }, key: 'k', metadata: { correlationId: 'tx' } };
    expect(await rooms.publish(room, event)).toMatchObject({ offset: 0 });
    await rooms.publishAll<unknown>(room, [{ data: BINARY }, { data: '42' }]);
    expect(await rooms.read(room, { from: 0, limit: 2 })).toMatchObject({
      events: [event, { data: BINARY }],
      nextOffset: 2,
      more: true,
    });
    await rooms.delete(room);
  });
});

test('getAll reads text and JSON in batches', async () => {
  const [synap, key] = [client(), name()];
  const values = Object.fromEntries(range(250).map((i) => [`${key}:${i}`, i % 2 ? `[${i}]` : 'text']));
  await synap.kv.setAll(values);
  const command = vi.spyOn(synap, 'command');
  expect(await synap.kv.getAll(Object.keys(values))).toEqual(values);
  expect(command.mock.calls.map(([name]) => name)).toEqual(['kv.mget', 'kv.mget', 'kv.mget']);
});

test('getAll is atomic in a transaction', async () => {
  const [synap, key] = [client(), name()];
  const values = Object.fromEntries(range(600).map((i) => [`${key}:${i}`, i % 2 ? `[${i}.0]` : 'null']));
  const [, found] = await synap.transaction((tx) => [
    tx.kv.setAll(values),
    tx.kv.getAll([key, ...Object.keys(values)]),
  ]);
  expect(found).toStrictEqual(values);
});

test('scan lists more than a page', async () => {
  const [{ kv }, prefix] = [client(), name()];
  const keys = range(700).map((each) => prefix + each);
  await kv.setAll(Object.fromEntries(keys.map((key) => [key, 'v'])));
  expect((await all(kv.scan({ prefix }))).sort()).toEqual(keys.sort());
});

test('a watch reports changes after a version', async () => {
  const [{ kv }, key] = [client(), name()];
  const { version } = await kv.set(key, 'old');
  await kv.set(key, BINARY);
  const seen: KeyEvent[] = [];
  await kv.watch(key, (event) => seen.push(event), { fromVersion: version }).ready;
  await expect.poll(() => seen).toMatchObject([{ key, value: BINARY }]);
  await kv.delete(key);
  await expect.poll(() => seen[1]).toMatchObject({ key, event: 'del', value: undefined });
});

test('a subscription receives what is published right after it', async () => {
  const [{ pubsub }, channel] = [client(), name()];
  const seen: ChannelMessage[] = [];
  pubsub.subscribe(`${channel}.>`, (message) => seen.push(message));
  expect(await pubsub.publish(`${channel}.a`, { n: 1 }, { metadata: { a_b: 'c' } })).toBe(1);
  await pubsub.publish(`${channel}.b`, BINARY);
  await expect
    .poll(() => seen)
    .toMatchObject([{ channel: `${channel}.a`, payload: { n: 1 }, metadata: { a_b: 'c' } }, { payload: BINARY }]);
});

describe('ackAll', () => {
  async function received(count: number) {
    const [synap, queue] = [client(), name()];
    await synap.queues.create(queue, { leaseMs: 600_000 });
    await synap.queues.publishAll(
      queue,
      range(count).map((payload) => ({ payload })),
    );
    const acked = async () => (await synap.queues.stats(queue)).acked;
    return { synap, acked, deliveries: await synap.queues.receive(queue, { max: count }) };
  }

  test('acknowledges a full batch, and nothing of a larger one', async () => {
    const { synap, acked, deliveries } = await received(1_000);
    await synap.queues.ackAll([]);
    await failure(synap.queues.ackAll([...deliveries, deliveries[0]!]));
    expect(await acked()).toBe(0);
    await synap.queues.ackAll(deliveries);
    expect(await acked()).toBe(1_000);
  });

  test('reports each refused receipt, and acknowledges the others', async () => {
    const { synap, acked, deliveries } = await received(4);
    const [released, done] = [deliveries[1]!, deliveries[2]!];
    await synap.queues.nack(released, { release: true });
    await synap.queues.ack(done);
    const error = await failure(synap.queues.ackAll(deliveries));
    expect(error.code).toBe('LEASE_LOST');
    expect([...error.refused!].map(([receipt, { code }]) => [receipt, code])).toEqual([
      [released.receipt, 'LEASE_LOST'],
      [done.receipt, 'MESSAGE_NOT_FOUND'],
    ]);
    expect(await acked()).toBe(3);
  });

  test('refuses deliveries of several queues, whose receipts can be equal', async () => {
    const [{ synap, acked, deliveries }, other] = [await received(2), await received(2)];
    const error = await failure(synap.queues.ackAll([deliveries[0]!, other.deliveries[1]!]));
    expect([error.code, await acked()]).toEqual(['INVALID_ARGUMENT', 0]);
  });

  test('acknowledges all or none in a transaction', async () => {
    const { synap, acked, deliveries } = await received(3);
    await synap.queues.nack(deliveries[2]!, { release: true });
    const error = await failure(synap.transaction((tx) => [tx.queues.ackAll(deliveries)]));
    expect([error.code, error.failedStep?.item, await acked()]).toEqual(['LEASE_LOST', 2, 0]);
    await synap.transaction((tx) => [tx.queues.ackAll(deliveries.slice(0, 2))]);
    expect(await acked()).toBe(2);
  });
});

test('a batch reaches the partitions of its keys', async () => {
  const [synap, topic] = [client(), name()];
  await synap.topics.create(topic, 4);
  expect(await synap.topics.publishAll(topic, [])).toEqual([]);
  const events = range(20).map((i) => ({ data: i === 0 ? BINARY : { i }, key: `k${i % 7}` }));
  const published = await synap.topics.publishAll(topic, events.slice(0, 10));
  const [later] = await synap.transaction((tx) => [tx.topics.publishAll(topic, events.slice(10))]);
  const places = [...published, ...later];
  for (const [index, event] of events.entries()) {
    const { partitionId, offset } = places[index]!;
    const page = await synap.rooms.read(`${topic}/${partitionId}`, { from: offset, limit: 1 });
    expect(page.events).toMatchObject([event]);
    expect(await synap.topics.publish(topic, event)).toMatchObject({ partitionId });
  }
});

test('a rate limit counts', async () => {
  const [{ limits }, key] = [client(), name()];
  const take = () => limits.take(key, { rate: 1, periodMs: 3_600_000 });
  expect(await take()).toMatchObject({ allowed: true, remaining: 0, retryAfterMs: 0 });
  expect((await take()).allowed).toBe(false);
});

test('log lines reach a filtered tail', async () => {
  const [synap, project] = [client(), name()];
  expect([await synap.logs.createProject(project), await synap.logs.createProject(project)]).toEqual([true, false]);
  const seen: LogRecord[] = [];
  await synap.logs.tail(project, (record) => seen.push(record), { filter: { level__gte: 'warn' }, credit: 1 }).ready;
  const lines = ['info', 'error', 'warn'].map((level) => ({ level, message: `it is ${level}` }));
  expect(await synap.logs.send(project, lines, { source: 'shop' })).toMatchObject({ accepted: 3 });
  await expect.poll(() => seen).toMatchObject([{ message: 'it is error', source: 'shop' }, { level: 'warn' }]);
});

test.each(['websocket', 'http'] as const)('only a chosen request id becomes data over %s', async (transport) => {
  const [synap, type] = [client({ transport }), name()];
  await synap.jobs.createType(type);
  const run = await synap.jobs.run(type);
  expect(run.correlationId).toBe(run.id);
  expect(await synap.command('jobs.run', { type, request_id: 'chosen' })).toMatchObject({ correlation_id: 'chosen' });
});

test('HTTP requests encode names, and refuse those that fetch would resolve', async () => {
  const [synap, key] = [client(), `${name()}/%?🙂`];
  await synap.http('PUT', path`/api/v1/kv/${key}`, { body: BINARY, query: { ttl: 600, nx: undefined } });
  const raw = await synap.fetch('GET', path`/api/v1/kv/${key}`, { query: { raw: true } });
  expect(new Uint8Array(await raw.arrayBuffer())).toEqual(BINARY);
  expect(await synap.http('DELETE', path`/api/v1/kv/${key}`)).toBeUndefined();
  expect(await failure(synap.http('GET', path`/api/v1/kv/${key}`))).toMatchObject({
    code: 'KEY_NOT_FOUND',
    status: 404,
    message: `no such key '${key}'`,
  });
  for (const dots of ['..', '.', '%2e%2E']) {
    expect((await failure(synap.http('DELETE', `/api/v1/kv/${dots}`))).message).toContain('use a command');
  }
  expect(synap.state).toBe('idle');
});

test('only integers that would be rounded become bigint', () => {
  const text = `{"a":[9007199254740991,-9007199254740993,1.2345678901234567,1e+30],"\\" 12345678901234567\\\\":${LARGE}}`;
  const value = { a: [2 ** 53 - 1, -9007199254740993n, 1.2345678901234567, 1e30], '" 12345678901234567\\': LARGE };
  expect(parseJson(text)).toEqual(value);
  expect(stringifyJson(value)).toBe(text);
});
