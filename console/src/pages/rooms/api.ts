import { internalObjects } from '$lib/internal.svelte';
import { textOfName } from '$lib/names';
import { Poll } from '$lib/poll.svelte';
import { link } from '$lib/route.svelte';
import { synap } from '$lib/session.svelte';
import { SynapError } from 'synap-client';

export interface Retained {
  retention: { count: number | null; bytes: number | null; age_ms: number | null; memory_bytes?: number };
  compaction: string;
}

export interface Room extends Retained {
  room: string;
  internal?: boolean;
  epoch: number;
  length: number;
  bytes: number;
  /** The part of `bytes` that is on disk. Only a room with history has it. */
  sealed_bytes?: number;
  first_offset: number;
  next_offset: number;
  oldest_event_at: number | null;
}

export interface Topic extends Retained {
  topic: string;
  partitions: {
    partition_id: number;
    room: string;
    message_count: number;
    total_bytes: number;
    sealed_bytes?: number;
    next_offset: number;
  }[];
}

export interface Page<T> {
  data: T[];
  metadata: { cursor?: string | null };
}

/** The start of a list. */
export interface Listed<T> {
  rows: T[];
  /** Whether the server has more. */
  cut: boolean;
}

export const ROWS_MAX = 1000;
/** Pages can be short or empty. */
const PAGES_MAX = 50;
const PAGE_ROOMS_MIN = 100;
const NAME_FIELDS = ['room', 'topic', 'group', 'prefix'];
const PAUSE_MS_MIN = 2000;
const PAUSE_MS_PER_REQUEST = 100;
/** How many commands were sent with each signal. */
const requests = new WeakMap<AbortSignal, number>();

export const roomLink = (name: string, tab?: string) => link('rooms', { name, tab });
export const topicLink = (topic: string) => link('rooms', { topic });

/** Executes a command. Its names are as lists show them. */
export async function ask<T>(command: string, args: Record<string, unknown>, signal?: AbortSignal): Promise<T> {
  const fields = Object.entries(args).map(([field, value]) => [
    field,
    NAME_FIELDS.includes(field) && typeof value === 'string' ? textOfName(value) : value,
  ]);
  if (signal) requests.set(signal, (requests.get(signal) ?? 0) + 1);
  return synap().command<T>(command, Object.fromEntries(fields), { signal });
}

/** For a list that can need hundreds of commands: the more it has needed, the longer it pauses. */
export function pacedPoll<T>(load: (signal: AbortSignal) => Promise<T>): Poll<T> {
  let last: AbortSignal;
  return new Poll(
    (signal) => load((last = signal)),
    () => Math.max(PAUSE_MS_MIN, PAUSE_MS_PER_REQUEST * (requests.get(last) ?? 0)),
  );
}

/** Follows the cursor of a list. */
async function gathered<T>(page: (cursor?: string) => Promise<Page<T>>, rowsMax: number): Promise<Listed<T>> {
  const rows: T[] = [];
  let cursor: string | undefined;
  for (let pages = 0; pages === 0 || (cursor && rows.length < rowsMax && pages < PAGES_MAX); pages++) {
    const { data, metadata } = await page(cursor);
    rows.push(...data);
    cursor = metadata.cursor ?? undefined;
  }
  return { rows: rows.slice(0, rowsMax), cut: cursor !== undefined || rows.length > rowsMax };
}

export function list<T>(command: string, args: object, signal: AbortSignal, limit = ROWS_MAX): Promise<Listed<T>> {
  return gathered((cursor) => ask<Page<T>>(command, { ...args, limit, cursor }, signal), limit);
}

/** The rooms whose names start with the prefix. Hidden ones do not count towards the limit. */
export function listRooms(prefix: string, signal: AbortSignal, max = ROWS_MAX): Promise<Listed<Room>> {
  const all = internalObjects.shownFor(prefix);
  const limit = Math.max(max, PAGE_ROOMS_MIN);
  return gathered(async (cursor) => {
    const { data, metadata } = await ask<Page<Room>>('stream.rooms', { prefix, limit, cursor }, signal);
    return { data: data.filter(({ internal }) => all || !internal), metadata };
  }, max);
}

/** The names of topics or exclusive groups. Their lists take no prefix. */
export function names(kind: 'topic' | 'group', prefix: string, signal: AbortSignal, max: number) {
  type Names = Record<`${typeof kind}s`, string[]> & Page<string>['metadata'];
  return gathered(async (cursor) => {
    const metadata = await ask<Names>(`${kind}.list`, { cursor }, signal);
    return { data: metadata[`${kind}s`].filter((name) => name.startsWith(prefix)), metadata };
  }, max);
}

/** Turns the error that something does not exist into undefined. */
export function absent(error: unknown): undefined {
  if (error instanceof SynapError && error.code.endsWith('_NOT_FOUND')) return undefined;
  throw error;
}

/** Asks about each name, and leaves out what was deleted meanwhile or has a name that no command can hold. */
export async function each<T>(all: string[], about: (name: string) => Promise<T>): Promise<T[]> {
  const askable = all.filter((name) => !/\\x(?!5c)[0-9a-f]{2}/.test(name));
  const answers = await Promise.all(askable.map((name) => about(name).catch(absent)));
  return answers.filter((answer) => answer !== undefined);
}

export function total({ partitions }: Topic, figure: 'message_count' | 'total_bytes' | 'sealed_bytes'): number {
  return partitions.reduce((sum, partition) => sum + (partition[figure] ?? 0), 0);
}
