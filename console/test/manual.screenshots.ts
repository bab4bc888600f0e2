/** Renews the pictures of the manual from `./synap demo`, which serves the console of the last `./synap build`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, vi } from 'vitest';
import { shows, test } from './browser';

const ROOT = resolve(import.meta.dirname, '../..');
/** The charts of the overview start with the server, and are at least a minute wide. */
const CHART_MS = 60_000;

/** Returns the console's address. The demo stops with the test. */
async function startDemo(...options: string[]): Promise<string> {
  const words = ['demo', '--http-port=0', '--resp-port=0', ...options];
  const demo = spawn(`${ROOT}/synap`, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(demo, 'exit');
  onTestFinished(async () => {
    demo.kill();
    await exited;
  });
  let output = '';
  demo.stdout.on('data', (chunk) => (output += chunk));
  await vi.waitUntil(() => demo.exitCode !== null || /^ready/m.test(output), 240_000);
  expect(output).toMatch(/^ready/m);
  return /^Console: (.*)/m.exec(output)?.[1] ?? '';
}

/** Opens the address, follows the link if there is one, and saves the view when it has the text. */
async function capture(page: Page, name: string, address: string, text: string | RegExp, link?: string) {
  const main = page.getByRole('main');
  await page.goto(address);
  if (link) await main.getByRole('link', { name: link }).first().click();
  await shows(main, text);
  await expect.poll(() => page.locator('.banner.bad').allTextContents()).toEqual([]);
  await page.mouse.move(0, 0);
  await page.screenshot({ path: `${ROOT}/docs/get-started/console/${name}.png` });
}

test('one server', async ({ page }) => {
  const url = await startDemo();
  const chartsFilled = page.waitForTimeout(CHART_MS);
  const logs = `${url}/#/logs?name=shop&tab=`;
  await capture(page, 'keys', `${url}/#/keys?name=bestsellers&order=desc`, /bestsellers.*Highest first.*Edit/);
  await capture(page, 'logs-analysis', `${logs}analyses`, /Quality score.*pool exhausted/, 'Payment incident');
  await capture(page, 'logs', `${logs}patterns`, /Entries per.*read replica.*Evidence/, 'payment of order');
  await capture(page, 'api', `${url}/#/api?last=900000`, /Quality score.*\/checkout/);
  await capture(page, 'jobs', `${url}/#/jobs`, 'sales-report');
  await capture(page, 'queues', `${url}/#/queues?name=emails&tab=dead&id=1`, /rejected.*Message 1.*@example\.org/);
  await chartsFilled;
  await capture(page, 'overview', `${url}/#/overview`, /Throughput.*keys [1-9]/);
  await capture(page, 'rooms', `${url}/#/rooms?name=orders`, /Events per.*order\.paid/);
});

test('a cluster', async ({ page }) => {
  await capture(page, 'cluster', `${await startDemo('--cluster')}/#/cluster`, /3 of 3.*0–63/);
});
