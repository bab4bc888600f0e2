import { expect, inject, test, vi } from 'vitest';
import { Synap } from '../src/index.js';
import { RequestMonitor } from '../src/middleware.js';
import { client, failure, name } from './support.js';

/** An object that plain JavaScript could pass. */
const untyped = (options: unknown) => options as never;

/** The warnings of an action, without their prefix. */
async function warningsOf(action: () => unknown): Promise<string[]> {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  await action();
  const warnings = warn.mock.calls.map(([text]) => String(text).replace('synap-client: ', ''));
  warn.mockReset();
  return warnings;
}

test('an address alone is the url', async () => {
  for (const address of [inject('url'), [inject('url')], new URL(inject('url'))]) {
    const synap = new Synap(untyped(address));
    // Only this server knows the key.
    const headers = { authorization: `Bearer ${inject('key')}` };
    expect((await failure(synap.http('GET', `/api/v1/kv/${name()}`, { headers }))).code).toBe('KEY_NOT_FOUND');
    await synap.close();
  }
});

test('options of the client that have no effect cause warnings', async () => {
  const options = { url: `${inject('url')}?token=secret`, host: 'a', transport: 'ws', user: 'a', password: 'b' };
  expect(await warningsOf(() => client(untyped(options)))).toEqual([
    'the client ignores the option host',
    'the address of the server belongs in url',
    'transport must be websocket or http',
    'the token replaces user and password',
    'the query of url is ignored; set token, or user and password',
  ]);
  const monitor = untyped({ url: inject('url'), project: 'p', flush: 1, capture: { rate: 1 } });
  expect(await warningsOf(() => new RequestMonitor(monitor).close())).toEqual([
    'the request monitor ignores the option flush',
    'capture ignores the option rate',
  ]);
});

test('the names that the server has for conditions are applied', async () => {
  const [{ kv }, key] = [client(), name()];
  expect((await kv.set(key, 'ann', untyped({ xx: true }))).written).toBe(false);
  expect((await kv.set(key, 'ann', untyped({ nx: true }))).written).toBe(true);
  expect((await kv.set(key, 'bob', untyped({ nx: true }))).written).toBe(false);
});

test('each kind of call warns of an option that it does not read', async () => {
  const [synap, id] = [client(), name()];
  await synap.queues.create(id);
  await synap.jobs.createType(id);
  const warnings = await warningsOf(async () => {
    await synap.kv.set(id, 'v', untyped(60));
    await synap.kv.get(id, untyped({ timeout: 5, unset: undefined }));
    await synap.http('GET', '/health', untyped({ params: {} }));
    await synap.rooms.follow(id, () => {}, untyped({ create: true, offset: 1 })).ready;
    await synap.queues.worker(id, () => {}, untyped({ prefetch: 2, concurency: 2 })).close();
    synap.jobs.worker(id, () => {}, untyped({ returnsResult: true, attempts: 2 }));
  });
  expect(warnings).toEqual([
    'the options of a call must be an object, not a number',
    'kv.get ignores the option timeout',
    'http ignores the option params',
    'stream.subscribe ignores the option offset',
    'a worker ignores the option concurency',
    'a worker ignores the option attempts',
  ]);
});

test('an unknown option that is sent to the server fails the call', async () => {
  const [synap, id] = [client(), name()];
  await synap.queues.create(id);
  await synap.jobs.createType(id);
  await expect(synap.queues.messages(id, untyped({ status: 'ready' })).next()).rejects.toThrow(
    "unknown field 'status'",
  );
  await expect(synap.jobs.runAndWait(id, null, untyped({ delay: 5 }))).rejects.toThrow("unknown field 'delay'");
});
