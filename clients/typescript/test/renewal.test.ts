// The conformance suite has the scenarios that all clients share.
import { expect, inject, test, vi } from 'vitest';
import { SynapError } from '../src/index.js';
import { client, failure, gate, limitedKey, name, proxied } from './support.js';

test('a renewal on demand does not use a token that was requested before it', async () => {
  const [{ key }, slow] = [await limitedKey(), gate()];
  const token = vi
    .fn(async () => inject('key'))
    .mockResolvedValueOnce(key)
    .mockReturnValueOnce(slow.opened.then(() => key));
  const synap = client({ token });
  await synap.kv.get(name());
  const renewals = [synap.renewToken(), synap.renewToken(), synap.renewToken()];
  slow.open();
  await Promise.all(renewals);
  await synap.rooms.create(name());
  expect(token).toHaveBeenCalledTimes(3);
});

test('a token that arrives after a reconnect is dropped', async () => {
  const [{ key }, slow] = [await limitedKey(), gate()];
  const token = vi.fn(async () => inject('key'));
  const [synap, proxy] = await proxied({ token });
  await synap.kv.get(name());
  token.mockReturnValueOnce(slow.opened.then(() => key));
  const renewal = synap.renewToken();
  proxy.cut();
  await renewal;
  slow.open();
  await synap.kv.get(name());
  await synap.rooms.create(name());
});

test('a token function that hangs is reported, and called again', async () => {
  const token = vi.fn(async () => inject('key'));
  const synap = client({ token, connectTimeoutMs: 1_000 });
  await synap.kv.get(name());
  const outages: unknown[] = [];
  synap.onOutage((error) => outages.push(error?.code));
  token.mockReturnValueOnce(new Promise(() => {}));
  expect(await failure(synap.renewToken())).toMatchObject({ code: 'TOKEN_UNAVAILABLE', retryIsSafe: true });
  await expect.poll(() => outages).toEqual(['TOKEN_UNAVAILABLE', undefined]);
});

test('a renewal needs a token function, and ends with its client', async () => {
  expect((await failure(client().renewToken())).code).toBe('INVALID_ARGUMENT');
  const synap = client({ token: () => new Promise(() => {}) });
  synap.connect();
  const renewal = failure(synap.renewToken());
  await synap.close();
  expect((await renewal).code).toBe('CLIENT_CLOSED');
});

test('presence outlasts a hook that fails while the members are read', async () => {
  const [synap, room, onMembers] = [client(), name(), vi.fn()];
  await synap.rooms.create(room);
  vi.spyOn(synap.presence, 'list').mockRejectedValueOnce(new SynapError('HOOK_FAILED', 'no response'));
  synap.presence.join(room, 'ann', { onMembers });
  await expect.poll(() => onMembers.mock.lastCall).toEqual([[{ member: 'ann', info: null }]]);
});
