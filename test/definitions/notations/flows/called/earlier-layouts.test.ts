/**
 * Loops that are stored in an earlier layout run on in today's. Release 0.8.0 wrote `earlier-layouts.json` half-way through each
 * loop, with the tiny storage sizes and at the database format that the test names. The file is never written again.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { decodePart, decodeSnapshot } from '../../../../../engine/core/state/snapshot-codec.ts';
import { Instance } from '../../../../engine/core/instance.ts';
import { ValueRows, withTinySizes } from '../../../../support/tiny-storage.ts';
import { call, Run, saga, undoable } from './package.ts';

const STORED = JSON.parse(readFileSync(new URL('earlier-layouts.json', import.meta.url), 'utf8'));

const eachLine = (steps, more) => ({ 'for-each': 'n', in: '=[1, 2, 3, 4, 5, 6]', steps, ...more });
const charge = { ...undoable('a', '=string length(order.text) + n'), input: { of: '=n' } };
const sagaOf = (loop) => ({ steps: [saga(loop, call('ship', '=ids.id'))] });
const collect = { collect: { ids: 'a' } };

const IN_TURN = { main: sagaOf(eachLine([charge], { 'one-by-one': true, ...collect })) };
const AT_ONCE = { main: sagaOf(eachLine([charge, call('b')], { 'at-once': 4, ...collect })) };
const CALLING = {
  main: {
    steps: [
      saga(
        eachLine([{ flow: 'child', input: { order: '=order', n: '=n' } }], { 'at-once': 4 }),
        call('ship'),
      ),
    ],
  },
  child: { inputs: { order: 'context', n: 'number' }, steps: [charge, call('b')] },
};

/** Each row has the flows, the length of the order's text, and the number of charges that had been answered. */
const LAYOUTS = {
  'format 4: only the remaining items, and no chunks': [IN_TURN, 200, 3],
  'format 5: the runs of a saga in the snapshot': [AT_ONCE, 200, 4],
  'format 6: a copy of the order in each part and undo record': [CALLING, 200, 4],
  'format 6: the runs in the snapshot, because their input is large': [CALLING, 600, 4],
};

/** Gives each step the instance as a commit would have stored it. */
function goOn(name, flows, step) {
  const { process, calls } = new Run(flows);
  const main = decodeSnapshot(STORED[name].snapshot);
  const parts = STORED[name].parts.map((text) => decodePart(text, main));
  let snapshot = parts.length === 0 ? main : { ...main, parts };
  const rows = new ValueRows();
  const sends = [];
  while (snapshot.status === 'running') {
    const instance = Instance.at(process, snapshot, { calls });
    withTinySizes(() => step(instance));
    sends.push(...instance.sends);
    snapshot = rows.store(instance.snapshot);
  }
  assert.equal(snapshot.status, 'completed', snapshot.failure?.message);
  return (id) => sends.filter(({ elementId }) => elementId === id).map(({ body }) => body.of);
}

function answerOrFailShipping(instance) {
  const { elementId } = instance.allWaits.find(({ kind }) => kind === 'call');
  if (elementId === 'ship') instance.fail('ship', 'NO');
  else instance.answer(elementId, { id: 'later' });
}

const ALL = [1, 2, 3, 4, 5, 6];

for (const [name, [flows, textLength, chargedCount]] of Object.entries(LAYOUTS)) {
  const undoneLines = (sent) => sent('una').map((of) => of - textLength);

  test(`a loop goes on to its end, and is undone whole, from ${name}`, () => {
    const sent = goOn(name, flows, answerOrFailShipping);
    assert.deepEqual(sent('a'), [5, 6]);
    if (flows !== CALLING)
      assert.deepEqual(sent('ship'), [ALL.map((n) => (n <= chargedCount ? `P-${n}` : 'later'))]);
    assert.deepEqual(undoneLines(sent).sort(), ALL);
  });

  test(`an interrupted loop undoes its finished steps, from ${name}`, () => {
    const sent = goOn(name, flows, (instance) =>
      instance.waits.includes('timer:late') ? instance.fire('late') : answerOrFailShipping(instance),
    );
    assert.deepEqual(undoneLines(sent).sort(), ALL.slice(0, chargedCount));
  });
}
