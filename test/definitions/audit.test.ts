/** Which elements are audited. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { definitions, extensions } from './notations/bpmn/marked-file.ts';
import { onlyProcess } from './notations/bpmn/model-of.ts';

const audit = (payload: boolean): string => `<q:audit payload="${payload}"/>`;

describe('q:audit', () => {
  const receive = (id: string, inside: string): string =>
    `<receiveTask id="${id}">${extensions(`<q:source channel="in"/>${inside}`)}</receiveTask>`;
  const process = (own: string, ofSubProcess: string): string =>
    definitions(`<process id="p">${extensions(own)}
<startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="sub"/>
${receive('on', audit(true))}<sequenceFlow id="g" sourceRef="sub" targetRef="on"/>
${receive('off', audit(false))}<sequenceFlow id="h" sourceRef="on" targetRef="off"/>
<subProcess id="sub">${extensions(ofSubProcess)}<startEvent id="inner"/><sequenceFlow id="i" sourceRef="inner" targetRef="deep"/>
${receive('deep', '')}</subProcess></process>`);
  const rows: readonly (readonly [string, string, string, string])[] = [
    ['nothing says so', '', '', 'on'],
    ['the process says so', audit(true), '', 'p s on sub inner deep'],
    ['the process says so, and a sub-process that it is not', audit(true), audit(false), 'p s on'],
    ['a sub-process says so', '', audit(true), 'on sub inner deep'],
    ['the process says that it is not', audit(false), '', 'on'],
  ];
  for (const [name, own, inner, expected] of rows) {
    it(`is of an element as what is nearest says: ${name}`, () => {
      const { id, isAudited, nodes } = onlyProcess(process(own, inner));
      const audited = [...nodes.values()].filter((node) => node.isAudited === true).map((node) => node.id);
      const all = [...(isAudited === true ? [id] : []), ...audited];
      assert.deepEqual(all.sort(), expected.split(' ').sort());
    });
  }
});
