import { once } from 'node:events';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import { onTestFinished } from 'vitest';

export interface Proxy {
  url: string;
  /** Connections that were accepted. */
  accepted: number;
  /** Bytes that the server has sent and the proxy has dropped. */
  dropped: number;
  /** Ends all connections. */
  cut(): void;
  /** The open connections stay open, and pass no further byte from the server. */
  mute(): void;
  /** Ends all connections, and further ones at once. */
  block(): void;
  unblock(): void;
  /** Ends the next connection on which the server sends this text, before the client receives it. */
  cutBefore(text: string): void;
  /** Holds the next bytes of a client and disconnects it. The result delivers them, and waits for the server's reply. */
  delayNextRequest(): () => Promise<void>;
  /** Gives the server's errors with this code a code that is not longer. */
  renameError(code: string, other: string): void;
}

/** A TCP proxy that lives as long as the test. */
export async function startProxy(target: string): Promise<Proxy> {
  const pairs = new Set<{ muted: boolean; end(): void }>();
  let blocked = false;
  let mark: string | undefined;
  let rename: ((chunk: Buffer) => void) | undefined;
  let delay: ((server: Socket, request: Buffer) => void) | undefined;
  const accept = (client: Socket) => {
    proxy.accepted++;
    if (blocked) return void client.destroy();
    const server = connect({ port: Number(new URL(target).port), host: '127.0.0.1', noDelay: true });
    const end = () => {
      pairs.delete(pair);
      client.end();
      server.end();
    };
    const pair = { muted: false, end };
    pairs.add(pair);
    for (const socket of [client, server]) socket.on('error', end).on('close', end);
    client.on('data', (chunk: Buffer) => {
      if (!delay) return void (server.writable && server.write(chunk));
      delay(server, chunk);
      delay = undefined;
      client.off('close', end).destroy();
    });
    server.on('data', (chunk: Buffer) => {
      rename?.(chunk);
      const at = mark === undefined ? -1 : chunk.indexOf(mark);
      if (pair.muted || !client.writable) proxy.dropped += chunk.length;
      else client.write(at < 0 ? chunk : chunk.subarray(0, at));
      if (at < 0) return;
      mark = undefined;
      end();
    });
  };
  const listener = createServer({ noDelay: true }, accept).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const proxy: Proxy = {
    url: `http://127.0.0.1:${(listener.address() as AddressInfo).port}`,
    accepted: 0,
    dropped: 0,
    cut: () => pairs.forEach((pair) => pair.end()),
    mute: () => pairs.forEach((pair) => (pair.muted = true)),
    block() {
      blocked = true;
      proxy.cut();
    },
    unblock: () => (blocked = false),
    cutBefore: (text) => (mark = text),
    delayNextRequest() {
      const held = new Promise<[Socket, Buffer]>((resolve) => (delay = (...both) => resolve(both)));
      return async () => {
        const [server, request] = await held;
        server.write(request);
        await once(server, 'data');
      };
    },
    renameError(code, other) {
      rename = (chunk) => {
        for (let at; (at = chunk.indexOf(`"${code}"`)) >= 0;) chunk.write(`"${other}"`.padEnd(code.length + 2), at);
      };
    },
  };
  onTestFinished(() => {
    proxy.block();
    listener.close();
  });
  return proxy;
}
