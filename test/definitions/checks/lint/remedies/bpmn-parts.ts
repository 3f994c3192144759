/** Builds the small BPMN processes to which remedies are applied. */
import assert from 'node:assert/strict';
import { call } from '../../../../support/packages.ts';
import { start } from './remedy.ts';

export const bpmn = (elements, more = {}) => ({
  'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" id="d" targetNamespace="urn:test"><process id="p" isExecutable="true">${elements.join('')}</process></definitions>`,
  ...more,
});
export const link = (from, to, inside = '') =>
  `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}">${inside}</sequenceFlow>`;
export const path = (...ids) =>
  ids
    .slice(1)
    .map((id, index) => link(ids[index], id))
    .join('');
export const when = (condition) => `<conditionExpression>=${condition}</conditionExpression>`;
export const extended = (inside) => `<extensionElements>${inside}</extensionElements>`;
export const add = (...elements) => ['</process>', `${elements.join('')}</process>`];
export const [A, B, C] = ['a', 'b', 'c'].map((id) => call(id, id));
export const START = '<startEvent id="start"/>';
export const END = '<endEvent id="end"/>';
export const CHOICE = '<exclusiveGateway id="g"/>';
export const HOUR = '<timerEventDefinition><timeDuration>PT1H</timeDuration></timerEventDefinition>';

/** The instance makes exactly these calls, and completes when they are answered. */
export const completes =
  (expected, run = (p) => start(p, { x: 1 })) =>
  (p) => {
    run(p);
    for (const id of expected.split(' ')) p.answer(id);
    assert.deepEqual([p.sends.map(({ channel }) => channel).join(' '), p.status], [expected, 'completed']);
  };

export const boundary = (id, host, trigger) =>
  `<boundaryEvent id="${id}" attachedToRef="${host}">${trigger}</boundaryEvent>`;
