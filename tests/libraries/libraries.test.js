import BeeQueue from 'bee-queue';
import Bull from 'bull';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import { Redis } from 'ioredis';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { RedisStore } from 'rate-limit-redis';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient, WatchError } from 'redis';
import { Semaphore } from 'redis-semaphore';
import Redlock from 'redlock';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../clients/typescript/test/server';

// Debian's Python, which has the packages python3-redis, python3-celery and python3-rq.
const PYTHON = '/usr/bin/python3';
const hasPython = spawnSync(PYTHON, ['-c', 'import redis, celery, rq']).status === 0;

let server;
let address;

beforeAll(async () => {
  server = await startServer();
  address = { host: '127.0.0.1', port: server.respPort };
});

afterAll(() => server?.stop());

/** Closes it when the test ends. */
function closing(thing, close = () => thing.close()) {
  onTestFinished(close);
  return thing;
}

function ioredis(options) {
  const client = new Redis({ ...address, maxRetriesPerRequest: null, ...options });
  return closing(client, () => client.disconnect());
}

async function nodeRedis() {
  const client = await createClient({ socket: address }).connect();
  return closing(client, () => client.destroy());
}

test.each([0, 3])('BullMQ retries, delays and joins jobs in database %i', async (db) => {
  const connection = ioredis({ db });
  const queue = closing(new Queue('paint', { connection }));
  const events = closing(new QueueEvents('paint', { connection }));
  await events.waitUntilReady();
  async function paint(job) {
    if (job.name === 'flaky' && job.attemptsMade === 0) throw new Error('once');
    await job.updateProgress(50);
    return job.name === 'house' ? Object.values(await job.getChildrenValues()).sort() : job.data.color;
  }
  closing(new Worker('paint', paint, { connection, concurrency: 4 }));

  const jobs = await queue.addBulk([
    { name: 'car', data: { color: 'blå' }, opts: { priority: 2 } },
    { name: 'flaky', data: { color: 'red' }, opts: { attempts: 2, backoff: 20 } },
    { name: 'late', data: { color: 'green' }, opts: { delay: 100 } },
  ]);
  const children = ['white', 'black'].map((color) => ({ name: 'wall', queueName: 'paint', data: { color } }));
  const flow = await closing(new FlowProducer({ connection })).add({ name: 'house', queueName: 'paint', children });

  const results = await Promise.all([...jobs, flow.job].map((job) => job.waitUntilFinished(events)));
  expect(results).toEqual(['blå', 'red', 'green', ['black', 'white']]);
  expect(await queue.getJobCounts('completed', 'failed')).toEqual({ completed: 6, failed: 0 });
});

test('Bull and Bee-Queue process a job', async () => {
  const bull = closing(new Bull('sum', { redis: address }));
  bull.process(async (job) => job.data.x + 1);
  expect(await (await bull.add({ x: 1 })).finished()).toBe(2);

  const bee = closing(new BeeQueue('sum', { redis: address }));
  const done = once(bee, 'succeeded');
  bee.process(async (job) => job.data.x + 2);
  await bee.createJob({ x: 1 }).save();
  expect((await done)[1]).toBe(3);
});

test('rate-limit-redis refuses the third request', async () => {
  const client = await nodeRedis();
  const store = new RedisStore({ sendCommand: (...words) => client.sendCommand(words) });
  const app = express().use(rateLimit({ windowMs: 600_000, limit: 2, store }), (_, response) => response.end());
  const listener = app.listen(0, '127.0.0.1');
  closing(listener, () => void listener.close());
  await once(listener, 'listening');
  const statuses = [];
  for (let i = 0; i < 3; i++) statuses.push((await fetch(`http://127.0.0.1:${listener.address().port}`)).status);
  expect(statuses).toEqual([200, 200, 429]);
});

test('rate-limiter-flexible counts points', async () => {
  const limiter = new RateLimiterRedis({ storeClient: ioredis(), points: 3, duration: 600 });
  expect((await limiter.consume('ann', 2)).remainingPoints).toBe(1);
  await expect(limiter.consume('ann', 2)).rejects.toMatchObject({ consumedPoints: 4 });
});

test('redlock and redis-semaphore admit one holder', async () => {
  const redlock = new Redlock([ioredis()], { retryCount: 0 });
  const lock = await redlock.lock('locks:account', 60_000);
  await expect(redlock.lock('locks:account', 60_000)).rejects.toThrow('attempts to lock');
  await (await lock.extend(60_000)).unlock();
  await (await redlock.lock('locks:account', 60_000)).unlock();

  const [first, second] = [1, 2].map(() => new Semaphore(ioredis(), 'seats', 1, { acquireAttemptsLimit: 1 }));
  expect([await first.tryAcquire(), await second.tryAcquire()]).toEqual([true, false]);
  await first.release();
});

test('node-redis notices that a watched key has changed', async () => {
  const client = await nodeRedis();
  expect(await client.multi().set('stock', '1').incr('stock').exec()).toEqual(['OK', 2]);
  await client.watch('stock');
  await ioredis().incr('stock');
  await expect(client.multi().decr('stock').exec()).rejects.toThrow(WatchError);
});

test.skipIf(!hasPython)('redis-py, Celery and RQ work', async () => {
  const env = { ...process.env, REDIS_URL: `redis://127.0.0.1:${address.port}` };
  const { stderr } = await promisify(execFile)(PYTHON, ['-m', 'unittest', 'libraries'], { env, timeout: 50_000 });
  expect(stderr).toContain('Ran 3 tests');
});
