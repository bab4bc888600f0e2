import type { Fields } from './fields.js';
import { QueueMessage } from './queue-worker.js';

/** `waiting`: behind an older message with the same ordering key. */
export type MessageState = 'ready' | 'delayed' | 'waiting' | 'leased' | 'dead';

/** A message of a queue without its payload. */
export interface ListedMessage {
  id: string;
  state: MessageState;
  /** When a delayed message becomes ready. */
  dueMs?: number;
  priority: number;
  deliveryCount: number;
  publishedMs: number;
  headers: Record<string, string>;
}

/** A message in any state, with its payload. */
export class StoredMessage extends QueueMessage implements ListedMessage {
  readonly state: MessageState;
  readonly dueMs?: number;

  constructor(queue: string, fields: Fields, exactValues = false) {
    super(queue, fields, exactValues);
    this.state = fields.state as MessageState;
    this.dueMs = fields.due_ms as number | undefined;
  }
}
