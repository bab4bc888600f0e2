import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import type { Entry } from '../src/pages/logs/api';
import type { Part } from '../src/pages/logs/preview/messages';
import { test } from './browser';
import { createProject, records, shopLog, upload } from './logs';

const CHECKOUT = join(import.meta.dirname, '../..');
const JAVA_TESTS = join(CHECKOUT, 'extensions/logs/src/test/java/io/synap/logs/parse');
const LOGHUB = process.env.LOGHUB ?? join(CHECKOUT, '../shared/data/loghub');
/** A header is settled after 500 lines. */
const LOGHUB_LINES = process.env.LOGHUB ? Infinity : 600;
const STALE = 'parser.js differs from the server; run in console: npm run build';
/** The year or day of a time without one depends on the clock, which can pass such a limit between the two parsers. */
const ONCE_MORE = { retry: 1 };

const text = (lines: string[]) => Buffer.from(lines.join('\n'));

/** Each text in the tests of the Java parser, so a case that is added there is compared here. */
function javaCases(): string[] {
  const ESCAPES: Record<string, string> = { n: '\n', r: '\r', t: '\t', s: ' ', '0': '\0' };
  const unescape = (_: string, code: string) =>
    code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : (ESCAPES[code] ?? code);
  return readdirSync(JAVA_TESTS)
    .flatMap((name) => [
      ...readFileSync(join(JAVA_TESTS, name), 'utf8').matchAll(/"""\n([^]*?)"""|'\\?.'|"((?:[^"\\\n]|\\.)*)"/g),
    ])
    .map(([, block, line = '']) => (block?.replace(/^ {8}/gm, '') ?? line).replace(/\\(u[\da-fA-F]{4}|.)/g, unescape))
    .flatMap((each) => each.split('\n'))
    .filter((line) => line.length > 3);
}

/** The samples of the table of formats and of the general rules. */
const samples = () =>
  ['main/resources/io/synap/logs/parse/formats.txt', 'test/resources/io/synap/logs/parse/general-formats.txt']
    .flatMap((name) => readFileSync(join(CHECKOUT, 'extensions/logs/src', name), 'utf8').split('\n'))
    .filter((line) => line.startsWith('> '))
    .map((line) => line.slice(2));

/** Each line without one character, with another one at a place, and without its end. */
function damaged(lines: string[]): string[] {
  return lines.flatMap((line, at) => {
    const place = (at * 7919) % line.length;
    const [start, rest] = [line.slice(0, place), line.slice(place + 1)];
    return [start + rest, start + ' "[]{}\\:=9é日'.charAt(at % 12) + rest, start];
  });
}

async function inBrowser(page: Page, content: Buffer, zone: string): Promise<Part> {
  const parse = ([base64, zone]: string[]) =>
    new Promise<string>((resolve, reject) => {
      const worker = new Worker('console/parser-worker.js', { type: 'module' });
      const entries: Entry[] = [];
      worker.onerror = reject;
      worker.onmessage = ({ data }: MessageEvent<Part>) => {
        entries.push(...data.entries);
        if (!data.outcome) return;
        worker.terminate();
        resolve(JSON.stringify({ ...data, entries }));
      };
      const file = new Blob([Uint8Array.from(atob(base64 ?? ''), (letter) => letter.charCodeAt(0))]);
      worker.postMessage({ file, zone });
    });
  return JSON.parse(await page.evaluate(parse, [content.toString('base64'), zone]));
}

/** Returns the formats that the files have. */
async function compare(page: Page, zone: string, files: Record<string, Buffer>): Promise<Set<string>> {
  const project = `parser-${crypto.randomUUID()}`;
  const formats = new Set<string>();
  await createProject(project, { time_zone: zone });
  await page.goto('/#/logs');
  for (const [name, content] of Object.entries(files)) {
    const [{ entries, outcome }, file] = await Promise.all([inBrowser(page, content, zone), upload(project, content)]);
    const stored = await records(project, file);
    expect(outcome, name).toMatchObject({ isWhole: true });
    stored.forEach(({ attributes: { 'log.record.template': _, ...attributes }, ...record }, at) => {
      const entry = entries[at];
      const shown = { ...record, ...entry, time_ms: entry?.time_ms || record.received_ms };
      expect(shown, `${name}: ${STALE}`).toEqual({ ...record, attributes });
      formats.add(record.format);
    });
    expect(entries.length, `${name}: ${STALE}`).toBe(stored.length);
  }
  return formats;
}

test('the browser parses the cases of every format as the server does', ONCE_MORE, async ({ page }) => {
  const cases = javaCases();
  const formats = await compare(page, 'Europe/Berlin', {
    cases: text([...cases, ...damaged(cases)]),
    samples: text(samples()),
  });

  const manual = readFileSync(join(CHECKOUT, 'docs/reference/log-formats.md'), 'utf8');
  const section = manual.split('## ').find((each) => each.includes('| `log4j`')) ?? '';
  const documented = [...section.matchAll(/^\| `(\w+)`/gm)].map(([, name = '']) => name);
  expect(documented).toContain('log4j');
  expect(documented.filter((name) => !formats.has(name) && !['message', 'continuation'].includes(name))).toEqual([]);
});

test('the browser reads encodings, gzip and time zones as the server does', async ({ page }) => {
  const clockChanges = ['03-08 01:59', '03-08 02:30', '03-08 03:00', '11-01 01:30', '11-01 01:10', '11-01 02:00'];
  const lines = clockChanges.map((time) => `2020-${time}:00 \x1b[31mWARN\x1b[0m café 😀 \ufffd __proto__=1`);
  const windows = Buffer.from('\n2020-01-01 10:00:00 INFO 5 \x80 f\xfcr \x81\n{"msg":"a","__proto__":"b"}\n', 'latin1');
  const long = Buffer.from(`${'€'.repeat(30_000)}\n${'\tat a.B.c(B.java:1)\n'.repeat(600)}`);
  await compare(page, 'America/New_York', {
    'members of gzip': Buffer.concat([text(lines), windows, long, text(shopLog(400))].map((each) => gzipSync(each))),
    'UTF-16': Buffer.from(`\ufeff${lines.join('\r\n')}`, 'utf16le'),
  });
  const bigEndian = Buffer.from(`\ufeff${lines.join('\r')}`, 'utf16le').swap16();
  await compare(page, 'GMT-03:30', { 'UTF-16 with CR': bigEndian });
});

if (process.env.LOGHUB || existsSync(LOGHUB)) {
  test('the browser learns the headers of Loghub as the server does', ONCE_MORE, async ({ page }) => {
    const files = readdirSync(LOGHUB, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('_2k.log'))
      .map(
        (name) => [name, text(readFileSync(join(LOGHUB, name), 'utf8').split('\n').slice(0, LOGHUB_LINES))] as const,
      );
    expect(await compare(page, 'UTC', Object.fromEntries(files))).toContain('header');
  });
} else {
  console.warn(`The parsers are not compared on Loghub: ${LOGHUB} is missing. Set LOGHUB to its folder.`);
}
