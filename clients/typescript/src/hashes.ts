import { BYTES, Collection, jsonCodec } from './collection.js';
import type { CommandOptions } from './envelope.js';
import { type Fields, sumOf } from './fields.js';

/** Keys that hold fields with values. Fields whose names are not text are left out of results. */
export class Hashes<V = string> extends Collection<V> {
  /** The same hashes, with values that are stored as JSON. */
  json<T = unknown>(): Hashes<T> {
    return new Hashes(this.synap, jsonCodec<T>(this.synap));
  }

  /** The same hashes, with values that are bytes. */
  bytes(): Hashes<Uint8Array> {
    return new Hashes(this.synap, BYTES);
  }

  /** Returns whether the field was created. */
  async put(key: string, field: string, value: V, call?: CommandOptions): Promise<boolean> {
    return this.read('created', 'hash.set', { key, field, value: this.encode(value) }, call);
  }

  /** Returns whether the field was created. */
  async putIfAbsent(key: string, field: string, value: V, call?: CommandOptions): Promise<boolean> {
    return this.read('created', 'hash.setnx', { key, field, value: this.encode(value) }, call);
  }

  /** Sets all fields atomically, and returns how many were created. */
  async putAll(key: string, values: Record<string, V> | Map<string, V>, call?: CommandOptions): Promise<number> {
    const entries = values instanceof Map ? [...values] : Object.entries(values);
    const fields = entries.map(([field, value]) => ({ field, value: this.encode(value) }));
    return fields.length === 0 ? 0 : this.read('added', 'hash.mset', { key, fields }, call);
  }

  async get(key: string, field: string, call?: CommandOptions): Promise<V | null> {
    const value = await this.read('value', 'hash.get', { key, field }, call);
    return value === null ? null : this.decode(value);
  }

  /** Returns the requested fields that exist. */
  async getMany(key: string, fields: readonly string[], call?: CommandOptions): Promise<Record<string, V>> {
    return fields.length === 0 ? {} : this.#record(await this.read('values', 'hash.mget', { key, fields }, call));
  }

  async getAll(key: string, call?: CommandOptions): Promise<Record<string, V>> {
    return this.#record(await this.read('fields', 'hash.getall', { key }, call));
  }

  /** Lists the fields page by page, for a hash that is too large for one result. */
  async *scan(key: string, filter: { pattern?: string } = {}, call?: CommandOptions): AsyncGenerator<[string, V]> {
    for await (const { field, value } of this.scanned<Fields>('hash.scan', key, filter, call)) {
      if (typeof field === 'string') yield [field, this.decode(value)];
    }
  }

  /** Returns how many of the fields existed. */
  async remove(key: string, fields: readonly string[], call?: CommandOptions): Promise<number> {
    return fields.length === 0 ? 0 : this.read('deleted', 'hash.del', { key, fields }, call);
  }

  /** Returns the sum. Use a `bigint` as the amount if the sum can exceed 2^53. */
  increment(key: string, field: string, amount?: number, call?: CommandOptions): Promise<number>;
  increment(key: string, field: string, amount: bigint, call?: CommandOptions): Promise<bigint>;
  async increment(
    key: string,
    field: string,
    amount: number | bigint = 1,
    call?: CommandOptions,
  ): Promise<number | bigint> {
    return sumOf(amount, await this.read('value', 'hash.incrby', { key, field, increment: amount }, call));
  }

  /** Removes the field after this time. Returns whether it exists. */
  async expire(key: string, field: string, ttlMs: number, call?: CommandOptions): Promise<boolean> {
    const [result] = await this.read<[number]>(
      'results',
      'hash.pexpire',
      { key, fields: [field], ttl_ms: ttlMs },
      call,
    );
    return result > 0;
  }

  size(key: string, call?: CommandOptions): Promise<number> {
    return this.read('length', 'hash.len', { key }, call);
  }

  #record(values: Fields): Record<string, V> {
    const present = Object.entries(values).filter(([, value]) => value !== null);
    return Object.fromEntries(present.map(([field, value]) => [field, this.decode(value)]));
  }
}
