// Sets KEY every 50 ms through a Sentinel client, for at most two minutes. SentinelClientsTest runs it.
// Usage: node sentinel-writer.js CLIENT KEY SENTINEL_PORT...
import { Redis } from 'ioredis';
import { setTimeout as delay } from 'node:timers/promises';
import { createSentinel } from 'redis';

const [clientName, key, ...ports] = process.argv.slice(2);
const name = 'mymaster';
const sentinels = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const report = (error) => console.log(new Date(), String(error));

function connectNodeRedis(sentinelClientOptions) {
  return createSentinel({ name, sentinelRootNodes: sentinels, sentinelClientOptions }).on('error', report).connect();
}

function connectIoredis() {
  return new Redis({ name, sentinels, failoverDetector: true, sentinelCommandTimeout: 1000 }).on('error', report);
}

const connectors = {
  'node-redis-defaults': () => connectNodeRedis({}),
  'node-redis': () => connectNodeRedis({ pingInterval: 500, socket: { socketTimeout: 1500 } }),
  ioredis: connectIoredis,
};

setTimeout(() => process.exit(1), 120_000);
const client = await connectors[clientName]();
for (;;) {
  await client.set(key, '1').catch(report);
  await delay(50);
}
