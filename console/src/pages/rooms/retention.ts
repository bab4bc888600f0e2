import { bytes, duration, plural } from '$lib/format';
import type { Retained } from './api';

/** What a room or a topic keeps, in words. */
export function keeps({ retention, compaction }: Retained): string {
  const limits = [
    retention.count && plural(retention.count, 'event'),
    retention.bytes && bytes(retention.bytes),
    retention.age_ms && duration(retention.age_ms),
    compaction === 'key' && 'latest event per key',
  ];
  return limits.filter(Boolean).join(', ') || 'everything';
}

/** The tiles that divide the size of a room or a topic into memory and disk; none without history. */
export function tiers({ retention }: Retained, total: number, sealed: number) {
  if (!retention.memory_bytes && !sealed) return [];

  const setting = retention.memory_bytes ? `seals above ${bytes(retention.memory_bytes)}` : 'sealing is off';
  return [
    { name: 'In memory', value: bytes(total - sealed), note: setting },
    { name: 'On disk', value: bytes(sealed), note: 'sealed events, before compression' },
  ];
}
