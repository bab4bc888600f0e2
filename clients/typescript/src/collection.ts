import type { SynapCore } from './client.js';
import type { CommandOptions } from './envelope.js';
import { SynapError, invalid, messageOf } from './errors.js';
import { type Fields, asBytes, asJson, asText, pages, snake, valueOf } from './fields.js';
import { isBytes, toBase64 } from './json.js';
import { exactJson } from './values.js';

/** Converts the items of a collection. `decode` receives text if the stored bytes are UTF-8. */
export interface Codec<V> {
  encode(item: V): string | Uint8Array;
  decode(stored: string | Uint8Array): V;
}

const TEXT: Codec<string> = {
  encode(item) {
    if (typeof item !== 'string') throw invalid('an item must be a string; for others use json() or bytes()');
    return item;
  },
  decode: asText,
};

export const BYTES: Codec<Uint8Array> = {
  encode(item) {
    if (!isBytes(item)) throw invalid('bytes must be a Uint8Array');
    return item;
  },
  decode: asBytes,
};

export function jsonCodec<V>(synap: SynapCore): Codec<V> {
  return { encode: (item) => exactJson(item, synap), decode: (stored) => asJson<V>(stored, synap.exactValues) };
}

/** Text or bytes as an item of a request. */
export function itemOf(stored: string | Uint8Array): unknown {
  return typeof stored === 'string' ? stored : { value_base64: toBase64(stored), encoding: 'base64' };
}

/** The base class of hashes, lists, sets and sorted sets. Without a codec the items are text. */
export abstract class Collection<V> {
  protected readonly synap: SynapCore;
  readonly #codec: Codec<V>;

  constructor(synap: SynapCore, codec = TEXT as unknown as Codec<V>) {
    this.synap = synap;
    this.#codec = codec;
  }

  /** Executes a command, and returns one field of its result. */
  protected async read<T>(name: string, command: string, args: object, call?: CommandOptions): Promise<T> {
    return (await this.synap.command<Fields>(command, args, call))[name] as T;
  }

  protected scanned<T>(command: string, key: string, filter: object, call?: CommandOptions): AsyncGenerator<T> {
    return pages(this.synap, command, { limit: 500, ...snake(filter), key }, call);
  }

  protected readonly encode = (item: V): unknown => itemOf(this.#codec.encode(item));

  protected readonly decode = (item: unknown): V =>
    this.#codec.decode(typeof item === 'string' ? item : (valueOf('value', item as Fields) as Uint8Array));

  /** Decodes items that the server no longer has. If that fails, the error contains them. */
  protected decodeTaken<I, T>(taken: I[], decode: (item: I) => T): T[] {
    try {
      return taken.map(decode);
    } catch (cause) {
      throw new SynapError('CODEC_FAILED', `${messageOf(cause)}; the removed items are in taken`, { cause, taken });
    }
  }
}
