// Runs the code of the chat recipe in Chromium, on three members, with tokens of ten seconds.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { stripTypeScriptTypes } from 'node:module';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium, type Page } from 'playwright-core';
import { Synap, type SynapError } from 'synap-client';
import { expect, inject, onTestFinished, test } from 'vitest';
import { type Server, startServer } from '../../clients/typescript/test/server';

const CHECKOUT = join(import.meta.dirname, '../..');
const KEY = 'the-key-of-the-chat';
const ROOM = 'chat.lobby';
const MEMBERS = ['n1', 'n2', 'n3'];
const TOKEN_SECONDS = 10;
const OUTAGE_MS = 30_000;

const HTML = `<!doctype html>
<script type="importmap">{"imports": {"synap-client": "/client/index.js"}}</script>
<p id="online"></p><p id="outage"></p><ol id="notices"></ol><ol id="lines"></ol>
<script type="module">
  import { connect, enter } from '/page.js';
  const query = new URLSearchParams(location.search);
  const add = (list, textContent) => list.append(Object.assign(document.createElement('li'), { textContent }));
  window.synap = connect(query.getAll('url'));
  await enter(synap, '${ROOM}', query.get('user'), {
    line: ({ text }) => add(lines, text),
    online: (users) => (online.textContent = users.join()),
    notice: (text) => add(notices, text),
    outage: (error) => (outage.textContent = error?.code ?? ''),
  });
</script>`;

function recipeFile(name: string): string {
  const blocks = readFileSync(join(CHECKOUT, 'docs/guides/recipes/chat.md'), 'utf8').split(/^```.*\n/m);
  return stripTypeScriptTypes(blocks.find((block) => block.startsWith(`// ${name}\n`))!);
}

async function listen(listener?: RequestListener): Promise<{ port: number; close(): void }> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as AddressInfo).port, close: () => server.close().closeAllConnections() };
}

