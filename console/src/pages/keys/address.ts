/** The parameters of the page's address. */
import { route, type Parameters } from '$lib/route.svelte';

export const DATABASES = 16;

/** The URL parameters that describe the open key. */
const OF_KEY: Parameters = { name: undefined, match: undefined, from: undefined, order: undefined };

/** The URL of the current view with this key open, or with none. */
export const keyLink = (name?: string) => route.with({ ...OF_KEY, tab: undefined, name });

export const databaseLink = (database: number) => route.with({ ...OF_KEY, db: database ? `${database}` : undefined });
