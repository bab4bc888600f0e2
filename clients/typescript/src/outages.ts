import { type SynapError, notify } from './errors.js';

/** Receives `undefined` when the client has recovered. */
export type OutageListener = (error: SynapError | undefined) => void;

/** The failures that a client retries in the background, by their source: the link, the renewal, or a subscription. */
export class Outages {
  readonly listeners = new Set<OutageListener>();
  readonly #errors = new Map<object, SynapError>();
  #reported: SynapError | undefined;

  /** The last error of the source that has been failing for the longest time. */
  get current(): SynapError | undefined {
    return this.#errors.values().next().value;
  }

  begin(source: object, error: SynapError): void {
    this.#errors.set(source, error);
    this.#report();
  }

  end(source: object): void {
    if (this.#errors.delete(source)) this.#report();
  }

  /** Deferred, so that an outage that passes from one source to another does not look like a recovery. */
  #report(): void {
    queueMicrotask(() => {
      if (this.#reported === this.current) return;
      this.#reported = this.current;
      for (const listener of [...this.listeners]) notify(listener, this.#reported);
    });
  }
}
