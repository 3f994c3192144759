import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Temporal } from '../../../definitions/data/values/value.ts';
import { withTypesOf } from '../../../engine/core/keep-types.ts';

const TEXT = '2030-01-31';
const day = new Temporal('date', TEXT);
const later = new Temporal('date', '2030-02-01');
const span = new Temporal('days-time-duration', 'P2D');

for (const [name, stored, meant] of [
  ['another field changes', { n: 1, day, text: TEXT, in: { span } }, { n: 2, day, text: TEXT, in: { span } }],
  ['a date changes', { day }, { day: later }],
  ['a date is cleared', { day }, { day: null }],
  ['an item is removed', ['soon', day, span], [day, span]],
  ['items are moved and one changes', [{ n: 1, day }, span], [span, { n: 2, day }]],
  ['an item is added', [{ day }], [{ day }, { day: later }]],
  ['a string and a date look alike', [TEXT, day, 1], [TEXT, day, 2]],
] as const)
  test(`an edit in JSON keeps the types when ${name}`, () => {
    assert.deepEqual(withTypesOf(stored, JSON.parse(JSON.stringify(meant)), 'v'), meant);
  });

test('a mistyped date is refused with its place', () => {
  assert.throws(() => withTypesOf([{ day }], [{ day: '2030-02-31' }], 'lines'), {
    code: 'SUTRA.CORE.TYPE_NOT_KEPT',
    message: 'lines[1].day is a date, and its new text is not one',
  });
});
