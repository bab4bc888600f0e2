// Starts no-op jobs, works on them, and awaits their results, in a closed loop.
// Usage: node load.js synap|bullmq PORT CONCURRENCY WARM_UP_MILLIS MILLIS JOBS
// It prints "ready" after the warm-up, measures until the time or the number of jobs is reached, and prints JSON.
const [library, ...numbers] = process.argv.slice(2);
const [port, concurrency, warmUpMillis, millis, jobsMax] = numbers.map(Number);
const TYPE = 'noop';
const TIMEOUT_MILLIS = 30_000;
// The default of jobs.history_max.
const HISTORY = 1000;

async function openSynap() {
  const { Synap } = await import('./target/synap-client.js');
  const { WebSocket } = await import('ws');
  const [producer, consumer] = [0, 1].map(() => new Synap({ url: `http://127.0.0.1:${port}`, WebSocket }));
  await producer.jobs.declareType(TYPE);
  const worker = consumer.jobs.worker(TYPE, async (job) => job.payload.number, { concurrency, returnsResult: true });
  return {
    run: async (number) => (await producer.jobs.runAndWait(TYPE, { number }, { timeoutMs: TIMEOUT_MILLIS })).result,
    close: async () => {
      await worker.close();
      await Promise.all([producer.close(), consumer.close()]);
    },
  };
}

async function openBullMq() {
  const { Queue, QueueEvents, Worker } = await import('bullmq');
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue(TYPE, { connection, defaultJobOptions: { removeOnComplete: { count: HISTORY } } });
  const events = new QueueEvents(TYPE, { connection });
  // Each awaited job adds listeners.
  queue.setMaxListeners(0);
  events.setMaxListeners(0);
  const worker = new Worker(TYPE, async (job) => job.data.number, { connection, concurrency });
  await Promise.all([queue, events, worker].map((each) => each.waitUntilReady()));
  return {
    run: async (number) => (await queue.add(TYPE, { number })).waitUntilFinished(events, TIMEOUT_MILLIS),
    close: () => Promise.all([worker, events, queue].map((each) => each.close())),
  };
}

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

const client = await (library === 'synap' ? openSynap() : openBullMq());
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
