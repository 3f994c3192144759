/**
 * Keeps the package in `shop/` busy, so that the console has something to show. Most orders are fulfilled. Some are
 * declined, some have a misspelt way of shipping and fail, and some wait for a courier that has no worker.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { BpmnError, createWorker, NonRetryableError, type Worker } from '../../worker/index.ts';

const FIRST_ORDERS = 40;
/** The number of orders is limited, because the demo's database is in memory. */
const MAX_ORDERS = 2_000;
const CUSTOMERS = ['Northwind Traders', 'Contoso', 'Fabrikam', 'Tailspin Toys', 'Litware'];

function orderOf(number: number): Readonly<Record<string, unknown>> {
  return {
    orderId: `ORD-${String(1000 + number)}`,
    customer: CUSTOMERS[number % CUSTOMERS.length],
    amount: 20 + ((number * 7919) % 48_000) / 100,
    country: number % 3 === 0 ? 'FR' : 'DE',
    shipping: number % 13 === 0 ? 'standrad' : number % 7 === 0 ? 'express' : 'standard',
  };
}

function shopWorker(baseUrl: string, booked: string[]): Worker {
  const refused = new Set<string>();
  const orderIdOf = (body: unknown): string => (body as { orderId: string }).orderId;
  return createWorker({
    baseUrl,
    // A key in the environment belongs to another engine than the demo's.
    auth: null,
    workerId: 'shop-worker-1',
    concurrency: 10,
    // The failures are intended, and the console shows them.
    log: () => {},
    channels: {
      'reserve-stock': () => sleep(200, { warehouse: 'Leipzig' }),
      'charge-card': async ({ body }) => {
        const orderId = orderIdOf(body);
        await sleep(600);
        if (orderId.endsWith('11')) throw new BpmnError('CARD_DECLINED');
        if (/[26]3$/.test(orderId) && !refused.has(orderId)) {
          refused.add(orderId);
          throw new NonRetryableError('the payment provider rejected our credentials', { outcome: 'failed' });
        }
        return { paymentId: orderId.replace('ORD', 'pay') };
      },
      // This channel belongs to examples/expense-approval.
      pay: () => ({}),
      'book-parcel': ({ body }) => {
        booked.push(orderIdOf(body));
        return sleep(300, { carrier: 'Parcel Post' });
      },
    },
  });
}

/** Resolves when the first orders are in. They keep coming until the returned function is called. */
export async function startShopTraffic(url: string): Promise<() => Promise<void>> {
  const send = async (channel: string, body: unknown): Promise<void> => {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${url}/channels/${channel}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    // A refusal is intended, because it leaves a dead letter for the console to show.
    await response.arrayBuffer();
  };
  const booked: string[] = [];
  const worker = shopWorker(url, booked);
  await worker.start();
  for (let number = 1; number <= FIRST_ORDERS; number++) await send('shop-orders', orderOf(number));
  await send('parcel-delivered', { orderId: 'ORD-999', signedBy: 'Reception' });
  const stopping = new AbortController();
  const traffic = (async () => {
    for (let number = FIRST_ORDERS + 1; number <= MAX_ORDERS; number++) {
      if (!(await sleep(500 + Math.random() * 3_000, true, { signal: stopping.signal }).catch(() => false)))
        return;
      await send('shop-orders', orderOf(number));
      for (const orderId of booked.splice(0, booked.length - 12)) await send('parcel-delivered', { orderId });
    }
  })();
  return async () => {
    stopping.abort();
    await traffic;
    await worker.stop();
  };
}
