import { createRequire } from 'node:module';
import { getRequestListener } from '@hono/node-server';
import express5 from 'express';
import { Hono } from 'hono';
import { Hono as EarlierHono } from 'hono4';
import { describe, expect, test, vi } from 'vitest';
import type { MonitorOptions, RequestMonitor } from '../src/middleware.js';
import { monitored, serve } from './receiver.js';
import { client, gate } from './support.js';

const express4: typeof express5 = createRequire(import.meta.url)('express4');
const Hono4 = EarlierHono as unknown as typeof Hono;
const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const traceparent = `00-${TRACE}-00f067aa0ba902b7-01`;

/** `/stream` goes on and `/slow` answers when `later` opens. */
type Application = (monitor: RequestMonitor, later: Promise<void>, arrived: () => void) => Promise<string>;

const withExpress =
  (express: typeof express5): Application =>
  (monitor, later, arrived) => {
    const app = express().set('env', 'test').use(monitor.express());
    app.get('/users/:id', (request, response) => {
      Object.assign(monitor.of(request) ?? {}, { user: 'ann' });
      response.send(monitor.of(request)?.correlationId);
    });
    app.post('/echo', express.raw({ type: () => true }), (request, response) => {
      response.set('set-cookie', 'a=hidden').send(request.body);
    });
    app.get('/slow', (_, response) => void (arrived(), later.then(() => response.end())));
    app.get('/stream', (_, response) => void (response.write('one'), later.then(() => response.end('two'))));
    app.get('/broken', (_, response, next) => {
      app.set('env', 'production');
      response.write('one');
      void later.then(() => next(new Error('on purpose')));
    });
    const members = express.Router({ mergeParams: true });
    members.get('/', (_, response) => void response.end());
    members.get('/:member', () => {
      throw new Error('on purpose');
    });
    return serve(app.use('/orgs/:org', express.Router({ mergeParams: true }).use('/members', members)));
  };

function stream(later: Promise<void>, fails: boolean): Response {
  const chunks = async function* () {
    yield Buffer.from('one');
    await later;
    if (fails) throw new Error('on purpose');
    yield Buffer.from('two');
  };
  return new Response(Object(ReadableStream).from(chunks()));
}

function routes(app: Hono, of: (context: any) => object, ...[monitor, later, arrived]: Parameters<Application>): Hono {
  app.get('/users/:id', (c) => {
    Object.assign(monitor.of(of(c)) ?? {}, { user: 'ann' });
    return c.text(monitor.of(of(c))?.correlationId ?? '');
  });
  app.post('/echo', async (c) => c.body(await c.req.arrayBuffer(), 200, { 'set-cookie': 'a=hidden' }));
  app.get('/slow', async (c) => {
    arrived();
    await new Promise((resolve) => c.req.raw.signal.addEventListener('abort', resolve));
    return c.text('late');
  });
  app.get('/stream', () => stream(later, false));
  app.get('/broken', () => stream(later, true));
  const members = new (app.constructor as typeof Hono)().get('/', (c) => c.text(''));
  members.get('/:member', () => {
    throw new Error('on purpose');
  });
  return app.onError((_, c) => c.text('', 500)).route('/orgs/:org/members', members);
}

const listen = (handler: (request: Request, env: any) => unknown) =>
  serve(getRequestListener(handler, { overrideGlobalObjects: false }));

const FRAMEWORKS: Record<string, Application> = {
  'Express 5': withExpress(express5),
  'Express 4': withExpress(express4),
  'Hono 5': (...args) => listen(routes(new Hono().use(args[0].hono()), (c) => c, ...args).fetch),
  'Hono 4': (...args) =>
    listen(routes(new EarlierHono().use(args[0].hono()) as unknown as Hono, (c) => c, ...args).fetch),
  'a fetch handler': (...args) => listen(args[0].fetch(routes(new Hono(), (c) => c.req.raw, ...args).fetch)),
};

