import { expect } from 'vitest';
import { act, api, button, checkView, MARKUP, shows, test } from './browser';

test('keys are found by prefix, and read page by page', async ({ page }) => {
  const cart = (at: number) => [`shop:cart:${at}`, JSON.stringify({ user: at, items: ['tea'] })];
  for (const from of [0, 600])
    await api.kv.setAll(Object.fromEntries(Array.from({ length: 600 }, (_, at) => cart(from + at))));
  for (const name of ['ann', 'bob', 'cleo']) {
    const session = { user: name, roles: ['customer'], cart: 'shop:cart:17', language: 'en' };
    await api.kv.setJson(`shop:session:${name}`, session, { ttlMs: 1_800_000 });
  }
  await page.goto('/#/keys');
  await page.getByLabel('Prefix', { exact: true }).fill('shop:');
  await button(page, 'Find').click();
  await shows(page.getByRole('main'), /\d keys so far, in no order/);
  await button(page, 'Read more').click();
  await shows(page.getByRole('main'), '1,203 keys.');
  await page.getByRole('link', { name: 'shop:session:', exact: true }).click();
  await page.getByRole('link', { name: 'shop:session:bob' }).click();
  await shows(page.getByRole('group', { name: 'Value' }), '"user": "bob"');
  await checkView(page);
});

test('an edit keeps line ends and the time to live, and reports a concurrent change', async ({ page }) => {
  const dialog = page.getByRole('dialog');
  await api.kv.set(MARKUP, '\ufeffone\r\ntwo', { ttlMs: 3_600_000 });
  await page.goto(`/#/keys?${new URLSearchParams({ name: MARKUP })}`);
  await button(page, `Edit ${MARKUP}`).click();
  const field = dialog.getByRole('textbox', { name: 'Value' });
  await field.fill(`${await field.inputValue()}\nthree`);
  await api.kv.set(MARKUP, MARKUP, { keepTtl: true });
  await button(dialog, 'Save').click();
  await shows(dialog, 'another client has changed the key');
  await shows(dialog.getByRole('group', { name: 'The present value' }), MARKUP);
  expect(await api.kv.get(MARKUP)).toBe(MARKUP);

  await button(dialog, 'Save anyway').click();
  await expect.poll(() => api.kv.get(MARKUP)).toBe('\ufeffone\r\ntwo\r\nthree');
  expect(await api.kv.ttl(MARKUP)).toBeLessThan(3_600_001);
  await act(page, `TTL of ${MARKUP}`, 'Save', { 'Seconds from now': '' });
  await expect.poll(() => api.kv.ttl(MARKUP)).toBe(Infinity);
  await act(page, `Delete ${MARKUP}`, 'Delete');
  await expect.poll(() => api.kv.get(MARKUP)).toBeNull();
});

test('a key is created once, also with a name that no path can hold', async ({ page }) => {
  await page.goto('/#/keys');
  await act(page, 'Create a key', 'Create', { Name: '..', Value: 'first', 'TTL (seconds)': '600' });
  await shows(page.getByRole('region', { name: 'The key' }), /min later.*first/);
  await page.getByRole('link', { name: '← Keys' }).click();
  await act(page, 'Create a key', 'Create', { Name: '..', Value: 'second' });
  await shows(page.getByRole('dialog').locator('small.bad'), 'exists already');
  expect(await api.kv.get('..')).toBe('first');
});

test('a key and a value that are not text are edited as hex, and watched', async ({ page }) => {
  const dialog = page.getByRole('dialog');
  const key = '/api/v1/kv/java%AC%ED%C3%A9*,%5Cx41';
  const name = 'java\\xac\\xedé*,\\x5cx41';
  await api.http('PUT', key, { body: new TextEncoder().encode('a\rb\n') });
  await page.goto('/#/keys?prefix=java');
  await page.getByRole('link', { name }).click();
  await button(page, `Edit ${name}`).click();
  expect(await dialog.getByLabel('Value').inputValue()).toBe('61 0d 62 0a');
  await dialog.getByLabel('Value').fill('ff 0');
  await button(dialog, 'Save').click();
  await shows(dialog.locator('small.bad'), 'two hexadecimal digits');
  await dialog.getByLabel('Value').fill('ff 00');
  await button(dialog, 'Save').click();
  await expect.poll(() => api.http('GET', key)).toMatchObject({ value_base64: '/wA=' });

  await page.getByRole('link', { name: 'Watch' }).click();
  await shows(page.locator('.badge'), 'live');
  await api.http('PUT', key.replace('%AC', '%AB'), { body: { value: 'another key' } });
  await api.http('PUT', key, { body: { value: 'changed' } });
  const changes = page.getByRole('table', { name: 'Changes' });
  // A change that the next one overtakes has no value.
  await shows(changes, 'changed');
  await api.http('DELETE', key);
  await shows(changes, /del.*set.*changed/);
  expect(await changes.getByRole('row').count()).toBe(3);
});
