/** Rules of DMN 1.5 that the folders of the TCK in the corpus do not reach. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decide, it, knowledge, literal } from './decide.ts';

const outcome = (inside) => {
  const { value, errors } = decide(inside, 'it');
  return [value, errors.map((error) => error.split(' ')[0])];
};
const MISMATCH = ['null', ['SUTRA.DMN.TYPE_MISMATCH']];
const part = (tag, text) => `<${tag}>${literal(text)}</${tag}>`;

describe('a boxed condition', () => {
  const boxes = {
    conditional: (text) =>
      `<conditional>${part('if', text)}${part('then', '1')}${part('else', '2')}</conditional>`,
    filter: (text) => `<filter>${part('in', '[1]')}${part('match', text)}</filter>`,
    some: (text) => `<some iteratorVariable="x">${part('in', '[1]')}${part('satisfies', text)}</some>`,
    every: (text) => `<every iteratorVariable="x">${part('in', '[1]')}${part('satisfies', text)}</every>`,
  };
  for (const [name, box] of Object.entries(boxes)) {
    test(`of ${name} gives null when it is no boolean`, () => {
      const isQuantifier = name === 'some' || name === 'every';
      assert.deepEqual(outcome(it(box('"yes"'))), isQuantifier ? ['null', []] : MISMATCH);
    });
  }

  test('that is null takes the else branch', () => {
    assert.deepEqual(outcome(it(boxes.conditional('null'))), ['2', []]);
  });
});

describe('a knowledge model', () => {
  const calling = (text) =>
    it(`<knowledgeRequirement><requiredKnowledge href="#f"/></knowledgeRequirement>${literal(text)}`);

  test('is not run with an argument of the wrong type', () => {
    assert.deepEqual(
      outcome(knowledge('f', ['n: number'], literal('n = null')) + calling('f("a")')),
      MISMATCH,
    );
  });

  for (const argument of ['function(x) x * -1', 'abs']) {
    test(`takes ${argument} for a function type`, () => {
      const type = `<itemDefinition name="tFn"><functionItem outputTypeRef="number"><parameters name="n" typeRef="number"/></functionItem></itemDefinition>`;
      const model = type + knowledge('f', ['g: tFn'], literal('g(-2)')) + calling(`f(${argument})`);
      assert.deepEqual(outcome(model), ['2', []]);
    });
  }
});

test('an equality test outside of a test is a range', () => {
  const text = '[(= 5) = (= 5), (= 5) = (!= 5), (= 5) = [5..5], (= 5).start, {r: (!= 5), is: 4 in r}.is]';
  assert.deepEqual(outcome(it(literal(text))), ['[true, false, false, 5, true]', []]);
});
