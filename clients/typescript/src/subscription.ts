import { envelopeOf } from './envelope.js';
import { SynapError, handlerFailed, notify, positive, report } from './errors.js';
import { type Answer, type Link, type LinkUser, type Message, errorOf } from './link.js';
import { backoff } from './options.js';

export interface Gap {
  /**
   * `removed`: the server no longer has the events. `disconnected`: the server stores no events of this kind, and the
   * subscription was interrupted. `dropped`: the subscriber was too slow.
   */
  reason: 'removed' | 'disconnected' | 'dropped';
}

export interface SubscribeOptions {
  /** The subscription has ended: the server refuses it, or the handler has thrown. Default: log the error. */
  onError?: (error: SynapError) => void;
  /** Events can be missing at this place: reload the state. The next event waits for its promise. */
  onGap?: Handler<Gap>;
  /** The server has accepted the subscription, the first time or after an interruption. */
  onOpen?: Handler<Record<string, unknown>>;
  /** The most events that wait for the handler. Default: 1,024. */
  credit?: number;
  /** Closes the subscription. */
  signal?: AbortSignal;
}

export interface Subscription<A = Record<string, unknown>> {
  /** The first answer of the server. It waits for a connection without a time limit. */
  readonly ready: Promise<A>;
  /** The handler receives no further event. */
  close(): void;
}

/** If it returns a promise, the next event waits for it. */
export type Handler<E> = (event: E) => unknown;

interface Position {
  cursor?: string;
  recovered?: boolean;
}

type Opened = Position & { partitions?: (Position & { partition_id: number })[] };

/** Some events need no credit, such as those of a queue. */
const UNCOUNTED_MAX = 20_000;
/** These errors can end a subscription again just after it has opened, so only an event resets the backoff. */
const EXHAUSTED = new Set(['LIMIT_REACHED', 'OVERLOADED', 'DISK_FULL']);

/** All subscriptions of a client. */
export class Subscriptions implements LinkUser {
  readonly all = new Set<Live>();
  /** Each attempt has its own name, so late events of an earlier attempt reach nobody. */
  readonly byName = new Map<string, Live>();
  names = 0;

  opened(): void {
    for (const each of this.all) each.open();
  }

  lost(): void {
    for (const each of this.all) each.detach();
  }

  stopped(error: SynapError): void {
    for (const each of [...this.all]) {
      if (error.code === 'CLIENT_CLOSED') each.close();
      else each.fail(error);
    }
  }

  event(message: Message): void {
    this.byName.get(message.subscription)?.receive(message);
  }
}

/** A subscription that continues after its last event on each connection. */
export class Live implements Subscription {
  readonly #link: Link;
  readonly #registry: Subscriptions;
  readonly #command: string;
  readonly #handler: Handler<Message>;
  readonly #options: SubscribeOptions;
  /** 0 for a queue, where `prefetch` limits the messages. */
  readonly #window: number;
  readonly #ready: Promise<Record<string, unknown>>;
  readonly #abort = () => this.close();
  #settle!: { resolve(answer: Record<string, unknown>): void; reject(error: SynapError): void };
  #args: Record<string, unknown>;
  #inbox: (() => unknown)[] = [];
  #name: string | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;
  /** The code that has last ended or refused it since it was open. */
  #lastError = '';
  /** Credit that the server has not been given yet. */
  #owed = 0;
  /** Events that were received and not handled yet. */
  #unhandled = 0;
  /** Changes since the last cursor. Only the last change of an operation has one, so a resume repeats the others. */
  #afterCursor = 0;
  #skip = 0;
  #isOpen = false;
  #wasOpen = false;
  /** Whether a limit of the server has ended or refused it since it was last open. */
  #isLimited = false;
  #awaited = false;
  #running = false;
  #paused = false;
  #closed = false;

  constructor(
    link: Link,
    registry: Subscriptions,
    command: string,
    args: object,
    handler: Handler<Message>,
    options: SubscribeOptions,
  ) {
    this.#link = link;
    this.#registry = registry;
    this.#command = command;
    this.#args = { ...args };
    this.#handler = handler;
    this.#options = options;
    this.#window = command === 'queue.subscribe' ? 0 : positive('credit', options.credit ?? 1024);
    this.#ready = new Promise((resolve, reject) => (this.#settle = { resolve, reject }));
    // fail() reports the error if nobody waits for this promise.
    this.#ready.catch(() => {});
  }

  get ready(): Promise<Record<string, unknown>> {
    this.#awaited = true;
    return this.#ready;
  }

