import { type SynapError, closedError, invalid, messageOf, unanswered } from './errors.js';
import { type Answer, type Link, type LinkUser, errorOf } from './link.js';
import { backoff, tokenOf } from './options.js';

type Waiter = (error?: SynapError) => void;

const DELAY_MS_MIN = 500;
/** A timer overflows at 25 days, and would fire at once. */
const DELAY_MS_MAX = 86_400_000;
/** A server accepts a token for this long after its expiry. */
const LEEWAY_SECONDS = 30;

/** Logs in again on the open connection, before the token expires and on demand. One attempt runs at a time. */
export class TokenRenewal implements LinkUser {
  readonly #link: Link;
  readonly #waiters = new Set<Waiter>();
  /** The waiters of the running attempt. Later ones need a token that is requested after their call. */
  #attempt: Waiter[] | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;

  constructor(link: Link) {
    this.#link = link;
  }

  renew(): Promise<void> {
    return new Promise((resolve, reject) => {
      const { token, timeoutMs } = this.#link.settings;
      if (typeof token !== 'function') throw invalid('renewToken needs a function as the option token');
      if (this.#link.state === 'closed') throw closedError();
      // The next connection requests its own token.
      if (this.#link.state === 'idle') return resolve();
      const waiter: Waiter = (error) => {
        clearTimeout(timer);
        this.#waiters.delete(waiter);
        if (error) reject(error);
        else resolve();
      };
      const overdue = () => this.#link.error ?? unanswered('DEADLINE_PASSED', `no login within ${timeoutMs} ms`, false);
      const timer = setTimeout(() => waiter(overdue()), timeoutMs);
      this.#waiters.add(waiter);
      this.#start();
    });
  }

  loggedIn(token: string, { payload }: Answer): void {
    const seconds = (payload as { expires_in?: number } | null)?.expires_in ?? secondsLeft(token);
    // The server accepts an expired token during its leeway, and a cache can keep returning it.
    const isExpired = seconds <= 0;
    if (!isExpired) this.#failures = 0;
    if (Number.isNaN(seconds)) return;
    // The jitter spreads the clients that have connected together.
    const delayMs = isExpired ? backoff(this.#link.settings, this.#failures++) : seconds * (600 + 200 * Math.random());
    this.#timer = setTimeout(() => this.#start(), Math.min(Math.max(delayMs, DELAY_MS_MIN), DELAY_MS_MAX));
  }

  opened(): void {
    if (this.#waiters.size > 0) this.#start();
  }

  lost(): void {
    clearTimeout(this.#timer);
    this.#attempt = undefined;
    this.#link.outages.end(this);
  }

  stopped(error: SynapError): void {
    this.lost();
    for (const waiter of this.#waiters) waiter(error);
  }

  #start(): void {
    if (this.#attempt || this.#link.state !== 'connected') return;
    const { settings } = this.#link;
    const attempt = (this.#attempt = [...this.#waiters]);
    const noToken = (cause: unknown) =>
      this.#finish(attempt, unanswered('TOKEN_UNAVAILABLE', `no token: ${messageOf(cause)}`, false, cause));
    clearTimeout(this.#timer);
    this.#timer = setTimeout(noToken, settings.connectTimeoutMs, `no result within ${settings.connectTimeoutMs} ms`);
    tokenOf(settings).then((token) => {
      if (this.#attempt !== attempt) return;
      if (!token) return noToken('the function has returned none');
      clearTimeout(this.#timer);
      this.#link.ask('connection.auth', { token }, (answer) => {
        if (answer.success) this.loggedIn(token, answer);
        this.#finish(attempt, answer.success ? undefined : errorOf(answer));
      });
    }, noToken);
  }

  /** After a failure the former token stays in effect, so even a refusal is retried. */
  #finish(attempt: Waiter[], error: SynapError | undefined): void {
    if (this.#attempt !== attempt) return;
    this.#attempt = undefined;
    if (error) {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#start(), backoff(this.#link.settings, this.#failures++));
      this.#link.outages.begin(this, error);
    } else {
      this.#link.outages.end(this);
    }
    for (const waiter of attempt) waiter(error);
    this.opened();
  }
}

/** The remaining lifetime of a JWT, which a server without accounts does not report; NaN for an API key. */
function secondsLeft(token: string): number {
  try {
    const claims = atob((token.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/'));
    const { exp, iat } = JSON.parse(claims) as { exp: number; iat?: number };
    const left = exp - Date.now() / 1000;
    // The server has accepted the token, so a time outside its lifetime means that the local clock is wrong.
    return iat !== undefined && (left < -LEEWAY_SECONDS || left > exp - iat) ? exp - iat : left;
  } catch {
    return NaN;
  }
}
