import { describe, expect, inject, onTestFinished, test, vi } from 'vitest';
import type { CommandOptions, Synap, WebSocketClass } from '../src/index.js';
import { startProxy } from './proxy.js';
import { client, failure, name, range } from './support.js';

interface Tap {
  Socket: WebSocketClass;
  sent: string[];
  /** Buffers the server's messages until `pass`. */
  hold(): void;
  held(): number;
  pass(): void;
}

/** A real WebSocket whose messages a test can watch, change and delay. */
function tap(rewrite = (text: string) => text): Tap {
  let held: (() => void)[] | undefined;
  const sent: string[] = [];
  class Socket extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol);
      this.addEventListener('message', (event) => {
        held?.push(() => this.onmessage?.(event));
        if (held) event.stopImmediatePropagation();
      });
    }
    override send(text: string): void {
      sent.push(text);
      super.send(rewrite(text));
    }
  }
  const pass = () => {
    held?.forEach((deliver) => deliver());
    held = undefined;
  };
  return { Socket, sent, hold: () => (held = []), held: () => held?.length ?? 0, pass };
}

/** The wait continues, as if the cancel were lost on its way. */
const withoutCancel = (text: string) => text.replace('connection.cancel', 'connection.unknown');

interface Source {
  take(synap: Synap, call: CommandOptions): Promise<unknown>;
  add(): Promise<unknown>;
  /** Whether the item can be taken. */
  available(): Promise<boolean>;
}

const WAIT = { wait_ms: 25_000 };

function popsOf(command: string) {
  return async (admin: Synap, key: string): Promise<Source> => {
    const isList = command.startsWith('list');
    return {
      take: (synap, call) => synap.command(command, { keys: [key], ...WAIT }, call),
      add: () => (isList ? admin.lists.addLast(key, ['one']) : admin.sortedSets.put(key, 'one', Infinity)),
      available: async () => (await (isList ? admin.lists : admin.sortedSets).size(key)) === 1,
    };
  };
}

const SOURCES = {
  'list.blpop': popsOf('list.blpop'),
  'list.brpop': popsOf('list.brpop'),
  'sortedset.bzpopmin': popsOf('sortedset.bzpopmin'),
  async 'queue.receive'({ queues }: Synap, queue: string): Promise<Source> {
    await queues.create(queue, { leaseMs: 600_000, maxDeliveries: 1 });
    return {
      take: (synap, call) => synap.command('queue.receive', { queue, ...WAIT }, call),
      add: () => queues.publish(queue, 'one'),
      available: async () => (await queues.stats(queue)).ready === 1,
    };
  },
  async 'stream.receive'(admin: Synap, room: string): Promise<Source> {
    const place = { room, group: 'g', consumer: 'c' };
    await admin.rooms.create(room);
    await admin.groups.createShared(room, 'g', { leaseMs: 600_000, maxDeliveries: 1 });
    return {
      take: (synap, call) => synap.command('stream.receive', { ...place, ...WAIT }, call),
      add: () => admin.rooms.publish(room, { data: 'one' }),
      available: async () => (await admin.command<{ data: unknown[] }>('stream.receive', place)).data.length === 1,
    };
  },
};

describe.each(Object.keys(SOURCES) as (keyof typeof SOURCES)[])('%s', (command) => {
  async function waiting(rewrite?: (text: string) => string) {
    const [socket, controller] = [tap(rewrite), new AbortController()];
    const synap = client({ WebSocket: socket.Socket });
    const source = await SOURCES[command](client(), name());
    const taken = source.take(synap, { signal: controller.signal });
    await synap.kv.get(name());
    return { synap, socket, controller, source, taken };
  }

  test('takes nothing after an abort', async () => {
    const { controller, source, taken } = await waiting();
    controller.abort();
    expect(await failure(taken)).toMatchObject({ code: 'ABORTED', outcomeUnknown: false, retryIsSafe: true });
    await source.add();
    expect(await source.available()).toBe(true);
  });

  test('returns what it took before the abort', async () => {
    const { socket, controller, source, taken } = await waiting();
    socket.hold();
    await source.add();
    await expect.poll(() => socket.held()).toBeGreaterThan(0);
    controller.abort();
    socket.pass();
    expect(JSON.stringify(await taken)).toContain('"one"');
  });

  test('gives back an item that it takes after the call has failed', async () => {
    const { synap, socket, controller, source, taken } = await waiting(withoutCancel);
    controller.abort();
    expect(await failure(taken)).toMatchObject({ code: 'ABORTED', outcomeUnknown: true });
    const before = socket.sent.length;
    await source.add();
    await expect.poll(() => socket.sent.length).toBeGreaterThan(before);
    await synap.kv.get(name());
    await expect.poll(source.available).toBe(true);
  });
});

test('a wait takes nothing after its timeout', async () => {
  const [{ lists }, key] = [client(), name()];
  await lists.size(key);
  expect((await failure(lists.takeFirst(key, 25_000, { timeoutMs: 20 }))).code).toBe('DEADLINE_PASSED');
  expect([await lists.addLast(key, ['one']), await lists.size(key)]).toEqual([1, 1]);
});

