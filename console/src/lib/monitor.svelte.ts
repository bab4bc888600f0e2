import { SynapError } from 'synap-client';
import { Poll } from './poll.svelte';
import { Scrape } from './scrape';
import { isForbidden, session, synap } from './session.svelte';

export interface Health {
  version: string;
  uptime_ms: number;
  ready: boolean;
  reason?: string;
}

/** The first answers follow each other quickly, because a rate needs two. */
const QUICK_ANSWERS = 4;
const QUICK_PAUSE_MS = 1000;
const PAUSE_MS_MIN = 5000;
const PAUSE_MS_MAX = 30_000;
/** A server with many queues has many metrics, and is asked less often. */
const METRICS_BYTES_PER_MS = 60;
const ANSWER_MS_MAX = 10_000;

/** The health and the metrics of the server, read once for all pages. */
class Monitor {
  health = $state.raw<Health>();
  /** Undefined if the user may not read them, and until the first answer. */
  metrics = $state.raw<Scrape>();
  mayReadMetrics = $state(true);
  /** False if the server's settings turn them off. */
  hasMetrics = $state(true);
  /** True while a page has its own banner for a lost connection. */
  pageReportsOutage = $state(false);
  #last: Scrape | undefined;
  #askedBy: unknown;
  /** Since the start, or since the server last failed to answer. */
  #answers = 0;

  start(): Poll<void> {
    const ask = (signal: AbortSignal) => this.#ask(AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS_MAX)]));
    return new Poll(ask, () => this.#pauseMs());
  }

  #pauseMs(): number {
    const bySize = (this.#last?.size ?? 0) / METRICS_BYTES_PER_MS;
    return this.#answers < QUICK_ANSWERS ? QUICK_PAUSE_MS : Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, bySize));
  }

  async #ask(signal: AbortSignal): Promise<void> {
    const client = synap();
    const answers = this.#answers;
    this.#answers = 0;
    this.health = await client.http<Health>('GET', '/health', { signal });
    this.#answers = answers + 1;
    if (this.#askedBy !== client || !this.mayReadMetrics) {
      await session.identify(signal);
      // Each refusal is an entry of the audit log, so a user is refused once.
      if (this.#askedBy === client) return;
      this.#askedBy = client;
      this.mayReadMetrics = true;
    }
    try {
      const text = await (await client.fetch('GET', '/metrics', { signal })).text();
      this.metrics = this.#last = new Scrape(text, performance.now(), this.#last);
      this.hasMetrics = true;
    } catch (error) {
      if (isForbidden(error)) this.mayReadMetrics = false;
      else if (error instanceof SynapError && error.code === 'NOT_SUPPORTED') this.hasMetrics = false;
      else throw error;
      this.metrics = this.#last = undefined;
    }
  }
}

export const monitor = new Monitor();
