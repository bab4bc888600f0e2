import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Page } from 'playwright-core';

const FRAME_SECONDS = 3;
const SIGNATURE_BYTES = 8;
/** The length, the type and the checksum of a chunk. */
const FRAMING_BYTES = 12;

/** Saves screenshots of one size into a folder, and all of them as the animation `film.png`, which browsers play. */
export class Film {
  readonly #folder: string;
  readonly #frames: Buffer[] = [];

  constructor(folder: string) {
    this.#folder = folder;
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
  }

  async add(page: Page, name: string): Promise<void> {
    const path = join(this.#folder, `${String(this.#frames.length + 1).padStart(2, '0')}-${name}.png`);
    this.#frames.push(await page.screenshot({ path }));
    writeFileSync(join(this.#folder, 'film.png'), animation(this.#frames));
  }
}

/** An animated PNG: each frame has a control chunk, and all but the first have their data in numbered chunks. */
function animation(frames: Buffer[]): Buffer {
  const first = frames[0]!;
  const header = dataOf(first, 'IHDR');
  const parts = [first.subarray(0, SIGNATURE_BYTES), chunk('IHDR', header), chunk('acTL', numbers(frames.length, 0))];
  let sequence = 0;
  for (const [at, frame] of frames.entries()) {
    if (!dataOf(frame, 'IHDR').equals(header)) throw new Error(`frame ${at + 1} has another size or type of colour`);
    const size = header.subarray(0, 8);
    parts.push(chunk('fcTL', numbers(sequence++), size, numbers(0, 0), Buffer.of(0, FRAME_SECONDS, 0, 1, 0, 0)));
    const pixels = dataOf(frame, 'IDAT');
    parts.push(at === 0 ? chunk('IDAT', pixels) : chunk('fdAT', numbers(sequence++), pixels));
  }
  return Buffer.concat([...parts, chunk('IEND')]);
}

function dataOf(png: Buffer, type: string): Buffer {
  const found = [];
  for (let at = SIGNATURE_BYTES; at < png.length; at += FRAMING_BYTES + png.readUInt32BE(at)) {
    if (png.toString('latin1', at + 4, at + 8) === type)
      found.push(png.subarray(at + 8, at + 8 + png.readUInt32BE(at)));
  }
  return Buffer.concat(found);
}

function chunk(type: string, ...data: Buffer[]): Buffer {
  const body = Buffer.concat([Buffer.from(type), ...data]);
  return Buffer.concat([numbers(body.length - type.length), body, numbers(crc32(body))]);
}

function numbers(...values: number[]): Buffer {
  return Buffer.from(Uint32Array.from(values).buffer).swap32();
}
