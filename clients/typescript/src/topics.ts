import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { type LiveEvent, type NewEvent, type RoomSettings, eventFields, eventOf, settingFields } from './events.js';
import { camel, only, orIf } from './fields.js';
import type { Handler, SubscribeOptions, Subscription } from './subscription.js';

export interface TopicFollowOptions extends SubscribeOptions {
  from?: 'next' | 'first' | 'last';
  partitions?: number[];
  /** The last cursor of each partition. */
  cursors?: Record<number, string>;
}

export interface PublishedToTopic {
  partitionId: number;
  offset: number;
}

/** Streams of events with several partitions. */
export class Topics {
  readonly #synap: SynapCore;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  /** Returns whether it was created. A topic that exists stays as it is. */
  create(topic: string, partitions: number, settings: RoomSettings = {}, call?: CommandOptions): Promise<boolean> {
    const args = { ...settingFields(settings), topic, num_partitions: partitions };
    return this.#synap.command('topic.create', args, call).then(() => true, orIf('TOPIC_EXISTS', false));
  }

  /**
   * Adds partitions until the topic has this many; its groups rebalance. A key can then belong to another partition, so
   * its later events can be consumed before its earlier ones.
   */
  async growTo(topic: string, partitions: number, call?: CommandOptions): Promise<void> {
    await this.#synap.command('topic.alter', { topic, num_partitions: partitions }, call);
  }

  /** Changes the retention or the compaction of all partitions, also for their existing events. */
  async configure(topic: string, settings: RoomSettings, call?: CommandOptions): Promise<void> {
    await this.#synap.command('topic.alter', { ...settingFields(settings), topic }, call);
  }

  async delete(topic: string, call?: CommandOptions): Promise<void> {
    await this.#synap.command('topic.delete', { topic }, call);
  }

  /** The key of the event selects its partition. A retry after a lost connection cannot duplicate it. */
  async publish<T>(topic: string, event: NewEvent<T>, call?: CommandOptions): Promise<PublishedToTopic> {
    return camel(
      await this.#synap.command<object>('topic.publish', { ...eventFields(event, this.#synap), topic }, call),
    );
  }

  /** Appends all events or none. */
  async publishAll<T>(
    topic: string,
    events: readonly NewEvent<T>[],
    call?: CommandOptions,
  ): Promise<PublishedToTopic[]> {
    if (events.length === 0) return [];
    const args = { topic, events: events.map((each) => eventFields(each, this.#synap)) };
    const { results } = await this.#synap.command<{ results: object[] }>('topic.publish', args, call);
    return results.map(camel<PublishedToTopic>);
  }

  follow<T = unknown>(topic: string, handler: Handler<LiveEvent<T>>, options: TopicFollowOptions = {}): Subscription {
    const { from, partitions, cursors, ...common } = options;
    const onMessage = only('event', eventOf<LiveEvent<T>>, handler);
    return this.#synap.subscribe('topic.subscribe', { topic, from, partitions, cursors }, onMessage, common);
  }
}
