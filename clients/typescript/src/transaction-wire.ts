import { SynapError } from './errors.js';
import type { Fields } from './fields.js';
import { jobQueueOf } from './job-names.js';

export const REQUIRE = 'transaction.require';

export interface Step {
  command: string;
  payload: Fields;
}

/** The condition or watch that has aborted a transaction. Versions and offsets are those that the server has. */
export type FailedCondition =
  | { type: 'absent' | 'equals' | 'at_least' | 'at_most'; step: number; key: string; field?: string }
  | { type: 'committed_offset'; step: number; groupId: string; partitionId: number; committedOffset: number | null }
  | { type: 'watch'; key: string; version: number }
  | { type: 'watch_rooms'; room: string; nextOffset: number }
  | { type: 'watch_receipts'; queue: string; receipt?: string };

/** A condition of a transaction does not hold, so nothing was changed. The code is `TRANSACTION_ABORTED`. */
export class TransactionAbortedError extends SynapError {
  readonly condition: FailedCondition;

  constructor(message: string, condition: FailedCondition) {
    super('TRANSACTION_ABORTED', message);
    this.condition = condition;
  }
}

/** Adds the failed step to the error of a transaction, or says that the server is too old. */
export function explained(error: SynapError): SynapError {
  const [, index, command, item] = /^step (\d+) \(([^)]+)\)(?:, item (\d+))?: /.exec(error.message) ?? [];
  if (command) {
    const failedStep = { index: Number(index), command, item: item === undefined ? undefined : Number(item) };
    return Object.assign(error, { failedStep });
  }
  if (error.code === 'UNKNOWN_COMMAND' || /cannot be part of a transaction/.test(error.message)) {
    const message = `a transaction needs a server newer than 1.2, which can roll it back (${error.message})`;
    return new SynapError(error.code, message, error);
  }
  return error;
}

/** The receipts of one queue or shared group that the steps of a transaction ack, nack or reject. */
export function settledReceipts(steps: readonly Step[], family: string, place: object): Set<unknown> {
  const settling = ['ack', 'nack', 'reject'].map((verb) => `${family}.${verb}`);
  const isOwn = ({ command, payload }: Step) =>
    settling.includes(command) && Object.entries(place).every(([name, value]) => payload[name] === value);
  return new Set(
    steps
      .map(asQueueStep)
      .filter(isOwn)
      .flatMap(({ payload }) => payload.receipts ?? payload.receipt),
  );
}

/** The completion of a job acknowledges its message. */
function asQueueStep(step: Step): Step {
  if (step.command !== 'jobs.report' || step.payload.complete !== true) return step;
  return {
    command: 'queue.ack',
    payload: { queue: jobQueueOf(String(step.payload.type)), receipt: step.payload.receipt },
  };
}
