import { readFile } from 'node:fs/promises';
import { inspect } from 'node:util';
import { describe, expect, inject, onTestFinished, test, vi } from 'vitest';
import { NUMBERED, READS } from '../src/commands.js';
import { type State, Synap, SynapError } from '../src/index.js';
import { startProxy } from './proxy.js';
import { serve } from './receiver.js';
import { client, failure, limitedKey, name, proxied, range } from './support.js';

describe.each(['websocket', 'http'] as const)('over %s', (transport) => {
  test('a write whose answer is lost is executed once', async () => {
    const [[synap, proxy], key] = [await proxied({ transport }), name()];
    proxy.cutBefore('"value":1');
    expect(await synap.kv.increment(key)).toBe(1);
    expect(proxy.accepted).toBeGreaterThan(1);
    expect(await synap.kv.get(key)).toBe('1');
  });

  test('an original that arrives after its retry changes nothing', async () => {
    const [[synap, proxy], key] = [await proxied({ transport }), name()];
    await synap.queues.create(key);
    const deliverDelete = proxy.delayNextRequest();
    await synap.kv.delete(key);
    await client().kv.set(key, 'later');
    const deliverPause = proxy.delayNextRequest();
    await synap.command('queue.pause', { queue: key });
    await synap.command('queue.resume', { queue: key });

    await deliverDelete();
    await deliverPause();

    expect(await synap.kv.get(key)).toBe('later');
    expect(JSON.stringify(await synap.command('queue.stats', { queue: key }))).toContain('"paused":false');
  });

  test('a hook that refuses a retry leaves the outcome unknown', async () => {
    const [synap, proxy] = await proxied({ transport });
    proxy.renameError('QUEUE_NOT_FOUND', 'HOOK_FAILED');
    proxy.cutBefore('HOOK_FAILED');
    const published = synap.command('queue.publish', { queue: name(), payload: 'x' });
    await expect(published).rejects.toMatchObject({ code: 'HOOK_FAILED', outcomeUnknown: true });
  });

  test('a write without a session is not repeated, and its error says so', async () => {
    const [synap, proxy] = await proxied({ transport });
    proxy.cutBefore('subscribers_matched');
    expect(await failure(synap.pubsub.publish(name(), 1))).toMatchObject({
      code: 'CONNECTION_LOST',
      outcomeUnknown: true,
      retryIsSafe: false,
    });
  });

  test('a wait ends with its signal or its time limit', async () => {
    const [{ rooms }, room] = [client({ transport }), name()];
    await rooms.create(room);
    const controller = new AbortController();
    const waiting = failure(rooms.read(room, { waitMs: 100_000 }, { signal: controller.signal }));
    controller.abort();
    expect((await waiting).code).toBe('ABORTED');
    const late = await failure(rooms.read(room, { waitMs: 100_000 }, { timeoutMs: 20 }));
    expect(late).toMatchObject({ code: 'DEADLINE_PASSED', retryIsSafe: true });
  });

  test('a wrong key is refused at once', async () => {
    const synap = client({ transport, token: 'a-key-that-nobody-has' });
    expect((await failure(synap.kv.get('k'))).code).toMatch(/WRONG_CREDENTIALS|UNAUTHENTICATED/);
    expect(synap.state).toBe('idle');
  });

  test('the next address is used if one fails', async () => {
    const broken = await startProxy(inject('url'));
    broken.block();
    expect(await client({ transport, url: [broken.url, inject('url')] }).kv.increment(name())).toBe(1);
    expect(broken.accepted).toBeGreaterThan(0);
  });

  test('a member without a leader is left for the next address', async () => {
    const member = await startProxy(inject('url'));
    member.renameError('QUEUE_NOT_FOUND', 'NO_LEADER');
    const { queues } = client({ transport, url: [member.url, inject('url')] });
    expect((await failure(queues.publish(name(), 1))).code).toBe('QUEUE_NOT_FOUND');
  });

  test('a replica is left for the next address', async () => {
    const replica = await startProxy(inject('url'));
    replica.renameError('QUEUE_NOT_FOUND', 'READ_ONLY');
    const publish = (url: string[]) => failure(client({ transport, url }).queues.publish(name(), 1));
    expect((await publish([replica.url])).code).toBe('READ_ONLY');
    expect((await publish([replica.url, inject('url')])).code).toBe('QUEUE_NOT_FOUND');
  });

  test('a token is trimmed, and no error shows it', async () => {
    expect(await client({ transport, token: `${inject('key')}\n` }).kv.get(name())).toBeNull();
    const error = await failure(client({ token: 'top\nsecret' }).http('GET', '/health'));
    expect(inspect(error)).not.toContain('secret');
  });
});

