/** The snapshot lists a former sensitive value for as long as the instance quotes it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { compileFlow } from '../../../definitions/package/compile/compile-flow.ts';
import { withSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import { hiddenSpansOf, shownText } from '../../../engine/core/hiding/hidden-spans.ts';
import { TextSearch } from '../../../engine/core/hiding/text-search.ts';
import { snapshotView } from '../../../server/api/views/instance-view.ts';
import { call, flowFile, oneByOne, set } from '../../definitions/notations/flows/program-steps.ts';
import { Instance } from './instance.ts';

function started(steps, flags, variables) {
  const [plain] = compileFlow(flowFile(steps, { account: { sensitive: true, ...flags } })).processes;
  const process = withSensitiveNames(new Map([['p', plain]])).get('p');
  const instance = new Instance(process).start({ variables });
  return { instance, shown: () => JSON.stringify(snapshotView(instance.snapshot, () => process)) };
}

test('a cleared value is hidden where it is quoted, and leaves the snapshot with the last quotation', () => {
  const [first, second] = [call(), call()];
  const steps = [first, second, set({ note: 'null' }), call()];
  const { instance, shown } = started(steps, {}, { account: 'DE-"4711"', note: 'to de-"4711"' });
  instance.set({ account: null });
  assert.doesNotMatch(shown(), /4711/);
  instance.answer(first.id, {});
  assert.doesNotMatch(shown(), /4711/);
  instance.answer(second.id, {});
  assert.doesNotMatch(JSON.stringify(instance.snapshot), /4711/);
});

test('a cleared value that nothing quotes is listed until the call that may quote it has ended', () => {
  const first = call();
  const { instance } = started([first, call()], {}, { account: 'DE-4711' });
  assert.equal(instance.set({ account: null }).snapshot.quotedValues.length, 1);
  instance.answer(first.id, {});
  assert.doesNotMatch(JSON.stringify(instance.snapshot), /4711/);
});

test('a transient value that nothing quotes is not stored', () => {
  const { instance } = started([call()], { transient: true }, { account: 'DE-4711' });
  assert.doesNotMatch(JSON.stringify(instance.snapshot), /4711/);
});

test('the collected results of 300 runs hide the accounts that they quote, and nothing else', () => {
  const pay = call({ to: 'account' }, 'receipt');
  const steps = [set({ account: '"DE-" + string(n + 0) + "!"' }), pay];
  const loop = oneByOne('n', 'for i in 1..300 return i', steps, { collect: { receipts: 'receipt' } });
  const { instance, shown } = started([loop], { 'per-run': true }, {});
  for (let n = 1; n <= 300; n += 1) instance.answer(pay.id, n % 2 === 0 ? `paid DE-${n}!` : 'refused');
  assert.equal(instance.variables.receipts[299], 'paid DE-300!');
  assert.deepEqual([shown().match(/DE-/g), shown().match(/refused/g).length], [null, 150]);
});

test('the index finds the strings that a plain search finds', () => {
  const text = (minLength) => fc.string({ unit: fc.constantFrom('a', 'b', 'c', 'a'.repeat(64)), minLength });
  const property = fc.property(fc.uniqueArray(text(4), { minLength: 101 }), text(30), (wanted, within) => {
    assert.deepEqual(
      new Set(new TextSearch(wanted).foundIn(within)),
      new Set(wanted.filter((each) => within.includes(each))),
    );
  });
  fc.assert(property, { seed: 1, numRuns: 30 });
});

test('stored positions hide every quotation however many there are, and all of a replaced text', () => {
  const text = `${'4711 '.repeat(80)}end`;
  const hidden = hiddenSpansOf(
    text,
    Array.from({ length: 80 }, (_, index) => [index * 5, index * 5 + 4]),
  );
  assert.match(shownText(text, hidden), /^(?:\[withheld\] )+end$/);
  assert.equal(shownText('now 4711', hidden), '[withheld]');
});

test('the items of a sensitive list are listed only when the list goes', () => {
  const pay = call({ to: 'each' }, 'receipt');
  const loop = oneByOne('each', 'account', [pay], { collect: { receipts: 'receipt' } });
  const account = Array.from({ length: 300 }, (_, index) => `DE-${index}-ACCOUNT`);
  const { instance, shown } = started([loop, call()], {}, { account });
  for (const each of account) instance.answer(pay.id, `paid ${each}`);
  assert.deepEqual([instance.snapshot.quotedValues, shown().match(/DE-/)], [undefined, null]);
  instance.set({ account: null });
  assert.deepEqual([instance.snapshot.quotedValues.length, shown().match(/DE-/)], [300, null]);
});
