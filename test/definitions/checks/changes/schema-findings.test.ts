/** The changes of schemas that show only when all their keywords are applied together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { changeFindings } from '../../../../definitions/package/report/changes.ts';
import { DRAFTS } from './generated-schemas.ts';
import { filesOf, number, object, pause, string } from './versions.ts';

function findingsOf(before, change) {
  const [old, next] = [before, { ...before, ...change }].map((version) => {
    const files = Object.entries(filesOf(version));
    const { model, findings } = compilePackage(
      files.map(([path, text]) => ({ path, content: Buffer.from(text) })),
    );
    assert.ok(model, JSON.stringify(findings));
    return model;
  });
  return changeFindings(old, next);
}

const jobs = (input, more) => [{ input }, { input: { ...input, ...more } }];
const noted = object({ 'note?': string });
const [required, nested] = [object({ note: string }), object({ 'details?': noted })];
const beside = object({ 'note?': string, 'details?': object({}) });
const passing = (input, note = '=order.note') => ({
  input,
  message: noted,
  steps: [
    { start: 'paid', variable: 'order' },
    { set: { copy: '=order.note' } },
    pause,
    { call: 'book', input: { note } },
  ],
});
const patterned = object({}, { patternProperties: { '^x-': string } });
const closed = { allOf: [noted], unevaluatedProperties: false };
const circle = (leaf, first) => ({
  ...object({ first, second: { $ref: '#/$defs/b' } }),
  $defs: {
    a: object({ x: object({ 'b?': { $ref: '#/$defs/b' }, leaf }) }),
    b: object({ a: { $ref: '#/$defs/a' } }),
  },
});

const OF_JOBS = /^SUTRA.CHANGE.SENDERS_UNKNOWN .*the jobs of an application/;

/** Each row has the old version, its change, its findings or null, and their number if there are several. */
const changes = {
  'unevaluatedProperties beside a pattern': [
    ...jobs(patterned, { unevaluatedProperties: false }),
    /NOT_COMPARABLE.*"unevaluatedProperties"/,
  ],
  'unevaluatedProperties that no longer sees a field': [
    ...jobs(closed, { allOf: [noted, { unevaluatedProperties: false }] }),
    /"note" is not allowed/,
  ],
  'a new optional field under unevaluatedProperties': [...jobs(closed, { properties: { n: number } }), null],
  'a new field that a pattern described': [
    ...jobs(patterned, { properties: { 'x-n': number } }),
    /NOT_COMPARABLE.*"x-n"/,
  ],
  'a new field that no pattern described': [...jobs(patterned, { properties: { n: number } }), null],
  'a new field that a condition described': [
    ...jobs({ if: { required: ['a'] }, else: noted }, { properties: { note: number } }),
    /NOT_COMPARABLE.*"note"/,
  ],
  'a type that a listed object lacks': [...jobs({ enum: [{ note: 1 }] }, noted), /"note" is an integer/],
  'a type that a listed object has': [...jobs({ enum: [{ note: 'a' }] }, required), null],
  'a draft that applies a further keyword': [
    ...jobs({ $schema: DRAFTS[2], dependentRequired: { a: ['b'] } }, { $schema: DRAFTS[0] }),
    /NOT_COMPARABLE.*"dependentRequired"/,
  ],
  'a draft that means the same': [...jobs(noted, { $schema: DRAFTS[2] }), null],
  'a changed circle that an alternative has met first': [
    ...jobs(circle(number, { $ref: '#/$defs/a' }), circle(string, { anyOf: [{ $ref: '#/$defs/a' }, {}] })),
    /"second.a.x.leaf" is a number/,
  ],
  'requiring an optional field that is passed on': [
    passing(noted),
    { input: required },
    /"note" is required, and the step passes on.*may lack "note"/s,
    2,
  ],
  'requiring a copy of an optional field': [
    passing(noted, '=copy'),
    { input: required },
    /"note" is required, and the step passes on.*may lack "note"/s,
    2,
  ],
  'requiring a field that has a default': [
    passing(noted, '=if copy = null then "" else copy'),
    { input: required },
    OF_JOBS,
  ],
  'requiring a field that may be null': [
    passing(noted),
    { input: object({ note: { type: ['string', 'null'] } }) },
    OF_JOBS,
  ],
  'a new field beside one that was always required': [
    passing(required),
    { input: object({ note: string, 'n?': number }) },
    null,
  ],
  'moving a field into an object': [
    passing(beside),
    { input: nested },
    /"details.note" is missing \(there is "note" instead/,
  ],
  'moving a field with the first schema': [passing(), { input: nested }, /"details.note" is missing/],
  'moving a field that no step sends': [
    { input: beside, steps: [{ call: 'book', input: { n: 1 } }] },
    { input: nested },
    OF_JOBS,
  ],
  'a second field of the same name': [
    passing(beside),
    { input: object({ 'note?': string, 'details?': noted }) },
    null,
  ],
  'moving a field of an answer that no step reads': [
    { answer: noted, steps: [{ call: 'book', input: { n: 1 }, output: 'got' }] },
    { answer: nested },
    null,
  ],
  'moving a field of an answer that is passed on': [
    {
      answer: noted,
      steps: [
        { call: 'book', output: 'got' },
        { send: 'book', body: '=got' },
      ],
    },
    { answer: nested },
    /"note" is missing \(there is "details.note"/,
  ],
};

for (const [name, [before, change, expected, count = 1]] of Object.entries(changes)) {
  test(`${name} has ${expected === null ? 'no finding' : 'a finding'}`, () => {
    const findings = findingsOf(before, change);
    const text = findings.map(({ code, message }) => `${code} ${message}`).join('\n');
    assert.match(text, expected ?? /^$/);
    assert.equal(findings.length, expected === null ? 0 : count, text);
  });
}

test('two mismatches of one schema make one finding', () => {
  const [before, change] = jobs(patterned, { unevaluatedProperties: false, required: ['n'] });
  assert.equal(findingsOf(before, change).length, 1);
});

test('a moved field of an awaited message does not hide that old messages are refused', () => {
  const steps = [pause, { wait: 'paid', variable: 'paid' }, { set: { seen: '=paid' } }];
  const findings = findingsOf({ steps, message: noted }, { message: object({ details: noted }) });
  assert.equal(findings.length, 2);
  assert.match(findings[1].message, /the new schema may refuse/);
});
