import { SynapError, invalid, notify, positive, report } from './errors.js';
import { bodyOf, path, request } from './http.js';
import { utf8 } from './json.js';
import { type Settings, type SynapOptions, backoff, settingsOf } from './options.js';

export interface BatchOptions extends Pick<SynapOptions, 'url' | 'token' | 'user' | 'password' | 'timeoutMs'> {
  project: string;
  /** The longest time that a record waits for its batch. Default: 1,000. */
  flushMs?: number;
  /** The most bytes of records that are not sent yet. Further records are dropped. Default: 8 MiB. */
  bufferBytesMax?: number;
  /** Gets the first of consecutive failures. Default: writes it to the console. */
  onError?: (error: unknown) => void;
}

/** Numbers of records. Each record is in one of them. */
export interface MonitorStats {
  waiting: number;
  accepted: number;
  /** The server has found them invalid. */
  rejected: number;
  /** The buffer was full, the server has refused their batch, or the monitor was closed. */
  dropped: number;
  /** Their batch got no answer. The server can have stored them, so they are not sent again. */
  unknown: number;
}

const BATCH_RECORDS_MAX = 1000;
const BATCH_BYTES_MAX = 512 << 10;

interface NodeProcess {
  versions?: { node?: string };
  on(event: 'beforeExit', listener: () => void): unknown;
}

/** The batches that are flushed when the process has no other work left. */
const unsent = new Set<Batches>();
let watchesExit = false;

/** Each record gets one such attempt, so a server that is down does not keep the process alive. */
function flushBeforeExit(batches: Batches): void {
  unsent.add(batches);
  if (watchesExit) return;
  watchesExit = true;
  // Serverless runtimes have no exit of their own. They flush through `waitUntil`.
  const { process } = globalThis as { process?: NodeProcess };
  if (!process?.versions?.node) return;
  process.on('beforeExit', () => {
    for (const each of unsent) void each.flush();
    unsent.clear();
  });
}

/** Sends records in the background, one batch at a time. */
export class Batches {
  readonly #settings: Settings;
  readonly #route: string;
  readonly #flushMs: number;
  readonly #bytesMax: number;
  readonly #onError: (error: unknown) => void;
  readonly #counts = { accepted: 0, rejected: 0, dropped: 0, unknown: 0 };
  /** A line stays here until its batch has an outcome. */
  readonly #lines: Uint8Array[] = [];
  #bytes = 0;
  #removed = 0;
  #failures = 0;
  #reported = false;
  #closed = false;
  #sending: Promise<boolean> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: BatchOptions) {
    if (!/^[\w.-]{1,64}$/.test(options.project ?? '')) throw invalid('project must be the id of a project');
    this.#flushMs = positive('flushMs', options.flushMs ?? 1000);
    this.#bytesMax = positive('bufferBytesMax', options.bufferBytesMax ?? 8 << 20);
    const timeoutMs = options.timeoutMs ?? 5000;
    this.#settings = settingsOf({ ...options, timeoutMs, backoffMinMs: this.#flushMs, backoffMaxMs: 30_000 });
    this.#route = path`/api/v1/projects/${options.project}/requests`;
    this.#onError = options.onError ?? report;
  }

  get stats(): MonitorStats {
    return { waiting: this.#lines.length, ...this.#counts };
  }

  add(record: object): void {
    const line = utf8(`${JSON.stringify(record)}\n`);
    if (this.#closed || this.#bytes + line.length > this.#bytesMax) {
      this.#counts.dropped++;
      if (!this.#closed) this.failed(new SynapError('BUFFER_FULL', 'records are dropped: bufferBytesMax is reached'));
      return;
    }
    this.#lines.push(line);
    this.#bytes += line.length;
    flushBeforeExit(this);
    const isFull = this.#lines.length >= BATCH_RECORDS_MAX || this.#bytes >= BATCH_BYTES_MAX;
    if (isFull && this.#failures === 0 && !this.#sending) void this.flush();
    else this.#schedule();
  }

  failed(error: unknown): void {
    if (!this.#reported) notify(this.#onError, error);
    this.#reported = true;
  }

  /** Sends the records that wait at this moment, and stops at the first failure. */
  async flush(): Promise<void> {
    const end = this.#removed + this.#lines.length;
    while (this.#removed < end) {
      this.#sending ??= this.#send().finally(() => (this.#sending = undefined));
      if (!(await this.#sending)) break;
    }
    this.#schedule();
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#timer);
    await this.flush();
    this.#counts.dropped += this.#remove(this.#lines.length);
  }

  #schedule(): void {
    if (this.#timer !== undefined || this.#closed || this.#lines.length === 0) return;
    const pause = this.#failures === 0 ? this.#flushMs : backoff(this.#settings, this.#failures);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      void this.flush();
    }, pause);
    (this.#timer as { unref?(): void }).unref?.();
  }

  async #send(): Promise<boolean> {
    let count = 0;
    for (let bytes = 0; count < Math.min(this.#lines.length, BATCH_RECORDS_MAX) && bytes < BATCH_BYTES_MAX; count++) {
      bytes += this.#lines[count]?.length ?? 0;
    }
    try {
      const body = new Blob(this.#lines.slice(0, count) as BlobPart[], { type: 'application/x-ndjson' });
      const options = { body, timeoutMs: this.#settings.timeoutMs };
      const answer = Object(await request(this.#settings, 'POST', this.#route, options, bodyOf));
      if (!Number.isInteger(answer.accepted)) throw new Error('the response is not from a Synap server');
      this.#counts.accepted += answer.accepted;
      this.#counts.rejected += this.#remove(count) - answer.accepted;
      this.#failures = 0;
      if (answer.accepted === count) this.#reported = false;
      else this.failed(invalid(`the server has rejected records: ${JSON.stringify(answer.errors)}`));
      return true;
    } catch (error) {
      if (!(error instanceof SynapError) || error.outcomeUnknown) this.#counts.unknown += this.#remove(count);
      else if (!error.retryIsSafe) this.#counts.dropped += this.#remove(count);
      this.#failures++;
      this.failed(error);
      return false;
    }
  }

  #remove(count: number): number {
    for (const line of this.#lines.splice(0, count)) this.#bytes -= line.length;
    this.#removed += count;
    if (this.#lines.length === 0) unsent.delete(this);
    return count;
  }
}
