/** A nightly payout whose called flow sends to a bank, and a bank that fails until it is told otherwise. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { eventually } from '../../../support/eventually.ts';

export const IBAN = 'DE89370400440532013000';

/** No delivery is repeated by itself within a test. */
export const SLOW_RETRIES = { SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT1H', SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT1H' };

export const payouts = (module, bankUrl, version = '1') => ({
  'package.yaml': `labels: { tenant: acme, module: ${module}, version: "${version}" }\n`,
  'channels.yaml': `channels:
  - { name: transfer, transport: http, bind: "${bankUrl}/transfers" }
  - { name: advice, transport: http, direction: outbound, bind: "${bankUrl}/advice" }
`,
  'flows/payout.yaml': `
name: Nightly payout
steps:
  - start: { timer: 0 0 1 1 *, overlap: skip }
  - { id: announce, name: Announce the payout, flow: announcement }
  - { id: pay, name: Pay the seller, flow: payment }
  - { id: book, name: Book it, set: { isPaid: true } }
`,
  'flows/announcement.yaml': `name: Announcement\nsteps: [{ id: tell, name: Tell the bank, send: advice }]`,
  'flows/payment.yaml': `name: Payment\nsteps: [{ id: book, name: Transfer, call: transfer, input: { iban: '="${IBAN}"' } }]`,
});

/** Its errors quote the request, as real ones do. With the status null it does not answer. */
export async function startBank() {
  const bank = { status: 500, keys: [], url: '', close: () => server.close().closeAllConnections() };
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      bank.keys.push(request.headers['idempotency-key']);
      if (bank.status === null) return;
      response.writeHead(bank.status, { 'content-type': 'application/json' });
      response.end(bank.status === 200 ? '{}' : `no such account: ${body}`);
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  bank.url = `http://127.0.0.1:${server.address().port}`;
  return bank;
}

export const sql = (database, text) => database.run({ name: '', text }, []);

/** Starts a payout, and waits until both of its deliveries have failed. */
export async function failingPayout(engine, module) {
  const { instanceId } = (await engine.post(`/admin/timer-starts/payout/run?module=${module}`)).body;
  await eventually(async () => {
    const { deliveries } = (await engine.get(`/sutra/instances/${instanceId}`)).body;
    return deliveries.filter(({ lastError }) => lastError !== null).length === 2;
  });
  return instanceId;
}

/** Lets the next night come, and waits until it was skipped. Deploying another package wakes the loop of the timers. */
export async function skipNight(engine, database, module, count) {
  await sql(database, `UPDATE start_timer SET due_at = now() WHERE process_id = 'payout'`);
  await engine.deploy({
    'package.yaml': `labels: { tenant: acme, module: waker, version: "${module}${count}" }\n`,
    'flows/idle.yaml': 'steps: [{ start: { timer: 0 0 1 1 * } }]',
  });
  await eventually(async () => {
    const { timerStarts } = (await engine.get(`/sutra/timer-starts?module=${module}`)).body;
    return timerStarts[0].skippedCount === count;
  });
}
