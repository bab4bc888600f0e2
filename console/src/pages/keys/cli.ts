/** The quoting and the reply format of redis-cli. */
import { bytesOf } from '$lib/bytes';
import { asText, type Reply } from './resp';

/** Unquoted text, then at most one quoted part, which must end the argument. */
const ARGUMENT = /([^ \t\r"']*)(?:"((?:\\.|[^"\\])*)"|'((?:\\'|[^'\\]|\\(?!'))*)')?(?:[ \t\r]+|$)/sy;
const CONTROLS: Record<string, string> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };
const ESCAPES = new Map(Object.entries({ ...CONTROLS, '"': '"', '\\': '\\' }).map(([a, b]) => [b.charCodeAt(0), a]));
const REPLY_CHARS_MAX = 100_000;

/** The arguments of a line; undefined if a quote is not closed, or no space follows it. */
export function split(line: string): Uint8Array[] | undefined {
  const words = [];
  ARGUMENT.lastIndex = line.search(/[^ \t\r]|$/);
  while (ARGUMENT.lastIndex < line.length) {
    const match = ARGUMENT.exec(line);
    if (!match) return undefined;
    const [, plain = '', double = '', single = ''] = match;
    words.push(Uint8Array.from([...bytesOf(plain + single.replaceAll("\\'", "'")), ...unescaped(double)]));
  }
  return words;
}

function unescaped(text: string): number[] {
  return text.split(/\\(x[0-9a-fA-F]{2}|.)/su).flatMap((part, at) => {
    if (at % 2 === 0) return [...bytesOf(part)];
    return part.length === 3 ? [parseInt(part.slice(1), 16)] : [...bytesOf(CONTROLS[part] ?? part)];
  });
}

/** A long reply is truncated. */
export function format(reply: Reply): string {
  let text = '';
  function write(value: Reply, indent: string) {
    if (!Array.isArray(value) || value.length === 0) return void (text += `${scalar(value)}\n`);
    const width = String(value.length).length;
    for (const [at, element] of value.entries()) {
      if (text.length > REPLY_CHARS_MAX) return;
      text += `${at > 0 ? indent : ''}${String(at + 1).padStart(width)}) `;
      write(element, indent + ' '.repeat(width + 2));
    }
  }
  write(reply, '');
  return text.length > REPLY_CHARS_MAX ? `${text.slice(0, REPLY_CHARS_MAX)}\n(truncated)` : text.slice(0, -1);
}

function scalar(reply: Reply): string {
  if (reply === null) return '(nil)';
  if (typeof reply === 'string') return reply;
  if (typeof reply === 'bigint') return `(integer) ${reply}`;
  if (reply instanceof Error) return `(error) ${reply.message}`;
  if (Array.isArray(reply)) return '(empty array)';
  const letters = Array.from(reply.subarray(0, REPLY_CHARS_MAX), (byte) => {
    if (ESCAPES.has(byte)) return `\\${ESCAPES.get(byte)}`;
    return byte < 32 || byte > 126 ? `\\x${byte.toString(16).padStart(2, '0')}` : String.fromCharCode(byte);
  });
  return `"${letters.join('')}"`;
}

/** The warning for a destructive command without key arguments. */
export function dangerOf(words: Uint8Array[], database: number): string | undefined {
  const [name, first = ''] = words.slice(0, 2).map((word) => asText(word).toUpperCase());
  if (name === 'FLUSHALL') return 'deletes all keys of all databases';
  if (name === 'FLUSHDB') return `deletes all keys of database ${database}`;
  if (name === 'SWAPDB') return 'swaps two databases for all clients';
  if (name === 'SCRIPT' && first === 'FLUSH') return 'removes all cached scripts';
  if (name === 'FUNCTION' && /^(FLUSH|DELETE|RESTORE)$/.test(first)) return 'can remove function libraries';
  const flushes = name === 'EVAL' && words.some((word) => /flushall|flushdb|swapdb/i.test(asText(word)));
  return flushes ? 'can delete or swap whole databases' : undefined;
}
