import { SynapError, invalid, messageOf } from './errors.js';
import { endOfString, stringifyJson, utf8 } from './json.js';
import type { CallOptions, Settings } from './options.js';

export interface CommandOptions extends CallOptions {
  /** `fsync`: the answer of a write waits for the disk. */
  durability?: 'fsync';
  /** The answer of a write waits for this many replicas. */
  replicas?: number;
  replicasTimeoutMs?: number;
  /** The W3C trace context of the call. */
  traceparent?: string;
}

export interface Envelope {
  /** The command as JSON, without the braces around it. */
  fields: string;
  bytes: number;
}

/** The bytes reserved for the request id and the session fields. */
const ENVELOPE_BYTES = 180;
const DEPTH_MAX = 64;
const NUMBER_CHARS_MAX = 400;
const NAME_CHARS_MAX = 65_535;

/** Encodes a command. It refuses what the server cannot parse, because the server's error would name no request. */
export function envelopeOf(settings: Settings, command: string, payload: object, options: CommandOptions): Envelope {
  checkNumbers(payload);
  const { durability, replicas, replicasTimeoutMs: replicas_timeout_ms, traceparent } = options;
  let text: string;
  try {
    // `withWait` expects this argument first.
    const ordered = 'wait_ms' in payload ? Object.assign({ wait_ms: undefined }, payload) : payload;
    text = stringifyJson({ command, payload: ordered, durability, replicas, replicas_timeout_ms, traceparent });
  } catch (error) {
    throw invalid(`the arguments are not JSON: ${messageOf(error)}`, error);
  }
  const bytes = utf8(text).length + ENVELOPE_BYTES;
  if (bytes > settings.messageBytesMax) {
    const message = `the call has ${bytes} bytes; messageBytesMax is ${settings.messageBytesMax}`;
    throw new SynapError('BODY_TOO_LARGE', message);
  }
  checkParserLimits(text);
  return { fields: text.slice(1, -1), bytes };
}

export function checkNumbers(payload: object): void {
  for (const [name, value] of Object.entries(payload)) {
    // JSON would make it null, and the server would use the default.
    if (typeof value === 'number' && !Number.isFinite(value)) throw invalid(`the argument ${name} is ${value}`);
  }
}

/** The fields with another `wait_ms`. They are not encoded again, because the caller can have changed the arguments. */
export function withWait({ fields }: Envelope, waitMs: number): string {
  return fields.replace(/^("command":"[^"]*","payload":\{"wait_ms":)\d+(?=[,}])/, (_, head: string) => head + waitMs);
}

/** Throws if compact JSON exceeds a limit of the server's parser. */
export function checkParserLimits(text: string): void {
  for (let at = 0, depth = 0, digits = 0; at < text.length; at++) {
    const character = text.charAt(at);
    digits = character >= '0' && character <= '9' ? digits + 1 : 0;
    if (digits > NUMBER_CHARS_MAX) throw invalid(`a number has more than ${NUMBER_CHARS_MAX} digits`);
    if (character === '"') {
      const start = at + 1;
      at = endOfString(text, at);
      if (text[at + 1] === ':') checkName(text.slice(start, at));
    } else if (character === '{' || character === '[') {
      if (++depth > DEPTH_MAX) throw invalid(`the call is nested deeper than ${DEPTH_MAX} levels`);
    } else if (character === '}' || character === ']') {
      depth--;
    }
  }
}

/** `JSON.stringify` escapes only unpaired surrogates. */
function checkName(escaped: string): void {
  if (escaped.length > NAME_CHARS_MAX) throw invalid(`a property name has more than ${NAME_CHARS_MAX} characters`);
  if (/\\ud[89a-f]/.test(escaped.replaceAll('\\\\', ''))) throw invalid('a property name contains a lone surrogate');
}
