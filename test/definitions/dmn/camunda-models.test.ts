/** Decision models from the Camunda Modeler give what Camunda's engines give. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compileDecisions } from '../../../definitions/dmn/decisions.ts';
import { inForm, rowsOf } from '../../../definitions/dmn/result-rows.ts';
import { TurnBudget } from '../../../definitions/feel.ts';
import { camundaDmn, labelled } from '../../support/camunda-decisions.ts';
import { decisionModel, inputData } from '../../support/decisions.ts';
import { compiled, literal, table } from './decide.ts';

const errorsOf = (findings) =>
  findings.filter(({ severity }) => severity === 'error').map(({ code }) => code);

function decisionOf(version, inside) {
  const { models, findings } = compiled(camundaDmn(version, inside));
  assert.deepEqual(errorsOf(findings), []);
  return models[0].decisions.find(({ id }) => id === 'it');
}

/** The value of the decision `it` in that form, or the codes of its errors. */
function called(version, inside, variables = {}, form = null) {
  const own = decisionOf(version, inside);
  const decision = own.byCamunda ?? own;
  const { value, problems } = decision.evaluate((name) => variables[name], new TurnBudget(0));
  if (errorsOf(problems).length > 0) return errorsOf(problems);
  return form === null ? value : inForm(rowsOf(value, decision.shape), form);
}

const only = (options) => labelled('it', table(options));

for (const version of [7, 8]) {
  describe(`a decision of Camunda ${version}`, () => {
    it('reads any variable of its caller, in inputs, cells and outputs', () => {
      const inside = only({
        inputs: ['order.amount'],
        rules: ['> limit -> upper case(who)', '<= limit -> "none"'],
      });
      assert.equal(called(version, inside, { order: { amount: 5 }, limit: 4, who: 'ann' }), 'ANN');
    });

    it('does not enforce allowed values or unknown types', () => {
      const inside = only({
        inputs: ['a: json'],
        inputValues: { 0: '"x"' },
        outputValues: { 0: '"y"' },
        rules: ['- -> a'],
      });
      assert.equal(called(version, inside, { a: 'other' }), 'other');
    });

    it("has Camunda's FEEL", () => {
      assert.equal(called(version, labelled('it', literal('get or else(`a b`, trim(" x "))'))), 'x');
    });

    it('fails when two rules of a unique table match', () => {
      const inside = only({ inputs: ['a'], rules: ['- -> 1', '- -> 2'] });
      assert.deepEqual(called(version, inside, { a: 1 }), ['SUTRA.DMN.HIT_POLICY_VIOLATED']);
    });

    it('is refused with a script', () => {
      const inside = labelled(
        'it',
        '<literalExpression expressionLanguage="groovy"><text>1</text></literalExpression>',
      );
      assert.deepEqual(errorsOf(compiled(camundaDmn(version, inside)).findings), [
        'SUTRA.DMN.LANGUAGE_UNSUPPORTED',
      ]);
    });
  });
}

describe('Camunda 8', () => {
  it('knows a required decision by its id, before a variable of that name', () => {
    const inside = labelled('base', literal('5')) + labelled('it', literal('base + 1'), ['base']);
    assert.equal(called(8, inside, { base: 100 }), 6);
  });

  it('gives null when no rule matches, also when it collects', () => {
    assert.equal(called(8, only({ hitPolicy: 'COLLECT', inputs: ['a'], rules: ['1 -> 1'] }), { a: 2 }), null);
  });
});

