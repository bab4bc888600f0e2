import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { Client as EarlierClient } from '@modelcontextprotocol/sdk/client/index.js';
import { StreamableHTTPClientTransport as EarlierTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../clients/typescript/test/server';
import knownFailures from './known-failures.json';

const INFO = { name: 'checks', version: '1.0.0' };
const SUITE = 'node_modules/@modelcontextprotocol/conformance/dist/index.js';

/** The scenarios that apply to a server without the suite's own tools, with the least number of checks that pass. */
const PASSING = {
  '2026-07-28': {
    'server-stateless': 21,
    'http-header-validation': 14,
    caching: 6,
    'tools-list': 4,
    'sep-2164-resource-not-found': 4,
    'resources-list': 2,
    'dns-rebinding-protection': 2,
  },
  '2025-11-25': { 'server-initialize': 2, ping: 2, 'tools-list': 3, 'resources-list': 2, 'dns-rebinding-protection': 2 },
};

let server;
let url;

beforeAll(async () => {
  server = await startServer();
  url = new URL('/mcp', server.url);
});
afterAll(() => server?.stop());

test.each([
  ['client 2', '2026-07-28', () => new Client(INFO, { versionNegotiation: { mode: 'auto' } }), StreamableHTTPClientTransport],
  ['client 2', '2025-11-25', () => new Client(INFO, { versionNegotiation: { mode: 'legacy' } }), StreamableHTTPClientTransport],
  ['client 1', '2025-11-25', () => new EarlierClient(INFO), EarlierTransport],
])('%s uses tools and resources with revision %s', async (kind, revision, create, Transport) => {
  const name = `${kind}-${revision}`.replace(' ', '');
  const client = create();
  const transport = new Transport(url);
  const problems = [];
  client.onerror = (error) => problems.push(error);
  await client.connect(transport);
  onTestFinished(() => client.close());
  const call = async (tool, args) => {
    const result = await client.callTool({ name: tool, arguments: args });
    expect(result.isError, result.content[0].text).toBe(false);
    expect(result._meta['io.synap/tokens']).toBeLessThanOrEqual(result._meta['io.synap/budget']);
    return JSON.parse(result.content[0].text).data;
  };

  expect(transport.protocolVersion).toBe(revision);
  expect(client.getServerVersion().name).toBe('synap');
  const { tools } = await client.listTools();
  expect(tools.find((tool) => tool.name === 'key_get').annotations.readOnlyHint).toBe(true);

  await call('key_set', { key: `${name}/é`, value: 'stored' });
  expect((await call('key_get', { key: `${name}/é`, tier: 'minimal' })).value).toBe('stored');
  expect((await client.listResourceTemplates()).resourceTemplates.map((each) => each.name)).toContain('key');
  const { contents } = await client.readResource({ uri: `synap://keys/${name}%2Fé` });
  expect(JSON.parse(contents[0].text).data.value).toBe('stored');

  await call('queue_create', { queue: name });
  await call('queue_publish', { queue: name, payload: 'job' });
  const { receipt, payload } = await call('queue_receive', { queue: name });
  expect(payload).toBe('job');
  await call('queue_ack', { queue: name, receipt });

  await call('room_create', { room: name });
  await call('room_publish', { room: name, event: 'note', text: 'hello' });
  expect((await call('room_read', { room: name })).events).toMatchObject([{ event: 'note', data: 'hello' }]);

  await fetch(`${server.url}/api/v1/projects`, { method: 'POST', body: JSON.stringify({ id: name }) });
  expect((await call('log_project_list', {})).projects.map((project) => project.id)).toContain(name);

  expect((await client.callTool({ name: 'key_get', arguments: { key: 'absent' } })).isError).toBe(true);
  await expect(client.callTool({ name: 'absent' })).rejects.toMatchObject({ code: -32602 });
  expect(problems).toEqual([]);
});

test.each(Object.keys(PASSING))('the conformance suite of %s has only known failures', async (revision) => {
  const folder = await mkdtemp(join(tmpdir(), 'synap-conformance-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  // Its exit status says only that some scenario has failed.
  const printed = await new Promise((resolve) =>
    execFile(process.execPath, [SUITE, 'server', '--url', url.href, '--requirements', revision, '-o', folder], (error, out) =>
      resolve(`${error}\n${out}`),
    ),
  );
  const checks = [];
  for (const each of await readdir(folder)) {
    const scenario = /^server-(.*)-\d{4}-\d\d-\d\dT/.exec(each)[1];
    const own = JSON.parse(await readFile(join(folder, each, 'checks.json'), 'utf8'));
    checks.push(...own.map(({ id, status, errorMessage }) => ({ scenario, id, status, errorMessage })));
  }
  const known = new RegExp(`^(${Object.values(knownFailures).flat().join('|')})$`);
  // Each message must fit the schema of the revision, also in a scenario that cannot pass.
  const isKnown = ({ scenario, id }) => id !== 'wire-schema-valid' && known.test(`${scenario}/${id}`);

  expect(checks.filter((check) => check.status === 'FAILURE' && !isKnown(check))).toEqual([]);
  for (const [scenario, least] of Object.entries(PASSING[revision])) {
    const passed = checks.filter((check) => check.scenario === scenario && check.status === 'SUCCESS');
    expect(passed.length, `${scenario}\n${printed}`).toBeGreaterThanOrEqual(least);
  }
});
