import type { HttpOptions } from 'synap-client';
import { synap } from './session.svelte';

export interface List<Row> {
  data: Row[];
  metadata: { cursor: string | null; timed_out?: boolean };
  /** The server has searched only a part of the rows. */
  truncated?: boolean;
}

const ROWS_MAX = 1000;

/** @param route below /api/v1 */
export function call<Answer>(method: string, route: string, options?: HttpOptions): Promise<Answer> {
  return synap().http<Answer>(method, `/api/v1${route}`, options);
}

/** The first page of a list that takes the common filters. */
export async function list<Row>(route: string, query: HttpOptions['query'], signal?: AbortSignal) {
  const {
    data,
    metadata,
    truncated = false,
  } = await call<List<Row>>('GET', route, { query: { limit: ROWS_MAX, ...query }, signal });
  return { rows: data, cut: Boolean(metadata.cursor), timedOut: metadata.timed_out === true, truncated };
}
