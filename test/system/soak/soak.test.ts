/** `npm run soak` at a small size, and proof that its checker can fail. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { hasBroker } from '../../support/own-brokers.ts';
import { checkMemory, checkOrders } from './check.ts';
import { Ledger } from './ledger.ts';
import { CHARGE, RESERVE } from './soak-package.ts';
import { soak } from './soak.ts';

for (const target of hasBroker('nats') ? postgresqlOnly() : [])
  it('a short soak with a kill of each kind of process finds no problem', { timeout: 600_000 }, async () => {
    const options = { orderCount: 300, killCount: 4, lockDuration: 'PT3S', print: () => {} };
    const { problems, kills } = await soak(target, options);
    assert.deepEqual({ problems, kills }, { problems: [], kills: 4 });
  });

describe("the soak's checker", () => {
  const right = { n: 0, price: 1, reservation: 'r', payment: 'c' };
  const effects = [`effect ${RESERVE} 0 1 r key-1`, `effect ${CHARGE} 0 1 c key-2`];
  const cases = {
    'a repeated delivery, and a reservation repeated under its key': {
      lines: [`effect ${RESERVE} 0 2 r2 key-1`],
      messages: [
        ['m', right],
        ['m', right],
      ],
    },
    'a late charge that the bank has refused': {
      lines: [`void ${CHARGE} 0 2`, `effect ${CHARGE} 0 2 c2 key-2`],
    },
    'an order that is never confirmed': { messages: [], found: 'lost' },
    'an acknowledged result that is replaced': { lines: [`accepted ${RESERVE} 0 2 r2 key-1`], found: 'lost' },
    'a second charge': { lines: [`effect ${CHARGE} 0 2 c2 key-2`], found: 'doubled' },
    'a reservation under a second key': { lines: [`effect ${RESERVE} 0 1 r2 key-3`], found: 'doubled' },
    'a second confirmation': {
      messages: [
        ['m', right],
        ['other', right],
      ],
      found: 'doubled',
    },
    'a result that no worker gave': { messages: [['m', { ...right, payment: 'x' }]], found: 'wrong' },
    "another order's price": { messages: [['m', { ...right, price: 2 }]], found: 'wrong' },
    'an order that nobody sent': {
      messages: [
        ['m', right],
        ['other', { ...right, n: 1 }],
      ],
      found: 'wrong',
    },
  };
  for (const [name, { lines = [], messages = [['m', right]], found }] of Object.entries(cases))
    it(found ? `reports ${name} as ${found}` : `accepts ${name}`, (t) => {
      const directory = mkdtempSync(join(tmpdir(), 'sutra-ledger-'));
      const ledger = new Ledger(join(directory, 'ledger'));
      t.after(() => {
        ledger.close();
        rmSync(directory, { recursive: true });
      });
      appendFileSync(ledger.file, `${[...effects, ...lines].join('\n')}\n`);
      for (const [id, body] of messages) ledger.confirm(id, JSON.stringify(body));
      ledger.read();
      assert.deepEqual(
        checkOrders(ledger, 1).map((problem) => problem.split(':')[0]),
        found ? [found] : [],
      );
    });

  it('reports memory that keeps growing, and not a warm-up or a peak', () => {
    const problemsOf = (...live) => checkMemory(live.map((liveMib) => ({ liveMib, residentMib: 150 })));
    assert.deepEqual(problemsOf(20, 40, 50, 50, 50, 50, 90, 51), []);
    assert.deepEqual(problemsOf(50, 53, 56, 59, 62, 65, 68, 71), ['memory: liveMib grew by 12, more than 8']);
  });
});
