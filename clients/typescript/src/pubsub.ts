import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { type Fields, only, valueOf } from './fields.js';
import type { Handler, SubscribeOptions, Subscription } from './subscription.js';
import { contentField } from './values.js';

export interface ChannelMessage<T = unknown> {
  channel: string;
  payload: T;
  metadata: Record<string, string>;
  timestamp: number;
}

export interface ChannelOptions extends SubscribeOptions {
  /** Subscribers with the same pattern and group share the messages. */
  group?: string;
  /** For a slow subscriber: end it with `SLOW_CONSUMER`, or report a gap. */
  policy?: 'disconnect' | 'drop-oldest';
  /** The most messages that wait at the server. */
  buffer?: number;
}

/** Messages for the clients that are subscribed at the moment. */
export class PubSub {
  readonly #synap: SynapCore;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  /** Sends JSON or bytes, and returns the number of subscribers. It is not repeated after a lost connection. */
  async publish(
    channel: string,
    payload: unknown,
    options: { metadata?: Record<string, string> } = {},
    call?: CommandOptions,
  ): Promise<number> {
    const args = { ...options, topic: channel, ...contentField('payload', payload, this.#synap) };
    return (await this.#synap.command<{ subscribers_matched: number }>('pubsub.publish', args, call))
      .subscribers_matched;
  }

  subscribe<T = unknown>(
    channels: string | string[],
    handler: Handler<ChannelMessage<T>>,
    options: ChannelOptions = {},
  ): Subscription {
    const { group, policy, buffer, ...common } = options;
    const convert = (fields: Fields) => {
      const { topic: channel, metadata, timestamp } = fields;
      return { channel, payload: valueOf('payload', fields), metadata, timestamp } as ChannelMessage<T>;
    };
    const args = { channels: [channels].flat(), group, policy, buffer };
    return this.#synap.subscribe('pubsub.subscribe', args, only('message', convert, handler), common);
  }
}
