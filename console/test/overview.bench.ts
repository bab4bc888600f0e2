import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import type { Samples } from '../src/lib/history.svelte';
import { api, shared, test } from './browser';

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;

/** The processor time of the server's threads, from Linux' scheduler. */
function serverNanos(): number {
  const info = execFileSync('redis-cli', ['-p', String(shared.respPort), 'INFO', 'server'], { encoding: 'utf8' });
  const threads = `/proc/${/process_id:(\d+)/.exec(info)?.[1]}/task`;
  return readdirSync(threads).reduce(
    (sum, id) => sum + parseInt(readFileSync(`${threads}/${id}/schedstat`, 'utf8')),
    0,
  );
}

describe('the speed of the console', { timeout: 900_000 }, () => {
  test('the first page', async ({ page }) => {
    await (await page.context().newCDPSession(page)).send('Network.setCacheDisabled', { cacheDisabled: true });
    const millis = [];
    for (let round = 0; round < 9; round++) {
      await page.goto('about:blank');
      await page.goto('/', { waitUntil: 'commit' });
      const shown = await page.waitForFunction(() => document.querySelector('figure canvas') && performance.now());
      millis.push(Math.round(Number(await shown.jsonValue())));
    }
    console.log(`until the overview has its figures and charts: ${millis.join(', ')} ms`);
    expect(median(millis)).toBeLessThan(1000);
  });

  test('the cost for an idle server', async ({ page }) => {
    const percentOfCore = async () => {
      await wait(30_000);
      const before = serverNanos();
      await wait(60_000);
      return ((serverNanos() - before) / 60e9) * 100;
    };
    await api.http('PUT', '/api/v1/queues/watched', { body: {} });
    const alone = await percentOfCore();
    for (const view of ['overview', 'queues?name=watched']) {
      await page.goto(`/#/${view}`);
      const watched = await percentOfCore();
      console.log(`the server uses ${alone.toFixed(2)} % of a core alone, ${watched.toFixed(2)} % with ${view} open`);
      expect.soft(watched - alone).toBeLessThan(1);
    }
  });

  test('charts with a full history', async ({ page }) => {
    const browser = await page.context().newCDPSession(page);
    await browser.send('Performance.enable');
    const busyMillis = async () =>
      1000 *
      ((await browser.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')?.value ??
        NaN);
    // The server would take half an hour to fill its history, so its last sample is repeated.
    await page.route('**/metrics/summary*', async (route) => {
      const { lines } = ((await (await route.fetch()).json()) as { charts: Samples }).charts;
      const ages_ms = Array.from({ length: 360 }, (_, at) => 5000 * (359 - at));
      const filled = Object.entries(lines).map(([name, line]) => [
        name,
        ages_ms.map((age) => (line.at(-1) ?? 1) + (age % 7)),
      ]);
      await route.fulfill({ json: { charts: { ages_ms, lines: Object.fromEntries(filled) } } });
    });
    await page.goto('/');

    const millis = [];
    for (let round = 0; round < 9; round++) {
      const before = await busyMillis();
      await page.waitForResponse('**/metrics/summary*');
      await wait(500);
      millis.push((await busyMillis()) - before);
    }
    const charts = await page.getByRole('figure').count();
    console.log(
      `reading the metrics and drawing ${charts} charts: ${median(millis).toFixed(1)} ms of the page's thread`,
    );
    expect(median(millis) / charts).toBeLessThan(8);
  });
});
