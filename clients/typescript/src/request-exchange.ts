import { invalid, positive } from './errors.js';
import { randomId, toBase64, utf8 } from './json.js';

/** What an application can read and set while it handles a request. */
export interface MonitoredRequest {
  readonly id: string;
  readonly correlationId: string;
  /** Headers for calls to other services and for messages. They make this request the cause. */
  readonly headers: Record<string, string>;
  /** Replaces the template of the route. */
  endpoint?: string | undefined;
  user?: string | undefined;
  ip?: string | undefined;
}

/** A request that has ended. */
export interface EndedRequest {
  method: string;
  path: string;
  endpoint: string | undefined;
  status: number;
  durationMs: number;
}

export interface CaptureOptions {
  /** The share of all requests that is captured, from 0 to 1. Default: 0. */
  sampleRate?: number;
  /** Chooses further requests after their end. */
  when?: (request: EndedRequest) => boolean;
  /** Of each body; at most 1 MiB. Default: 16 KiB. */
  bodyBytesMax?: number;
  /** Further headers that are removed. */
  secretHeaders?: readonly string[];
}

export interface RecordOptions {
  service?: string;
  version?: string;
  stage?: string;
  /** Request headers that are sent with every record, beside those in which platforms name the place of a client. */
  headers?: readonly string[];
  /** Without it, no query, body or other header leaves the process. */
  capture?: CaptureOptions;
}

export type HeaderList = Iterable<[string, unknown]>;

/** The endpoint of requests that no route has matched. */
export const UNMATCHED = '(unmatched)';
/** The status of a request whose client has left before the response, as in nginx. */
export const CLIENT_LEFT = 499;

const GEO =
  /^(cf-(ip(country|city|latitude|longitude)|region)|x-nf-geo|x-vercel-ip-.*|cloudfront-viewer-(country.*|city|l.*itude)|x-appengine-(country|region|city.*))$/;
const SECRET =
  /passw|passphrase|token|secret|cookie|credential|session|(^|[-_])auth|(key|pass|pwd|sig|signature|jwt|otp|assertion)$/;
const ID = /^[!-~]{1,128}$/;
/** By W3C Trace Context: only versions after 00 can have further fields, and an id of zeros is no id. */
const TRACEPARENT = /^(?!ff|00.{54})[\da-f]{2}-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-[\da-f]{2}(?:-|$)/;

export function checkCapture({ sampleRate = 0, bodyBytesMax = 1 }: CaptureOptions = {}): void {
  if (!(sampleRate >= 0 && sampleRate <= 1)) throw invalid(`sampleRate must be from 0 to 1, not ${sampleRate}`);
  if (positive('bodyBytesMax', bodyBytesMax) > 1 << 20) throw invalid('bodyBytesMax must be at most 1 MiB');
}

/** Counts the bytes of a body, and copies the first ones. */
export class Body {
  bytes = 0;
  /** Whether its end was seen. */
  complete = false;
  readonly bytesMax: number;
  readonly #kept: Uint8Array[] = [];

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  add(chunk: Uint8Array | string): void {
    const bytes = typeof chunk === 'string' ? utf8(chunk) : chunk;
    const space = this.bytesMax - this.bytes;
    if (space > 0 && bytes.length > 0) this.#kept.push(new Uint8Array(bytes.subarray(0, space)));
    this.bytes += bytes.length;
  }

  fields(name: string): Record<string, unknown> {
    const all = new Uint8Array(this.#kept.reduce((sum, chunk) => sum + chunk.length, 0));
    this.#kept.reduce((at, chunk) => (all.set(chunk, at), at + chunk.length), 0);
    const truncated = !this.complete || this.bytes > all.length;
    try {
      // With `stream`, a character that the limit has split is left out.
      const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(all, { stream: truncated });
      return { [name]: text, [`${name}_encoding`]: 'text', [`${name}_truncated`]: truncated };
    } catch {
      return { [name]: toBase64(all), [`${name}_encoding`]: 'base64', [`${name}_truncated`]: truncated };
    }
  }
}

/** One request with its response, until it becomes a record. */
export class Exchange {
  readonly visible: MonitoredRequest;
  readonly request: Body;
  readonly response: Body;
  /** The template of the route, if the framework has routes. */
  endpoint: string | undefined;
  readonly #options: RecordOptions;
  readonly #method: string;
  readonly #target: string;
  readonly #headers: Record<string, string>;
  readonly #trace: RegExpExecArray | null;
  readonly #sampled: boolean;
  readonly #timeMs = Date.now();
  readonly #start = performance.now();