test('writes keep their order across many lost connections', async () => {
  const [[synap, proxy], key] = [await proxied(), name()];
  const sums = range(600).map(async () => {
    const sum = await synap.kv.increment(key);
    if (sum % 150 === 1) proxy.cutBefore(`"value":${sum + 149},`);
    return sum - 1;
  });
  proxy.cutBefore('"value":50,');
  expect(await Promise.all(sums)).toEqual(range(600));
  expect(proxy.accepted).toBeGreaterThan(1);
});

test('a write that cannot be repeated in time has an unknown outcome, and one that was never sent has none', async () => {
  const [[synap, proxy], key] = [await proxied(), name()];
  await synap.kv.get(key);
  proxy.mute();
  const controller = new AbortController();
  const sent = failure(synap.kv.increment(key, 1, { signal: controller.signal }));
  await expect.poll(() => proxy.dropped).toBeGreaterThan(0);
  proxy.block();
  await expect.poll(() => synap.state).toBe('reconnecting');
  controller.abort();
  expect(await sent).toMatchObject({ outcomeUnknown: true, retryIsSafe: false });
  const unsent = await failure(synap.kv.increment(key, 1, { timeoutMs: 20 }));
  expect(unsent).toMatchObject({ code: 'NOT_CONNECTED', outcomeUnknown: false, retryIsSafe: true });
  proxy.unblock();
  expect(await synap.kv.get(key)).toBe('1');
});

test('the heartbeat finds a silent connection, and the state shows it', async () => {
  const [synap, proxy] = await proxied({ heartbeatMs: 100 });
  const states: State[] = [];
  synap.onState((state) => states.push(state));
  await synap.kv.get(name());
  proxy.mute();
  expect(await synap.kv.increment(name())).toBe(1);
  await synap.close();
  expect([...new Set(states)]).toEqual(['connecting', 'connected', 'reconnecting', 'closed']);
});

test('pauses between attempts grow up to their limit', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const starts: number[] = [];
  class Silent {
    constructor() {
      starts.push(Date.now());
    }
    send() {}
    close() {}
  }
  const synap = new Synap({ WebSocket: Silent, connectTimeoutMs: 1, backoffMinMs: 100, backoffMaxMs: 800 });
  synap.connect();
  vi.advanceTimersByTime(5_000);
  await synap.close();
  for (const [index, most] of [100, 200, 400, 800, 800, 800].entries()) {
    expect(starts[index + 1]! - starts[index]! - 1).toSatisfy((pause: number) => pause >= most / 2 && pause <= most);
  }
  expect(vi.getTimerCount()).toBe(0);
});

test('waiting calls leave room for others', async () => {
  const [{ rooms }, room] = [client(), name()];
  await rooms.create(room);
  const reads = range(100).map(() => rooms.read(room, { waitMs: 200_000 }));
  await rooms.publish(room, { data: 1 });
  expect((await Promise.all(reads)).every((page) => page.events.length === 1)).toBe(true);
});

test('the number and the size of calls are limited', async () => {
  const { kv } = client({ pendingMax: 1, backlogMax: 1 });
  const accepted = [kv.get('none'), kv.get('none')];
  expect(await failure(kv.get('none'))).toMatchObject({ code: 'TOO_MANY_IN_FLIGHT', retryIsSafe: true });
  await Promise.all(accepted);
  expect((await failure(kv.set(name(), 'x'.repeat(5 << 20)))).message).toContain('messageBytesMax');
  expect((await failure(kv.set(name(), 'x'.repeat(2 << 20)))).message).toContain('message_bytes_max of the server');
  expect(await kv.get('none')).toBeNull();
});

