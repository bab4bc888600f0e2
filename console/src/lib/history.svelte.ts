/** The columns of a chart: times in seconds since 1970, then the values of each line. null is a gap. */
export type Columns = [number[], ...(number | null)[][]];

/** The server's recent samples. Statistics have them as `charts` if the request has {@link PAST}. */
export interface Samples {
  ages_ms: number[];
  lines: Record<string, (number | null)[]>;
}

/** The name of a line of the samples, or a calculation from such lines. */
export type Line = string | ((value: (name: string) => number) => number);

const SPAN_SECONDS = 3600;
export const PAST = { charts_ms: 1000 * SPAN_SECONDS };
/** Points that are further apart are not joined. */
const GAP_SECONDS = 60;

/** The values of the last hour, for a chart. */
export class History {
  /** Adding does not read state, so an effect can do it. */
  #kept: Columns;
  columns: Columns;

  constructor(lines: number) {
    this.#kept = [[], ...Array.from({ length: lines }, () => [])];
    this.columns = $state.raw(this.#kept);
  }

  /** The arguments for a request of statistics: only the first one asks for the server's samples. */
  get wanted(): Partial<typeof PAST> {
    return this.#kept[0].length === 0 ? PAST : {};
  }

  /** Adds the server's samples, which must be older than all other points. */
  addPast(samples: Samples | undefined, lines: Line[], receivedMs = Date.now()): this {
    samples?.ages_ms.forEach((age, at) => {
      const value = (name: string) => samples.lines[name]?.[at] ?? NaN;
      this.add(
        lines.map((line) => (typeof line === 'string' ? value(line) : line(value))),
        (receivedMs - age) / 1000,
      );
    });
    return this;
  }

  /** @param values one for each line; what is not finite is a gap */
  add(values: (number | undefined)[], seconds = Date.now() / 1000): void {
    const [times, ...lines] = this.#kept;
    const last = times.at(-1) ?? seconds - 1;
    if (seconds < last) {
      // The clock was set back.
      this.#kept.forEach((column) => (column.length = 0));
    } else if (seconds - last > GAP_SECONDS) {
      times.push(last + 1);
      lines.forEach((line) => line.push(null));
    }
    times.push(seconds);
    lines.forEach((line, at) => line.push(Number.isFinite(values[at]) ? (values[at] ?? null) : null));
    const old = times.findIndex((each) => each >= seconds - SPAN_SECONDS);
    this.#kept.forEach((column) => column.splice(0, old));
    this.columns = [...this.#kept];
  }
}

/** The columns of a chart that shows only the server's samples. */
export function columnsOf(samples: Samples | undefined, lines: Line[]): Columns {
  return new History(lines.length).addPast(samples, lines).columns;
}

/** The rate of a counter; NaN without an earlier sample, or after a counter reset. */
export function perSecond(now: number, before: number | undefined, millis: number): number {
  return before === undefined || now < before ? NaN : ((now - before) * 1000) / millis;
}
