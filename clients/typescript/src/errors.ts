/** The server has executed nothing, and the same request can succeed later. */
const UNAVAILABLE = new Set([
  'OUT_OF_MEMORY',
  'DISK_FULL',
  'TOO_MANY_REQUESTS',
  'OVERLOADED',
  'HISTORY_UNAVAILABLE',
  'STARTING',
  'SHUTTING_DOWN',
  'READ_ONLY',
  'MOVED',
  'SHARD_MOVING',
  'FEATURE_NOT_READY',
  'NO_LEADER',
  'TOO_MANY_SESSIONS',
  'TOO_MANY_CONNECTIONS',
  'HOOK_FAILED',
  'ISSUER_UNAVAILABLE',
  'NOT_CONNECTED',
]);

/** The server can have executed the request. */
const INDETERMINATE = new Set([
  'DURABILITY_UNKNOWN',
  'LEADER_LOST',
  'RESULT_FORGOTTEN',
  'SESSION_NUMBER_PASSED',
  'STORAGE_FAILED',
  'HISTORY_UNREADABLE',
  'INTERNAL',
]);

export interface ErrorDetails {
  status?: number;
  retryIsSafe?: boolean;
  outcomeUnknown?: boolean;
  problem?: Record<string, unknown>;
  taken?: unknown[];
  cause?: unknown;
}

/** The step that has failed a transaction. Indexes count from 0, and conditions are steps too. */
export interface FailedStep {
  index: number;
  command: string;
  /** The element of its batch, if the server knows it. */
  item?: number;
}

/** An error of the server, the network or the client. */
export class SynapError extends Error {
  override readonly name = 'SynapError';
  /** A stable name, such as `QUEUE_NOT_FOUND` or `CONNECTION_LOST`. */
  readonly code: string;
  /** The status of the HTTP answer; 0 for other errors. */
  readonly status: number;
  /** Nothing was changed, and the same call can succeed later. */
  readonly retryIsSafe: boolean;
  /** The call can have changed something. Check before you repeat it. */
  readonly outcomeUnknown: boolean;
  /** All fields of an HTTP error answer. */
  readonly problem: Record<string, unknown> | undefined;
  /** The raw result of a pop or receive that the call could not return. */
  declare readonly taken?: unknown[];
  /** For a transaction that one of its steps has failed. */
  declare readonly failedStep?: FailedStep;
  /** For `ackAll`: the error of each receipt that the server has refused. It has acknowledged the others. */
  declare readonly refused?: ReadonlyMap<string, SynapError>;

  constructor(code: string, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.status = details.status ?? 0;
    this.outcomeUnknown = details.outcomeUnknown ?? INDETERMINATE.has(code);
    this.retryIsSafe = !this.outcomeUnknown && (details.retryIsSafe ?? UNAVAILABLE.has(code));
    this.problem = details.problem;
    if (details.taken) this.taken = details.taken;
  }
}

/** The error of a call that got no answer. `doubt`: it is a write, and the server can have received it. */
export function unanswered(code: string, message: string, doubt: boolean, cause?: unknown): SynapError {
  const text = doubt ? `${message}; the server may have executed the call` : message;
  return new SynapError(code, text, { retryIsSafe: true, outcomeUnknown: doubt, cause });
}

export function closedError(): SynapError {
  return new SynapError('CLIENT_CLOSED', 'the client is closed');
}

export function invalid(message: string, cause?: unknown): SynapError {
  return new SynapError('INVALID_ARGUMENT', message, { cause });
}

export function handlerFailed(cause: unknown): SynapError {
  return new SynapError('HANDLER_FAILED', `the handler has failed: ${messageOf(cause)}`, { cause });
}

/** Returns the option if it is a whole number that a timer accepts. */
export function positive(name: string, value: number): number {
  if (!Number.isInteger(value) || value < 1 || value >= 2 ** 31) {
    throw invalid(`${name} must be a whole number from 1 to ${2 ** 31 - 1}, not ${value}`);
  }
  return value;
}

export function messageOf(error: unknown): string {
  try {
    return String(error instanceof Error ? error.message || error.name : error);
  } catch {
    return 'an unprintable value';
  }
}

/** Logs an error that has no handler. */
export function report(error: unknown): void {
  console.error('synap-client:', error);
}

export function warn(message: string): void {
  console.warn(`synap-client: ${message}`);
}

/**
 * Refuses options that the client does not read. `known` has their names with blanks between them. Without it, the
 * server checks the names.
 */
export function checkOptions(what: string, options: unknown, known?: string): void {
  if (typeof options !== 'object') throw invalid(`the options of ${what} must be an object, not a ${typeof options}`);
  if (known === undefined) return;
  for (const [name, value] of Object.entries(options ?? {})) {
    if (value !== undefined && !known.split(' ').includes(name)) {
      throw invalid(`${what} has no option ${name}; it has ${known.replaceAll(' ', ', ')}`);
    }
  }
}

/** Calls a listener of the application. Its failure must not stop the client. */
export function notify<A extends unknown[]>(listener: ((...args: A) => unknown) | undefined, ...args: A): void {
  (async () => listener?.(...args))().catch(report);
}
