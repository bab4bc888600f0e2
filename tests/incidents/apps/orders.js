// The order service in Node.js: node-postgres and ioredis. DEFECT selects the bug of a bad release.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { Redis } from 'ioredis';
import pg from 'pg';
import { log, serve } from './service.js';

const { CURRENCY, DEFECT } = process.env;
const pool = new pg.Pool({ host: '127.0.0.1', max: 6, connectionTimeoutMillis: 2000 });
pool.on('error', (err) => log('warn', 'idle client failed', { err }));
const cache = new Redis({ host: '127.0.0.1', maxRetriesPerRequest: 1 });
cache.on('error', (err) => log('error', 'cache client failed', { err }));

async function showProduct(id) {
  const [product] = (await pool.query('SELECT name, brand FROM products WHERE id = $1', [id])).rows;
  if (!product) return 404;
  await cache.incr(`views:${DEFECT === 'null' ? product.brand.toLowerCase() : id}`);
  return 200;
}

async function listOrders(customer) {
  const client = await pool.connect();
  try {
    await client.query('SELECT reference FROM orders WHERE md5(customer) = md5($1)', [customer]);
    return 200;
  } finally {
    if (DEFECT !== 'leak') client.release();
  }
}

async function createOrder(reference, customer) {
  const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(2000) };
  const [charge] = await once(request(`http://127.0.0.1:8100/charges?customer=${customer}`, options).end(), 'response');
  charge.resume();
  if (charge.statusCode === 402) {
    log('warn', `card of customer ${customer} was declined`);
    return 402;
  }
  if (charge.statusCode !== 201) throw new Error(`charge failed with status ${charge.statusCode}`);
  await pool.query('INSERT INTO orders VALUES ($1, $2)', [reference, customer]);
  await writeFile(`receipts/${reference}`, CURRENCY);
  log('info', `created order ${reference} for customer ${customer}`);
  return 201;
}

serve(({ pathname, searchParams }) => {
  const [, resource, id] = pathname.split('/');
  if (resource === 'products') return showProduct(id);
  if (resource === 'customers') return listOrders(id);
  if (resource === 'orders') return createOrder(searchParams.get('reference'), searchParams.get('customer'));
  return resource === 'health' ? 200 : 404;
});
