import { expect } from 'vitest';
import { button, checkView, MARKUP, shows, test } from './browser';
import { cli, enter, open } from './keys';

const LINES = String.raw`PING
SET "a b" "\x00\xFF\n\t\"\\ é\q"
GET a" b"
  echo   'it\'s \n "so"'
ECHO ""
ECHO ${JSON.stringify(MARKUP)}
ECHO "open
ECHO 'a'b
INCRBY n 9007199254740993
RPUSH l 1 2 3 4 5 6 7 8 9 10
LRANGE l 0 -1
LMPOP 1 l LEFT COUNT 2
LRANGE absent 0 -1
ZADD z inf m
ZRANGE z 0 -1 WITHSCORES
MGET absent n
GET l
GET
EVAL "return {1, {}, {redis.status_reply('FINE'), {'x'}}}" 0
MULTI
INCR n
LLEN l
EXEC
EXEC`;

test('the prompt reads and prints as redis-cli does', async ({ page }) => {
  const replies = page.getByRole('log').locator('.reply');
  await open(page, { tab: 'prompt', db: '5' });
  await enter(page, LINES);
  await expect.poll(() => replies.count()).toBe(LINES.split('\n').length);

  expect((await replies.allTextContents()).join('\n')).toBe(cli(LINES, 6));
  await checkView(page);
  cli('FLUSHDB\nSELECT 6\nFLUSHDB', 5);
});

test('the prompt selects a database, recalls commands, and asks before a flush', async ({ page }) => {
  const [log, dialog] = [page.getByRole('log'), page.getByRole('dialog')];
  await open(page, { tab: 'prompt' });
  await enter(page, 'SELECT 7\nSET kept 1');
  await shows(log, /synap\[7\]> SET kept 1 ?OK/);
  expect(page.url()).toContain('db=7');

  await enter(page, '"flush\\x64b"\nSET after 1');
  await shows(dialog, 'deletes all keys of database 7');
  await page.keyboard.press('Enter');
  // A busy browser handles the next keys before the dialog's event `close`.
  await dialog.evaluate((element) => element.addEventListener('close', (event) => event.stopPropagation(), true));
  await page.keyboard.press('Escape');
  await enter(page, 'KEYS *');
  await shows(log, /KEYS \* ?1\) "kept" ?$/);

  for (const key of ['ArrowUp', 'ArrowUp', 'Enter']) await page.keyboard.press(key);
  await button(dialog, 'Run').click();
  await shows(log, /SET after 1 ?OK/);
  expect(cli('KEYS *\nFLUSHDB', 7)).toBe('1) "after"\nOK');
});
