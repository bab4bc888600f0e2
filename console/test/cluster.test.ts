import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { Synap, type SynapError } from 'synap-client';
import { expect, onTestFinished } from 'vitest';
import { act, button, checkView, shows, startServer, test, type Server } from './browser';

const NAMES = ['n1', 'n2', 'n3'];
const LONG = { timeout: 90_000, interval: 200 };

async function freePorts(count: number): Promise<number[]> {
  const listeners = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(listeners.map((listener) => once(listener, 'listening')));
  const ports = listeners.map((listener) => (listener.address() as AddressInfo).port);
  await Promise.all(listeners.map((listener) => once(listener.close(), 'close')));
  return ports;
}

function startCluster(ports: number[]): Promise<Server>[] {
  const nodes = NAMES.map((name, at) => `${name}@127.0.0.1:${ports[at]}`).join();
  return NAMES.map((name) => {
    const settings = ['cluster.enabled=true', `cluster.node=${name}`, `cluster.nodes=[${nodes}]`, 'replication.port=0'];
    return startServer({ args: settings.flatMap((setting) => ['--set', setting]) });
  });
}

test('the leader is drained, and an operator signs in without a quorum', async ({ page }) => {
  const starting = startCluster(await freePorts(NAMES.length));
  onTestFinished(async () => void (await Promise.allSettled(starting.map(async (server) => (await server).stop()))));
  const servers = await Promise.all(starting);
  const leaderOf = async (api: Synap) => (await api.http<{ leader: string }>('GET', '/api/v1/cluster')).leader;
  let drained = '';
  await expect.poll(async () => (drained = await leaderOf(new Synap({ url: servers[0]?.url }))), LONG).not.toBe('');
  const url = servers[NAMES.indexOf(drained)]?.url;
  const api = new Synap({ url });
  const main = page.getByRole('main');

  await page.goto(`${url}/#/cluster`);
  await act(page, `Drain ${drained}`, 'Drain');
  await expect
    .poll(async () => {
      // On a busy machine the members can answer too late. The dialog then says so, and stays open.
      if (await page.getByRole('dialog').getByRole('alert').isVisible()) await button(page, 'Drain').click();
      return page.getByRole('status').textContent();
    }, LONG)
    .toMatch(/has handed over|does not lead/);
  await expect.poll(() => leaderOf(api)).toMatch(new RegExp(`(?!${drained})n\\d`));
  await page.reload();
  await shows(main, new RegExp(`Leader (?!${drained})n\\d.* 3 of 3 .*64: 0–63`));
  await checkView(page);

  await page.goto('about:blank');
  const account = { username: 'root', password: 'correct horse' };
  await api.http('POST', '/api/v1/auth/users', { body: { ...account, roles: ['admin'] } });
  const refusal = (route: string) =>
    api.http('GET', route, { timeoutMs: 1000 }).catch((error: SynapError) => error.status);
  await expect.poll(() => refusal('/api/v1/config')).toBe(401);
  await Promise.all(servers.filter((server) => server.url !== url).map((server) => server.kill()));
  await expect.poll(() => refusal('/api/v1/auth/me?stale=true')).toBe(401);

  await page.goto(`${url}/#/cluster`);
  await page.getByLabel('User').fill(account.username);
  await page.getByLabel('Password').fill(account.password);
  await button(page, 'Sign in').click();
  await shows(main, new RegExp(`no quorum.*Start ${NAMES.filter((name) => name !== drained).join(' or ')}.*1 of 3`));
}, 300_000);