  start(): void {
    envelopeOf(this.#link.settings, this.#command, this.#args, {});
    if (this.#options.signal?.aborted) return this.close();
    this.#options.signal?.addEventListener('abort', this.#abort);
    this.#registry.all.add(this);
    this.open();
    this.#link.connect();
  }

  open(): void {
    if (this.#name || this.#paused || this.#link.state !== 'connected') return;
    const subscription = (this.#name = `s${++this.#registry.names}`);
    this.#registry.byName.set(subscription, this);
    const credit = Math.max(0, this.#window - this.#unhandled);
    this.#owed = 0;
    const args = { ...this.#args, subscription, ...(this.#window ? { credit } : {}) };
    this.#link.ask(this.#command, args, (answer) => {
      if (this.#name === subscription) this.#answered(answer);
      else if (answer.success) this.#link.tell('subscription.close', { subscription });
    });
  }

  /** Asks the server to send no further event, and keeps the subscription until its connection ends. */
  pause(): void {
    this.#paused = true;
    if (this.#isOpen) this.#link.tell('subscription.credit', { subscription: this.#name, credit: 0, replace: true });
    // Credit would overtake an opening. Its answer closes a detached subscription.
    else this.detach();
  }

  detach(): void {
    clearTimeout(this.#retry);
    this.#registry.byName.delete(this.#name ?? '');
    this.#name = undefined;
    this.#isOpen = false;
  }

  close(): void {
    if (this.#name && this.#link.state === 'connected')
      this.#link.tell('subscription.close', { subscription: this.#name });
    this.#closed = true;
    this.#inbox = [];
    this.#link.outages.end(this);
    this.detach();
    this.#registry.all.delete(this);
    this.#options.signal?.removeEventListener('abort', this.#abort);
    this.#settle.reject(new SynapError('ABORTED', 'the subscription was closed before it was open'));
  }

  fail(error: SynapError): void {
    if (this.#closed) return;
    this.#settle.reject(error);
    this.close();
    if (this.#options.onError) notify(this.#options.onError, error);
    else if (this.#wasOpen || !this.#awaited) report(error);
  }

  receive(message: Message): void {
    if (message.type === 'end') return this.#ended(errorOf(message as unknown as Answer));
    if (this.#inbox.length > this.#window + UNCOUNTED_MAX) {
      return this.fail(new SynapError('SLOW_CONSUMER', `${this.#inbox.length} events wait for the handler`));
    }
    this.#failures = 0;
    const repeated = message.type === 'change' && message.cursor === undefined && this.#skip-- > 0;
    if (typeof message.cursor === 'string') this.#advance(message.cursor, message.room);
    else if (message.type === 'change' && !repeated) this.#afterCursor++;
    if (message.type === 'gap' && message.unknown) this.#gap('disconnected');
    else if (message.type === 'gap') this.#gap(message.dropped === undefined ? 'removed' : 'dropped');
    const counted = !/^(gap|deleted|presence)$/.test(message.type);
    if (counted) this.#unhandled++;
    this.#enqueue(async () => {
      if (!repeated) await this.#handler(message);
      if (counted) this.#handled();
    });
  }

  #answered(answer: Answer): void {
    if (!answer.success) return this.#ended(errorOf(answer));
    if (!EXHAUSTED.has(this.#lastError)) this.#failures = 0;
    this.#lastError = '';
    this.#isOpen = true;
    this.#isLimited = false;
    this.#link.outages.end(this);
    const opened = answer.payload as Opened & Record<string, unknown>;
    const positions = opened.partitions ?? [opened];
    const lost = positions.some((each) => each.recovered === false);
    const repeats = lost ? 0 : this.#afterCursor;
    if (opened.cursor !== undefined) this.#advance(opened.cursor);
    for (const each of opened.partitions ?? []) this.#advance(each.cursor ?? '', `/${each.partition_id}`);
    this.#skip = this.#afterCursor = repeats;
    const stored = positions.some((each) => each.cursor !== undefined) || this.#command === 'queue.subscribe';
    if (lost) this.#gap('removed');
    else if (this.#wasOpen && !stored) this.#gap('disconnected');
    this.#wasOpen = true;
    this.#addCredit();
    this.#enqueue(() => this.#options.onOpen?.(opened));
    this.#settle.resolve(opened);
  }

  #advance(cursor: string, room?: unknown): void {
    const { from, time, epoch, offset, from_version, ...args } = this.#args;
    const partition = String(room).replace(/^.*\//s, '');
    // A partition without a cursor was added after the subscription began, so all its events are due.
    this.#args =
      this.#command === 'topic.subscribe'
        ? { ...args, from: 'first', cursors: { ...(args.cursors as object), [partition]: cursor } }
        : { ...args, cursor };
    this.#skip = this.#afterCursor = 0;
  }

  #ended(error: SynapError): void {
    this.detach();
    this.#lastError = error.code;
    const limited = this.#wasOpen && error.code === 'LIMIT_REACHED';
    if (limited && !this.#isLimited) console.warn(`synap-client: retrying ${this.#command}: ${error.message}`);
    this.#isLimited ||= limited;
    if (limited || error.retryIsSafe || error.code === 'LEADER_LOST') {
      this.#retry = setTimeout(() => this.open(), backoff(this.#link.settings, this.#failures++));
      this.#link.outages.begin(this, error);
    } else {
      this.#registry.all.delete(this);
      this.#enqueue(() => this.fail(error));
    }
  }

  #gap(reason: Gap['reason']): void {
    this.#enqueue(() => this.#options.onGap?.({ reason }));
  }

  #handled(): void {
    this.#unhandled--;
    this.#owed++;
    this.#addCredit();
  }

  /** Credit would overtake a subscription that the server is still opening, and be refused. */
  #addCredit(): void {
    if (!this.#window || !this.#isOpen || this.#owed < this.#window / 2) return;
    this.#link.tell('subscription.credit', { subscription: this.#name, credit: this.#owed });
    this.#owed = 0;
  }

  #enqueue(step: () => unknown): void {
    this.#inbox.push(step);
    if (!this.#running) void this.#run();
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      for (let step; (step = this.#inbox.shift());) await step();
    } catch (cause) {
      const error = handlerFailed(cause);
      if (this.#closed) report(error);
      this.fail(error);
    }
    this.#running = false;
  }
}
