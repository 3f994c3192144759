/** No expression makes a list over the limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileExpression, defaultCostLimits, TurnBudget } from '../../../definitions/feel.ts';
import { builtinsOf } from '../../../definitions/feel/dialect.ts';
import { advance } from '../../../engine/core/advance.ts';
import { script, start } from '../../support/model-builder.ts';
import { processModel } from '../../support/process-model.ts';
import { Instance } from './instance.ts';

const costLimits = { ...defaultCostLimits, listSize: 100 };
const range = (from: number, length: number) => Array.from({ length }, (_, index) => from + index);
const variables = {
  a: range(0, 70),
  b: range(70, 70),
  long: range(0, 140),
  rows: range(0, 140).map((id) => ({ id })),
  nested: [range(0, 70), ...range(70, 70)],
  wide: Object.fromEntries(range(0, 140).map((index) => [`k${index}`, index])),
  text: 'x,'.repeat(140),
  comma: ',',
  two: 2,
};

function lengthOf(text: string, dialect: 'standard' | 'camunda', listSize = 100) {
  const budget = new TurnBudget(0, { ...costLimits, listSize });
  try {
    const value = compileExpression(text, dialect).evaluate((name) => variables[name], budget);
    return Array.isArray(value) && !Object.values(variables).includes(value) ? value.length : 0;
  } catch {
    return 0;
  }
}

test('no function makes a longer list from any one or two of these values', () => {
  const names = Object.keys(variables);
  const argumentLists = names.flatMap((one) => [one, ...names.map((other) => `${one}, ${other}`)]);
  const operators = ['scriptArithmetic(a, "groovy +", b)', 'scriptArithmetic(a, "groovy *", two)', 'rows.id'];
  for (const dialect of ['standard', 'camunda'] as const) {
    // `scriptCollection` only marks a list that exists.
    const functions = [...builtinsOf[dialect].keys()].filter((name) => name !== 'scriptCollection');
    const texts = functions
      .flatMap((name) => argumentLists.map((given) => `${name}(${given})`))
      .concat(operators);
    const overLimit = texts.filter((text) => lengthOf(text, dialect, 1000) > 100);
    assert.ok(overLimit.includes('concatenate(a, b)') && overLimit.includes('flatten(nested)'));
    assert.deepEqual(
      overLimit.filter((text) => lengthOf(text, dialect) > 100),
      [],
    );
  }
});

test('a union counts equal elements once', () => {
  assert.equal(lengthOf('union(a, a, a)', 'standard'), 70);
});

test('an instance that concatenates too much fails', () => {
  const process = processModel('p', [start('s'), script('x', '{all: concatenate(a, b)}')], ['s -> x']);
  const stimulus = new Instance(process).startStimulus({ variables });
  const result = advance(process, null, stimulus, {
    instanceId: 'i',
    deploymentId: 'd',
    nowMs: 0,
    costLimits,
  });
  assert.equal(result.snapshot.status, 'failed');
});
