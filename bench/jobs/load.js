// Starts no-op jobs, works on them, and awaits their results, in a closed loop.
// Usage: node load.js synap|bullmq PORT CONCURRENCY WARM_UP_MILLIS MILLIS JOBS
// It prints "ready" after the warm-up, measures until the time or the number of jobs is reached, and prints JSON.
import { open } from './libraries.js';

const [library, ...numbers] = process.argv.slice(2);
const [port, concurrency, warmUpMillis, millis, jobsMax] = numbers.map(Number);

/** Returns the latency of each job in milliseconds. */
async function measure(client, durationMillis, countMax) {
  const end = performance.now() + durationMillis;
  const latencies = [];
  let started = 0;
  async function loop() {
    while (started < countMax && performance.now() < end) {
      const number = ++started;
      const start = performance.now();
      const result = await client.run(number);
      if (result !== number) throw new Error(`the job ${number} has the result ${result}`);
      latencies.push(performance.now() - start);
    }
  }
  await Promise.all(Array.from({ length: concurrency }, loop));
  return latencies;
}

const client = await open(library, port, concurrency);
await measure(client, warmUpMillis, Infinity);
console.log('ready');
const start = performance.now();
const cpuBefore = process.cpuUsage();
const latencies = Float64Array.from(await measure(client, millis, jobsMax));
const seconds = (performance.now() - start) / 1000;
const cpu = process.cpuUsage(cpuBefore);
const percentile = (fraction) => latencies[Math.floor(fraction * (latencies.length - 1))];
latencies.sort();
console.log(
  JSON.stringify({
    jobs: latencies.length,
    seconds,
    p50: percentile(0.5),
    p99: percentile(0.99),
    cpuMicros: cpu.user + cpu.system,
  }),
);
await client.close();