describe.each(Object.entries(FRAMEWORKS))('%s', (framework, application) => {
  async function start(options: Partial<MonitorOptions> = {}) {
    const [later, arrival, setup] = [gate(), gate(), await monitored(options)];
    const url = await application(setup.monitor, later.opened, arrival.open);
    const send = (path: string, init?: RequestInit) => fetch(url + path, init);
    const ask = async (path: string, init?: RequestInit) => (await send(path, init)).text();
    return { ...setup, later, arrival, send, ask };
  }

  test('a record has no query and only chosen headers', async () => {
    const options = { service: 'api', headers: ['X-Region', 'Cookie'], skip: (path: string) => path === '/health' };
    const { ask, next, project } = await start(options);
    await ask('/health?all');
    const ids = { 'x-request-id': 'r1', 'x-causation-id': 'c1', traceparent };
    const headers = { ...ids, 'cf-ipcountry': 'DE', 'x-region': 'north', cookie: 'hidden' };
    expect(await ask('/users/7?token=hidden', { headers })).toBe('r1');

    const record = await next();
    expect(record.headers).toEqual({ 'cf-ipcountry': 'DE', 'x-region': 'north' });
    expect(JSON.stringify(record)).not.toMatch(/hidden|capture/);
    const stored = await client().http<{ data: object[] }>('GET', `/api/v1/monitor/requests?project=${project}`);
    expect(stored.data).toMatchObject([
      {
        ...{ method: 'GET', path: '/users/7', endpoint: '/users/:id', status: 200, service: 'api', user: 'ann' },
        ...{ correlation_id: 'r1', causation_id: 'c1', trace_id: TRACE, parent_span_id: '00f067aa0ba902b7' },
        ...{ request_bytes: 0, response_bytes: 2, geo: { country: 'DE' } },
      },
    ]);
  });

  test('the correlation id falls back to the trace, and then to the request', async () => {
    const { ask, next } = await start();
    expect(await ask('/users/1', { headers: { 'x-correlation-id': 'c', 'x-request-id': 'r', traceparent } })).toBe('c');
    expect(await ask('/users/1', { headers: { 'x-correlation-id': 'c'.repeat(129), traceparent } })).toBe(TRACE);
    const own = await ask('/users/1', { headers: { traceparent: '00-wrong' } });
    expect([await next(), await next(), await next()][2]).toMatchObject({ id: own, correlation_id: own });
  });

  test('only a later version of traceparent can have further fields', async () => {
    const { ask, next } = await start();
    const idOf = async (traceparent: string) => {
      await ask('/users/1', { headers: { traceparent } });
      return (await next())?.correlation_id;
    };
    const rest = traceparent.slice(2);
    for (const valid of [`cc${rest}`, `cc${rest}-more`]) expect(await idOf(valid), valid).toBe(TRACE);
    for (const wrong of [`00${rest}-more`, `00${rest}1`, `cc${rest}.more`, `ff${rest}`]) {
      expect(await idOf(wrong), wrong).not.toBe(TRACE);
    }
  });

  // A fetch handler has no routes.
  if (framework !== 'a fetch handler') {
    test('endpoints are templates, also after an error', async () => {
      const { ask, next } = await start();
      for (const [path, status, endpoint] of [
        ['/orgs/orgs/members', 200, '/orgs/:org/members'],
        ['/orgs/caf%C3%A9/members/7', 500, '/orgs/:org/members/:member'],
        ['/orgs/members/members/7', 500, '/orgs/:org/members/:member'],
        ['/orgs/acme/other', 404, '(unmatched)'],
        ['/wp-admin', 404, '(unmatched)'],
      ] as const) {
        await ask(path);
        expect(await next()).toMatchObject({ path, status, endpoint });
      }
      await ask('/users/7', { method: 'HEAD' });
      expect(await next()).toMatchObject({ method: 'HEAD', endpoint: '/users/:id', response_bytes: 0 });
    });
  }

  test('a capture has bounded bodies and no secret headers', async () => {
    const { ask, next } = await start({ capture: { sampleRate: 1, bodyBytesMax: 8, secretHeaders: ['X-Pin'] } });
    const headers = { authorization: 'hidden', 'x-api-key': 'hidden', 'x-pin': 'hidden', accept: 'text/plain' };
    const body = `1234567é${'x'.repeat(90_000)}`;
    expect(await ask('/echo?a=1?', { method: 'POST', headers, body })).toBe(body);

    const record = await next();
    expect(JSON.stringify(record)).not.toContain('hidden');
    expect(record).toMatchObject({ request_bytes: 90_009, response_bytes: 90_009 });
    expect(record.capture).toMatchObject({ query: 'a=1?', headers: { accept: 'text/plain' }, body: '1234567' });
    expect(record.capture).toMatchObject({ body_truncated: true, response_body_truncated: true });
  });

  test('a predicate chooses captures, and its failure loses no record', async () => {
    const when = ({ path }: { path: string }) => path === '/echo' || (path === '/users/2' && JSON.parse('{'));
    const { ask, next, errors } = await start({ capture: { when } });
    const body = new Blob([Uint8Array.of(255, 0, 1)]).stream();
    await ask('/echo', { method: 'POST', body, duplex: 'half' } as RequestInit);
    expect(await next()).toMatchObject({
      request_bytes: 3,
      capture: { body: '/wAB', body_encoding: 'base64', body_truncated: false, response_body_truncated: false },
    });
    for (const path of ['/users/1', '/users/2']) {
      await ask(path);
      expect(await next()).not.toHaveProperty('capture');
    }
    expect(errors.splice(0)).toEqual([expect.any(SyntaxError)]);
  });

  test('a stream is not held back, and is recorded at its end', async () => {
    const { send, next, later, monitor } = await start({ capture: { sampleRate: 1 } });
    const reader = (await send('/stream')).body?.pipeThrough(new TextDecoderStream()).getReader();
    expect((await reader?.read())?.value).toBe('one');
    expect(monitor.stats).toMatchObject({ waiting: 0, accepted: 0 });
    later.open();
    expect(await next()).toMatchObject({ status: 200, response_bytes: 6, capture: { response_body: 'onetwo' } });
  });

  test('a client that leaves gets 499 before the response, and keeps the status after its start', async () => {
    const { send, next, arrival } = await start();
    const early = new AbortController();
    void arrival.opened.then(() => early.abort());
    await expect(send('/slow', { signal: early.signal })).rejects.toThrow();
    expect(await next()).toMatchObject({ path: '/slow', status: 499 });
    await (await send('/stream')).body?.cancel();
    expect(await next()).toMatchObject({ path: '/stream', status: 200, response_bytes: 3 });
  });

  test('a response that fails after its start is an error', async () => {
    const { send, next, later } = await start();
    await send('/broken');
    const logged = vi.spyOn(console, 'error').mockImplementationOnce(() => {});
    later.open();
    expect(await next()).toMatchObject({ status: 500, response_bytes: 3 });
    // The framework still gets the error, and logs it.
    await expect.poll(() => String(logged.mock.calls)).toContain('on purpose');
    logged.mockClear();
  });
});

