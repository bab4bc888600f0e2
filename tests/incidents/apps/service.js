// What the Node.js services share: a logger, and an HTTP server that logs each request.
import { createServer } from 'node:http';

async function createLogger(name, format) {
  if (format === 'json') {
    const { pino } = await import('pino');
    const logger = pino({ name });
    return (level, message, fields = {}) => logger[level](fields, message);
  }
  const { default: winston } = await import('winston');
  const line = ({ timestamp, level, message, req, res, responseTime, stack }) =>
    `${timestamp} ${level}: ` +
    (res ? `${req.method} ${req.url} ${res.statusCode} ${responseTime} ms` : message) +
    (stack ? `: ${stack}` : '');
  const layout = format === 'winston-json' ? winston.format.json() : winston.format.printf(line);
  const logger = winston.createLogger({
    format: winston.format.combine(winston.format.timestamp(), layout),
    transports: [new winston.transports.Console()],
  });
  return (level, message, { err, ...fields } = {}) => logger.log(level, message, { ...fields, stack: err?.stack });
}

export const log = await createLogger(process.env.SUPERVISOR_PROCESS_NAME, process.env.LOG_FORMAT);

/** Serves `handle`, which maps a URL to a status. */
export function serve(handle) {
  const { PORT, RELEASE } = process.env;
  createServer(async ({ method, url }, response) => {
    const start = Date.now();
    const req = { method, url };
    try {
      response.statusCode = await handle(new URL(url, 'http://localhost'));
    } catch (err) {
      log('error', 'request failed', { req, err });
      response.statusCode = 500;
    }
    response.end();
    log('info', 'request completed', { req, res: { statusCode: response.statusCode }, responseTime: Date.now() - start });
  }).listen(PORT, '127.0.0.1', () => log('info', `release ${RELEASE} is listening on port ${PORT}`));
}
