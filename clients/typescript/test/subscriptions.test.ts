import { expect, onTestFinished, test, vi } from 'vitest';
import type { Member, SynapError } from '../src/index.js';
import { client, failure, gate, name, proxied, range } from './support.js';

const events = (count: number) => range(count).map((data) => ({ data }));

test('a room continues after its last event, also if it had none', async () => {
  const [[synap, proxy], other, room] = [await proxied(), client(), name()];
  const seen: unknown[] = [];
  await synap.rooms.follow(room, ({ data }) => seen.push(data), {
    create: true,
    credit: 16,
    onGap: (gap) => seen.push(gap),
  }).ready;
  proxy.block();
  await other.rooms.publishAll(room, events(300));
  proxy.cutBefore('"offset":150,');
  proxy.unblock();
  await expect.poll(() => seen).toEqual(range(300));
  expect(proxy.accepted).toBeGreaterThan(2);
});

test('a topic continues in each partition', async () => {
  const [[synap, proxy], other, topic] = [await proxied(), client(), name()];
  await other.topics.create(topic, 3);
  await Promise.all(range(60).map((data) => other.topics.publish(topic, { data, key: `k${data}` })));
  proxy.cutBefore('"data":40,');
  const seen: number[] = [];
  synap.topics.follow<number>(topic, ({ data }) => seen.push(data), { from: 'first' });
  await expect.poll(() => seen.sort((a, b) => a - b)).toEqual(range(60));
  expect(proxy.accepted).toBe(2);
});

test('a watch repeats no change of an operation that was cut', async () => {
  const [[synap, proxy], prefix] = [await proxied(), `{${name()}}`];
  const keys = range(6).map((each) => prefix + each);
  const seen: string[] = [];
  await synap.kv.watch(`${prefix}*`, ({ key, event }) => event === 'expired' && seen.push(key)).ready;
  // Keys of one shard that expire together are one operation, and only its last change has a cursor.
  proxy.cutBefore(`${keys[3]}","event":"expired"`);
  await client().command('kv.mset', { pairs: keys.map((key) => ({ key, value: 'v', ttl_ms: 20 })) });
  await expect.poll(() => seen.sort()).toEqual(keys);
  expect(proxy.accepted).toBe(2);
});

test('removed events and missed messages are reported as gaps', async () => {
  const [[synap, proxy], other, room] = [await proxied(), client(), name()];
  await other.rooms.create(room, { retention: { count: 1 } });
  const [ofRoom, ofChannel]: [unknown[], unknown[]] = [[], []];
  await synap.rooms.follow(room, ({ data }) => ofRoom.push(data), { onGap: ({ reason }) => ofRoom.push(reason) }).ready;
  await synap.pubsub.subscribe(room, ({ payload }) => ofChannel.push(payload), {
    onGap: ({ reason }) => ofChannel.push(reason),
  }).ready;
  proxy.block();
  await other.rooms.publishAll(room, events(5));
  proxy.unblock();
  await expect.poll(() => ofRoom).toEqual(['removed', 4]);
  await synap.pubsub.publish(room, 'later');
  await expect.poll(() => ofChannel).toEqual(['disconnected', 'later']);
});

test('a slow handler holds the server back, also after a reconnect', async () => {
  const [[synap, proxy], room, slow] = [await proxied(), name(), gate()];
  await synap.rooms.create(room);
  await synap.rooms.publishAll(room, events(100));
  const seen: unknown[] = [];
  const credit = async () => (await synap.command<{ subscriptions: object[] }>('subscription.list')).subscriptions;
  synap.rooms.follow(room, ({ data }) => slow.opened.then(() => seen.push(data)), { from: 'first', credit: 10 });
  await expect.poll(credit).toMatchObject([{ credit: 0, offset: 10 }]);
  proxy.cut();
  await expect.poll(credit).toMatchObject([{ subscription: 's2', credit: 0, offset: 10 }]);
  slow.open();
  await expect.poll(() => seen).toEqual(range(100));
});

test('credit does not overtake a subscription that is being reopened', async () => {
  const [room, slow, reopening, handled] = [name(), gate(), gate(), gate()];
  let openings = 0;
  // A follower opens a subscription after its read fence, and executes credit at once.
  class Fenced extends WebSocket {
    override send(text: string): void {
      if (!text.includes('"stream.subscribe"') || ++openings === 1) return super.send(text);
      reopening.open();
      void handled.opened.then(() => setTimeout(() => super.send(text)));
    }
  }
  const [synap, proxy] = await proxied({ WebSocket: Fenced });
  await synap.rooms.create(room);
  await synap.rooms.publishAll(room, events(3));
  const seen: unknown[] = [];
  synap.rooms.follow(room, ({ data }) => (seen.push(data), slow.opened.then(handled.open)), {
    from: 'first',
    credit: 1,
  });
  await expect.poll(() => seen).toEqual([0]);
  proxy.cut();
  await reopening.opened;
  slow.open();
  await expect.poll(() => seen).toEqual(range(3));
});

test('credit and the end of a subscription are sent again if the server is busy', async () => {
  const refused = new Set<string>();
  class Busy extends WebSocket {
    override send(text: string): void {
      const { command, request_id } = JSON.parse(text) as { command: string; request_id: string };
      if (!/^subscription\.(credit|close)$/.test(command) || refused.has(command)) return super.send(text);
      refused.add(command);
      const data = JSON.stringify({ request_id, success: false, code: 'TOO_MANY_REQUESTS', error: 'retry later' });
      setTimeout(() => this.dispatchEvent(new MessageEvent('message', { data })));
    }
  }
  const [synap, room] = [client({ WebSocket: Busy }), name()];
  const seen: unknown[] = [];
  const subscription = synap.rooms.follow(room, ({ data }) => seen.push(data), { create: true, credit: 1 });
  await synap.rooms.publishAll(room, events(3));
  await expect.poll(() => seen).toEqual(range(3));
  subscription.close();
  await expect.poll(() => synap.command('subscription.list')).toMatchObject({ subscriptions: [] });
});

