/** Reads the elements of a hash, list, set or sorted set, a page at a time. */
import { globOf } from '$lib/names';
import { TYPES, type KeyType } from './api';
import { canonical, isGlob, nameOfBytes } from './names';
import { hasCode, readKey, type KeyAddress } from './redis';
import { asText, pairs } from './resp';

export type CollectionType = Exclude<KeyType, 'string'>;

export interface Element {
  /** The value of a hash field, the element of a list, or the member of a set. */
  value: Uint8Array;
  field?: Uint8Array;
  /** The score as the server formats it. */
  score?: string;
  index?: number;
  expireAtMs?: number;
  /** Other elements of a list by their index. While they are in place, the list has not shifted. */
  anchors?: [number, Uint8Array][];
}

export interface ElementQuery {
  key: KeyAddress;
  type: CollectionType;
  /** A glob, or else a part of the field, element or member; empty for all. */
  match: string;
  descending: boolean;
}

export interface ElementPage {
  elements: Element[];
  /** The index or the cursor of the next page. */
  next?: string;
}

export const PAGE = 100;
/** A search ends its page after a million elements, or after so many bytes, and the user decides whether it goes on. */
const REQUESTS_MAX = 110;
const READ_BYTES_MAX = 16 << 20;
const COUNT_MAX = 10_000;
const NEIGHBOURS = 2;
const ANCHOR_BYTES_MAX = 64 * 1024;
const TTL_FIELDS_MAX = 500;
const TTL_FIELD_BYTES_MAX = 4096;
const SCANS = { hash: 'HSCAN', set: 'SSCAN', zset: 'ZSCAN' };

/** Whether pages begin at an index, and not at a cursor. */
export const isIndexed = ({ type, match }: ElementQuery) => type === 'list' || (type === 'zset' && !match);

export async function readPage(query: ElementQuery, from: string, signal: AbortSignal): Promise<ElementPage> {
  // The ends are read first, so that a shift between the two reads fails the checks.
  const ends = query.type === 'list' ? await readEnds(query.key, signal) : [];
  const part = canonical(query.match);
  const matches = ({ value }: Element) => query.type !== 'list' || !part || nameOfBytes(value).includes(part);
  const found = new Map<number | string, Element>();
  let next: string | undefined = from;
  let [count, countMax, bytes] = [PAGE, COUNT_MAX, 0];
  for (let left = REQUESTS_MAX; next && left > 0 && found.size < PAGE / 2 && bytes < READ_BYTES_MAX; left--) {
    try {
      const batch: ElementPage = await readBatch(query, next, count, signal);
      for (const [at, element] of batch.elements.entries()) {
        bytes += element.value.length + (element.field?.length ?? 0);
        if (!matches(element)) continue;
        if (query.type === 'list') element.anchors = [...ends, ...neighbours(batch.elements, at)];
        // A scan can return an element twice.
        found.set(idOf(element), element);
      }
      next = batch.next;
      if (query.match) count = Math.min(countMax, 4 * count);
    } catch (error) {
      if (!hasCode(error, 'REPLY_TOO_LARGE') || (count === 1 && found.size === 0)) throw error;
      if (count === 1) break;
      count = countMax = Math.ceil(count / 8);
    }
  }
  const elements = [...found.values()];
  if (query.type === 'hash') await readTtls(query.key, elements, signal);
  return { elements, next };
}

/** The identity of an element within its collection. */
export function idOf({ index, field, value, score }: Element): number | string {
  return index !== undefined && score === undefined ? index : nameOfBytes(field ?? value);
}

async function readBatch(query: ElementQuery, from: string, count: number, signal: AbortSignal): Promise<ElementPage> {
  const { key, type, match } = query;
  if (type === 'list' || isIndexed(query)) return readRange(query, Number(from), count, signal);
  const filter = match ? ['MATCH', isGlob(match) ? match : `*${globOf(match)}*`] : [];
  const command = [SCANS[type], from, ...filter, 'COUNT', count];
  const [cursor, flat] = await readKey<[Uint8Array, Uint8Array[]]>(key, command, signal);
  return { elements: elementsOf(type, flat), next: asText(cursor) === '0' ? undefined : asText(cursor) };
}

/** @param from a negative index counts from the end */
async function readRange({ key, type, descending }: ElementQuery, from: number, count: number, signal: AbortSignal) {
  const length = Number(await readKey(key, [TYPES[type].length], signal));
  const first = from < 0 ? Math.max(0, length + from) : from;
  const range = [first, first + count - 1];
  const command =
    type === 'list' ? ['LRANGE', ...range] : [descending ? 'ZREVRANGE' : 'ZRANGE', ...range, 'WITHSCORES'];
  const elements = elementsOf(type, await readKey<Uint8Array[]>(key, command, signal));
  return {
    elements: elements.map((element, at) => ({ ...element, index: first + at })),
    next: first + count < length ? `${first + count}` : undefined,
  };
}

function elementsOf(type: CollectionType, flat: Uint8Array[]): Element[] {
  if (type === 'hash') return pairs(flat).map(([field, value]) => ({ field, value }));
  if (type === 'zset') return pairs(flat).map(([value, score]) => ({ value, score: asText(score) }));
  return flat.map((value) => ({ value }));
}

function neighbours(elements: Element[], at: number): [number, Uint8Array][] {
  return elements
    .slice(Math.max(0, at - NEIGHBOURS), at + NEIGHBOURS + 1)
    .filter((each) => each !== elements[at] && each.value.length <= ANCHOR_BYTES_MAX)
    .map(({ index = 0, value }) => [index, value]);
}

/** The head and the tail of a list with their indexes, unless they are too large to be read. */
async function readEnds(key: KeyAddress, signal: AbortSignal): Promise<[number, Uint8Array][]> {
  const last = Number(await readKey(key, ['LLEN'], signal)) - 1;
  const ends = [0, last].map(async (index): Promise<[number, Uint8Array][]> => {
    try {
      const value = await readKey<Uint8Array | null>(key, ['LINDEX', index], signal);
      return value ? [[index, value]] : [];
    } catch (error) {
      if (hasCode(error, 'REPLY_TOO_LARGE')) return [];
      throw error;
    }
  });
  return (await Promise.all(ends)).flat();
}

async function readTtls(key: KeyAddress, elements: Element[], signal: AbortSignal): Promise<void> {
  const asked = elements.filter(({ field }) => field && field.length <= TTL_FIELD_BYTES_MAX);
  for (let from = 0; from < asked.length; from += TTL_FIELDS_MAX) {
    const some = asked.slice(from, from + TTL_FIELDS_MAX);
    const fields = some.map(({ field = '' }) => field);
    const ttls = await readKey<bigint[]>(key, ['HPTTL', 'FIELDS', fields.length, ...fields], signal);
    some.forEach((element, at) => Number(ttls[at]) >= 0 && (element.expireAtMs = Date.now() + Number(ttls[at])));
  }
}