describe('Camunda 7', () => {
  it('knows the outputs of required decisions, also through others', () => {
    const inside =
      labelled('first', table({ inputs: ['a'], outputs: ['x', 'y'], rules: ['- -> 1 | 2'] })) +
      labelled(
        'second',
        table({ hitPolicy: 'COLLECT', inputs: ['x'], outputs: ['z'], rules: ['1 -> 3', '1 -> 4'] }),
        ['first'],
      ) +
      labelled('it', literal('[y, z]'), ['second']);
    assert.deepEqual(called(7, inside, { a: 0 }), [2, [3, 4]]);
  });

  it('converts values to the types of their columns', () => {
    const inside = only({ inputs: ['a: integer'], outputs: ['out: string'], rules: ['> 4 -> a + a'] });
    assert.equal(called(7, inside, { a: 5 }), '10');
    assert.equal(called(7, inside, { a: '5' }), '55');
    assert.deepEqual(called(7, inside, { a: 5.5 }), ['SUTRA.DMN.TYPE_MISMATCH']);
  });

  it('compares a date with the local times in its cells', () => {
    const inside = only({ inputs: ['a: date'], rules: ['> date and time("2026-01-01T00:00:00") -> true'] });
    assert.equal(called(7, inside, { a: '2026-03-01T10:00:00' }), true);
  });

  it('names the input in a cell', () => {
    const inside = only({ inputs: ['a + 1', 'a'], rules: ['next > 5 | cellInput = 5 -> true'] });
    assert.equal(
      called(7, inside.replace('<input>', '<input camunda:inputVariable="next">'), { a: 5 }),
      true,
    );
  });

  it('runs JUEL in cells', () => {
    const inside = only({ inputs: ['a'], rules: ["cellInput == 5 && b != 'x' -> ${a * 2}"] });
    const juel = inside.replaceAll(/<(inputEntry|outputEntry)>/g, '<$1 expressionLanguage="juel">');
    assert.equal(called(7, juel, { a: 5, b: 'y' }), 10);
    assert.equal(called(7, juel, { a: 5, b: 'x' }), null);
  });

  it('knows JUEL by its braces', () => {
    assert.equal(called(7, only({ inputs: ['${a == 5}'], rules: ['true -> ${a * 2}'] }), { a: 5 }), 10);
  });

  const rows = only({
    hitPolicy: 'RULE ORDER',
    inputs: ['a'],
    outputs: ['x'],
    rules: ['> 0 -> 1', '> 1 -> 2'],
  });
  for (const [form, a, expected] of [
    ['resultList', 2, { value: [{ x: 1 }, { x: 2 }] }],
    ['resultList', 0, { value: [] }],
    ['collectEntries', 2, { value: [1, 2] }],
    ['singleResult', 1, { value: { x: 1 } }],
    ['singleEntry', 1, { value: 1 }],
    ['singleEntry', 0, { value: null }],
    ['singleEntry', 2, { reason: '2 rules match' }],
  ] as const) {
    it(`gives the ${form} of ${a} matching rules`, () => {
      assert.deepEqual(called(7, rows, { a }, form), expected);
    });
  }

  it('leaves a blank output out of its row', () => {
    const inside = only({ inputs: ['a'], outputs: ['x', 'y'], rules: ['- -> 1 | '] });
    assert.deepEqual(called(7, inside, { a: 1 }, 'singleResult'), { value: { x: 1 } });
  });
});

describe('the standard reading', () => {
  const open = labelled('it', literal('a'));

  it('holds for a file that only declares the prefix of Camunda', () => {
    const text = decisionModel(open).replace(
      ' id=',
      ' xmlns:camunda="http://camunda.org/schema/1.0/dmn" id=',
    );
    assert.equal(errorsOf(compiled(text).findings).length, 1);
  });

  it('holds for native callers of a Camunda file that is valid by it', () => {
    const drawn = '<informationRequirement><requiredInput href="#a"/></informationRequirement>';
    const inside =
      inputData('a') +
      labelled('it', drawn + table({ hitPolicy: 'COLLECT', inputs: ['a'], rules: ['1 -> 1'] }));
    assert.deepEqual(decisionOf(8, inside).evaluate(() => 2, new TurnBudget(0)).value, []);
    assert.equal(called(8, inside, { a: 2 }), null);
  });
});
