/** After a crash the server skips this many offsets and ids, so that none is assigned twice. */
const SKIPPED = 2 ** 32;

/** After a restore or another recovery, offsets continue above this number, with a gap of any length. */
const RECOVERED = 2 ** 48;

/**
 * The number of assigned offsets in a half-open range. Their lower 32 bits stay consecutive after a crash.
 * It is 0 across a recovery, whose gap gives no count.
 */
export function countBetween(from: number, to: number): number {
  const spansRecovery = to >= RECOVERED && to - from >= SKIPPED / 2;
  return to > from && !spansRecovery ? Math.max(0, (to - from) | 0) : 0;
}

export function hasSkipBetween(from: number, to: number): boolean {
  return Math.floor(from / SKIPPED) !== Math.floor(to / SKIPPED);
}
