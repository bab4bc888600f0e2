import { Synap } from 'synap-client';
import { expect, onTestFinished } from 'vitest';
import { jobTypeOf } from '../src/lib/names';
import { act, api, button, checkView, shows, startServer, test } from './browser';

type Received = { messages: [{ receipt: string; payload: string }] };

test('a job type is limited, its run is cancelled, and its schedule skips overlapping ticks', async ({ page }) => {
  await api.http('POST', '/api/v1/jobs', { body: { type: 'resize', handler: 'worker' } });
  await api.http('POST', '/api/v1/jobs/schedules', { body: { id: 'yearly', type: 'resize', cron: '@yearly' } });
  await page.goto('/#/jobs');
  await act(page, 'Edit the type resize', 'Save', { 'Max in flight': '5', 'Rate limit': '100' });
  await shows(page.getByRole('row', { name: /resize/ }), '5 at once, 100/s');

  await act(page, 'Run now: resize', 'Run now');
  await act(page, 'Cancel the run', 'Cancel the run');
  await shows(page.getByRole('region', { name: /^Run / }), 'Status cancelled');
  expect(await api.http('GET', '/api/v1/jobs/resize')).toMatchObject({ waiting: 0, in_flight_max: 5, rate_max: 100 });

  await page.getByRole('link', { name: 'Schedules' }).click();
  await button(page, 'Edit yearly').click();
  await page.getByLabel('If the previous job is unfinished').selectOption('Skip the tick');
  await button(page, 'Save').click();
  await shows(page.getByRole('row', { name: /yearly/ }), 'skip');
  expect(await api.http('GET', '/api/v1/jobs/schedules/yearly')).toMatchObject({ overlap: 'skip' });
  await api.http('DELETE', '/api/v1/jobs/schedules/yearly');
  await api.http('DELETE', '/api/v1/jobs/resize');
});

test("a job type is shown as the user's, and an edited copy of its dead letter is another run", async ({ page }) => {
  const queue = '/api/v1/queues/{logs}:jobs:greet';
  const main = page.getByRole('main');
  const receive = async () =>
    (await api.http<Received>('POST', `${queue}/receive`, { body: { wait_ms: 20_000 } })).messages[0];
  await api.http('POST', '/api/v1/jobs', { body: { type: 'greet', handler: 'worker' } });
  await api.http('POST', '/api/v1/jobs/greet/run', { body: { payload: { to: 'nobody' }, correlation_id: 'c-9' } });
  await api.http('POST', `${queue}/messages/${(await receive()).receipt}/reject`, { body: {} });
  const { data } = await api.http<{ data: { name: string; job_type?: string }[] }>('GET', '/api/v1/queues');
  expect(data.map(({ name }) => jobTypeOf(name))).toEqual(data.map(({ job_type }) => job_type));

  await page.goto('/#/queues?filter=greet');
  await shows(page.getByRole('table'), 'job type greet');
  await page.getByRole('row', { name: /greet/ }).locator('.badge.bad').click();
  await page.getByRole('table', { name: 'Dead letters' }).getByRole('link', { name: '1', exact: true }).click();
  await shows(page.getByRole('heading', { level: 1 }), /^greet$/);
  await button(page, 'Edit and run a copy').click();
  const payload = page.getByRole('dialog').getByLabel('Payload');
  expect(JSON.parse(await payload.inputValue())).toEqual({ to: 'nobody' });
  expect(await main.innerText()).not.toContain('{logs}');
  await checkView(page);
  await payload.fill('{"to":"ada"}');
  await button(page.getByRole('dialog'), 'Run now').click();

  await shows(page.getByRole('region', { name: /^Run / }), 'waiting');
  expect(JSON.parse((await receive()).payload)).toMatchObject({ payload: { to: 'ada' }, correlation_id: 'c-9' });
  await api.http('DELETE', '/api/v1/jobs/greet');
});

test('a job of a tagged type gets its options, and shows its payload and why it waits', async ({ page }) => {
  const run = page.getByRole('region', { name: /^Run / });
  const dialog = page.getByRole('dialog');
  await page.goto('/#/jobs');
  await act(page, 'Add a type', 'Add', { Name: '{shop}index' });
  const settings = { 'In flight per fairness key': '2', 'Deduplication window (ms)': '5000' };
  await act(page, 'Edit the type {shop}index', 'Save', settings);
  await shows(page.getByRole('row', { name: /index/ }), '2 per fairness key');
  expect(await api.jobs.getType('{shop}index')).toMatchObject({ fairnessInFlightMax: 2, dedupWindowMs: 5_000 });

  await api.jobs.run('{shop}index', 'replaced', { key: 'k', delayMs: 3_600_000 });
  await button(page, 'Run now: {shop}index').click();
  await dialog.getByText('Options').click();
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 16);
  const fields = {
    Payload: '{"page":"seven"}',
    Priority: '8',
    'Ordering key': 'o',
    'Fairness key': 'acme',
    'Job key': 'k',
    'Run at': tomorrow,
  };
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(text);
  await dialog.getByLabel('Replace the waiting one').check();
  await checkView(page);
  await button(dialog, 'Run now').click();
  await shows(run, new RegExp(`Waits for its delay ?Runs at ${tomorrow.replace('T', ' ')}`));
  await shows(run, /Priority 8 ?Ordering key o ?Fairness key acme.*seven/);
  await shows(page.getByRole('row', { name: /index/ }), 'its delay');
  await checkView(page);

  await page.getByRole('link', { name: 'Show the message' }).click();
  await shows(page.getByRole('heading', { level: 1 }), /^\{shop\}index$/);
  await button(page, 'Deliver now').click();
  await shows(page.getByRole('region', { name: /^Message \d/ }), 'Waits for a worker to connect');
  const { data } = await api.http<{ data: { name: string; job_type?: string }[] }>('GET', '/api/v1/queues');
  expect(data.map(({ name }) => jobTypeOf(name))).toEqual(data.map(({ job_type }) => job_type));
  await page.goto('/#/queues?filter=synap-jobs:');
  await shows(page.getByRole('table'), 'job type {shop}index');
  await api.jobs.deleteType('{shop}index');
});

test('without log analysis, a schedule has an interval, and a large backlog truncates the runs', async ({ page }) => {
  const server = await startServer({ args: ['--set', 'logs.enabled=false'] });
  const synap = new Synap(server.url);
  onTestFinished(() => synap.close().finally(server.stop));
  const { queue } = await synap.jobs.createType('sync');
  await page.goto(`${server.url}/#/jobs?tab=schedules`);
  await button(page, 'Add a schedule').click();
  await page.getByLabel('Id', { exact: true }).fill('often');
  await page.getByLabel('Type', { exact: true }).selectOption('sync');
  await page.getByLabel('Cron expression').fill('@every 1h30m');
  await button(page, 'Save').click();
  await shows(page.getByRole('row', { name: /often/ }), '@every 1h30m');

  await synap.jobs.run('sync');
  await page.getByRole('link', { name: 'Runs' }).click();
  await shows(page.getByRole('table'), 'a worker to connect');
  expect(await page.getByRole('main').innerText()).not.toContain('too large to search');
  const batch = Array.from({ length: 1_000 }, () => ({ payload: '{}' }));
  for (let count = 0; count < 4; count++) await synap.queues.publishAll(queue, batch);
  await shows(page.getByRole('main'), 'too large to search');
});
