import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startServer } from '../../clients/typescript/test/server';

const SYNAP = fileURLToPath(new URL('../../synap', import.meta.url));
const JOBS_PER_PHASE = 5000;
const BATCH = 50;

const until = (condition) => vi.waitUntil(condition, { timeout: 90_000, interval: 10 });

function run(program, args, cwd) {
  const child = spawn(program, args, { cwd });
  const running = { child, printed: '', exit: once(child, 'close') };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (running.printed += chunk));
  onTestFinished(() => void child.kill('SIGKILL'));
  return running;
}

async function freePort() {
  const listener = createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address();
  await once(listener.close(), 'close');
  return port;
}

/** A producer and a worker on one server. Some jobs are delayed, have a priority, or fail once. */
function startApplication(port, jobs) {
  const connection = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null });
  const queue = new Queue('orders', { connection });
  async function handle(job) {
    if (job.data.n % 20 === 3 && job.attemptsMade === 0) throw new Error('once');
    jobs.handled.push(job.data.n);
  }
  const worker = new Worker('orders', handle, { connection, concurrency: 8 });
  const options = (n) => ({ attempts: 2, backoff: 50, delay: n % 10 === 1 ? 3000 : 0, priority: n % 7 === 2 ? 5 : 0 });
  let isProducing = true;
  const producer = (async () => {
    while (isProducing) {
      const numbers = Array.from({ length: BATCH }, (_, i) => jobs.added + i);
      await queue.addBulk(numbers.map((n) => ({ name: 'order', data: { n }, opts: options(n) })));
      jobs.added += BATCH;
    }
  })();
  async function stopProducer() {
    isProducing = false;
    await producer;
  }
  async function stop() {
    await stopProducer();
    await worker.close();
    await queue.close();
    connection.disconnect();
  }
  return { queue, stopProducer, stop };
}

test('BullMQ moves from Valkey under load, and every job runs once', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'synap-migration-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const port = await freePort();
  const options = ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '', '--repl-diskless-sync-delay', '0'];
  const valkey = run('valkey-server', options, folder);
  const synap = await startServer();
  onTestFinished(() => synap.stop());
  await until(() => valkey.printed.includes('Ready to accept'));

  const jobs = { added: 0, handled: [] };
  const before = startApplication(port, jobs);
  await until(() => jobs.added >= JOBS_PER_PHASE);
  const target = ['--resp', `127.0.0.1:${synap.respPort}`, '--spool', folder];
  const follow = run(SYNAP, ['import', '--follow', `redis://127.0.0.1:${port}`, ...target]);
  await until(() => follow.printed.includes('stop the writers') || follow.child.exitCode !== null);
  const addedAtSync = jobs.added;
  await until(() => jobs.added >= addedAtSync + JOBS_PER_PHASE);

  const stoppedAt = performance.now();
  await before.stop();
  const atSwitch = { added: jobs.added, unfinished: jobs.added - jobs.handled.length };
  follow.child.kill('SIGINT');
  expect(await follow.exit, follow.printed).toEqual([0, null]);
  valkey.child.kill('SIGKILL');
  const after = startApplication(synap.respPort, jobs);
  await until(() => jobs.added > atSwitch.added);
  const pauseMillis = Math.round(performance.now() - stoppedAt);

  await until(() => jobs.added >= atSwitch.added + JOBS_PER_PHASE);
  await after.stopProducer();
  await until(async () => (await after.queue.getCompletedCount()) >= jobs.added);
  const counts = await after.queue.getJobCounts('completed', 'failed', 'waiting', 'active', 'delayed');
  await after.stop();

  console.log(follow.printed, { jobs: jobs.added, atSwitch, pauseMillis });
  expect(atSwitch.unfinished).toBeGreaterThan(0);
  expect(counts).toMatchObject({ completed: jobs.added, failed: 0, waiting: 0, active: 0, delayed: 0 });
  expect(jobs.handled.sort((a, b) => a - b)).toEqual(Array.from({ length: jobs.added }, (_, n) => n));
});