  /** `target` is the path with the query. */
  constructor(options: RecordOptions, method: string, target: string, headers: HeaderList) {
    this.#options = options;
    this.#method = method;
    this.#target = target;
    this.#headers = texts(headers);
    this.#trace = TRACEPARENT.exec(this.#headers.traceparent ?? '');
    const id = randomId();
    const correlationId = this.#id('x-correlation-id') ?? this.#id('x-request-id') ?? this.#trace?.[1] ?? id;
    this.visible = { id, correlationId, headers: { 'x-correlation-id': correlationId, 'x-causation-id': id } };
    const { sampleRate = 0, when, bodyBytesMax = 16 << 10 } = options.capture ?? {};
    this.#sampled = Math.random() < sampleRate;
    this.request = new Body(this.#sampled || when ? bodyBytesMax : 0);
    this.response = new Body(this.request.bytesMax);
  }

  #id(header: string): string | undefined {
    const value = this.#headers[header];
    return value !== undefined && ID.test(value) ? value : undefined;
  }

  /** A failure of the application's predicate goes to `failed`, and the record has no capture. */
  record(status: number, responseHeaders: () => HeaderList, failed: (error: unknown) => void): object {
    const { service, version, stage, headers: wanted = [], capture } = this.#options;
    const { id, correlationId, user, ip, endpoint = this.endpoint } = this.visible;
    const [path = '', ...query] = this.#target.split('?');
    const durationMs = Math.round((performance.now() - this.#start) * 1000) / 1000;
    const length = Number(this.#headers['content-length']);
    const isAnnounced = Number.isSafeInteger(length) && length >= 0;
    if (isAnnounced) this.request.complete = this.request.bytes >= length;
    let captured = this.#sampled;
    try {
      captured ||= capture?.when?.({ method: this.#method, path, endpoint, status, durationMs }) === true;
    } catch (error) {
      failed(error);
    }
    const isPublic = (name: string) => !SECRET.test(name) && !includes(capture?.secretHeaders ?? [], name);
    return {
      method: this.#method,
      path,
      endpoint,
      status,
      time_ms: this.#timeMs,
      duration_ms: durationMs,
      request_bytes: isAnnounced ? length : this.request.bytes,
      response_bytes: this.response.bytes,
      id,
      correlation_id: correlationId,
      causation_id: this.#id('x-causation-id'),
      trace_id: this.#trace?.[1],
      parent_span_id: this.#trace?.[2],
      ...{ service, version, stage, ip, user: user?.toString() },
      headers: texts(
        Object.entries(this.#headers),
        (name) => GEO.test(name) || (includes(wanted, name) && isPublic(name)),
      ),
      capture: captured
        ? {
            query: query.join('?'),
            headers: texts(Object.entries(this.#headers), isPublic),
            ...this.request.fields('body'),
            response_headers: texts(responseHeaders(), isPublic),
            ...this.response.fields('response_body'),
          }
        : undefined,
    };
  }
}

function includes(names: readonly string[], lowerCase: string): boolean {
  return names.some((name) => name.toLowerCase() === lowerCase);
}

function texts(headers: HeaderList, keep = (_name: string) => true): Record<string, string> {
  const all: Record<string, string> = {};
  for (const [name, value] of headers) {
    if (value !== undefined && keep(name)) all[name] = Array.isArray(value) ? value.join(', ') : String(value);
  }
  return all;
}
