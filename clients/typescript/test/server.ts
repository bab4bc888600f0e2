import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface ServerOptions {
  /** Further arguments of `synap server`. */
  args?: string[];
  env?: Record<string, string>;
}

export interface Server {
  url: string;
  respPort: number;
  data: string;
  /** Stops the server and removes its data. */
  stop(): Promise<void>;
  /** Ends the server with SIGKILL and keeps its data. */
  kill(): Promise<void>;
  /** Starts the server with the same URL and data, and a new RESP port. If it is running, it is stopped first. */
  restart(): Promise<void>;
}

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
const START_MS_MAX = 180_000;

/** Starts a real server with free ports and a temporary data folder. */
export async function startServer({ args = [], env = {} }: ServerOptions = {}): Promise<Server> {
  const data = await mkdtemp(join(tmpdir(), 'synap-test-'));
  let child: ChildProcess;
  const killAtExit = () => child.kill('SIGKILL');

  function start(httpPort: number): Promise<[number, number]> {
    const ports = ['--http-port', String(httpPort), '--resp-port', '0'];
    child = spawn(process.env.TEST_SERVER || join(CHECKOUT, 'synap'), ['server', '--data', data, ...ports, ...args], {
      cwd: CHECKOUT,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    process.once('exit', killAtExit);
    return portsOf(child);
  }

  async function end(signal: NodeJS.Signals): Promise<void> {
    process.off('exit', killAtExit);
    if (child.exitCode === null && child.signalCode === null && child.kill(signal)) await once(child, 'exit');
  }

  async function stop(): Promise<void> {
    await end('SIGKILL');
    await rm(data, { recursive: true, force: true });
  }

  const [httpPort, respPort] = await start(0).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const server: Server = {
    url: `http://127.0.0.1:${httpPort}`,
    respPort,
    data,
    stop,
    kill: () => end('SIGKILL'),
    async restart() {
      await end('SIGTERM');
      [, server.respPort] = await start(httpPort);
    },
  };
  return server;
}

function portsOf(child: ChildProcess): Promise<[number, number]> {
  return new Promise((resolve, reject) => {
    let output = '';
    const fail = (reason: string) => {
      clearTimeout(timer);
      reject(new Error(`the server ${reason}:\n${output}`));
    };
    const timer = setTimeout(() => fail('was not ready in time'), START_MS_MAX);
    const read = (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-20_000);
      const ready = /^ready https?=\S+:(\d+) \S+:(\d+) /m.exec(output);
      if (!ready) return;
      clearTimeout(timer);
      resolve([Number(ready[1]), Number(ready[2])]);
    };
    child.stdout?.on('data', read);
    child.stderr?.on('data', read);
    child.on('error', (error) => fail(`did not start (${error.message})`));
    child.on('close', (code) => fail(`has ended with ${code}`));
  });
}