test('items of an answer that arrives after the call has failed return to their places', async () => {
  const [admin, socket, controller, key] = [client(), tap(), new AbortController(), name()];
  const synap = client({ WebSocket: socket.Socket });
  const items = [new Uint8Array([0xff]), ...range(4).map((each) => new Uint8Array(600_000).fill(65 + each))];
  for (const item of items) await synap.lists.bytes().addLast(key, [item]);
  await synap.sets.add(`${key}s`, ['a', 'b']);
  socket.hold();
  const call = { signal: controller.signal };
  const pops = [
    synap.lists.removeFirst(key, 2, call),
    synap.lists.removeLast(key, 2, call),
    synap.sets.pop(`${key}s`, 2, call),
  ];
  controller.abort();
  for (const error of await Promise.all(pops.map(failure))) expect(error.outcomeUnknown).toBe(true);
  socket.pass();
  const summary = (list: Uint8Array[]) => list.map((each) => [each[0], each.length]);
  await expect.poll(() => admin.lists.bytes().range(key).then(summary)).toEqual(summary(items));
  await expect.poll(() => admin.sets.size(`${key}s`)).toBe(2);
});

test('an item that cannot be given back is logged', async () => {
  const [synap, controller, queue] = [client({ WebSocket: tap(withoutCancel).Socket }), new AbortController(), name()];
  const log = vi.spyOn(console, 'error').mockImplementationOnce(() => {});
  await synap.queues.create(queue);
  const taken = synap.command('queue.receive', { queue, no_ack: true, ...WAIT }, { signal: controller.signal });
  controller.abort();
  await failure(taken);
  await synap.queues.publish(queue, 'one');
  await expect.poll(() => log.mock.calls[0]?.[1]).toMatchObject({ taken: [{ messages: [{ payload: 'one' }] }] });
  log.mockClear();
});

test('waits on many keys all reach the server, beside other calls', async () => {
  const [{ lists }, key, controller] = [client({ pendingMax: 8 }), name(), new AbortController()];
  const waits = range(1_200).map((each) => lists.takeFirst(key + each, 600_000, { signal: controller.signal }));
  const outcomes = Promise.allSettled(waits);
  await lists.addLast(`${key}900`, ['one']);
  expect(await waits[900]).toBe('one');
  controller.abort();
  expect((await outcomes).filter(({ status }) => status === 'rejected')).toHaveLength(1_199);
});

test('a wait outlasts more results than a session keeps', async () => {
  const [{ lists }, key] = [client(), name()];
  const waiting = lists.takeFirst(`{${key}}waits`, 600_000);
  await lists.addLast(key, Array<string>(60).fill('x'.repeat(10_000)));
  await Promise.all(range(60).map((each) => (each % 2 ? lists.removeFirst(key) : lists.takeFirst(key, 1_000))));
  await lists.addLast(`{${key}}waits`, ['one']);
  expect(await waiting).toBe('one');
});

test.each(['websocket', 'http'] as const)('calls above pendingMax wait their turn over %s', async (transport) => {
  const count = transport === 'http' ? 300 : 5_000;
  const warn = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warn.mockRestore());
  const [{ kv }, key, { signal }] = [client({ transport, pendingMax: count / 5 }), name(), new AbortController()];
  const sums = await Promise.all(range(count).map(() => kv.increment(key, 1, { signal })));
  expect(transport === 'http' ? sums.sort((a, b) => a - b) : sums).toEqual(range(count).map((each) => each + 1));
  expect(warn).not.toHaveBeenCalled();
});

test('an aborted call of the backlog is never sent', async () => {
  const [{ kv }, key, controller] = [client({ pendingMax: 1 }), name(), new AbortController()];
  await kv.get(key);
  const calls = range(3).map(() => failure(kv.increment(key, 1, { signal: controller.signal })));
  controller.abort();
  expect((await Promise.all(calls)).map((each) => each.outcomeUnknown)).toEqual([true, false, false]);
  expect(await kv.get(key)).toBe('1');
});

test('close cancels a long wait', async () => {
  const [synap, key] = [client(), name()];
  const waiting = failure(synap.lists.takeFirst(key, 600_000));
  await synap.kv.get(key);
  await synap.close();
  expect(await waiting).toMatchObject({ code: 'CLIENT_CLOSED', outcomeUnknown: false });
});

test('a retry waits only for the remaining time', async () => {
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const [proxy, socket, key] = [await startProxy(inject('url')), tap(), name()];
  const synap = client({ url: proxy.url, WebSocket: socket.Socket });
  const waits = () => socket.sent.flatMap((text) => /"wait_ms":(\d+)/.exec(text)?.[1] ?? []);
  const waiting = synap.lists.takeFirst(key, 600_000);
  await synap.kv.get(key);
  for (now of [100_000, 700_000]) {
    proxy.cut();
    await synap.kv.get(key);
  }
  expect(waits()).toEqual(['600000', '500000', '1']);
  expect(await waiting).toBeNull();
});
