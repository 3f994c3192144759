/** Camunda's FEEL beyond the examples in tools/docs/feel-examples.tsv, and that standard FEEL has none of it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readXml } from '../../../definitions/data/xml/read-xml.ts';
import { compileExpression, TurnBudget } from '../../../definitions/feel.ts';
import { defaultCostLimits } from '../../../definitions/feel/budget.ts';
import { feelDialectOf } from '../../../definitions/vendors/feel-dialect.ts';

const variables = { 'first name': 'Ann', order: { 'total-net': 5, in: 1 }, $ref: 2, a: 7, b: 3, 'a-b': 0 };

function camunda(text, seed = 'seed') {
  let count = 0;
  const budget = new TurnBudget(0, defaultCostLimits, { nextSeed: () => `${seed} ${(count += 1)}` });
  return compileExpression(text, 'camunda').evaluate((name) => variables[name], budget);
}

describe("Camunda's FEEL", () => {
  const added = [
    ['`first name`', 'Ann'],
    ['order.`total-net` + 1', 6],
    ['[`a-b`, a-b]', [0, 4]],
    ['{`x y`: 1, z: `x y` + 1}.z', 2],
    ['for `an item` in [1] return `an item`', [1]],
    ['"one\ntwo"', 'one\ntwo'],
    ['$ref', 2],
    ['is defined(missing.part)', false],
    ['get or else(false, true)', false],
    ['is empty("")', null],
    ['partition([1], 0)', null],
    ['from json("{")', null],
    ['from base64("!!!")', null],
    ['from base64("QQ")', 'A'],
    ['from base64(to base64("größe"))', 'größe'],
    ['to json(from json("[12345678901234567890.5]"))', '[12345678901234567890.5]'],
    ['to json(@"2026-01-05T10:00:00@Europe/Berlin")', '"2026-01-05T10:00:00+01:00[Europe/Berlin]"'],
    ['and([true, false]) or or([true])', true],
    ['put all({a: 1}, put({}, "b", 2))', { a: 1, b: 2 }],
  ];
  for (const [text, expected] of added) {
    it(`reads ${JSON.stringify(text)}, which standard FEEL refuses`, () => {
      assert.deepEqual(camunda(text), expected);
      assert.throws(() => compileExpression(text));
    });
  }

  it('takes no single value for a list of one, and no list of one for its element', () => {
    for (const text of ['count(a)', 'string length(["ab"])', 'a[1]', 'for x in a return x', 'append(a, 1)']) {
      assert.equal(camunda(text), null, text);
      assert.notEqual(
        compileExpression(text).evaluate((name) => variables[name], new TurnBudget(0)),
        null,
        text,
      );
    }
    assert.deepEqual(camunda('[concatenate([1], a), sum(a), context put({}, "k", [1])]'), [
      [1, 7],
      7,
      { k: [1] },
    ]);
  });

  it('refuses a name that Camunda would read as arithmetic, and keeps apart names in backticks', () => {
    assert.throws(() => camunda('{"a-b": 1, c: a - b}'), /backticks/);
    assert.deepEqual(camunda('{"a-b": 1, c: [`a-b`, `a - b`]}.c'), [1, null]);
  });

  it('leaves backticks in strings and comments alone', () => {
    assert.equal(camunda('"`a`" /* ` */ + `first name`'), '`a`Ann');
  });

  it('refuses a backtick that is not closed', () => {
    assert.throws(() => camunda('`a + 1'));
  });

  it('does not change what a standard function gives in standard FEEL', () => {
    const text = 'sublist([1, 2], 2, 5)';
    assert.deepEqual(camunda(text), [2]);
    assert.equal(
      compileExpression(text).evaluate(() => undefined, new TurnBudget(0)),
      null,
    );
  });

  it('fails with the cause of an assertion', () => {
    assert.throws(() => camunda('assert(a, a < 0, "a must be negative")'), /a must be negative/);
  });

  it('computes each UUID from the next seed', () => {
    const text = 'for i in 1..100 return uuid()';
    const first = camunda(text);
    assert.deepEqual(camunda(text), first);
    assert.equal(new Set([first, camunda(text, 'other')].flat()).size, 200);
    for (const id of first)
      assert.match(id, /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  });

  it('has no UUID without seeds', () => {
    assert.throws(
      () => compileExpression('uuid()', 'camunda').evaluate(() => undefined, new TurnBudget(0)),
      /instance/,
    );
  });
});

describe('the FEEL of a BPMN file', () => {
  const zeebe = 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';
  const own = 'xmlns:q="urn:sutra:q:1.0"';
  for (const [text, dialect] of [
    ['<definitions/>', 'standard'],
    [`<definitions ${zeebe}/>`, 'camunda'],
    [`<definitions ${zeebe} ${own}/>`, 'standard'],
    [`<definitions ${zeebe} ${own}><zeebe:script/></definitions>`, 'camunda'],
  ]) {
    it(`is ${dialect} in ${text}`, () => {
      assert.equal(
        feelDialectOf(readXml({ path: 'a.bpmn', content: new TextEncoder().encode(text) }).document.root),
        dialect,
      );
    });
  }
});
