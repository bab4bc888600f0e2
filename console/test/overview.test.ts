import { api, checkView, MARKUP, shows, test } from './browser';

async function addDeadLetter(queue: string): Promise<void> {
  const path = `/api/v1/queues/${encodeURIComponent(queue)}`;
  await api.http('PUT', path, { body: {} });
  await api.http('POST', `${path}/messages`, { body: { payload: 'invoice 1042' } });
  const { messages } = await api.http<{ messages: { receipt: string }[] }>('POST', `${path}/receive`, { body: {} });
  await api.http('POST', `${path}/messages/${messages[0]?.receipt}/reject`, { body: {} });
}

test('the overview shows the load', async ({ page }) => {
  await page.goto('/');
  await shows(page.getByRole('main'), /up for .* ready/);

  // A legend has the last point, so the load must last until both have shown it.
  const legends = () => page.getByRole('figure').allTextContents();
  const LOADED = /Throughput.*keys\s+[1-9].*Latency, 99th percentile\s+keys\s+[\d.]+ [µm]?s/s;
  for (let round = 0; !LOADED.test((await legends()).join()); round++) {
    await api.http('PUT', `/api/v1/kv/visits:${round % 1000}`, { body: { value: round } });
  }
  await checkView(page);
});

test('an alert leads to its cause', async ({ page }) => {
  const queue = `invoices ${MARKUP}`;
  await addDeadLetter(queue);
  await page.goto('/');

  await page.getByRole('link', { name: `The queue ${queue} has 1 dead letter.` }).click();

  await shows(page.getByRole('heading', { level: 1 }), queue);
  await shows(page.getByRole('table'), 'rejected');
  await api.http('DELETE', `/api/v1/queues/${encodeURIComponent(queue)}`);
});
