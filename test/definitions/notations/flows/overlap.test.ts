/** `overlap` of a timer start, in both notations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';

const fileOf = (path, text) => ({ path, content: Buffer.from(text) });
const flowOf = (step) => fileOf('p.yaml', `steps:\n  - ${step}\n  - call: work\n`);
const SKIPPING = flowOf('start: { timer: R/PT1H, overlap: skip }');

test('overlap survives a conversion in both directions', () => {
  const { text } = flowToBpmn(SKIPPING);
  assert.match(text, /<q:schedule overlap="skip"/);
  const drawn = fileOf('p.bpmn', text);
  assert.match(bpmnToFlows(drawn).flows[0].text, /overlap: skip/);
  for (const { findings } of [compileFlow(SKIPPING), compileBpmn(drawn)]) assert.deepEqual(findings, []);
});

test('overlap is refused wherever it would do nothing', () => {
  for (const [step, message] of [
    ['start: { signal: go, overlap: skip }', /applies only to a timer/],
    ['start: { timer: R/PT1H, overlap: queue }', /allow.*skip/],
    ['wait: { timer: PT1H, overlap: skip }', /overlap/],
  ])
    assert.match(
      compileFlow(flowOf(step)).findings.find(({ severity }) => severity === 'error').message,
      message,
    );
  const plain = flowToBpmn(SKIPPING).text.replace(/<[\w:]*timerEventDefinition.*timerEventDefinition>/s, '');
  assert.ok(
    compileBpmn(fileOf('p.bpmn', plain)).findings.some(({ code }) => code === 'SUTRA.Q.ELEMENT_MISPLACED'),
  );
});
