/**
 * A name can hold any bytes. The console writes it as the server's logs and metrics do: a byte that is not UTF-8 as
 * `\xff`, and a backslash that would look like such a byte as `\x5c`.
 */
import { fromBase64, textOf } from './bytes';

const BYTE = /\\x([0-9a-f]{2})/;
/** Servers and proxies limit the length of an address. */
const SEGMENT_CHARS_MAX = 400;

/** The name in a field of an answer, which the server sends as text or else as base64. */
export function nameOf(text: string | undefined, base64 = ''): string {
  if (text !== undefined) return text.replace(/\\(?=x[0-9a-f]{2})/g, '\\x5c');
  const bytes = fromBase64(base64);
  let [name, run] = ['', ''];
  for (let at = 0; at < bytes.length;) {
    const length = [1, 2, 3, 4].find((each) => textOf(bytes.subarray(at, at + each)) !== undefined);
    if (length) run += textOf(bytes.subarray(at, at + length));
    else [name, run] = [`${name}${nameOf(run)}\\x${bytes[at]?.toString(16)}`, ''];
    at += length ?? 1;
  }
  return name + nameOf(run);
}

function rewritten(name: string, text: (part: string) => string, byte: (digits: string) => string): string {
  return name
    .split(BYTE)
    .map((part, at) => (at % 2 === 0 ? text(part) : byte(part)))
    .join('');
}

/** The name as a segment of a path; undefined if a browser would remove it, or it is a long text. A command takes those. */
export function segmentOf(name: string): string | undefined {
  if (/^\.{0,2}$/.test(name) || (name.length > SEGMENT_CHARS_MAX && !BYTE.test(name))) return undefined;
  return rewritten(name, encodeURIComponent, (digits) => `%${digits}`);
}

/** Whether the name certainly has no byte that is not UTF-8. */
export const isText = (name: string) => !BYTE.test(name);

/** The name for a command, which takes only text. */
export function textOfName(name: string): string {
  try {
    return decodeURIComponent(rewritten(name, encodeURIComponent, (digits) => `%${digits}`));
  } catch {
    throw new Error(`The name ${name} is not UTF-8. Use redis-cli, or a route with %-escapes.`);
  }
}

/** A glob that matches the name. A glob is text, so it matches any byte in the place of one that is not. */
export function globOf(name: string): string {
  return rewritten(
    name,
    (text) => text.replace(/[*?[\]\\]/g, '\\$&'),
    (digits) => (digits === '5c' ? '\\\\' : '?'),
  );
}

const JOB_QUEUE = '{logs}:jobs:';
/** Precedes a type that begins with a hash tag. */
export const TAGGED_JOB_QUEUE = 'synap-jobs:';
const BUILT_IN_JOB_TYPES = ['PROCESS_RAW_METRICS', 'CLEANUP_LOGS', 'HEALTH_CHECK'];

/** The user's job type whose queue has this stored name. Metrics and traces have only that name. */
export function jobTypeOf(queue = ''): string | undefined {
  if (queue.startsWith(`${TAGGED_JOB_QUEUE}{`)) return queue.slice(TAGGED_JOB_QUEUE.length);
  const type = queue.startsWith(JOB_QUEUE) ? queue.slice(JOB_QUEUE.length) : '';
  return type === '' || BUILT_IN_JOB_TYPES.includes(type) ? undefined : type;
}

/** The server reserves these prefixes for its internal rooms and queues. Lists have a flag for it; metrics have none. */
export function isInternalName(name = '', kind: 'room' | 'queue' = 'room'): boolean {
  if (kind === 'queue' && jobTypeOf(name)) return false;
  return name.startsWith('{logs}:') || (kind === 'room' && name.startsWith('synap-audit'));
}
