import assert from 'node:assert/strict';
import { it } from 'node:test';
import { advisoryLocks } from '../../engine/store/advisory-locks.ts';
import { findStatements } from '../engine/store/store-statements.ts';

/** The next release takes these locks beside this one, and so do functions of released migrations. */
const RELEASED = {
  migrations: '1937077345, 1',
  tenant: '1937077346, hashtext(a)',
  module: '1937077346, hashtext(a || chr(31) || b)',
  channelPlaces: '1937077351, hashtext(a)',
  auditChain: '1937077352, 1',
  erasureRequest: '1937077360, hashtext(a)',
  debounceKey: '1937077360, a',
  eventWriters: '1937077370, hashtext(a)',
  storeMigrations: "hashtextextended('sutra store migrations', 0)",
};

const rows = Object.entries(advisoryLocks).map(([name, lock]) => [
  name,
  typeof lock === 'function' ? lock('a', 'b') : lock,
]);
const numberOf = (text) => text.split(',')[0];

it('takes the same advisory locks as the released replicas', () => {
  assert.deepEqual(Object.fromEntries(rows.filter(([name]) => name in RELEASED)), RELEASED);
});

it('takes no advisory lock whose number the table lacks', async () => {
  const known = new Set(rows.map(([, text]) => numberOf(text)));
  const taken = (await findStatements()).flatMap(({ statement }) =>
    [...statement.text.matchAll(/advisory_\w+\((.*)/g)].map(([, text]) => numberOf(text)),
  );
  assert.ok(taken.length > 5);
  assert.deepEqual(
    taken.filter((number) => !known.has(number)),
    [],
  );
});
