import { button, shows, test } from './browser';
import { choose, createProject, shopLog } from './logs';

const LINES = 50_000;

test('the time from choosing a file to its preview', async ({ page }) => {
  const log = shopLog(LINES).slice(0, LINES);
  const json = log.map((msg, id) => JSON.stringify({ level: 30, time: Date.now(), name: 'shop', req: { id }, msg }));
  await createProject('speed', { time_zone: 'Europe/Berlin' });
  const files = Object.entries({ 'log4j.log': log, 'pino.json': json });
  for (const [name, lines] of Array.from({ length: 5 }, () => files).flat()) {
    await page.goto('/#/logs?name=speed&tab=files');
    await page.reload();
    await page.evaluate(() => {
      addEventListener('change', () => performance.mark('chosen'), true);
      new MutationObserver((_, observer) => {
        if (!document.querySelector('[aria-label=Entries] td')) return;
        observer.disconnect();
        requestAnimationFrame(() => setTimeout(() => performance.measure('preview', 'chosen')));
      }).observe(document.body, { childList: true, subtree: true });
    });
    await choose(page, name, Buffer.from(lines.join('\n')));
    const ms = await page.waitForFunction(() => performance.getEntriesByName('preview')[0]?.duration);
    await shows(page.getByRole('region', { name: 'Preview' }), '50,000 lines in');
    console.log(`${name}: ${LINES} lines are shown ${Math.round((await ms.jsonValue()) ?? NaN)} ms after the choice`);
    await button(page, 'Discard').click();
  }
});
