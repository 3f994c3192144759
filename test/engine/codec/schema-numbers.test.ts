/** Below edition 4, a number fits a JSON Schema if either its exact value or its nearest double does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce } from '../../../base/steps.ts';
import { withNearestDoubles } from '../../../definitions/data/formats/exact-keywords.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { compileValidator } from '../../../engine/codec/validate.ts';

const exact = (text) => parseExactJsonText(text).value;

function checkOf(schema, edition) {
  const validator = runAtOnce(compileValidator(withNearestDoubles(exact(schema)), { edition }));
  const violationOf = (text) => validator(exact(text), text.length);
  return Object.assign((text) => violationOf(text) === null, { violationOf });
}

test('from edition 4 on, only the exact value counts', () => {
  const passes = (edition) => [
    checkOf('{"maximum": 0.07}', edition)('0.070000000000000007'),
    checkOf('{"multipleOf": 0.01}', edition)('19.99'),
  ];
  assert.deepEqual(
    [passes(3), passes(4)],
    [
      [true, true],
      [false, true],
    ],
  );
});

test('each number of a payload may pass in its own way, and the error names the real fault', () => {
  const properties = '"vat": {"enum": [0.07]}, "price": {"multipleOf": 0.01}, "count": {"maximum": 5}';
  const check = checkOf(`{"properties": {${properties}}}`, 3);
  const payload = (count) => `{"vat": 0.070000000000000007, "price": 19.99, "count": ${count}}`;
  assert.equal(check(payload(5)), true);
  assert.equal(check(payload(6)), false);
  assert.equal(check.violationOf(payload(6)).path, '/count');
});

test('lists and objects are compared in both ways too', () => {
  assert.equal(checkOf('{"const": {"a": [0.07]}}', 3)('{"a": [0.070000000000000007]}'), true);
  assert.equal(checkOf('{"uniqueItems": true}', 3)('[9007199254740993, 9007199254740992]'), true);
  assert.equal(checkOf('{"uniqueItems": true}', 3)('[0.07, 0.070]'), false);
});
