// The entry point `synap-client/middleware`. The main entry point does not import it.
import { checkOptions } from './errors.js';
import { type BatchOptions, Batches, type MonitorStats } from './request-batches.js';
import {
  Exchange,
  type HeaderList,
  type MonitoredRequest,
  type RecordOptions,
  UNMATCHED,
  checkCapture,
} from './request-exchange.js';
import { type NodeRequest, type NodeResponse, watchNode } from './request-express.js';
import { watchFetch } from './request-fetch.js';

export type { MonitorStats } from './request-batches.js';
export type { CaptureOptions, EndedRequest, MonitoredRequest } from './request-exchange.js';

export interface MonitorOptions extends BatchOptions, RecordOptions {
  /** Paths that are not recorded, such as that of a health check. */
  skip?: (path: string) => boolean;
  /** For platforms that stop after the response and pass no `waitUntil` to the handler. */
  waitUntil?: (sent: Promise<void>) => void;
}

const MONITOR_OPTIONS =
  'url token user password timeoutMs project flushMs bufferBytesMax onError service version stage headers capture skip waitUntil';

interface HonoRoute {
  path: string;
  method: string;
  handler: Function;
}

/** What the middleware needs of Hono's context. */
export interface HonoContext {
  req: { raw: Request; routeIndex: number; matchedRoutes?: HonoRoute[] };
  res: Response;
  env: unknown;
  readonly executionCtx: unknown;
}

/** Reports the requests of an application to a project. Only its constructor throws. */
export class RequestMonitor {
  readonly #options: MonitorOptions;
  readonly #batches: Batches;
  readonly #requests = new WeakMap<object, MonitoredRequest>();

  constructor(options: MonitorOptions) {
    checkOptions('the request monitor', options, MONITOR_OPTIONS);
    checkOptions('capture', options.capture ?? {}, 'sampleRate when bodyBytesMax secretHeaders');
    checkCapture(options.capture);
    this.#options = options;
    this.#batches = new Batches(options);
  }

  get stats(): MonitorStats {
    return this.#batches.stats;
  }

  /** Takes the request of Express or of a fetch handler, or the context of Hono. A skipped request has none. */
  of(request: object): MonitoredRequest | undefined {
    return this.#requests.get(request);
  }

