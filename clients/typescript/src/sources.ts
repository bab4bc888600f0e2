import { invalid } from './errors.js';
import { decodeJson, endOfString } from './json.js';

/** Finds the text of a parsed value in the message that contained it. */
export type Source = () => string;

/** The reply of a command; that of `stream.get` is itself an event. */
type Payload = { data?: unknown; stream_id?: string; values?: unknown };

const SOURCES = new WeakMap<object, Source>();

/**
 * Parses a message of the server, and remembers the text of its events or values. The server writes stored JSON
 * unchanged, so that text has the stored bytes.
 */
export function parseMessage(text: string, exact: boolean | undefined): unknown {
  const message = Object(decodeJson(text, exact)) as { subscription?: string; payload?: Payload };
  const events = message.payload?.data;
  if (message.subscription !== undefined) {
    SOURCES.set(message, () => text);
  } else if (message.payload?.values || (events !== undefined && message.payload?.stream_id !== undefined)) {
    SOURCES.set(message.payload, () => memberOf(text, 'payload'));
  } else if (Array.isArray(events)) {
    let texts: string[] | undefined;
    const split = () => (texts ??= partsOf(memberOf(memberOf(text, 'payload'), 'data')));
    events.forEach((each, index) => SOURCES.set(Object(each) as object, () => split()[index] ?? ''));
  }
  return message;
}

/** The JSON text in which the server has sent an event or a channel message. */
export function jsonOf(event: object): string {
  const source = SOURCES.get(event);
  if (!source) throw invalid('the event must be the object that the client has delivered, not a copy');
  return source();
}

/** Gives a converted event the source of the message that it was made from. */
export function withSource<E extends object>(event: E, message: object): E {
  const source = SOURCES.get(message);
  if (source) SOURCES.set(event, source);
  return event;
}

/** The text of a member of a JSON object, with its numbers and its white space unchanged; empty if it is absent. */
export function memberOf(object: string, name: string): string {
  const key = JSON.stringify(name);
  const member = partsOf(object.trim()).find((each) => each.startsWith(key));
  return member?.slice(member.indexOf(':', key.length) + 1).trim() ?? '';
}

/** The texts of the elements of a JSON array, or of the members of an object. */
export function partsOf(text: string): string[] {
  const parts: string[] = [];
  for (let at = 0, depth = 0, start = 1; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at);
    else if (character === '{' || character === '[') depth++;
    else if (character === '}' || character === ']') depth--;
    if (depth === 0 || (depth === 1 && character === ',')) {
      parts.push(text.slice(start, at).trim());
      start = at + 1;
    }
  }
  return parts;
}
