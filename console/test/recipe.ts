import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

const SECTION = /^## (.+)\n([\s\S]*?)(?=^## |(?![\s\S]))/gm;
const BLOCK = /^```(.*)\n([\s\S]*?)^```/gm;
const FILE_NAME = /^(?:#|\/\/) ([\w-]+\.\w+)\n/;
const TYPED = /^\$ (.+)\n((?:(?!\$ ).*\n)*)/gm;
/** The ports that the manual uses. */
const PORT = /\b(15[567]0\d|638\d|8080)\b/g;
const END = /\u001e(\d+)\n$/;
const EVENTUALLY = { timeout: 180_000, interval: 1000 };
/** On a busy machine a command needs more than its ten seconds. */
const PATIENT = 'synap() { [[ $1 != server ]] || exec synap "$@"; command synap "$@" --deadline 2m; }\n';

/**
 * Types a page of the manual into one shell, section by section. Blocks have the meaning that `ExamplesIT` gives them:
 * a file, commands with what they print, or commands that are repeated until they print it.
 */
export class Recipe {
  /** The page with the ports of this run. */
  readonly text: string;
  readonly #folder: string;
  readonly #sections: RegExpExecArray[];
  readonly #shell;
  #printed = '';

  /** The ports of the page are replaced by those from `firstPort` on. */
  constructor(page: string, folder: string, firstPort: number, env: Record<string, string>) {
    const original = readFileSync(page, 'utf8');
    const ports = [...new Set(original.match(PORT))];
    this.text = original.replace(PORT, (port) => String(firstPort + ports.indexOf(port)));
    this.#folder = folder;
    this.#sections = [...this.text.matchAll(SECTION)];
    // It leads a group of processes, so that `close` also ends its background jobs.
    this.#shell = spawn('bash', { cwd: folder, env, detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
    this.#shell.stdout.setEncoding('utf8').on('data', (text: string) => (this.#printed += text));
    this.#shell.stdin.write("exec 2>&1; trap 'kill -KILL 0' EXIT\n");
    this.#shell.stdin.write(PATIENT);
  }

  /** The titles of the sections that are not typed yet. */
  get rest(): string[] {
    return this.#sections.map(([, title]) => title!);
  }

  /**
   * Types the next section, and returns what the terminal shows.
   *
   * @param between is called after the first block, for what the reader does elsewhere
   */
  async type(title: string, between?: () => Promise<void>): Promise<string> {
    const [, next, text = ''] = this.#sections.shift() ?? [];
    expect(next).toBe(title);
    let screen = '';
    for (const [at, [, marks = '', block = '']] of [...text.matchAll(BLOCK)].entries()) {
      const file = FILE_NAME.exec(block)?.[1];
      if (file) writeFileSync(join(this.#folder, file), block);
      for (const [, command = '', wanted = ''] of block.matchAll(TYPED)) {
        const check = async () => {
          const { printed, status } = await this.#run(command);
          expect(withSingleSpaces(printed), command).toMatch(patternOf(wanted));
          expect(status, command).toBe(0);
          screen += `$ ${command}\n${printed}`;
          return true;
        };
        await (marks.includes('eventually') ? expect.poll(check, EVENTUALLY).toBe(true) : check());
      }
      if (at === 0) await between?.();
    }
    return screen;
  }

  async #run(command: string): Promise<{ printed: string; status: number }> {
    this.#printed = '';
    // The commands must not read the shell's input.
    this.#shell.stdin.write(`{ ${command}\n} </dev/null; printf '\\036%d\\n' $?\n`);
    while (!END.test(this.#printed)) await once(this.#shell.stdout, 'data');
    return { printed: this.#printed.replace(END, ''), status: Number(END.exec(this.#printed)?.[1]) };
  }

  close(): void {
    if (this.#shell.exitCode === null && this.#shell.signalCode === null) process.kill(-this.#shell.pid!, 'SIGKILL');
  }
}

const withSingleSpaces = (text: string) => text.trim().replace(/ +/g, ' ');

/** In a page … stands for anything in a line. */
function patternOf(wanted: string): RegExp {
  const quoted = withSingleSpaces(wanted).replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`^${quoted.replaceAll('…', '.*')}$`);
}
