/** Below edition 4, a JSON Schema accepts exactly the numbers that release 0.3.0 or 0.4.0 accepted. Both judge them here. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runAtOnce } from '../../../base/steps.ts';
import { withNearestDoubles } from '../../../definitions/data/formats/exact-keywords.ts';
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { compileValidator } from '../../../engine/codec/validate.ts';
import { hasRelease, releases } from './release-build.ts';

const BOUNDS = ['0', '0.07', '0.01', '0.1', '3', '19.99', '100', '9007199254740992', '1e21', '1e-7'];

/** Each bound, its multiples, and their neighbours beyond a double's digits. */
const NUMBERS = [...BOUNDS, '0.3', '0.21', '59.97', '2147483647', '4e21'].flatMap((text) => {
  const double = Number(text);
  const [digits, exponent] = double.toExponential(20).split('e');
  const [shortDigits] = double.toExponential().split('e');
  const padded = (shortDigits.includes('.') ? shortDigits : `${shortDigits}.`).padEnd(26, '0');
  const below = padded.replace(
    /[1-9](?=[0.]*$).*/,
    (end) => `${end[0] - 1}${end.slice(1).replaceAll('0', '9')}`,
  );
  const near = [digits, `${padded}1`, below].map((each) => `${each}e${exponent}`);
  return [text, `-${text}`, double.toPrecision(17), String(double * 3), ...near];
});

const KEYWORDS = BOUNDS.flatMap((bound) => [
  ...['maximum', 'minimum', 'exclusiveMaximum', 'exclusiveMinimum', 'const'].map(
    (key) => `"${key}": ${bound}`,
  ),
  ...(bound === '0' ? [] : [`"multipleOf": ${bound}`]),
  `"enum": ["a", ${bound}]`,
]);

const SHAPES = [
  (one) => `{${one}}`,
  (one) => `{"type": "integer", ${one}}`,
  (one) => `{"not": {${one}}}`,
  (one, other) => (one.split(':')[0] === other.split(':')[0] ? `{${one}}` : `{${one}, ${other}}`),
  (one, other) => `{"anyOf": [{${one}}, {${other}}]}`,
  (one, other) => `{"oneOf": [{${one}}, {${other}}]}`,
];

const SCHEMAS = [
  '{"type": "integer"}',
  '{"type": "number", "format": "int32"}',
  ...KEYWORDS.flatMap((one, index) =>
    SHAPES.map((shape, turn) => shape(one, KEYWORDS[(index * 11 + turn * 17) % KEYWORDS.length])),
  ),
];

const exact = (text) => parseExactJsonText(text).value;

function today(schema, edition) {
  const validator = runAtOnce(compileValidator(withNearestDoubles(exact(schema)), { edition }));
  const violationOf = (text) => validator(exact(text), text.length);
  return Object.assign((text) => violationOf(text) === null, { violationOf });
}

async function judgeOf(version, valuesFolder, isRounding) {
  const { dir } = releases.find((release) => release.version === version);
  const load = (path) => import(pathToFileURL(join(dir, 'dist', path)).href);
  const validate = await load('engine/codec/validate.js');
  const json = await load(`${valuesFolder}/exact-json.js`);
  const plain = await load(`${valuesFolder}/plain-json.js`);
  const read = (text) => json.parseExactJsonText(text).value;
  return (schema) => {
    const { check } = validate.compileValidator(isRounding ? JSON.parse(schema) : read(schema));
    return (text) => check(isRounding ? plain.withDoubles(read(text)) : read(text), text.length);
  };
}

if (hasRelease('0.3.0'))
  test('a number passes below edition 4 if it passed in either release, and from then on if it passed in 0.4.0', async () => {
    const rounding = await judgeOf('0.3.0', 'definitions/values', true);
    const exacting = await judgeOf('0.4.0', 'definitions/data/values', false);
    const onlyBy = { rounding: 0, exacting: 0 };
    for (const schema of SCHEMAS) {
      const judges = [rounding(schema), exacting(schema), today(schema, 3.5), today(schema, 4)];
      for (const number of NUMBERS) {
        const [rounded, exactly, below, from] = judges.map((judge) => judge(number));
        assert.deepEqual([below, from], [rounded || exactly, exactly], `${number} against ${schema}`);
        if (rounded !== exactly) onlyBy[rounded ? 'rounding' : 'exacting'] += 1;
      }
    }
    assert.ok(onlyBy.rounding > 100 && onlyBy.exacting > 100, JSON.stringify(onlyBy));
  });

test('each number of a payload may pass in its own way, and the error names the real fault', () => {
  const properties = '"vat": {"enum": [0.07]}, "price": {"multipleOf": 0.01}, "count": {"maximum": 5}';
  const check = today(`{"properties": {${properties}}}`, 3);
  const payload = (count) => `{"vat": 0.070000000000000007, "price": 19.99, "count": ${count}}`;
  assert.equal(check(payload(5)), true);
  assert.equal(check(payload(6)), false);
  assert.equal(check.violationOf(payload(6)).path, '/count');
});

test('lists and objects are compared in both ways too', () => {
  assert.equal(today('{"const": {"a": [0.07]}}', 3)('{"a": [0.070000000000000007]}'), true);
  assert.equal(today('{"uniqueItems": true}', 3)('[9007199254740993, 9007199254740992]'), true);
  assert.equal(today('{"uniqueItems": true}', 3)('[0.07, 0.070]'), false);
});
