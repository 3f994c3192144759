/** A second `set` of a variable, constants without quotes, and `input: none`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { instanceOf, lint, modelOf } from './flow-package.ts';
import { file } from './program-steps.ts';

const FLOW = `steps:
  - set: { documents: [], note: null, terms: { days: 30, 'a "b"': [1.5, true, {}] } }
  - set:
      documents: =append(documents, 1)
  - { call: rates, input: none }
`;

test('these forms run, and mean the same after a conversion to BPMN and back', () => {
  const bpmn = flowToBpmn(file(FLOW)).text;
  const [{ text }] = bpmnToFlows(file(bpmn, 'p.bpmn')).flows;
  for (const files of [{ 'flows/p.yaml': FLOW }, { 'bpmn/p.bpmn': bpmn }, { 'flows/p.yaml': text }]) {
    const { variables, sends } = instanceOf(files).start();
    assert.deepEqual(variables, {
      documents: [1],
      note: null,
      terms: { days: 30, 'a "b"': [1.5, true, {}] },
    });
    assert.deepEqual(sends[0].body, {});
  }
});

test('the first set keeps its id, and further ones are named after their values', () => {
  const sets = ['open', 'paid', 'paid'].map((state) => `{ set: { state: ="${state}" } }`);
  const { nodes } = modelOf({ 'flows/p.yaml': `steps: [${sets}]` }).processes.get('p');
  assert.deepEqual([...nodes.keys()].slice(1, -1), ['set-state', 'set-state-paid', 'set-state-paid-2']);
});

test('two sets with undo steps still need ids, because an instance remembers them', () => {
  const sets = ['a', 'b'].map((name) => `{ set: { x: 1 }, compensate: [{ call: ${name} }] }`);
  assert.deepEqual(
    lint({ 'flows/p.yaml': `steps: [${sets}]` }).map(({ code }) => code),
    ['SUTRA.FLOWS.ID_NEEDED'],
  );
});
