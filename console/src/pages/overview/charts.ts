import { bytes, count, duration, rate } from '$lib/format';
import type { Line } from '$lib/history.svelte';

/** The name of each line of the server's samples, by its legend. */
export const THROUGHPUT = {
  keys: 'key_operations_per_second',
  queues: 'queue_operations_per_second',
  'rooms and topics': 'room_operations_per_second',
  'pub/sub': 'pubsub_operations_per_second',
  'log lines': 'log_lines_per_second',
};

const chart = (title: string, format: typeof count, lines: Record<string, Line>) => ({ title, format, lines });

export const charts = [
  chart('Throughput', rate, THROUGHPUT),
  chart('Latency, 99th percentile', duration, {
    keys: 'key_p99_ms',
    queues: 'queue_p99_ms',
    rooms: 'room_p99_ms',
    topics: 'topic_p99_ms',
  }),
  chart('Data memory', bytes, {
    keys: (value) => value('used_bytes') - value('messages_bytes'),
    queues: 'queues_bytes',
    'rooms and groups': (value) => Math.max(0, value('messages_bytes') - value('queues_bytes')),
  }),
  chart('Connections', count, {
    HTTP: 'http_connections',
    'Redis protocol': 'resp_connections',
    WebSocket: 'websocket_connections',
    SSE: 'sse_connections',
  }),
  chart('Fsync latency', duration, { median: 'fsync_p50_ms', '99th percentile': 'fsync_p99_ms' }),
  chart('Process memory', bytes, { resident: 'resident_bytes', heap: 'heap_used_bytes' }),
];
