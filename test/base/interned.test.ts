import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { interned } from '../../base/interned.ts';

test('an interned text is the same text, also where a property of that name is special', () => {
  const special = fc.constantFrom('__proto__', 'constructor', '', '0', '01', '-0', '4294967295', '\ud800');
  fc.assert(
    fc.property(fc.oneof(special, fc.string({ unit: 'binary', maxLength: 200 })), (text) => {
      assert.equal(interned(text), text);
    }),
    { numRuns: 500 },
  );
});
