/** A JSON Schema checks every digit of a number. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce } from '../../../base/steps.ts';
import { withNearestDoubles } from '../../../definitions/data/formats/exact-keywords.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { compileValidator } from '../../../engine/codec/validate.ts';

const exact = (text) => parseExactJsonText(text).value;

function checkOf(schema) {
  const validator = runAtOnce(compileValidator(withNearestDoubles(exact(schema))));
  const violationOf = (text) => validator(exact(text), text.length);
  return Object.assign((text) => violationOf(text) === null, { violationOf });
}

test('only the exact value counts', () => {
  assert.equal(checkOf('{"maximum": 0.07}')('0.070000000000000007'), false);
  assert.equal(checkOf('{"multipleOf": 0.01}')('19.99'), true);
});

test('the error names the number that is wrong', () => {
  const properties = '"vat": {"enum": [0.07]}, "price": {"multipleOf": 0.01}, "count": {"maximum": 5}';
  const check = checkOf(`{"properties": {${properties}}}`);
  const payload = (count) => `{"vat": 0.070, "price": 19.99, "count": ${count}}`;
  assert.equal(check(payload(5)), true);
  assert.equal(check.violationOf(payload(6)).path, '/count');
});

test('lists and objects are compared exactly too', () => {
  assert.equal(checkOf('{"const": {"a": [0.07]}}')('{"a": [0.070000000000000007]}'), false);
  assert.equal(checkOf('{"uniqueItems": true}')('[9007199254740993, 9007199254740992]'), true);
  assert.equal(checkOf('{"uniqueItems": true}')('[0.07, 0.070]'), false);
});
