/** A caller with plain compensation handlers keeps BPMN's rules for those, and still undoes a flow with `inputs` of another package. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, Run, undoable } from './package.ts';

const path = (...ids) =>
  ids
    .slice(1)
    .map((id, index) => `<sequenceFlow id="to-${id}" sourceRef="${ids[index]}" targetRef="${id}"/>`)
    .join('');
const handlerOf = (id) => `
  <boundaryEvent id="on-${id}" attachedToRef="${id}"><compensateEventDefinition/></boundaryEvent>
  <task id="un${id}" isForCompensation="true"/>
  <association id="with-${id}" sourceRef="on-${id}" targetRef="un${id}"/>`;
const flow = (id) => `<callActivity id="${id}" calledElement="part"/>`;
const block = `<subProcess id="work"><startEvent id="begin"/><task id="y"/>${flow('inner')}<userTask id="look"/>
  ${path('begin', 'y', 'inner', 'look')}${handlerOf('y')}</subProcess>`;

function started(
  work,
  { steps = [undoable('a'), undoable('b')], thrown = '<compensateEventDefinition/>' } = {},
) {
  const main = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:t">
    <process id="main" isExecutable="true">
      <startEvent id="start"/><task id="x"/>${work}<endEvent id="end">${thrown}</endEvent>
      <boundaryEvent id="late" attachedToRef="work">
        <timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition>
      </boundaryEvent>
      ${path('start', 'x', 'work')}${path('late', 'end')}${handlerOf('x')}
    </process></definitions>`;
  return new Run({ 'bpmn/main.bpmn': main }, { other: { part: { inputs: {}, steps } } })
    .start()
    .finishCalls('a');
}

function undoneIds(run) {
  run.undone();
  return run.history('completed').filter((id) => id.startsWith('un'));
}

test('an interrupted flow is undone, and a task of the interrupted sub-process is not', () => {
  for (const work of [flow('work'), block])
    assert.deepEqual(undoneIds(started(work).fire('late').finishCalls('b')), ['unb', 'una', 'unx']);
});

test('a flow that has finished in an interrupted sub-process is undone', () => {
  assert.deepEqual(undoneIds(started(block).finishCalls('b').fire('late')), ['unb', 'una', 'unx']);
});

test('a late success is undone at the end, if nothing compensates', () => {
  assert.deepEqual(undoneIds(started(block, { thrown: '' }).fire('late').finishCalls('b')), ['unb']);
});

test('the handler of the call activity undoes a flow whose last call succeeds late', () => {
  const run = started(flow('work') + handlerOf('work'), { steps: [call('a'), call('b')] });
  assert.deepEqual(undoneIds(run.fire('late').finishCalls('b')), ['unwork', 'unx']);
});

test('a drawn flow returns while the path of a non-interrupting event goes on behind a link', () => {
  const part = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
    <process id="part" isExecutable="true"><extensionElements><q:inputs/></extensionElements>
      <startEvent id="start"/>
      <subProcess id="work"><startEvent id="begin"/>
        <intermediateCatchEvent id="done">
          <timerEventDefinition><timeDuration>P2D</timeDuration></timerEventDefinition>
        </intermediateCatchEvent>${path('begin', 'done')}
      </subProcess>
      <boundaryEvent id="late" attachedToRef="work" cancelActivity="false">
        <timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition>
      </boundaryEvent>
      <intermediateThrowEvent id="from"><linkEventDefinition name="remind"/></intermediateThrowEvent>
      <intermediateCatchEvent id="to"><linkEventDefinition name="remind"/></intermediateCatchEvent>
      <userTask id="remind"/>
      ${path('start', 'work')}${path('late', 'from')}${path('to', 'remind')}
    </process></definitions>`;
  const run = new Run({ 'bpmn/part.bpmn': part, main: { steps: [{ flow: 'part' }, call('next')] } });
  run.start().fire('late').fire('done');
  assert.deepEqual(
    run.allWaits
      .map(({ elementId }) => elementId)
      .filter((id) => ['next', 'remind'].includes(id))
      .sort(),
    ['next', 'remind'],
  );
});
