import { route } from '$lib/route.svelte';

const HOUR = 3_600_000;
/** The values of the parameter `last`. Any other number of milliseconds works too. */
export const LAST = {
  [HOUR / 4]: 'Last 15 minutes',
  [HOUR]: 'Last hour',
  [6 * HOUR]: 'Last 6 hours',
  [24 * HOUR]: 'Last 24 hours',
  [168 * HOUR]: 'Last 7 days',
  [720 * HOUR]: 'Last 30 days',
  all: 'All',
};

/** Without any of them it is all time. */
export interface TimeRange {
  from?: number;
  to?: number;
  last_ms?: number;
}

function numberOf(text: string | undefined): number | undefined {
  return text && /^-?\d+$/.test(text) ? Number(text) : undefined;
}

/**
 * The range of the address: `from` and `to`, or else `last`. It depends on all parameters, so put its parts or its JSON
 * into a `$derived`.
 *
 * @param fallback the value of `last` if the address has none
 */
export function range(fallback = 'all'): TimeRange {
  const [from, to] = [numberOf(route.get('from')), numberOf(route.get('to'))];
  return (from ?? to) === undefined ? { last_ms: numberOf(route.get('last') ?? fallback) } : { from, to };
}

/** The same with fixed ends. */
export function ends({ from, to, last_ms }: TimeRange): Pick<TimeRange, 'from' | 'to'> {
  const now = Date.now();
  return last_ms === undefined ? { from, to } : { from: now - last_ms, to: now };
}

/** The parameters of the address for a range; `route.with(rangeParameters({}))` is a link to all time. */
export function rangeParameters({ from, to, last_ms }: TimeRange) {
  const last = (from ?? to) === undefined ? String(last_ms ?? 'all') : undefined;
  return { from: from?.toString(), to: to?.toString(), last };
}
