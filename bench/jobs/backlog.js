// Stores jobs that are due in 30 days. Then it times new jobs and lookups, one at a time, and prints JSON.
// Usage: node backlog.js synap|bullmq PORT JOBS
import { open } from './libraries.js';

const [library, port, jobs] = [process.argv[2], ...process.argv.slice(3).map(Number)];
const CONCURRENCY = 500;
const SAMPLES = 2000;
const DELAY_MILLIS = 30 * 24 * 3600 * 1000;
// With the number, the payload has about 100 bytes as JSON.
const TEXT = 'x'.repeat(73);

/** Returns the sorted durations in milliseconds. The call must return the expected value. */
async function time(call, expected) {
  const durations = new Float64Array(SAMPLES);
  for (let sample = 0; sample < SAMPLES; sample++) {
    const start = performance.now();
    const result = await call(sample);
    durations[sample] = performance.now() - start;
    if (result !== expected(sample)) throw new Error(`the call ${sample} has returned ${result}`);
  }
  return durations.sort();
}

const client = await open(library, port, 1);
const ids = [];
async function fill() {
  while (ids.length < jobs) {
    const number = ids.push('') - 1;
    ids[number] = await client.delay({ number, text: TEXT }, DELAY_MILLIS);
  }
}
await Promise.all(Array.from({ length: CONCURRENCY }, fill));
const idOf = (sample) => ids[Math.floor((sample * jobs) / SAMPLES)];
const run = await time(client.run, (sample) => sample);
const find = await time((sample) => client.find(idOf(sample)), idOf);
const [p50, p99] = [SAMPLES / 2, SAMPLES - SAMPLES / 100];
console.log(JSON.stringify({ runP50: run[p50], runP99: run[p99], findP50: find[p50], findP99: find[p99] }));
await client.close();
