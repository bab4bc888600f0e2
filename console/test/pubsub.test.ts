import { expect } from 'vitest';
import { act, api, button, checkView, MARKUP, shows, test } from './browser';

test('the monitor shows the messages of a pattern, and keeps those of a pause', async ({ page }) => {
  const table = page.getByRole('table', { name: 'Messages' });
  await page.goto('/#/pubsub?tab=monitor');
  await page.getByLabel('Channel or pattern').fill('orders.>');
  await button(page, 'Subscribe').click();
  await shows(page.locator('.badge'), 'live');
  await api.pubsub.publish('stock', 'elsewhere');
  for (const [order, channel] of ['eu.created', 'us.created', 'eu.paid'].entries()) {
    await api.pubsub.publish(
      `orders.${channel}`,
      { order: 1041 + order, total: 18.5 },
      { metadata: { trace: '4711' } },
    );
  }
  await shows(table, /eu.paid.*us.created.*eu.created/);
  await button(table, 'Show').first().click();
  await shows(page.getByRole('region', { name: 'orders.eu.paid' }), /trace 4711.*"order": 1043/);
  await checkView(page);

  await button(page, 'Pause').click();
  await api.pubsub.publish('orders.scan', new Uint8Array([255, 1]));
  await shows(page.getByRole('main'), '1 more since the pause');
  expect(await table.textContent()).not.toMatch(/scan|elsewhere/);
  await button(page, 'Resume').click();
  await shows(table, /orders.scan.*ff 01/);

  await page.getByRole('link', { name: 'Channels' }).click();
  await expect.poll(() => api.pubsub.publish('orders.eu.paid', 'nobody listens')).toBe(0);
});

test('a channel is listed, monitored and published to', async ({ page }) => {
  const channel = MARKUP.replace(/[>#]/g, '');
  const dialog = page.getByRole('dialog');
  await page.goto(`/#/pubsub?${new URLSearchParams({ tab: 'monitor', channel })}`);
  await shows(page.locator('.badge'), 'live');
  await act(page, 'Publish a message', 'Publish', { Payload: MARKUP, Metadata: 'no colon' });
  await shows(dialog.locator('small.bad'), 'a name, a colon and a value');
  await dialog.getByLabel('Metadata').fill('trace: 1');
  await button(dialog, 'Publish').click();
  await shows(page.getByRole('main'), 'Published to 1 subscriber.');
  await shows(page.getByRole('table', { name: 'Messages' }), MARKUP);

  const other = await page.context().newPage();
  await other.goto('/#/pubsub?filter=img');
  await shows(other.getByRole('row').last(), `${channel}1`);
});
