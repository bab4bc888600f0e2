import type { Entry } from '../api';
import { decoderOf } from '../encoding';
import { BYTES_MAX, LINES_MAX, type Outcome, type Part, type Question } from './messages';
import { addFormat, parse, type Receiver } from './parser.js';
import { offsetsOf } from './zone';

const PART_ENTRIES = 2000;

class Sender implements Receiver {
  #entries: Entry[] = [];
  #last: Entry | undefined;

  entry(body: string, message: string, time_ms: number, level: string, format: string, lines: number): void {
    if (this.#entries.length === PART_ENTRIES) this.#send();
    // Without a prototype, a field can have any name.
    const attributes: Entry['attributes'] = Object.create(null);
    const origin = { logger: null, thread: null, trace_id: null, span_id: null };
    this.#entries.push((this.#last = { body, message, time_ms, level, format, lines, attributes, ...origin }));
  }

  origin(logger: string, thread: string, traceId: string, spanId: string): void {
    if (!this.#last) return;
    this.#last.logger = logger || null;
    this.#last.thread = thread || null;
    this.#last.trace_id = traceId || null;
    this.#last.span_id = spanId || null;
  }

  field(name: string, value: string): void {
    if (this.#last) this.#last.attributes[name] = value;
  }

  end(isWhole: boolean, cutLines: number, untimedEntries: number, invalidLines: number): void {
    this.#send({ isWhole, cutLines, untimedEntries, invalidLines });
  }

  fail(failure: string): void {
    this.#send({ isWhole: false, cutLines: 0, failure });
  }

  #send(outcome?: Outcome): void {
    postMessage({ entries: this.#entries, outcome } satisfies Part);
    this.#entries = [];
  }
}

/** Converts the chunks of a file to UTF-8. An empty chunk is the end. */
function transcoder(encoding: string | undefined): (chunk: Int8Array) => Int8Array {
  let decoder: TextDecoder | undefined;
  return (chunk) => {
    const bytes = new Uint8Array(chunk);
    decoder ??= decoderOf(bytes, encoding);
    if (decoder.encoding === 'utf-8') return chunk;
    return new Int8Array(new TextEncoder().encode(decoder.decode(bytes, { stream: bytes.length > 0 })));
  };
}

onmessage = async ({ data: { file, encoding, zone, formats = [] } }: MessageEvent<Question>) => {
  const sender = new Sender();
  try {
    const start = new Int8Array(await file.slice(0, BYTES_MAX + 1).arrayBuffer());
    for (const { name, pattern, fields, time_layout, entry_start, levels } of formats) {
      addFormat(name, pattern, Object.entries(fields).flat(), time_layout, entry_start, Object.entries(levels).flat());
    }
    parse(start, transcoder(encoding), BYTES_MAX, LINES_MAX, offsetsOf(zone), Date.now(), sender);
  } catch (error) {
    sender.fail(error instanceof Error ? error.message : String(error));
  }
};
