import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { SynapError, invalid } from './errors.js';
import { type Fields, asBytes, asJson, asText, camel, field, only, orIf, snake, sumOf, valueOf } from './fields.js';
import { jsonOf, memberOf, partsOf } from './sources.js';
import type { Handler, SubscribeOptions, Subscription } from './subscription.js';
import { exactJson, stored } from './values.js';

/** The server serves no other client while it reads a batch, whose values can be large. */
const KEYS_PER_MGET = 100;
const KEYS_PER_ROUND = 500;
const BATCH_LIMIT_CODES = /^(REPLY_TOO_LARGE|BODY_TOO_LARGE|OVERLOADED|INVALID_ARGUMENT)$/;

export interface SetOptions {
  ttlMs?: number;
  /** Milliseconds since 1970. */
  expireAtMs?: number;
  keepTtl?: boolean;
  ifAbsent?: boolean;
  ifPresent?: boolean;
  /** Write only if the key has this version; 0 means absent. */
  ifVersion?: number;
}

/** `written` is false if a condition is not met. */
export type SetResult = { written: true; version: number } | { written: false; version?: undefined };

export interface Versioned {
  value: string;
  version: number;
}

export interface KeyEvent {
  key: string;
  /** `set`, `incr`, `del`, `expired`, `flushed` and so on. */
  event: string;
  version: number;
  timestamp: number;
  /** Missing if the key was removed, or the value is too large for an event. Bytes if it is not text. */
  value?: string | Uint8Array;
  expiresAt?: number;
  cursor?: string;
}

export interface WatchOptions extends SubscribeOptions {
  cursor?: string;
  /** Continue after this version of a single key. */
  fromVersion?: number;
}

/** Keys and values. Reading a missing key returns `null`. */
export class Kv {
  readonly #synap: SynapCore;

  constructor(synap: SynapCore) {
    this.#synap = synap;
  }

  async get(key: string, call?: CommandOptions): Promise<string | null> {
    return (await this.getWithVersion(key, call))?.value ?? null;
  }

  async getWithVersion(key: string, call?: CommandOptions): Promise<Versioned | null> {
    const entry = await this.#read(key, call);
    return entry && { value: asText(entry.value), version: entry.version };
  }

  async getBytes(key: string, call?: CommandOptions): Promise<Uint8Array | null> {
    const entry = await this.#read(key, call);
    return entry && asBytes(entry.value);
  }

