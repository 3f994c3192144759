/** A check that spends its budget says so at that place, as advice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkScopeSizes } from '../../../../definitions/checks/lint/concurrency.ts';
import { lintModel } from '../../../../definitions/checks/lint/index.ts';
import { checkMissingDefaults } from '../../../../definitions/checks/lint/missing-defaults.ts';
import { checkUnjoinedBranches } from '../../../../definitions/checks/lint/unjoined-branches.ts';
import { checkIdleCases } from '../../../../definitions/checks/tables/check-choices.ts';
import { PackageFacts } from '../../../../definitions/checks/types/package-facts.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { exclusive, parallel, start, task } from '../../../support/model-builder.ts';
import { processModel } from '../../../support/process-model.ts';
import { filesOf, lint, modelOf } from '../../notations/flows/flow-package.ts';
import { file } from '../../notations/flows/program-steps.ts';
import { tableFile } from './table-file.ts';

const times = (length, make) => Array.from({ length }, (_, index) => make(index));
const kinds = { s: start, f: parallel, x: exclusive, t: task };

function processOf(flows) {
  const ids = new Set(flows.flatMap((each) => each.replace(/ if .*/, '').split(' -> ')));
  return processModel(
    'p',
    [...ids].map((id) => kinds[id[0]](id)),
    flows,
  );
}

function assertGivesUp(findings, words) {
  const notes = findings.filter(({ message }) => words.test(message));
  assert.deepEqual(
    notes.map(({ code, isAdvice }) => [code, isAdvice]),
    [['SUTRA.PACKAGE.TYPES_NOT_FOLLOWED', true]],
  );
  return notes[0];
}

const LINE = ['s -> t0', ...times(600, (n) => `t${n} -> t${n + 1}`)];

test('lint says when a scope is too large to find its dead joins', () =>
  assertGivesUp(checkScopeSizes(processOf([...LINE, 't600 -> f', 'x -> f'])), /a join that never fires/));

test('lint has nothing to miss in a long sequence', () =>
  assert.deepEqual(checkScopeSizes(processOf(LINE)), []));

test('lint says when there are too many branches to find those that are not joined', () => {
  const flows = times(150, (n) => [`f${n} -> t${n} -> x${n}`, `f${n} -> x${n} -> f${n + 1}`]).flat();
  assertGivesUp(checkUnjoinedBranches(processOf(['s -> f0', ...flows])), /an exclusive gateway joins/);
});

test('lint says when a gateway has too many conditions to tell whether it needs a default', () => {
  const process = processOf(['s -> x', ...times(230, (n) => `x -> t${n} if v${n} > 1`)]);
  assertGivesUp(checkMissingDefaults(process), /"x" has too many conditions/);
});

const choosing = (type, before = '') => ({
  channels: ["{ name: in, transport: http, codec: 'urn:m' }"],
  'schemas/m/default.json': JSON.stringify({ properties: { n: type }, required: ['n'] }),
  'flows/p.yaml': `steps: [{ start: in, variable: m }, ${before}
    { id: pick, choose: [{ when: =m.n = 0, steps: [{ call: a }] }, { when: =m.n = 2, steps: [{ call: b }] }] }]`,
});

test('lint says at a choice that it has too many values to find the missing ones', () => {
  const { place } = assertGivesUp(lint(choosing({ enum: times(101, (n) => 2 * n) })), /no case takes/);
  assert.equal(place.elementId, 'pick');
});

test('lint says at a condition that it has too many parts to tell whether it always holds', () => {
  const parts = times(20, (n) => `(${times(30, (m) => `v > ${30 * n + m}`).join(' or ')})`).join(' or ');
  // The cells of the second case enlarge the budget of the search that compares the cases.
  const other = times(40, (n) => `w${n}`).join(' and ');
  const process = processOf(['s -> x', `x -> t0 if ${parts}`, `x -> t1 if ${other}`]);
  const { place } = assertGivesUp(checkIdleCases(process), /too many conditions/);
  assert.equal(place, process.flows.get(process.nodes.get('t0').incoming[0]).place);
});

test('lint says of a table that a column allows too many values to find its gaps', () => {
  const notesOf = (count) => {
    const inputs = [`a:number:${times(count, (n) => 2 * n).join(',')}`];
    return lintFile(file(tableFile(['0|1', '2|2'], { inputs, dialect: 'standard' }), 'd.dmn'));
  };
  assertGivesUp(notesOf(101), /^a allows too many/);
  assert.ok(notesOf(100).every(({ code }) => code !== 'SUTRA.PACKAGE.TYPES_NOT_FOLLOWED'));
});

test('a spent budget silences no other check, whenever that reads, and no later lint reports it', () => {
  const model = modelOf({ 'flows/p.yaml': 'steps: [{ call: a }]' });
  const [first, second] = ['this', 'that'].map((sought) => PackageFacts.forCheck(model, sought));
  first.spend(Infinity);
  assert.equal(second.isExhausted, false);
  assertGivesUp(lintModel(model, { operator: null }), /it may miss this\.$/);
  assert.deepEqual(lintModel(model, { operator: null }), []);
});

if (isFullRun) {
  test('lint says when it cannot follow the types of all inputs', () => {
    const calls = times(1_500, (n) => `{ id: c${n}, flow: q, input: { n: =m.n } }`);
    const files = {
      ...choosing({ type: 'number' }, `${calls.join()},`),
      'flows/q.yaml': 'inputs: { n: number }\nsteps: [{ call: a }]',
    };
    assertGivesUp(compilePackage(filesOf(files)).findings, /an input of the wrong type/);
  });

  test('lint names what it may miss once a check has spent its budget', () => {
    const choices = times(900, (n) => `{ id: c${n}, choose: [{ when: =m.n = 0 }, { when: =m.n = 4 }] },`);
    assertGivesUp(
      lint(choosing({ enum: [0, 2, 4] }, choices.join(''))),
      /all their paths, so it may miss .*a value that no case takes/,
    );
  });
}
