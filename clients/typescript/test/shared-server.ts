import type { TestProject } from 'vitest/node';
import { startServer } from './server.js';

declare module 'vitest' {
  interface ProvidedContext {
    url: string;
    key: string;
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const key = 'the-key-of-the-tests';
  const settings = [
    'jobs.history_max=100',
    'presence.grace_millis=100',
    'websocket.message_bytes_max=1048576',
    'limits.message_bytes_max=524288',
  ];
  const server = await startServer({
    env: { SYNAP_AUTH_ADMIN_KEY: key },
    args: settings.flatMap((each) => ['--set', each]),
  });
  project.provide('url', server.url);
  project.provide('key', key);
  return server.stop;
}
