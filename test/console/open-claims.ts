/** Deploys the example of claims, and brings claims as far as their review. */
import assert from 'node:assert/strict';
import { exampleFiles, work } from './shop.ts';

export async function openClaims(engine, count: number): Promise<void> {
  await engine.deploy(exampleFiles('claim'));
  for (let number = 1; number <= count; number++) {
    const claim = {
      id: `C-${number}`,
      claimant: `customer-${number}@example.com`,
      account: `DE0${number}`,
      amount: 100 + number,
    };
    assert.equal((await engine.post('/channels/claims', claim)).status, 202);
    await work(engine, 'reserve', { id: `R-${number}` });
  }
}
