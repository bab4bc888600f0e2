/** The result of a transaction in a handler. Unlike a plain promise, it learns of an `await`. */
export class WatchedPromise<T> extends Promise<T> {
  isObserved = false;

  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isObserved = true;
    return super.then(onValue, onError);
  }
}

/** The transactions that have a step to settle the item of one handler call. */
export class HandlerTransactions {
  isRunning = true;
  readonly #commits: { committed: Promise<unknown>; result: WatchedPromise<unknown>; hasFailed: boolean }[] = [];

  /** `result` is what the handler gets. The worker reports a failure that the handler does not look at. */
  add(committed: Promise<unknown>, result: WatchedPromise<unknown>): void {
    const commit = { committed, result, hasFailed: false };
    this.#commits.push(commit);
    committed.catch(() => {
      commit.hasFailed = true;
      // This prevents an unhandled rejection, and does not count as the handler's look at the result.
      void Promise.prototype.then.call(result, undefined, () => {});
    });
  }

  /**
   * Calls the handler, and then waits for the commits in flight. Unless one of the transactions is committed, it fails
   * with a failure that the handler has not caught.
   */
  async run(handler: () => unknown): Promise<unknown> {
    let value: unknown;
    try {
      value = await handler();
    } finally {
      this.isRunning = false;
    }
    const uncaught = this.#commits.filter(({ hasFailed, result }) => !(hasFailed && result.isObserved));
    if (uncaught.length === 0) return value;
    const outcomes = await Promise.allSettled(uncaught.map(({ committed }) => committed));
    if (outcomes.every((each) => each.status === 'rejected')) throw outcomes[0]?.reason;
    return value;
  }
}
