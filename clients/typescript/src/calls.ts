import { IDEMPOTENT, NUMBERED, READS } from './commands.js';
import { SynapError, closedError, invalid, messageOf, unanswered } from './errors.js';
import { randomId, stringifyJson, utf8 } from './json.js';
import { type Answer, type Cancel, type Channel, type LinkUser, errorOf, warnOfIgnored } from './link.js';
import { type CallOptions, backoff, timeoutOf, waitOf } from './options.js';

export interface CommandOptions extends CallOptions {
  /** `fsync`: the answer of a write waits for the disk. */
  durability?: 'fsync';
  /** The answer of a write waits for this many replicas. */
  replicas?: number;
  replicasTimeoutMs?: number;
  /** The W3C trace context of the call. */
  traceparent?: string;
}

interface Call {
  command: string;
  /** The command as JSON, without the braces around it. */
  fields: string;
  bytes: number;
  /** The server can hold the answer back. */
  waits: boolean;
  /** Its number in the session; 0 for none. */
  number: number;
  sent: boolean;
  firstSentAt?: number;
  /** An earlier attempt can have been executed. */
  doubt: boolean;
  /** Why the server has refused the last attempt. */
  refusal?: SynapError;
  cancel?: Cancel | void;
  finish(error: SynapError | undefined, result?: unknown): void;
}

const PENDING_BYTES_MAX = 32 << 20;
/** Room for the request id and the fields of the session. */
const ENVELOPE_BYTES = 160;
/** The server stops reading at 64 unanswered commands. Some stay free for other calls and the heartbeat. */
const WAITING_MAX = 48;
/** The server forgets a session after ten minutes. */
const REPEAT_MS_MAX = 9 * 60_000;
const PASSING = /^(NOT_CONNECTED|STARTING|SHUTTING_DOWN|NO_LEADER|SHARD_MOVING|MOVED)$/;

/** The calls without an answer. They are sent in order, and sent again where that is safe. */
export class Calls implements LinkUser {
  readonly #link: Channel;
  readonly #session = randomId();
  readonly #pending = new Set<Call>();
  readonly #numbered = new Set<Call>();
  #bytes = 0;
  #waiting = 0;
  #numbers = 0;
  #refusals = 0;
  #pause: ReturnType<typeof setTimeout> | undefined;
  #onEmpty: (() => void) | undefined;

  constructor(link: Channel) {
    this.#link = link;
  }

  run(command: string, args: object, options: CommandOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { signal } = options;
      const timeoutMs = timeoutOf(this.#link.settings, options, args);
      if (signal?.aborted) throw unanswered('ABORTED', 'the call was aborted', false, signal.reason);
      const fields = fieldsOf(command, args, options);
      const abort = () => this.#fail(call, 'ABORTED', 'the call was aborted', signal?.reason);
      const call: Call = {
        command,
        fields,
        bytes: utf8(fields).length + ENVELOPE_BYTES,
        waits: waitOf(args) > 0,
        number: NUMBERED.test(command) ? ++this.#numbers : 0,
        sent: false,
        doubt: false,
        finish: (error, result) => {
          clearTimeout(timer);
          signal?.removeEventListener('abort', abort);
          this.#remove(call);
          call.cancel?.(error);
          if (error) reject(error);
          else resolve(result);
        },
      };
      this.#add(call);
      const timer = setTimeout(() => this.#expire(call, timeoutMs), timeoutMs);
      signal?.addEventListener('abort', abort);
      this.#send(call);
      this.#link.connect();
    });
  }

