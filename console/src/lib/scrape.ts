export type Labels = Record<string, string>;

export interface Sample {
  labels: Labels;
  value: number;
}

/** Selects series: by the values of some labels, or by a predicate. */
export type Selector = Labels | ((labels: Labels) => boolean);

const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

/** One answer of `/metrics`. Names are without the prefix, which can be configured. */
export class Scrape {
  readonly size: number;
  /** What follows the name in each line. Most metrics are never asked for, so they are not parsed. */
  readonly #lines = new Map<string, string[]>();
  readonly #parsed = new Map<string, Sample[]>();
  readonly #prefix: string;
  #before: Scrape | undefined;

  /** @param before the answer that rates are relative to */
  constructor(
    text: string,
    readonly millis: number,
    before?: Scrape,
  ) {
    this.size = text.length;
    this.#prefix = /^(\w*)build_info[{ ]/m.exec(text)?.[1] ?? '';
    for (const line of text.split('\n')) {
      const end = line.search(/[{ ]/);
      if (end > 0 && line[0] !== '#') {
        const name = line.slice(0, end);
        const lines = this.#lines.get(name) ?? [];
        this.#lines.set(name, lines);
        lines.push(line.slice(end));
      }
    }
    if (before) {
      before.#before = undefined;
      // Counters start at 0 after a restart.
      const started = 'process_start_time_seconds';
      this.#before = before.sum(started) === this.sum(started) ? before : undefined;
    }
  }

  samples(name: string, wanted: Selector = {}): Sample[] {
    const all = this.#parsed.get(name) ?? (this.#lines.get(this.#prefix + name) ?? []).map(parse);
    this.#parsed.set(name, all);
    if (typeof wanted === 'function') return all.filter(({ labels }) => wanted(labels));
    const conditions = Object.entries(wanted);
    return all.filter(({ labels }) => conditions.every(([label, value]) => labels[label] === value));
  }

  sum(name: string, wanted?: Selector): number {
    return this.samples(name, wanted).reduce((sum, { value }) => sum + value, 0);
  }

  /** The increase of a counter per second; NaN for the first answer. */
  rate(name: string, wanted?: Selector): number {
    const increases = this.#increases(name, wanted);
    if (!increases || !this.#before) return NaN;
    return (increases.reduce((sum, { value }) => sum + value, 0) * 1000) / (this.millis - this.#before.millis);
  }

  /** Undefined after a counter reset, as when a server changes its role within one process. */
  #increases(name: string, wanted?: Selector): Sample[] | undefined {
    if (!this.#before) return undefined;
    const series = (labels: Labels) => Object.values(labels).join('\0');
    const before = new Map(this.#before.samples(name, wanted).map(({ labels, value }) => [series(labels), value]));
    const increases = this.samples(name, wanted).map(({ labels, value }) => ({
      labels,
      value: value - (before.get(series(labels)) ?? 0),
    }));
    return increases.some(({ value }) => value < 0) ? undefined : increases;
  }
}

function parse(line: string): Sample {
  const labels: Labels = {};
  for (const [, name = '', value = ''] of line.matchAll(LABEL)) {
    labels[name] = value.replace(/\\(.)/g, (_, escaped: string) => (escaped === 'n' ? '\n' : escaped));
  }
  return { labels, value: Number(line.slice(line.lastIndexOf(' ') + 1)) };
}
