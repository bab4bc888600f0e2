import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, inject, onTestFinished, test } from 'vitest';
import { serve } from './receiver.js';

const PACKAGE = fileURLToPath(new URL('..', import.meta.url));

const programOf = (monitorUrl: string) => `
import { Synap } from 'synap-client';
import { RequestMonitor } from 'synap-client/middleware';
async function main() {
  const monitor = new RequestMonitor({ url: '${monitorUrl}', project: 'installed', flushMs: 3_600_000 });
  await monitor.fetch(() => new Response(null))(new Request('http://shop/'));
  const synap = new Synap({ url: '${inject('url')}', token: '${inject('key')}' });
  await synap.queues.create('installed');
  synap.queues.worker('installed', () => {});
  await synap.kv.set('installed', 'yes');
  const value: string | null = await synap.kv.get('installed');
  // @ts-expect-error The package has types.
  () => synap.kv.get(7);
  console.log(value);
  await synap.close();
}
void main();
`;

const HOOK = `
import type { Synap } from 'synap-client';
import { useRoom } from 'synap-client/react';
// @ts-expect-error The hook has types.
(synap: Synap): string | undefined => useRoom<number>(synap, 'room').events[0]?.data;
console.log(typeof useRoom);
`;

/** Selects the CommonJS build, as a loader does that cannot `require` an ES module. */
const COMMON_JS = '--no-require-module';

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  // The settings and the tools of the npm that runs this test must not help.
  const inherited = Object.entries(process.env).filter(([name]) => !/^npm_(package|config_(local_)?prefix)/.test(name));
  const PATH = process.env.PATH?.replaceAll(PACKAGE, '/nowhere/');
  const npm = { npm_config_prefer_offline: 'true', npm_config_audit: 'false', npm_config_update_notifier: 'false' };
  const env = { ...Object.fromEntries(inherited), ...npm, PATH };
  return (await promisify(execFile)(program, args, { cwd, env })).stdout.trim();
}

test('a fresh clone installs and packs for ESM and CommonJS', { timeout: 400_000 }, async () => {
  const root = await mkdtemp(join(tmpdir(), 'synap-install-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const [clone, linked, packed] = [join(root, 'clone'), join(root, 'linked'), join(root, 'packed')];
  await cp(PACKAGE, clone, {
    recursive: true,
    filter: (file) => !/^(node_modules|dist)/.test(file.slice(PACKAGE.length)),
  });
  for (const project of [linked, packed]) {
    await mkdir(project);
    await writeFile(join(project, 'package.json'), '{}');
  }
  const node = (project: string, ...args: string[]) => run(project, process.execPath, ...args);
  const strict = ['--strict', '--target', 'es2025', '--lib', 'es2025,dom', '--skipDefaultLibCheck'];
  const tsc = (...args: string[]) => run(packed, join(PACKAGE, 'node_modules/.bin/tsc'), ...strict, ...args);

  await run(linked, 'npm', 'install', '../clone');
  await run(packed, 'npm', 'install', `./${(await run(packed, 'npm', 'pack', '../clone')).split('\n').at(-1)}`);
  let batches = 0;
  const monitorUrl = await serve((_, response) => {
    batches++;
    response.writeHead(503, { 'content-type': 'application/json' }).end('{"code":"NO_LEADER","retry_is_safe":true}');
  });
  const program = programOf(monitorUrl);
  const sources = { 'main.mts': program, 'main.cts': program, 'hook.mts': HOOK, 'hook.cts': HOOK };
  for (const [file, text] of Object.entries(sources)) await writeFile(join(packed, file), text);
  await tsc('--module', 'node16', ...Object.keys(sources));
  await tsc('--module', 'preserve', '--moduleResolution', 'bundler', '--noEmit', ...Object.keys(sources));
  await cp(join(packed, 'main.mjs'), join(linked, 'main.mjs'));

  // A program ends after close, and needs no React.
  expect(await readdir(join(packed, 'node_modules'))).not.toContain('react');
  expect(await node(linked, 'main.mjs')).toBe('yes');
  expect([await node(packed, 'main.mjs'), await node(packed, COMMON_JS, 'main.cjs')]).toEqual(['yes', 'yes']);
  // An open monitor sends its records before the exit. It makes one attempt, and does not keep the process alive.
  expect(batches).toBe(3);
  await symlink(join(PACKAGE, 'node_modules/react'), join(packed, 'node_modules/react'));
  expect([await node(packed, 'hook.mjs'), await node(packed, COMMON_JS, 'hook.cjs')]).toEqual(['function', 'function']);
  const same =
    "import('synap-client').then(({ SynapError }) => console.log(SynapError === require('synap-client').SynapError))";
  expect(await node(packed, '-e', same)).toBe('true');
});
