import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { createTestEngine } from 'sutra-engine/testing';
import type { Types } from '../src/generated/types.ts';
import { BankUnreachable, createHandlers } from '../src/handlers.ts';

/** This records the charges and mails of one subscription, and sets how the bank answers. */
interface Customer {
  bank: 'up' | 'down' | 'declines';
  attempts: number;
  readonly chargedOn: string[];
  readonly mails: string[];
}

const customers = new Map<string, Customer>();

// One engine serves all tests, each with a subscription of its own.
const engine = await createTestEngine<Types>({
  packages: [new URL('../workflow', import.meta.url)],
  at: '2030-01-31T09:00:00Z',
  handlers: createHandlers({
    charge: async ({ subscription }, idempotencyKey): Promise<string | null> => {
      const customer = customers.get(subscription)!;
      customer.attempts += 1;
      if (customer.bank === 'down') throw new BankUnreachable('the bank is unavailable');
      if (customer.bank === 'declines') return null;
      customer.chargedOn.push(engine.now.toISOString().slice(5, 10));
      return idempotencyKey;
    },
    mail: async ({ subscription, template }) => void customers.get(subscription)!.mails.push(template),
  }),
});
after(engine.stop);

async function subscribe(id: string, cents: number, bank: Customer['bank'] = 'up'): Promise<Customer> {
  const customer: Customer = customers.get(id) ?? { bank, attempts: 0, chargedOn: [], mails: [] };
  customers.set(id, customer);
  await engine.client.send('/webhooks/signups', { id, email: `${id}@example.com`, cents });
  return customer;
}

const cancel = (id: string) => engine.client.send('/webhooks/cancellations', { id });

test('a year is charged month by month, and nothing after the cancellation', async () => {
  const customer = await subscribe('year', 900);
  await subscribe('year', 900); // the shop repeats its webhook
  await engine.advance('P11M15D');
  const { instanceId } = await cancel('year');
  await engine.advance('P1Y');

  assert.equal(
    customer.chargedOn.join(' '),
    '01-31 02-28 03-31 04-30 05-31 06-30 07-31 08-31 09-30 10-31 11-30 12-31',
  );
  assert.deepEqual(customer.mails, ['cancelled']);
  assert.equal((await engine.client.getInstance(instanceId!)).status, 'completed');
});

test('a charge is retried until the bank is back, and a declined card ends the subscription', async () => {
  const customer = await subscribe('retried', 900, 'down');
  await engine.advance('PT10M');
  assert.deepEqual([customer.attempts, customer.chargedOn.length], [2, 0]);

  customer.bank = 'up';
  await engine.advance('PT1H');
  assert.deepEqual([customer.attempts, customer.chargedOn.length], [3, 1]);

  customer.bank = 'declines';
  await engine.advance('P3M');
  assert.deepEqual([customer.attempts, customer.mails], [4, ['declined']]);
});

test('a cancellation withdraws a charge that waits for its retry', async () => {
  const customer = await subscribe('withdrawn', 900, 'down');
  const { instanceId } = await cancel('withdrawn');
  customer.bank = 'up';
  await engine.advance('P3M');
  assert.deepEqual([customer.attempts, customer.chargedOn, customer.mails], [1, [], ['cancelled']]);
  assert.equal((await engine.client.getInstance(instanceId!)).status, 'completed');
});

test('a large plan is charged only once it is approved, and sales is reminded until then', async () => {
  const customer = await subscribe('approved', 90_000);
  await engine.advance('P5D');
  assert.deepEqual([customer.attempts, customer.mails], [0, ['reminder', 'reminder']]);

  await engine.completeUserTask('approve', { approved: true });
  await engine.advance('P1W');
  assert.deepEqual([customer.attempts, customer.mails], [1, ['reminder', 'reminder']]);
  await cancel('approved');
});

test('a plan that is rejected, or cancelled before its approval, is never charged', async () => {
  const rejected = await subscribe('rejected', 90_000);
  await engine.completeUserTask('approve', { approved: false });
  const impatient = await subscribe('impatient', 90_000);
  await cancel('impatient');
  await assert.rejects(engine.completeUserTask('approve', { approved: true }), /no instance waits/);
  await engine.advance('P3M');

  assert.deepEqual([rejected.attempts, rejected.mails], [0, ['rejected']]);
  assert.deepEqual([impatient.attempts, impatient.mails], [0, ['cancelled']]);
});