test('a fetch handler passes its error on, and waitUntil lasts until the record is sent', async () => {
  const { monitor, records } = await monitored({ flushMs: 3_600_000 });
  const waiting: Promise<void>[] = [];
  const platform = {
    waitUntil: (sent: Promise<void>) => void waiting.push(sent),
    passThroughOnException() {},
    props: {},
  };
  const failing = monitor.fetch((_request, _env: object, _platform: object) => Promise.reject(new Error('own')));
  await expect(failing(new Request('http://shop/a'), {}, platform)).rejects.toThrow('own');
  await waiting[0];
  expect(records.splice(0)).toMatchObject([{ path: '/a', status: 500 }]);

  const app = new Hono().use(monitor.hono()).use('/admin/*', async (c, _next) => c.text('who?', 401));
  app.get('/admin/:page', (c) => c.text(''));
  await (await app.fetch(new Request('http://shop/admin/keys'), {}, platform)).text();
  await waiting[1];
  expect(records.splice(0)).toMatchObject([{ endpoint: '/admin/:page', status: 401 }]);
});

test.each([
  ['Hono 5', Hono],
  ['Hono 4', Hono4],
])('%s reports the route that has answered, not one that has passed the request on', async (_, Application) => {
  const { monitor, next } = await monitored();
  const app = new Application().use(monitor.hono());
  app.get('/files/*', (c, passOn) => (c.req.query('cached') ? Promise.resolve(c.text('')) : passOn()));
  app.get('/files/:name', (c) => c.text(''));

  await (await app.request('/files/a')).text();
  expect(await next()).toMatchObject({ endpoint: '/files/:name' });
  await (await app.request('/files/a?cached=yes')).text();
  expect(await next()).toMatchObject({ endpoint: '/files/*' });
});
