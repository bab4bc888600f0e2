// The same operations on Synap and on BullMQ, each with a worker whose handler returns the number in the payload.
const TYPE = 'noop';
const TIMEOUT_MILLIS = 30_000;
// The default of jobs.history_max.
const HISTORY = 1000;

async function openSynap(port, concurrency) {
  const { Synap } = await import('./target/synap-client.js');
  const ws = await import('ws');
  // BullMQ's connections are not compressed either.
  class WebSocket extends ws.WebSocket {
    constructor(url, protocol) {
      super(url, protocol, { perMessageDeflate: false });
    }
  }
  const [producer, consumer] = [0, 1].map(() => new Synap({ url: `http://127.0.0.1:${port}`, WebSocket }));
  await producer.jobs.declareType(TYPE);
  const worker = consumer.jobs.worker(TYPE, async (job) => job.payload.number, { concurrency, returnsResult: true });
  return {
    run: async (number) => (await producer.jobs.runAndWait(TYPE, { number }, { timeoutMs: TIMEOUT_MILLIS })).result,
    delay: async (payload, delayMs) => (await producer.jobs.run(TYPE, payload, { delayMs })).id,
    find: async (id) => (await producer.jobs.getRun(id)).id,
    close: async () => {
      await worker.close();
      await Promise.all([producer.close(), consumer.close()]);
    },
  };
}

async function openBullMq(port, concurrency) {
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
    delay: async (payload, delay) => (await queue.add(TYPE, payload, { delay })).id,
    find: async (id) => (await queue.getJob(id)).id,
    close: () => Promise.all([worker, events, queue].map((each) => each.close())),
  };
}

export function open(library, port, concurrency) {
  return (library === 'synap' ? openSynap : openBullMq)(port, concurrency);
}
