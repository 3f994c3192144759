/** Compensation. */
import { child, main } from './support/bpmn.ts';
import {
  callOf,
  compensate,
  ends,
  error,
  eventSub,
  fork,
  job,
  line,
  on,
  sub,
  throws,
  undo,
} from './support/nodes.ts';

const back = (ref) => throws('T', compensate(ref));

export const scenarios = [
  {
    id: 'comp-01',
    source: 'CompensationEventExecutionTest.shouldPropagateVariablesOfCompensationHandler',
    files: main(line('A', back(), 'Z'), undo('A', 'NotA')),
    steps: ['start', 'do A', 'open NotA', ['do NotA', { x: 1 }], ['sees Z', { x: 1 }]],
  },
  {
    id: 'comp-04',
    source: 'CompensationEventExecutionTest.shouldTriggerCompensationForMultiInstanceSubprocess',
    files: main(line(sub('S', [line('A'), undo('A', 'NotA')], { each: '=[1,2,3]' }), back(), 'Z')),
    steps: ['start', 'do A x3', 'do NotA x3', 'open Z'],
  },
  {
    id: 'comp-05',
    source: 'CompensationEventExecutionTest.shouldCompensateSubprocessWithInnerCompensationHandler',
    files: main(line(sub('S', [line('A'), undo('A', 'NotA')]), back(), 'Z'), undo('S', 'NotS')),
    steps: ['start', 'do A', 'do NotS', 'open NotA'],
  },
  {
    id: 'comp-06',
    source: 'CompensationEventExecutionTest.shouldNotTriggerCompensationIfSubprocessIsNotCompleted',
    files: main(...fork([sub('S', [line('A', 'B'), undo('A', 'NotA')]), 'end1'], ['C', back(), 'Z', 'end2'])),
    steps: ['start', 'do A', 'do C', 'open B, Z'],
  },
  {
    id: 'comp-07',
    source: 'CompensationEventExecutionTest.shouldNotTriggerCompensationOnParentScope',
    files: main(line('A', sub('S', [line('B', back()), undo('B', 'NotB')]), 'Z'), undo('A', 'NotA')),
    steps: ['start', 'do A', 'do B', 'do NotB', 'open Z'],
  },
  {
    id: 'comp-09',
    source: 'CompensationEventExecutionTest.shouldInvokeCompensationHandlerTheSameAmountAsExecuted',
    files: main(
      ['start', 'xor1', 'A', 'xor2', '=again', 'xor1'],
      ['xor2', 'else', back(), 'Z', 'end'],
      undo('A', 'NotA'),
    ),
    steps: ['start', ['do A', { again: true }], ['do A', { again: false }], 'do NotA', 'do NotA', 'open Z'],
  },
  {
    id: 'comp-10',
    source: 'CompensationEventExecutionTest.shouldTriggerCompensationFromEventSubprocess',
    files: main(line('A', 'B'), undo('A', 'NotA'), eventSub('E', error('x'), [ends('end', compensate())])),
    steps: ['start', 'do A', 'throw B x', 'do NotA', 'ended'],
  },
  {
    id: 'comp-11',
    source: 'CompensationEventExecutionTest.shouldNotTriggerCompensationForChildProcess',
    files: [main(line(callOf('C', 'child'), back(), 'Z')), child(line('A'), undo('A', 'NotA'))],
    steps: ['start', 'do A', 'open Z'],
  },
  {
    id: 'comp-14',
    source: 'CompensationEventExecutionTest.shouldInvokeSubprocessCompensationHandler',
    files: main(line('A', back(), 'Z'), undo('A', sub('H', [line('B', 'C')]))),
    steps: ['start', 'do A', 'do B', 'do C', 'open Z'],
  },
  {
    id: 'comp-15',
    source: 'CompensationEventExecutionTest.shouldInvokeCallActivityCompensationHandler',
    files: [main(line('A', back(), 'Z'), undo('A', callOf('H', 'child'))), child(line('B'))],
    steps: ['start', 'do A', 'do B', 'open Z'],
  },
  {
    id: 'comp-16',
    source: 'CompensationEventExecutionTest.shouldApplyInputMappingsOfCompensationHandler',
    files: main(
      line('A', 'B', back(), 'Z'),
      undo('A', job('NotA', { in: { y: '=x + 1' }, out: { z: '=y' } })),
    ),
    steps: [
      ['start', { x: 1 }],
      'do A',
      ['do B', { x: 5 }],
      ['sees NotA', { y: 6 }],
      'do NotA',
      ['sees Z', { z: 6 }],
    ],
  },
  {
    id: 'comp-17',
    source: 'CompensationEventExecutionTest.shouldDeleteSubscriptionForTerminatedSubprocess',
    files: main(line(sub('S', [line('A', 'B'), undo('A', 'NotA')])), [
      on('S', error('x')),
      back(),
      'Z',
      'end2',
    ]),
    steps: ['start', 'do A', 'throw B x', 'open Z'],
  },
];
