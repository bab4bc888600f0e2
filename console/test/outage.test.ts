import { fileURLToPath } from 'node:url';
import type { Locator, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { act, button, shows, test } from './browser';
import { Film } from './film';
import { Recipe } from './recipe';

// `packaging/test outage` runs this test, and names an empty folder for it.
const { OUTAGE_FOLDER, PORT = '15700', PATH = '', HOME = '' } = process.env;
const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));
/** The variables that npm needs to reach its registry. */
const OF_NPM = /^npm_config_(registry|cache|cafile)$|^NODE_EXTRA_CA_CERTS$|_proxy$/i;
const CAUSE = 'The folder of the invoices was moved.';
const SOLUTION = 'Move it back, and redrive the dead letters of the job invoice.';

const link = (within: Page | Locator, name: string | RegExp) => within.getByRole('link', { name, exact: true });
const row = (page: Page, text: string) => page.getByRole('row').filter({ hasText: text });

test('the recipe leads from the archive to a shared report', { timeout: 900_000 }, async ({ page }) => {
  const ofNpm = Object.entries(process.env).filter(([name]) => OF_NPM.test(name));
  const recipe = new Recipe(`${CHECKOUT}/docs/guides/recipes/outage.md`, OUTAGE_FOLDER!, Number(PORT), {
    ...(Object.fromEntries(ofNpm) as Record<string, string>),
    ...{ CHECKOUT, PATH, HOME, npm_config_prefer_offline: 'true' },
    // The servers end before the optimizing compiler pays.
    SYNAP_JAVA_OPTS: '-XX:TieredStopAtLevel=1',
  });
  onTestFinished(() => recipe.close());
  const film = new Film(`${CHECKOUT}/target/outage`);
  const terminal = await page.context().newPage();
  const main = page.getByRole('main');

  async function type(title: string, between?: () => Promise<void>) {
    const screen = await recipe.type(title, between);
    if (!screen) return;
    await terminal.setContent(
      '<body style="background:#111;color:#eee"><pre style="font-size:16px;white-space:pre-wrap">',
    );
    await terminal.locator('pre').evaluate((pre, text) => (pre.textContent = text), `# ${title}\n\n${screen}`);
    await film.add(terminal, 'terminal');
  }

  /** Opens a page of the menu, and follows links from there. */
  async function open(title: string, ...links: (string | RegExp)[]) {
    await link(page.getByRole('navigation', { name: 'Pages' }), title).click();
    for (const name of links) await link(main, name).click();
  }

  async function see(name: string, place: Locator, text: string | RegExp) {
    await shows(place, text);
    await film.add(page, name);
  }

  /** For a view that does not ask again by itself. */
  async function find(name: string, text: RegExp) {
    await expect
      .poll(async () => (await main.innerText()).match(text) ?? button(main, 'Find').click(), { interval: 3000 })
      .toBeTruthy();
    await film.add(page, name);
  }

  try {
    await type('Install');
    await type('Start three nodes');
    await type('Sign in');
    await page.goto(/^Open (\S+)/m.exec(recipe.text)![1]!);
    await page.getByLabel('User').fill('root');
    await page.getByLabel('Password').fill(/SYNAP_PASSWORD=(\S+)/.exec(recipe.text)![1]!);
    await film.add(page, 'sign-in');
    await button(page, 'Sign in').click();
    await open('Cluster and replicas');
    await see('cluster', main, '3 of 3');

    await type('Connect a service');
    await open('Logs', 'shop');
    await see('logs', main, 'order 20 is accepted');
    await open('Performance', 'Custom metrics');
    await see('metrics', row(page, 'invoices_total'), 'counter20');

    await type('Break it');

    await type('Find the cause');
    await open('API traffic');
    await shows(row(page, 'GET /invoices'), /[1-9][\d.]* %/);
    await see('traffic', row(page, 'POST /orders/:id'), /orders250 %/);
    await link(main, 'GET /invoices').click();
    await link(main, 'Requests').click();
    const failedRequest = page.getByRole('row').filter({ has: page.getByRole('cell', { name: '500', exact: true }) });
    await link(failedRequest, 'GET /invoices').click();
    await see('request', main, 'Correlation id');
    await main.locator('a[href^="#/trace"]').click();
    await find('trace-of-the-request', /GET \/invoices[^]*cannot answer: ENOENT/);
    await open('Jobs');
    await shows(row(page, 'invoice').locator('.badge'), /^5$/);
    await film.add(page, 'jobs');
    await link(main, 'invoice').click();
    await row(page, 'dead').first().getByRole('link').click();
    await see('run', main, 'Last error ENOENT');
    await main.locator('a[href^="#/trace"]').click();
    await find('trace-of-the-job', /POST \/orders\/2\d[^]*invoice[^]*(cannot write the invoice: ENOENT[^]*){2}/);

    await type('Record the root cause');
    await open('Logs', 'shop', 'Patterns', /^cannot write the invoice/);
    await button(main, 'Explain').click();
    await see('explanation', main, 'What to check');
    await button(main, 'Write an entry').click();
    await page.getByLabel('Title').fill('Invoices cannot be written');
    await page.getByLabel('Cause', { exact: true }).fill(CAUSE);
    await page.getByLabel('Solution', { exact: true }).fill(SOLUTION);
    await page.getByLabel('Visibility').selectOption('public');
    await film.add(page, 'entry');
    await button(main, 'Save').click();
    await see('suggestion', page.getByRole('article', { name: 'Invoices cannot be written' }), SOLUTION);

    await type('Repair and redrive', async () => {
      await open('Jobs');
      await row(page, 'invoice').locator('.badge').click();
      await see('dead-letters', main, 'ENOENT');
      await act(page, 'Redrive all', 'Redrive');
      await see('redriven', main, 'There is no dead letter');
    });
    await open('Jobs');
    await see('completed', row(page, 'invoice'), /0025 ?0/);
    await open('Overview');
    await see('overview', main, 'Memory');

    await type('Share the report');
    await open('Logs', 'shop', 'Investigate', 'Analyses');
    await page.getByLabel('Name', { exact: true }).fill('Missing invoices');
    await button(main, 'Start an analysis').click();
    await act(page, 'Share the report', 'Create a link');
    await see('share', main, 'It is not shown again');
    // The token of the sign-in is only in the first tab.
    await terminal.goto(await page.getByRole('alert').locator('code').innerText());
    await shows(terminal.locator('body'), /Missing invoices.*cannot write the invoice/);
    await shows(terminal.locator('body'), SOLUTION);
    await film.add(terminal, 'report');
    await Promise.all([page.goto('about:blank'), terminal.goto('about:blank')]);

    await type('Stop');
    expect(recipe.rest).toEqual([]);
  } catch (error) {
    await film.add(page, 'failure');
    throw error;
  }
});