test('a password logs in, and a token function is asked for each connection', async () => {
  const [user, password] = [name(), 'pässword: long enough'];
  await client().command('user.create', { username: user, password, roles: ['admin'] });
  const synap = client({ token: undefined, user, password });
  expect(await synap.command('auth.me')).toMatchObject({ username: user });
  expect(await synap.http('GET', '/api/v1/auth/me')).toMatchObject({ username: user });
  const token = vi.fn(async () => inject('key')).mockRejectedValueOnce(new Error('the backend is down'));
  expect(await client({ token }).kv.get(name())).toBeNull();
  expect(token).toHaveBeenCalledTimes(2);
});

test('a call that meets an ended login is sent again with the next token', async () => {
  const created = await limitedKey();
  const token = vi.fn(() => inject('key')).mockReturnValueOnce(created.key);
  const synap = client({ token });
  await synap.kv.get(name());
  await client().command('apikey.remove', { id: created.id });
  expect(await synap.kv.increment(name())).toBe(1);
});

test('the client knows the commands and the errors of the server', async () => {
  const synap = client();
  const { commands } = await synap.command<{ commands: string[] }>('command.list');
  for (const command of commands) {
    const body = { command, payload: {}, session: 'cd'.repeat(16), number: 1 };
    const { code } = await synap.http<{ code: string }>('POST', '/api/v1/command', { body });
    expect(NUMBERED.test(command), command).toBe(code !== 'NOT_SUPPORTED');
  }
  expect(commands.filter((each) => /\.consume$/.test(each) && !READS.test(each))).toEqual(['queue.consume']);

  const source = new URL('../../../protocol/src/main/java/io/synap/protocol/error/ErrorCode.java', import.meta.url);
  const kinds = [...(await readFile(source, 'utf8')).matchAll(/(\w+)\(\s*Kind\.(\w+),/g)];
  expect(kinds).not.toEqual([]);
  for (const [, code = '', kind = ''] of kinds) {
    const flags = { retryIsSafe: kind === 'UNAVAILABLE', outcomeUnknown: /INDETERMINATE|FAULT/.test(kind) };
    expect(new SynapError(code, '')).toMatchObject({ code, ...flags });
  }
});

test('close waits for earlier calls and refuses later ones', async () => {
  const synap = client();
  const earlier = synap.kv.increment(name());
  await synap.close();
  expect(await earlier).toBe(1);
  expect((await failure(synap.kv.get('k'))).code).toBe('CLIENT_CLOSED');
  expect((await failure(synap.http('GET', '/health'))).code).toBe('CLIENT_CLOSED');
});

test('a runtime without WebSocket is told what to do', async () => {
  vi.stubGlobal('WebSocket', undefined);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect((await failure(client().kv.get('k'))).message).toContain('set the option WebSocket');
});

test('a misspelt argument is refused', async () => {
  const [synap, key] = [client(), name()];
  const error = await failure(synap.command('kv.set', { key, value: 'v', tll: 5 }));
  expect(error.code).toBe('INVALID_ARGUMENT');
  expect(error.message).toContain("unknown field 'tll'; nearest is 'ttl'");
  expect(await synap.kv.exists(key)).toBe(false);
});

test.each([
  { url: [] },
  { url: 'redis://localhost' },
  { url: 'http://a:b@localhost' },
  { timeoutMs: 0 },
  { user: 'a' },
])('the options %j are refused', (options) =>
  expect(() => new Synap(options)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' })),
);

test('a connection that a hook refuses ends its calls and is not opened again', async () => {
  class Refused {
    onopen?: () => void;
    onclose?: (event: { code: number; reason: string }) => void;
    constructor() {
      queueMicrotask(() => this.onopen?.());
    }
    send(): void {
      queueMicrotask(() => this.onclose?.({ code: 4430, reason: 'please sign in' }));
    }
    close(): void {}
  }
  const synap = client({ token: undefined, WebSocket: Refused });
  const error = await failure(synap.kv.increment('k'));
  expect(error).toMatchObject({ code: 'HOOK_REFUSED', message: 'please sign in', outcomeUnknown: false });
  expect(synap.state).toBe('idle');
});

test('a write that the member could not repeat is not repeated', async () => {
  const [synap, proxy] = await proxied({ transport: 'websocket' });
  proxy.renameError('QUEUE_NOT_FOUND', 'LEADER_LOST');
  expect(await failure(synap.queues.publish(name(), 1))).toMatchObject({ code: 'LEADER_LOST', outcomeUnknown: true });
  const paused = await failure(synap.command('queue.pause', { queue: name() }));
  expect(paused).toMatchObject({ code: 'LEADER_LOST', outcomeUnknown: true });
  expect(proxy.accepted).toBe(1);
});

test('a write follows only the redirects that keep its method', async () => {
  const other = await serve(({ method, headers }, response) => response.end(`${method} ${headers.authorization}`));
  const url = await serve((request, response) => {
    const [, status, ...rest] = (request.url ?? '').split('/');
    if (status === 'end') return void request.pipe(response.setHeader('x-login', request.headers.authorization ?? ''));
    const location = status === 'loop' ? request.url : rest[0] === 'other' ? other : `/${rest.join('/')}`;
    response.writeHead(Number(status) || 307, { location }).end();
  });
  const synap = client({ url, token: 'key' });
  for (const route of ['/301/end', '/302/end', '/303/end', '/308/302/end', '/loop']) {
    expect(await failure(synap.http('POST', route, { body: 1 }))).toMatchObject({ code: 'HTTP_ERROR' });
  }
  const kept = await synap.fetch('POST', '/307/308/end', { body: 1 });
  expect([await kept.text(), kept.headers.get('x-login')]).toEqual(['1', 'Bearer key']);
  expect(await synap.http('PUT', '/301/end', { body: 1 })).toBe('1');
  expect(await synap.http('POST', '/307/other')).toBe('POST undefined');
  expect(await synap.http('GET', '/302/other')).toBe('GET undefined');
});

test('a write keeps its method in a browser, which hides redirects', async () => {
  const { fetch } = globalThis;
  const browser = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const response = await fetch(url, init);
    const hidden = init?.redirect === 'manual' && response.headers.has('location');
    return hidden ? Object.defineProperties(response, { type: { value: 'opaqueredirect' } }) : response;
  });
  onTestFinished(() => browser.mockRestore());
  const url = await serve(({ method, url = '' }, response) => {
    const [, first, second] = url.split('/');
    if (first?.startsWith('login') || (second === 'own' && method !== 'POST')) response.end('a page');
    else response.writeHead(Number(first), { location: second === 'own' ? url : `/${second}?next=${url}` }).end();
  });
  const moved = await serve((request, response) => {
    if (request.url?.startsWith('/moved/')) response.end(`${request.method} ${request.headers.authorization}`);
    else response.writeHead(Number(request.url?.slice(1, 4)), { location: `/moved${request.url}` }).end();
  });
  for (const route of ['/301/kv', '/302/kv?a=1', '/307/kv', '/308/kv']) {
    expect(await client({ url: moved, token: 'key' }).http('POST', route, { body: 1 })).toBe('POST Bearer key');
  }
  for (const route of ['/302/login', '/303/own']) {
    const error = await failure(client({ url }).http('POST', route, { body: 1 }));
    expect(error).toMatchObject({ code: 'HTTP_ERROR', outcomeUnknown: true });
  }
});

test('only job commands are retried until their feature is ready', async () => {
  let requests = 0;
  const url = await serve((_, response) => {
    const isReady = ++requests === 2;
    const answer = isReady ? { success: true, payload: { id: 'mail:k' } } : { code: 'FEATURE_NOT_READY' };
    response.writeHead(isReady ? 200 : 503, { 'content-type': 'application/json' }).end(JSON.stringify(answer));
  });
  const synap = client({ transport: 'http', url });
  expect((await synap.jobs.run('mail')).id).toBe('mail:k');
  expect((await failure(synap.queues.publish('mail', 1))).code).toBe('FEATURE_NOT_READY');
  expect(requests).toBe(3);
});
