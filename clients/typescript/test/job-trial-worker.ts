// A worker of the job trial. The README of clients/conformance has its arguments and its output.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Synap } from 'synap-client';

const CONCURRENCY = 5;
const HANDLER_MS = 10;

const say = (...words: unknown[]) => console.log([...words, process.hrtime.bigint()].join(' '));
const [workType = '', holdType = '', urls = '', leaseMs] = process.argv.slice(2);
const synap = new Synap({ url: urls.split(',') });
say();

synap.jobs.worker<number>(
  workType,
  async ({ payload }) => {
    const start = process.hrtime.bigint();
    await sleep(HANDLER_MS);
    say('ran', payload, start);
    return payload;
  },
  { concurrency: CONCURRENCY, leaseMs: Number(leaseMs), returnsResult: true },
);
synap.jobs.worker(holdType, async ({ id }, signal) => {
  say('holding', id);
  await once(signal, 'abort');
  say('told', id);
});

await once(process.stdin.resume(), 'end');
await synap.close();
