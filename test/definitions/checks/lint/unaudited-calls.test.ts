/** `audit` in `package.yaml` covers every process, and lint says where a flow's own `audit` ends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lint, modelOf, PACKAGE } from '../../notations/flows/flow-package.ts';

const filesWith = ({ keys = '', caller = '', called = '', step = '' }) => ({
  'package.yaml': PACKAGE + keys,
  'flows/p.yaml': `${caller}\nsteps: [{ flow: inner }, { flow: inner, id: again }]`,
  'flows/inner.yaml': `${called}\ninputs: {}\nsteps: [{ user-task: Review, id: review, ${step} }]`,
});
const [ON, OFF] = ['audit: true', 'audit: false'];

for (const [name, settings, isAudited, adviceCount] of [
  ['nothing is audited', {}, false, 0],
  ['only the caller is audited', { caller: ON }, false, 1],
  ['the package is audited', { keys: ON }, true, 0],
  ['the package is audited, but not the caller', { keys: ON, caller: OFF }, true, 0],
  ['the package is audited, but not the called flow', { keys: ON, called: OFF }, false, 0],
  ['the package is audited, but not the step', { keys: ON, step: OFF }, false, 0],
  ['only the step of an unaudited flow is audited', { keys: ON, called: OFF, step: ON }, true, 0],
  ['both flows are audited', { caller: ON, called: ON }, true, 0],
  ['the called flow declines', { caller: ON, called: OFF }, false, 0],
  ['the called flow chooses its steps', { caller: ON, step: ON }, true, 0],
  ['the package declines', { keys: OFF, caller: ON }, false, 0],
] as const)
  test(`the step of a called flow is ${isAudited ? '' : 'not '}audited if ${name}`, () => {
    const files = filesWith(settings);
    assert.equal(modelOf(files).processes.get('inner').nodes.get('review').isAudited === true, isAudited);
    const advice = lint(files).filter(({ code }) => code === 'SUTRA.LINT.CALL_NOT_AUDITED');
    assert.deepEqual(
      advice.map(({ isAdvice, place }) => [isAdvice, place.file]),
      Array(adviceCount).fill([true, 'flows/p.yaml']),
    );
  });