  async getJson<T = unknown>(key: string, call?: CommandOptions): Promise<T | null> {
    const entry = await this.#read(key, call);
    return entry && asJson<T>(entry.value, this.#synap.exactValues);
  }

  /** Returns the texts of the keys that exist. The values can be from different moments. */
  async getAll(keys: readonly string[], call?: CommandOptions): Promise<Record<string, string>> {
    if (typeof keys === 'string') throw invalid('the keys must be an array, not a string');
    const distinct = [...new Set(keys)];
    const texts = await this.textsOf(distinct, call);
    return Object.fromEntries(distinct.map((key, index) => [key, texts[index]]).filter(([, text]) => text !== null));
  }

  async set(
    key: string,
    value: string | Uint8Array,
    options: SetOptions = {},
    call?: CommandOptions,
  ): Promise<SetResult> {
    const { if_absent, if_present, nx = if_absent, xx = if_present, ...rest } = snake(options);
    const args = { ...rest, key, ...field('value', stored(value, this.#synap)), nx, xx };
    const answer = await this.#synap.command<SetResult>('kv.set', args, call).catch(orIf('VERSION_MISMATCH', null));
    return answer?.written ? { written: true, version: answer.version } : { written: false };
  }

  async setJson(key: string, value: unknown, options?: SetOptions, call?: CommandOptions): Promise<SetResult> {
    return this.set(key, exactJson(value, this.#synap), options, call);
  }

  /** Sets all keys as one atomic operation. */
  async setAll(values: Record<string, string | Uint8Array>, call?: CommandOptions): Promise<void> {
    const pairs = Object.entries(values).map(([key, value]) => ({
      key,
      ...field('value', stored(value, this.#synap)),
    }));
    if (pairs.length > 0) await this.#synap.command('kv.mset', { pairs }, call);
  }

  /** Returns whether the key was removed. */
  async delete(key: string, options: { ifVersion?: number } = {}, call?: CommandOptions): Promise<boolean> {
    const answer = this.#synap.command<{ deleted: boolean }>('kv.del', { ...snake(options), key }, call);
    return (await answer.catch(orIf('VERSION_MISMATCH', null)))?.deleted ?? false;
  }

  async exists(key: string, call?: CommandOptions): Promise<boolean> {
    return (await this.#synap.command<{ exists: boolean }>('kv.exists', { key }, call)).exists;
  }

  /** Returns the sum. Use a `bigint` as the amount if the sum can exceed 2^53. */
  increment(key: string, amount?: number, call?: CommandOptions): Promise<number>;
  increment(key: string, amount: bigint, call?: CommandOptions): Promise<bigint>;
  async increment(key: string, amount: number | bigint = 1, call?: CommandOptions): Promise<number | bigint> {
    const { value } = await this.#synap.command<{ value: number | bigint }>('kv.incr', { key, amount }, call);
    return sumOf(amount, value);
  }

  /** Returns whether the key exists. */
  async expire(key: string, ttlMs: number, call?: CommandOptions): Promise<boolean> {
    return (await this.#synap.command<{ result: boolean }>('kv.pexpire', { key, ttl_ms: ttlMs }, call)).result;
  }

  /** Removes the time to live, and returns whether there was one. */
  async persist(key: string, call?: CommandOptions): Promise<boolean> {
    return (await this.#synap.command<{ result: boolean }>('kv.persist', { key }, call)).result;
  }

  /** The remaining milliseconds; `Infinity` if the key does not expire. */
  async ttl(key: string, call?: CommandOptions): Promise<number | null> {
    const answer = await this.#synap.command<{ exists: boolean; ttl_ms: number | null }>('kv.pttl', { key }, call);
    return answer.exists ? (answer.ttl_ms ?? Infinity) : null;
  }

  /** Lists keys page by page, in no particular order. It leaves out keys that are not text. */
  async *scan(filter: { prefix?: string; pattern?: string } = {}, call?: CommandOptions): AsyncGenerator<string> {
    const args: Fields = { limit: 500, ...snake(filter) };
    let cursor = args.cursor ?? null;
    do {
      const page: { keys: unknown[]; cursor: string | null } = await this.#synap.command(
        'kv.scan',
        { ...args, cursor },
        call,
      );
      yield* page.keys.filter((key) => typeof key === 'string');
      cursor = page.cursor;
    } while (cursor !== null);
  }

  /** Reports the changes of keys that match glob patterns. */
  watch(patterns: string | string[], handler: Handler<KeyEvent>, options: WatchOptions = {}): Subscription {
    const { cursor, fromVersion, ...common } = options;
    const args = { keys: [patterns].flat(), cursor, from_version: fromVersion };
    const convert = (fields: Fields) => {
      const { value_base64, encoding, ...rest } = fields;
      return camel<KeyEvent>({ ...rest, value: valueOf('value', fields) });
    };
    return this.#synap.subscribe('kv.watch', args, only('change', convert, handler), common);
  }

  /** Returns the result of `get` for each key. */
  protected async textsOf(keys: string[], call?: CommandOptions): Promise<(string | null)[]> {
    const texts: (string | null)[] = [];
    for (const round of batchesOf(keys, KEYS_PER_ROUND)) {
      const batches = batchesOf(round, KEYS_PER_MGET).map((batch) => this.#readBatch(batch, call));
      texts.push(...(await Promise.all(batches)).flat());
    }
    return texts;
  }

  /** Reads a key on its own if `kv.mget` is ambiguous about it, or if the batch exceeds a limit. */
  async #readBatch(keys: string[], call?: CommandOptions): Promise<(string | null)[]> {
    const texts = await this.#synap.command<MgetReply>('kv.mget', { keys }, call).then(textsOfMget, (error) => {
      if (error instanceof SynapError && BATCH_LIMIT_CODES.test(error.code)) return [];
      throw error;
    });
    return Promise.all(keys.map((key, index) => texts[index] ?? this.get(key, call)));
  }

  async #read(key: string, call?: CommandOptions): Promise<{ value: string | Uint8Array; version: number } | null> {
    const entry = await this.#synap.command<Fields | null>('kv.get', { key, version: true }, call);
    return entry && { value: valueOf('value', entry) as string | Uint8Array, version: entry.version as number };
  }
}

type MgetReply = { values: unknown[] };

/**
 * `kv.mget` embeds a value that is JSON unchanged, so the reply contains its text. Two answers are ambiguous, and
 * become `undefined`: null can be a missing key or the text "null", and an object with `value_base64` can be bytes or
 * such JSON.
 */
function textsOfMget(reply: MgetReply): (string | undefined)[] {
  let sources: string[] | undefined;
  return reply.values.map((value, index) => {
    if (typeof value === 'string') return value;
    if (value === null || (typeof value === 'object' && 'value_base64' in value)) return undefined;
    return (sources ??= partsOf(memberOf(jsonOf(reply), 'values')))[index];
  });
}

function batchesOf(keys: string[], size: number): string[][] {
  return Array.from({ length: Math.ceil(keys.length / size) }, (_, at) => keys.slice(at * size, (at + 1) * size));
}
