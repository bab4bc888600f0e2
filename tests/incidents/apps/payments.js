// The payment service, which the order service calls.
import { appendFile, readFile } from 'node:fs/promises';
import { log, serve } from './service.js';

const { fee } = JSON.parse(await readFile('conf/payments.json', 'utf8'));

serve(async ({ pathname, searchParams }) => {
  if (pathname === '/health') return 200;
  const customer = searchParams.get('customer');
  if (customer.endsWith('3')) return 402;
  await appendFile('ledger/charges.csv', `${customer},${fee}\n`);
  log('info', `charged customer ${customer}`);
  return 201;
});