async function startIssuer(): Promise<string> {
  const child = spawn('node', [join(CHECKOUT, 'tests/oidc/issuer.mjs')], { stdio: ['pipe', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill());
  return String(await once(child.stdout, 'data')).trim();
}

async function providerToken(issuer: string, sub: string, claims: object = {}): Promise<string> {
  const client = { grant_type: 'client_credentials', client_id: 'app', client_secret: 'secret' };
  const fields = { ...client, sub, ttl: `${TOKEN_SECONDS}`, claims: JSON.stringify({ rooms: [ROOM], ...claims }) };
  const response = await fetch(`${issuer}/token`, { method: 'POST', body: new URLSearchParams(fields) });
  return ((await response.json()) as { access_token: string }).access_token;
}

/** The application's backend: the page, its tokens, and the subscribe hook. */
class Backend {
  url = '';
  tokenFor: ((user: string) => Promise<string>) | undefined;
  hookStatus = 204;
  readonly issued: string[] = [];
  readonly #scripts = new Map([['/page.js', recipeFile('page.ts')]]);

  async start(): Promise<this> {
    const { port, close } = await listen((request, response) => {
      const path = request.url!.split('?')[0]!;
      if (path === '/hook') return void response.writeHead(this.hookStatus).end();
      if (path === '/') return void response.setHeader('content-type', 'text/html').end(HTML);
      if (path !== '/chat-token') return void response.setHeader('content-type', 'text/javascript').end(this.#js(path));
      // The address of the page stands for a session.
      this.#token(new URL(request.headers.referer!).searchParams.get('user')!).then(
        (token) => response.end(token),
        (error: Error) => response.writeHead(503).end(error.message),
      );
    });
    onTestFinished(close);
    this.url = `http://127.0.0.1:${port}`;
    return this;
  }

  async #token(user: string): Promise<string> {
    if (!this.tokenFor) throw new Error('the backend is down');
    const token = await this.tokenFor(user);
    this.issued.push(user);
    return token;
  }

  #js(path: string): string | undefined {
    const file = join(CHECKOUT, `clients/typescript/src/${/^\/client\/([\w-]+)\.js$/.exec(path)?.[1]}.ts`);
    if (!this.#scripts.has(path) && existsSync(file))
      this.#scripts.set(path, stripTypeScriptTypes(readFileSync(file, 'utf8')));
    return this.#scripts.get(path);
  }
}

async function startCluster(issuer: string, backend: string): Promise<Server[]> {
  const folder = mkdtempSync(join(tmpdir(), 'synap-chat-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'secret'), `whsec_${randomBytes(32).toString('base64')}`);
  const free = await Promise.all([...MEMBERS, ...MEMBERS].map(() => listen()));
  free.forEach((each) => each.close());
  const common = [
    'cluster.enabled=true',
    'cluster.trust_local_users=true',
    `cluster.nodes=${MEMBERS.map((name) => `${name}@127.0.0.1:${free.pop()!.port}`).join()}`,
    'logs.enabled=false',
    `http.allowed_origins=${backend}`,
    `auth.oidc.issuer=${issuer}`,
    'auth.oidc.audience=synap',
    'auth.oidc.leeway_seconds=0',
    "auth.oidc.grants={'stream:${rooms}': watch}",
    `realtime.hook_url=${backend}/hook`,
    `realtime.secret_file=${join(folder, 'secret')}`,
    'realtime.namespaces={chat.: {subscribe_hook: true}}',
  ];
  const start = async (name: string) => {
    const settings = [...common, `cluster.node=${name}`, `replication.port=${free.pop()!.port}`];
    const args = settings.flatMap((each) => ['--set', each]);
    const member = await startServer({ args, env: { SYNAP_AUTH_ADMIN_KEY: KEY } });
    onTestFinished(member.stop);
    return member;
  };
  return Promise.all(MEMBERS.map(start));
}

interface Visitor {
  user: string;
  page: Page;
  sockets: number;
}

/** Each member gets one user with tokens of the provider, and one with tokens of the backend. */
async function openPages(backend: string, urls: string[]): Promise<Visitor[]> {
  const browser = await chromium.connect(inject('shared').browser);
  onTestFinished(() => browser.close());
  const context = await browser.newContext();
  const visitors: Visitor[] = [];
  for (const kind of ['backend', 'provider']) {
    for (const [index, url] of urls.entries()) {
      const visitor = { user: `${kind}-${index}`, page: await context.newPage(), sockets: 0 };
      visitor.page.on('websocket', () => visitor.sockets++).on('pageerror', (error) => expect.soft(error).toBeNull());
      const query = new URLSearchParams([['user', visitor.user], ...[url, ...urls].map((each) => ['url', each])]);
      await visitor.page.goto(`${backend}/?${query}`, { timeout: 120_000 });
      visitors.push(visitor);
    }
  }
  return visitors;
}

/** Publishes ten numbered lines a second, also while the backend is down. */
function startWriter(synap: Synap): { acknowledged: string[]; stop(): Promise<void> } {
  const acknowledged: string[] = [];
  let stopped = false;
  const writing = (async () => {
    for (let number = 0; !stopped; number++) {
      await synap.rooms.publish(ROOM, { data: { user: 'ann', text: `${number}` } }).then(
        () => acknowledged.push(`${number}`),
        (error: SynapError) => expect.soft(error.code).toBe('LEADER_LOST'),
      );
      await sleep(100);
    }
  })();
  const stop = () => ((stopped = true), writing);
  onTestFinished(stop);
  return { acknowledged, stop };
}

async function expectRefusals(page: Page, urls: string[], issuer: string): Promise<void> {
  const now = Math.floor(Date.now() / 1000);
  const claims = (await providerToken(issuer, 'eve', { exp: now + 600 })).split('.')[1];
  const tokens = {
    valid: await providerToken(issuer, 'eve', { exp: now + 600 }),
    expired: await providerToken(issuer, 'eve', { iat: now - 12, exp: now - 2 }),
    foreign: await providerToken(await startIssuer(), 'eve', { exp: now + 600 }),
    unsigned: `${Buffer.from('{"alg":"none"}').toString('base64url')}.${claims}.`,
    misaddressed: await providerToken(issuer, 'eve', { exp: now + 600, aud: 'another' }),
  };
  for (const [kind, token] of Object.entries(tokens)) {
    for (const url of urls) {
      const outcome = await page.evaluate(`{
        const client = new synap.constructor(${JSON.stringify({ url, token })});
        client.rooms.read('${ROOM}').then(() => 'read', (error) => error.code).finally(() => client.close());
      }`);
      expect(outcome, kind).toBe(kind === 'valid' ? 'read' : 'WRONG_CREDENTIALS');
    }
  }
}

async function startChat() {
  const [issuer, backend] = await Promise.all([startIssuer(), new Backend().start()]);
  const members = await startCluster(issuer, backend.url);
  const urls = members.map((each) => each.url);
  const synap = new Synap({ url: urls, token: KEY, transport: 'http', timeoutMs: 60_000 });
  const recipe = await import(/* @vite-ignore */ `data:text/javascript;base64,${btoa(recipeFile('backend.ts'))}`);
  await recipe.createChat(synap, ROOM);
  const tokenFor = (user: string): Promise<string> =>
    user.startsWith('provider') ? providerToken(issuer, user) : recipe.tokenFor(synap, [ROOM], user, TOKEN_SECONDS);
  // The action watch needs a feature level, which the cluster reaches shortly after its start.
  await expect.poll(() => tokenFor('backend')).toBeTruthy();
  backend.tokenFor = tokenFor;
  return { issuer, backend, members, urls, synap, tokenFor, visitors: await openPages(backend.url, urls) };
}

test('a chat passes a key rotation, an outage of the backend and a leader kill', { timeout: 900_000 }, async () => {
  const { issuer, backend, members, urls, synap, tokenFor, visitors } = await startChat();
  const users = visitors.map((each) => each.user);
  const texts = (selector: string) => Promise.all(visitors.map(({ page }) => page.locator(selector).allTextContents()));
  const expectAll = (selector: string, wanted: unknown) =>
    expect.poll(() => texts(selector), { interval: 500, message: selector }).toEqual(users.map(() => wanted));
  const control = (action: string) => fetch(`${issuer}/test/${action}`, { method: 'POST' });
  await expectAll('#online', [users.join()]);
  const writer = startWriter(synap);
  const expectHealthy = async () => {
    const [from, line] = [backend.issued.length, writer.acknowledged.length];
    const renewals = (user: string) => backend.issued.slice(from).filter((each) => each === user).length;
    await expect.poll(() => users.filter((user) => renewals(user) < 2)).toEqual([]);
    await expect.poll(() => writer.acknowledged.length).toBeGreaterThan(line);
    await expectAll('#lines li', expect.arrayContaining([writer.acknowledged.at(-1)]));
    await expectAll('#online', [users.join()]);
    await expectAll('#outage', ['']);
  };

  const sockets = visitors.map((each) => each.sockets);
  await control('rotate');
  await expectHealthy();
  expect(visitors.map((each) => each.sockets)).toEqual(sockets);

  Object.assign(backend, { tokenFor: undefined, hookStatus: 503 });
  await control('down');
  await sleep(OUTAGE_MS - TOKEN_SECONDS * 1000);
  const whenExpired = writer.acknowledged.at(-1);
  await sleep(TOKEN_SECONDS * 1000);
  await expectAll('#outage', [expect.stringMatching(/TOKEN_UNAVAILABLE|NOT_CONNECTED/)]);
  await control('up');
  backend.tokenFor = tokenFor;
  // The provider's tokens have no leeway, so their users must subscribe again, and get nothing until the hook is back.
  for (const { page } of visitors.filter((each) => each.user.startsWith('provider'))) {
    await expect.poll(() => page.textContent('#outage')).toBe('HOOK_FAILED');
    expect(await page.locator('#lines li').allTextContents()).not.toContain(whenExpired);
  }
  backend.hookStatus = 204;
  await expectHealthy();
  await expectRefusals(visitors[0]!.page, urls, issuer);

  const { leader } = await synap.http<{ leader: string }>('GET', '/api/v1/cluster');
  await members[MEMBERS.indexOf(leader)]!.kill();
  await expectHealthy();

  await writer.stop();
  const stored: string[] = [];
  for (let more = true; more;) {
    const page = await synap.rooms.read<{ text: string }>(ROOM, { from: stored.length });
    stored.push(...page.events.map((each) => each.data.text));
    more = page.more;
  }
  expect(stored.filter((each) => writer.acknowledged.includes(each))).toEqual(writer.acknowledged);
  await expectAll('#lines li', stored);
  await expectAll('#notices li', []);
  console.log(`${users.length} pages have all ${stored.length} events once, with ${backend.issued.length} tokens`);
});