test('a subscription that was open continues after LIMIT_REACHED, with one warning', async () => {
  let refusals = 1;
  let end = () => {};
  const refusal = { code: 'LIMIT_REACHED', error: 'the heap is full' };
  class Full extends WebSocket {
    override send(text: string): void {
      if (!text.includes('"stream.subscribe"')) return super.send(text);
      const { request_id, payload } = JSON.parse(text) as { request_id: string; payload: { subscription: string } };
      const emit = (fields: object) =>
        this.dispatchEvent(new MessageEvent('message', { data: JSON.stringify({ ...fields, ...refusal }) }));
      if (refusals-- > 0) return void setTimeout(() => emit({ request_id, success: false }));
      end = () => emit({ subscription: payload.subscription, type: 'end' });
      super.send(text);
    }
  }
  const [synap, room] = [client({ WebSocket: Full }), name()];
  expect((await failure(synap.rooms.follow(room, () => {}).ready)).code).toBe('LIMIT_REACHED');
  const seen: unknown[] = [];
  const onError = ({ code }: SynapError) => seen.push(code);
  await synap.rooms.follow(room, ({ data }) => seen.push(data), { create: true, onError }).ready;
  await synap.rooms.publish(room, { data: 'before' });
  await expect.poll(() => seen).toEqual(['before']);
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => void warn.mockReset());
  refusals = 2;
  end();
  await synap.rooms.publish(room, { data: 'after' });
  await expect.poll(() => seen.length).toBe(2);
  expect(seen).toEqual(['before', 'after']);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('the heap is full')]]);
});

test.each([
  { code: 'SHARD_MOVING', pauses: [4, 4, 4, 4] },
  { code: 'LIMIT_REACHED', pauses: [4, 8, 16, 32] },
  { code: 'OVERLOADED', pauses: [4, 8, 16, 32] },
  { code: 'DISK_FULL', pauses: [4, 8, 16, 32] },
])('an idle subscription that $code ends after each opening waits $pauses ms', async ({ code, pauses }) => {
  let end = () => {};
  class Ending extends WebSocket {
    override send(text: string): void {
      super.send(text);
      if (!text.includes('"stream.subscribe"')) return;
      const { subscription } = (JSON.parse(text) as { payload: { subscription: string } }).payload;
      const data = JSON.stringify({ subscription, type: 'end', code, error: 'ended by the test' });
      end = () => this.dispatchEvent(new MessageEvent('message', { data }));
    }
  }
  const synap = client({ WebSocket: Ending, backoffMinMs: 8, backoffMaxMs: 64 });
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => void warn.mockReset());
  let openings = 0;
  await synap.rooms.follow(name(), () => {}, { create: true, onOpen: () => openings++ }).ready;
  const waited: unknown[] = [];
  for (const round of range(pauses.length)) {
    // Without jitter, a pause is half of the backoff.
    const [random, timers] = [vi.spyOn(Math, 'random').mockReturnValue(0), vi.spyOn(globalThis, 'setTimeout')];
    end();
    waited.push(timers.mock.calls[0]?.[1]);
    random.mockRestore();
    timers.mockRestore();
    await expect.poll(() => openings).toBe(round + 2);
  }
  expect(waited).toEqual(pauses);
});

test('a subscription ends with its room, its handler or its signal', async () => {
  const [synap, room] = [client(), name()];
  expect((await failure(synap.rooms.follow(room, () => {}).ready)).code).toBe('ROOM_NOT_FOUND');
  const codes: string[] = [];
  const options = { create: true, onError: (error: SynapError) => codes.push(error.code) };
  const controller = new AbortController();
  synap.rooms.follow(room, () => {}, options);
  synap.rooms.follow(room, () => Promise.reject(new Error('bug')), options);
  synap.rooms.follow(room, () => codes.push('closed'), options).close();
  await synap.rooms.follow(room, () => codes.push('aborted'), { ...options, signal: controller.signal }).ready;
  controller.abort();
  await synap.rooms.publish(room, { data: 1 });
  await expect.poll(() => codes).toEqual(['HANDLER_FAILED']);
  await synap.rooms.delete(room);
  await expect.poll(() => codes).toEqual(['HANDLER_FAILED', 'ROOM_NOT_FOUND']);
  expect(await synap.command('subscription.list')).toMatchObject({ subscriptions: [] });
});

test('presence shows the members, also those that changed during a lost connection', async () => {
  const [[synap, proxy], { presence }, room] = [await proxied(), client(), name()];
  const bob = presence.join(room, 'bob', { info: { name: 'Bob' } });
  await bob.ready;
  let members: Member[] = [];
  const names = () => members.map(({ member }) => member).sort();
  synap.presence.join(room, 'ann', { onMembers: (all) => (members = all) });
  await expect.poll(names).toEqual(['ann', 'bob']);
  expect(members).toContainEqual({ member: 'bob', info: { name: 'Bob' } });
  proxy.block();
  bob.close();
  await expect.poll(() => presence.list(room)).toEqual([]);
  proxy.unblock();
  await expect.poll(names).toEqual(['ann']);
  presence.join(room, 'eve');
  await expect.poll(names).toEqual(['ann', 'eve']);
});
