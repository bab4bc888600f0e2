/** The transactions that have a step to settle the item of one handler call. */
export class HandlerTransactions {
  /** Whether the handler has returned or thrown. */
  state: 'running' | 'returned' | 'thrown' = 'running';
  readonly #commits: Promise<unknown>[] = [];

  /** `result` is what the handler gets. The worker reports a failed commit, so that is no unhandled rejection. */
  add(committed: Promise<unknown>, result: Promise<unknown>): void {
    this.#commits.push(committed);
    committed.catch(() => void result.catch(() => {}));
  }

  /**
   * Calls the handler, and then waits for the commits in flight. If there are transactions and none is committed, it
   * fails with the error of the last one, even if the handler has caught that.
   */
  async run(handler: () => unknown): Promise<unknown> {
    let value: unknown;
    try {
      value = await handler();
    } catch (error) {
      this.state = 'thrown';
      throw error;
    }
    this.state = 'returned';
    if (this.#commits.length === 0) return value;
    const outcomes = await Promise.allSettled(this.#commits);
    if (outcomes.every((each) => each.status === 'rejected')) throw outcomes.at(-1)?.reason;
    return value;
  }
}
