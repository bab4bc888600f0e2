import type { Entry } from '../api';
import type { Format } from '../formats/api';

/** A preview ends at either limit. The bytes count before and after decompression. */
export const LINES_MAX = 100_000;
export const BYTES_MAX = 32 << 20;

export interface Question {
  file: Blob;
  encoding?: string;
  zone: string;
  formats?: Format[];
}

export interface Outcome {
  isWhole: boolean;
  cutLines: number;
  /** They show the time of the entry before them. */
  untimedEntries?: number;
  /** They have U+FFFD or NUL, so the encoding may be wrong. */
  invalidLines?: number;
  failure?: string;
}

/** The entries come in parts, so that the page stays responsive. The last part has the outcome. */
export interface Part {
  entries: Entry[];
  outcome?: Outcome;
}
