/** Renews the pictures of the manual from `./synap demo --cluster`, which serves the console of the last `./synap build`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import type { Page } from 'playwright-core';
import { Synap } from 'synap-client';
import { afterAll, beforeAll, expect, vi } from 'vitest';
import { act, button, shows, test } from './browser';
import { choose, shopLog } from './logs';

const ROOT = resolve(import.meta.dirname, '../..');
/** The charts of the overview start when the console is opened. */
const CHART_MS = 75_000;
const LOGS = 'logs?name=shop&tab=';

const follow = (name: string | RegExp) => (page: Page) =>
  page.getByRole('main').getByRole('link', { name }).first().click();
const press = (name: string) => (page: Page) => button(page, name).first().click();

/** By file name: the address, the text of the finished view, and the steps that lead to it. */
const VIEWS: Record<string, [string, string | RegExp, ...((page: Page) => Promise<void>)[]]> = {
  cluster: ['cluster', /3 of 3.*0–63/],
  users: ['users', 'storefront'],
  config: ['config', 'memory.max'],
  keys: ['keys?prefix=product:&name=product:2', 'grinder'],
  queues: ['queues?name=emails&tab=dead&id=1', '@example.org'],
  pubsub: ['pubsub?tab=monitor&channel=shop.stock', /(left.*){6}/],
  logs: [`${LOGS}patterns`, 'Entries per', follow(/^payment of order/)],
  'logs-search': [`${LOGS}search`, /records, in steps.*placed order/],
  'logs-preview': [
    `${LOGS}files`,
    '400 entries',
    (page) => choose(page, 'checkout.log', Buffer.from(shopLog(400).join('\n'))),
  ],
  'logs-alerts': [`${LOGS}alerts`, /errors.*firing/],
  'logs-timeline': [`${LOGS}timeline`, 'Reference clock'],
  'logs-analysis': [`${LOGS}analyses`, 'Quality score', follow('Payment incident')],
  'logs-share': [
    `${LOGS}analyses`,
    /Support ?active/,
    follow('Payment incident'),
    (page) => act(page, 'Share the report', 'Create a link', { Name: 'Support' }),
  ],
  'logs-knowledge': [`${LOGS}knowledge&entry=payment-pool`, 'read replica'],
  'logs-assistant': [`${LOGS}assistant`, 'payment of order', press('Ask')],
  api: ['api?last=900000', '/checkout'],
  trace: ['trace', 'order.packed', follow(/^order-/)],
  mcp: [
    'mcp?tool=log_pattern_list',
    'payment of order',
    (page) => page.getByLabel('project (required)').fill('shop'),
    press('Call'),
  ],
  slowlog: ['slowlog', 'KEYS'],
  performance: ['performance', 'kv.get'],
  'rooms-causes': ['rooms?name=orders&offset=1', 'order.packed'],
  rooms: ['rooms?name=orders', /Events per.*order\.paid/],
  overview: [
    'overview',
    'Throughput',
    (page) => page.waitForFunction((ms) => performance.now() > ms, CHART_MS, { polling: 1000, timeout: 0 }).then(),
  ],
};

const demo = spawn(`${ROOT}/synap`, ['demo', '--cluster', '--http-port=0', '--resp-port=0'], {
  stdio: ['ignore', 'pipe', 'inherit'],
});
const exited = once(demo, 'exit');
let output = '';
demo.stdout.on('data', (chunk) => (output += chunk));
const urlOf = (member: string) => `http://${new RegExp(`^${member} http=(\\S+)`, 'm').exec(output)?.[1]}`;

beforeAll(async () => {
  await vi.waitUntil(() => demo.exitCode !== null || /^ready/m.test(output), 240_000);
  expect(output).toMatch(/^ready/m);
});

afterAll(async () => {
  demo.kill();
  await exited;
});

test('each view of the manual has data', async ({ page }) => {
  // The leader executes the commands, so it has their metrics.
  const { leader } = await new Synap({ url: urlOf('n1') }).http<{ leader: string }>('GET', '/api/v1/cluster');
  for (const [name, [address, text, ...steps]] of Object.entries(VIEWS)) {
    await page.goto(`${urlOf(leader)}/#/${address}`);
    for (const step of steps) await step(page);
    await shows(page.getByRole('main'), text);
    await page.mouse.move(0, 0);
    await page.screenshot({ path: `${ROOT}/docs/get-started/console/${name}.png` });
  }
});