  /** The middleware for Express. It also takes the request and the response of `node:http`. */
  express(): (request: NodeRequest, response: NodeResponse, next?: () => void) => void {
    return (request, response, next) => {
      this.#guarded(() => {
        const target = request.originalUrl ?? request.url ?? '/';
        const exchange = this.#begin(request, request.method ?? 'GET', target, Object.entries(request.headers));
        if (exchange) watchNode(exchange, request, response, (...outcome) => this.#end(exchange, ...outcome));
      });
      next?.();
    };
  }

  /** The middleware for Hono. */
  hono(): (context: HonoContext, next: () => Promise<void>) => Promise<void> {
    return async (context, next) => {
      const watch = this.#guarded(() => {
        const started = this.#beginFetch(context, context.req.raw, [executionOf(context)]);
        if (started) started.exchange.visible.ip = Object(context.env).incoming?.socket?.remoteAddress;
        return started;
      });
      if (!watch) return next();
      const reached = this.#guarded(() => watchRouteIndex(context.req));
      const route = () => this.#guarded(() => (watch.exchange.endpoint = routeOf(context, reached?.() ?? 0)));
      try {
        await next();
      } catch (error) {
        route();
        watch.threw();
        throw error;
      }
      route();
      this.#guarded(() => {
        // Reading `res` would hide from Hono that no handler has set it.
        if (Object(context).finalized === false) return watch.threw();
        const response = watch.responded(context.res);
        if (response !== context.res) context.res = response;
      });
    };
  }

  /** Wraps a handler. It uses the `waitUntil` of a further argument, as Cloudflare Workers pass one. */
  fetch<R extends Request, A extends unknown[]>(
    handler: (request: R, ...rest: A) => Response | Promise<Response>,
  ): (request: R, ...rest: A) => Promise<Response> {
    return async (request, ...rest) => {
      const watch = this.#guarded(() => this.#beginFetch(request, request, rest));
      try {
        const response = await handler(request, ...rest);
        return this.#guarded(() => watch?.responded(response)) ?? response;
      } catch (error) {
        watch?.threw();
        throw error;
      }
    };
  }

  /** Sends the records that wait. It ends at the first failure, and never rejects. */
  flush(): Promise<void> {
    return this.#batches.flush();
  }

  /** Flushes. What is not sent by then, and every later record, is dropped. */
  close(): Promise<void> {
    return this.#batches.close();
  }

  #begin(key: object, method: string, url: string, headers: HeaderList): Exchange | undefined {
    const target = url.replace(/^\w+:\/\/[^/?]*\/?/, '/');
    if (this.#requests.has(key) || this.#options.skip?.(target.split('?', 1)[0] ?? '')) return undefined;
    const exchange = new Exchange(this.#options, method, target, headers);
    this.#requests.set(key, exchange.visible);
    return exchange;
  }

  #beginFetch(key: object, request: Request, others: unknown[]) {
    const exchange = this.#begin(key, request.method, request.url, request.headers);
    if (!exchange) return undefined;
    let ended!: () => void;
    const end = new Promise<void>((resolve) => (ended = resolve));
    const platform = [...others, this.#options].find((each) => typeof Object(each).waitUntil === 'function');
    this.#guarded(() => (platform as MonitorOptions | undefined)?.waitUntil?.(end.then(() => this.flush())));
    const watch = watchFetch(exchange, request, (...outcome) => {
      this.#end(exchange, ...outcome);
      ended();
    });
    return { exchange, ...watch };
  }

  #end(exchange: Exchange, status: number, headers: () => HeaderList): void {
    this.#guarded(() => this.#batches.add(exchange.record(status, headers, (error) => this.#batches.failed(error))));
  }

  #guarded<T>(step: () => T): T | undefined {
    try {
      return step();
    } catch (error) {
      this.#batches.failed(error);
      return undefined;
    }
  }
}

function executionOf(context: HonoContext): unknown {
  try {
    return context.executionCtx;
  } catch {
    // Hono throws on platforms that have none.
    return undefined;
  }
}

/** Returns a function that gives the index of the last handler that has run. Hono 5 resets `routeIndex` when `next` returns. */
function watchRouteIndex(req: HonoContext['req']): () => number {
  let current = req.routeIndex;
  let highest = current;
  Object.defineProperty(req, 'routeIndex', {
    get: () => current,
    set(index: number) {
      current = index;
      highest = Math.max(highest, index);
    },
  });
  return () => highest;
}

/**
 * Hono 5 offers these only through its module `hono/route`, which a package without dependencies cannot import. That
 * module reads the router's result from the only member of the request class whose key is a symbol.
 */
function matchedRoutesOf(req: HonoContext['req']): HonoRoute[] {
  if (req.matchedRoutes) return req.matchedRoutes;
  const [key] = Object.getOwnPropertySymbols(Object.getPrototypeOf(req));
  if (!key) throw new Error('this version of Hono does not expose the routes of a request');
  const [matches]: [[[unknown, HonoRoute]][]] = Reflect.get(req, key);
  return matches.map(([[, route]]) => route);
}

/** The route that has answered. If a middleware has answered, the route that was next. */
function routeOf({ req }: HonoContext, reached: number): string {
  const isRoute = ({ method, handler }: HonoRoute) =>
    method !== 'ALL' || (Object(handler).__COMPOSED_HANDLER ?? handler).length < 2;
  return matchedRoutesOf(req).slice(reached).find(isRoute)?.path ?? UNMATCHED;
}
