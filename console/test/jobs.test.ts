import { expect } from 'vitest';
import { jobTypeOf } from '../src/lib/names';
import { act, api, button, checkView, shows, test } from './browser';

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
