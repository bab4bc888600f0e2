/** parser.js is generated from the server's parser; see console/parser, whose class Preview describes this API. */
export interface Receiver {
  entry(body: string, message: string, timeMs: number, level: string, format: string, lines: number): void;
  origin(logger: string, thread: string, traceId: string, spanId: string): void;
  field(name: string, value: string): void;
  end(isWhole: boolean, cutLines: number, untimedEntries: number, invalidLines: number): void;
  fail(reason: string): void;
}

export function addFormat(
  name: string,
  pattern: string,
  fields: string[],
  timeLayout: string,
  entryStart: string,
  levels: string[],
): void;

export function parse(
  file: Int8Array,
  toUtf8: (chunk: Int8Array) => Int8Array,
  bytesMax: number,
  linesMax: number,
  offsetSeconds: (localSeconds: number) => number,
  nowMs: number,
  receiver: Receiver,
): void;
