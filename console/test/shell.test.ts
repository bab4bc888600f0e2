import type { Page } from 'playwright-core';
import { Synap } from 'synap-client';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { api, button, checkView, MARKUP, shows, startServer, test, type Server } from './browser';

test('the keyboard finds a queue', async ({ page }) => {
  const queue = `found ${MARKUP}`;
  await api.http('PUT', `/api/v1/queues/${encodeURIComponent(queue)}`, { body: {} });
  await page.goto('/');
  await shows(page.getByRole('heading', { level: 1 }), 'Overview');

  await page.keyboard.press('/');
  await page.getByRole('combobox').pressSequentially('found');
  await shows(page.getByRole('option'), queue);
  await checkView(page);
  await page.keyboard.press('Enter');

  await shows(page.getByRole('heading', { level: 1 }), queue);
  await api.http('DELETE', `/api/v1/queues/${encodeURIComponent(queue)}`);
});

test('the chosen theme stays after a reload', async ({ page }) => {
  await page.goto('/');

  await button(page, 'Dark theme').click();
  await page.reload();

  await button(page, 'Light theme').waitFor();
  expect(await page.evaluate(() => getComputedStyle(document.documentElement).colorScheme)).toBe('dark');
});

describe('a server with accounts', () => {
  const KEY = 'the-key-of-the-administrator';
  const PASSWORD = 'pässword of ann';
  let server: Server;
  let admin: Synap;

  beforeAll(async () => {
    server = await startServer({ env: { SYNAP_AUTH_ADMIN_KEY: KEY, SYNAP_METRICS_PREFIX: 'own_' } });
    admin = new Synap({ url: server.url, token: KEY });
    const permissions = [{ resource: 'kv:ann:*', actions: ['read', 'write'] }];
    await admin.http('POST', '/auth/users', { body: { username: 'ann', password: PASSWORD, permissions } });
  });
  afterAll(() => server.stop());

  async function signIn(page: Page, password: string): Promise<void> {
    const dialog = page.getByRole('dialog', { name: 'Sign in' });
    await dialog.getByLabel('User').fill('ann');
    await dialog.getByLabel('Password').fill(password);
    await button(dialog, 'Sign in').click();
  }

  test('a user signs in, and keeps what was typed when the sign-in ends', async ({ page }) => {
    await page.goto(server.url);
    await signIn(page, 'a wrong one');
    await page.locator('[name=password][aria-invalid=true]').waitFor();
    await checkView(page);
    await signIn(page, PASSWORD);
    await shows(page.getByRole('main'), 'needs the permission admin=read');

    await page.goto(`${server.url}/#/pubsub?tab=monitor`);
    const typed = page.getByRole('main').getByRole('textbox').first();
    await typed.fill('half a thought');
    await admin.http('POST', '/auth/users/ann/password', { body: { new_password: 'another password' } });
    await signIn(page, 'another password');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await typed.inputValue()).toBe('half a thought');

    await button(page, 'Sign out ann').click();
    await page.getByRole('dialog', { name: 'Sign in' }).waitFor();
    expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
  });

  test('a view that the user may not see is asked for once', async ({ page }) => {
    const permissions = [{ resource: 'kv:bob:*', actions: ['read'] }];
    const body = { command: 'apikey.create', payload: { name: 'bob', permissions } };
    const { payload } = await admin.http<{ payload: { key: { key: string } } }>('POST', '/api/v1/command', { body });
    let asked = 0;
    page.on('request', (request) => request.url().endsWith('/queues/secret/stats') && asked++);
    await page.clock.install();
    await page.goto(`${server.url}/#/queues?name=secret`);
    await button(page, 'Use a key').click();
    await page.getByLabel('API key or token').fill(payload.key.key);
    await button(page, 'Sign in').click();
    await shows(page.getByRole('alert'), /permission/);

    const before = asked;
    for (let polls = 0; polls < 2; polls++)
      await Promise.all([page.waitForResponse('**/health'), page.clock.fastForward(2000)]);
    expect([before > 0, asked]).toEqual([true, before]);
  });

  test('a lost connection is said, and the page continues after it', async ({ page }) => {
    await page.goto(server.url);
    await button(page, 'Use a key').click();
    await page.getByLabel('API key or token').fill(KEY);
    await button(page, 'Sign in').click();
    await shows(page.getByRole('main'), /Keys ?0/);

    await server.kill();
    await shows(page.getByRole('alert'), 'The connection to the server is lost');
    await server.restart();
    await admin.http('PUT', '/api/v1/kv/back', { body: { value: 1 } });

    await shows(page.getByRole('main'), /Keys ?1/);
    expect(await page.getByRole('alert').count()).toBe(0);
  });
});
