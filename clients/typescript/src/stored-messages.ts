import type { Fields } from './fields.js';
import { QueueMessage } from './queue-worker.js';

/** `waiting`: behind an older message with the same ordering key or message key. */
export type MessageState = 'ready' | 'delayed' | 'waiting' | 'leased' | 'dead';

/** Why a message or a job is not delivered. `predecessor` is the leased message with the same key. */
export type WaitingReason =
  | 'delay'
  | 'paused'
  | 'predecessor'
  | 'ordering_key'
  | 'fairness_limit'
  | 'in_flight_limit'
  | 'rate_limit'
  | 'no_worker'
  | 'backlog';

/** A message of a queue without its payload. */
export interface ListedMessage {
  id: string;
  state: MessageState;
  /** When a delayed message becomes ready. */
  dueMs?: number;
  waitingReason?: WaitingReason;
  messageKey?: string;
  fairnessKey?: string;
  trusted?: boolean;
  priority: number;
  deliveryCount: number;
  publishedMs: number;
  headers: Record<string, string>;
}

/** A message in any state, with its payload. */
export class StoredMessage extends QueueMessage implements ListedMessage {
  readonly state: MessageState;
  readonly dueMs?: number;
  readonly waitingReason?: WaitingReason;

  constructor(queue: string, fields: Fields, exactValues = false) {
    super(queue, fields, exactValues);
    this.state = fields.state as MessageState;
    this.dueMs = fields.due_ms as number | undefined;
    this.waitingReason = fields.waiting_reason as WaitingReason | undefined;
  }
}
