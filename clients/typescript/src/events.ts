import { type Fields, camel, snake, valueOf } from './fields.js';
import { withSource } from './sources.js';
import { type ValueRules, contentField } from './values.js';

export interface EventMetadata {
  correlationId?: string;
  causationId?: string;
  requestId?: string;
  userId?: string;
  source?: string;
  version?: string;
  aggregateId?: string;
  aggregateType?: string;
}

export interface NewEvent<T = unknown> {
  /** The type of the event. */
  event?: string;
  /** Any JSON value, or bytes. */
  data?: T;
  key?: string;
  headers?: Record<string, string>;
  metadata?: EventMetadata;
}

export interface EventId {
  id: string;
  streamId: string;
  offset: number;
}

export interface RoomEvent<T = unknown> extends EventId {
  room: string;
  event: string | null;
  data: T;
  key?: string;
  headers?: Record<string, string>;
  metadata: EventMetadata;
  timestamp: number;
}

export interface LiveEvent<T = unknown> extends RoomEvent<T> {
  /** A subscription with this cursor continues after the event, also in another process. */
  cursor: string;
}

export interface RoomSettings {
  /** The events to keep; 0 means unlimited. */
  retention?: {
    count?: number;
    bytes?: number;
    ageMs?: number;
    /** The size of the newest events, which stay in memory; older ones move to disk. */
    memoryBytes?: number;
  };
  compaction?: 'none' | 'key';
}

export function eventFields({ data, metadata, ...rest }: NewEvent, rules: ValueRules): Fields {
  return { ...rest, ...contentField('data', data, rules), metadata: metadata && snake(metadata) };
}

export function eventOf<E extends RoomEvent>(fields: Fields): E {
  const { data_base64, metadata, ...rest } = fields;
  return withSource(camel<E>({ ...rest, data: valueOf('data', fields), metadata: camel(metadata as object) }), fields);
}

export function settingFields({ retention, ...rest }: RoomSettings): Fields {
  return { ...rest, retention: retention && snake(retention) };
}