  /** Accepts no further calls, and waits for the answers of the others. */
  drain(millisMax: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, millisMax);
      this.#onEmpty = () => {
        clearTimeout(timer);
        resolve();
      };
      if (this.#pending.size === 0) this.#onEmpty();
    });
  }

  opened(): void {
    clearTimeout(this.#pause);
    this.#pause = undefined;
    for (const call of this.#pending) this.#send(call);
  }

  lost(error: SynapError, closeCode?: number): void {
    const sent = [...this.#pending].filter((call) => call.sent);
    this.#waiting = 0;
    if (closeCode === 1009 && sent.length > 0) {
      const largest = sent.reduce((one, other) => (other.bytes > one.bytes ? other : one));
      largest.finish(new SynapError('BODY_TOO_LARGE', 'the call exceeds websocket.message_bytes_max of the server'));
    }
    for (const call of sent) this.#interrupted(call, error);
  }

  stopped(error: SynapError): void {
    clearTimeout(this.#pause);
    this.#pause = undefined;
    this.#waiting = 0;
    for (const call of [...this.#pending]) {
      // The server executes nothing on a connection that a hook refuses.
      if (error.code === 'HOOK_REFUSED') call.sent = false;
      if (inDoubt(call)) this.#fail(call, error.code, error.message);
      else call.finish(error);
    }
  }

  #add(call: Call): void {
    const { messageBytesMax, pendingMax } = this.#link.settings;
    if (this.#onEmpty) throw closedError();
    if (call.bytes > messageBytesMax) {
      throw new SynapError('BODY_TOO_LARGE', `the call has ${call.bytes} bytes; messageBytesMax is ${messageBytesMax}`);
    }
    if (this.#pending.size >= pendingMax || (this.#bytes > 0 && this.#bytes + call.bytes > PENDING_BYTES_MAX)) {
      const message = `${this.#pending.size} calls with ${this.#bytes} bytes have no answer yet; wait for some of them`;
      throw unanswered('TOO_MANY_IN_FLIGHT', message, false);
    }
    this.#pending.add(call);
    if (call.number) this.#numbered.add(call);
    this.#bytes += call.bytes;
  }

  #remove(call: Call): void {
    if (!this.#pending.delete(call)) return;
    this.#numbered.delete(call);
    this.#bytes -= call.bytes;
    if (this.#pending.size === 0) this.#onEmpty?.();
  }

  #send(call: Call): void {
    if (call.sent || this.#pause || this.#link.state !== 'connected') return;
    if (call.waits && this.#waiting >= WAITING_MAX) return;
    if (call.doubt && Date.now() - (call.firstSentAt ?? 0) > REPEAT_MS_MAX) {
      return this.#fail(call, 'CONNECTION_LOST', 'the connection was lost for too long to repeat the call');
    }
    if (call.waits) this.#waiting++;
    call.sent = true;
    call.firstSentAt ??= Date.now();
    const [oldest] = this.#numbered;
    const session = `,"session":"${this.#session}","number":${call.number},"answered_below":${oldest?.number}`;
    call.cancel = this.#link.send(call.number ? call.fields + session : call.fields, (answer) => {
      if (this.#pending.has(call)) this.#answered(call, answer);
      if (call.waits && this.#waiting-- === WAITING_MAX) for (const next of this.#pending) this.#send(next);
    });
  }

  #answered(call: Call, answer: Answer): void {
    if (answer.success) {
      this.#refusals = 0;
      warnOfIgnored(call.command, answer);
      return call.finish(undefined, answer.payload);
    }
    const error = errorOf(answer);
    if (error.code === 'LEADER_LOST' && isOrdered(call) && this.#link.settings.transport !== 'http') {
      // The server has repeated what it could. This write would be executed after later ones.
      return this.#fail(call, error.code, error.message);
    }
    if (/^(LEADER_LOST|CONNECTION_LOST)$/.test(error.code)) {
      this.#interrupted(call, error);
    } else if (PASSING.test(error.code) || (call.doubt && error.retryIsSafe)) {
      call.sent = false;
    } else if (call.doubt && /^(UNAUTHENTICATED|NO_PERMISSION)$/.test(error.code)) {
      return this.#fail(call, error.code, error.message);
    } else {
      return call.finish(error);
    }
    if (!this.#pending.has(call)) return;
    call.refusal = error;
    this.#pause ??= setTimeout(() => this.opened(), backoff(this.#link.settings, Math.min(this.#refusals++, 4)));
  }

  /** The attempt will get no answer. */
  #interrupted(call: Call, error: SynapError): void {
    call.doubt = inDoubt(call);
    call.sent = false;
    if (call.doubt && !call.number && !IDEMPOTENT.test(call.command)) this.#fail(call, error.code, error.message);
  }

  #expire(call: Call, timeoutMs: number): void {
    const reason = call.sent ? undefined : (this.#link.error ?? call.refusal);
    const code = reason === this.#link.error ? 'NOT_CONNECTED' : reason?.code;
    if (reason && code && !call.doubt) return this.#fail(call, code, reason.message);
    this.#fail(call, 'DEADLINE_PASSED', `no answer within ${timeoutMs} ms${reason ? ` (${reason.message})` : ''}`);
  }

  #fail(call: Call, code: string, message: string, cause?: unknown): void {
    call.finish(unanswered(code, message, inDoubt(call), cause));
  }
}

/** Whether a repeat must not follow later writes. A group membership that is renewed too late expires again. */
function isOrdered(call: Call): boolean {
  return !READS.test(call.command) && !/^group\.(heartbeat|join)$/.test(call.command);
}

function inDoubt(call: Call): boolean {
  return call.doubt || (call.sent && !READS.test(call.command));
}

export function fieldsOf(command: string, payload: object, options: CommandOptions): string {
  for (const [name, value] of Object.entries(payload)) {
    // JSON would make it null, and the server would use the default.
    if (typeof value === 'number' && !Number.isFinite(value)) throw invalid(`the argument ${name} is ${value}`);
  }
  const { durability, replicas, replicasTimeoutMs: replicas_timeout_ms, traceparent } = options;
  try {
    return stringifyJson({ command, payload, durability, replicas, replicas_timeout_ms, traceparent }).slice(1, -1);
  } catch (error) {
    throw invalid(`the arguments are not JSON: ${messageOf(error)}`, error);
  }
}
