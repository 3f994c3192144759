/** A new version's undo step gets its data as it was, or the migration is refused. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEPLOYMENT_ID, directory, Instance } from './instance.ts';
import { between, migrated, migration, NEXT_ID, textsAgainst } from './migration.ts';
import { warningsOf } from './package-migration.ts';
import { call, saga, sagaProcess } from './sagas.ts';

const PAYMENT = { id: 'P-1', amount: 120, card: { last: '42', brand: 'x' } };
const ID = { id: '=payment.id' };
const AMOUNT = { ...ID, amount: '=payment.amount' };

const charge = (input) =>
  call('charge', undefined, { output: 'payment', compensate: [{ ...call('refund'), input }] });
const order = (input, ...later) => sagaProcess([saga(charge(input), ...later)]);
const lines = (input) =>
  sagaProcess([
    saga({ 'for-each': 'line', id: 'lines', in: '=list', 'one-by-one': true, steps: [charge(input)] }),
  ]);
const charged = (instance) => instance.start({ variables: { total: 120 } }).answer('charge', PAYMENT);
const refundOf = (instance) => instance.fail('ship', 'LOST').sends.at(-1).body;
const overwrite = { set: { payment: '={id: "P-1", amount: 0}', total: '=0' }, id: 'overwrite' };

for (const [name, [old, next, expected]] of Object.entries({
  'another property': [ID, AMOUNT, { id: 'P-1', amount: 120 }],
  'the whole value': [{ last: '=payment.card.last' }, { all: '=payment' }, { all: PAYMENT }],
  'the right property for a wrong one': [{ id: '=payment.idd' }, ID, { id: 'P-1' }],
  'another variable': [ID, { total: '=total' }, { total: 120 }],
  'all variables': [ID, undefined, { total: 120, payment: PAYMENT }],
})) {
  test(`a new undo step gets ${name} as it was, although a later step overwrites it`, () => {
    const later = [call('pack'), overwrite];
    const instance = migrated(charged(between(order(old, ...later), order(next, ...later))));
    assert.deepEqual(refundOf(instance.answer('pack')), expected);
  });

  test(`a migration that needs ${name} is refused once that has been overwritten`, () => {
    const [text] = textsAgainst(charged(between(order(old, overwrite), order(next, overwrite))));
    assert.match(text, /refund reads (payment|total).* may have changed/);
  });
}

test('an overwritten variable is no obstacle if the new undo step reads no more of it', () => {
  const instance = migrated(charged(between(order(AMOUNT, overwrite), order(ID, overwrite))));
  instance.mustAdvance(migration({}, DEPLOYMENT_ID));
  assert.deepEqual(refundOf(instance), { id: 'P-1', amount: 120 });
});

test('a value that was set from outside needs consent, and then fills only what was not kept', () => {
  const instance = charged(between(order(ID), order(AMOUNT))).set({ payment: { id: 'P-2', amount: 90 } });
  assert.match(textsAgainst(instance)[0], /--use-current payment/);
  instance.mustAdvance({ ...migration(), useCurrent: ['payment'] });
  assert.deepEqual(refundOf(instance), { id: 'P-1', amount: 90 });
});

/** Release 0.5.0 kept the same history, but no notes of overwrites. */
function asOfOldRelease({ process, snapshot: { overwrites: _, ...snapshot }, effects }, next) {
  const instance = Instance.at(process, snapshot, { calls: directory({ [NEXT_ID]: [next] }) });
  instance.effects.push(...effects);
  return instance;
}

test('an instance of 0.5.0 needs no consent for what nothing has written since, also after further turns', () => {
  const next = order({ ...AMOUNT, total: '=total', fee: '=fee' }, call('pack'), overwrite);
  const instance = asOfOldRelease(charged(new Instance(order(ID, call('pack'), overwrite))), next).set({
    fee: 2,
  });
  assert.deepEqual(warningsOf(instance), []);
  assert.deepEqual(refundOf(instance.answer('pack')), { id: 'P-1', amount: 120, total: 120, fee: 2 });
});

test('an instance of 0.5.0 needs no consent for the values of its finished runs', () => {
  const instance = asOfOldRelease(chargedLines(AMOUNT), lines(AMOUNT));
  assert.deepEqual([warningsOf(instance), refundOf(instance)], [[], { id: 'P-39', amount: 39 }]);
});

test('an instance of 0.5.0 is refused if a step or an operator has written the variable since', () => {
  const byStep = charged(new Instance(order(ID, overwrite)));
  const byOperator = charged(new Instance(order(ID))).set({ payment: { id: 'P-1', amount: 0 } });
  for (const instance of [byStep, byOperator])
    assert.match(textsAgainst(asOfOldRelease(instance, order(AMOUNT))).join(), /payment may have changed/);
});

test('an instance of 0.5.0 gets a warning if a step may have written any variable, and a newer one is refused if it has', () => {
  const ask = { 'user-task': 'Ask', id: 'ask' };
  const next = order({ total: '=total' }, ask);
  const instance = charged(between(order(ID, ask), next));
  const { id: tokenId } = instance.allTokens.find(({ elementId }) => elementId === 'ask');
  instance.mustAdvance({ kind: 'completeUserTask', tokenId, variables: { total: 0 } });
  assert.match(warningsOf(asOfOldRelease(instance, next)).join(), /reads total, .* cannot tell/);
  assert.match(textsAgainst(instance).join(), /total may have changed/);
});

test('a failed undo step is retried with what its new version reads', () => {
  const instance = charged(between(order(ID), order(AMOUNT)))
    .fail('ship', 'LOST')
    .fail('refund', 'NO');
  assert.deepEqual(migrated(instance).retry().sends.at(-1).body, { id: 'P-1', amount: 120 });
});

function chargedLines(next, options = {}, termsLength = 20_000) {
  const list = Array.from({ length: 40 }, (_, index) => index);
  const instance = between(lines(ID), lines(next), {}, options);
  instance.start({ variables: { list, terms: 'x'.repeat(termsLength) } });
  for (const amount of list) instance.answer('charge', { id: `P-${amount}`, amount });
  return instance;
}

test('each run of a long loop gets its own value, also in the middle of the undoing', () => {
  const instance = migrated(chargedLines(AMOUNT).fail('ship', 'LOST'));
  for (let amount = 38; amount >= 0; amount -= 1)
    assert.deepEqual(instance.answer('refund').sends.at(-1).body, { id: `P-${amount}`, amount });
});

test('a variable that finished runs have dropped is named once', () => {
  const [text, ...others] = textsAgainst(chargedLines({ line: '=line' }));
  assert.match(text, /the finished runs of lines have not kept line/);
  assert.deepEqual(others, []);
});

test('copies that would not fit are named, and the instance stays as it is', () => {
  const instance = chargedLines({ terms: '=terms' }, { maxInstanceBytes: 100_000 }, 4_000);
  assert.match(textsAgainst(instance)[0], /read terms, and a copy for each finished step/);
});

test('a large value that the new undo steps read is held once, and so fits', () => {
  const instance = migrated(chargedLines({ terms: '=terms' }, { maxInstanceBytes: 300_000 }));
  assert.equal(instance.fail('ship', 'LOST').sends.at(-1).body.terms.length, 20_000);
});
