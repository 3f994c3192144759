/** Event sub-processes. */
import { main } from './support/bpmn.ts';
import { begins, eventSub, line, message, noting, opens, timer } from './support/nodes.ts';

export const scenarios = [
  {
    id: 'esp-01',
    source: 'InterruptingEventSubprocessTest.shouldInterruptAndCompleteParent',
    files: main(line('A'), eventSub('E', message('m'), ['B', 'end'])),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', variables: { x: 1 } }],
      'open B',
      ['sees B', { x: 1 }],
      'do B',
      'ended',
    ],
  },
  {
    id: 'esp-02',
    source: 'NonInterruptingEventSubprocessTest.shouldTriggerEventSubprocessTwice',
    files: main(line('A'), noting()),
    steps: [['start', { key: 'k' }], ['publish', { name: 'm' }], ['publish', { name: 'm' }], 'open A, B x2'],
  },
  {
    id: 'esp-04',
    source: 'ProcessProcessor.onComplete: subscriptions last until the scope completes',
    files: main(line('A'), noting()),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm' }],
      'do A',
      ['publish', { name: 'm' }],
      'open B x2',
    ],
  },
  {
    id: 'esp-05',
    source: 'BpmnVariableMappingBehavior; issue 4884',
    files: main(line('A', 'Z'), noting()),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', variables: { x: 1 } }],
      ['sees B', { x: 1 }],
      'do B',
      'do A',
      ['sees Z', { x: 1 }],
    ],
  },
  {
    id: 'esp-06',
    source: 'NonInterruptingEventSubprocessTest.shouldTriggerEventSubprocessTwiceWithOwnLocalScopeVariable',
    files: main(line('A', 'Z'), noting({ in: { item: '=null' } })),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm', variables: { item: 1 } }],
      ['publish', { name: 'm', variables: { item: 2 } }],
      'do B #2',
      'do B #1',
      'do A',
      ['sees Z', { item: undefined }],
    ],
  },
  {
    id: 'esp-07',
    source: 'MultipleEventSubprocessTest.shouldOnlyInterruptOnce, shouldInterruptOtherActiveEventSubprocess',
    files: main(line('A'), noting(), eventSub('F', message('stop'), ['C', 'end'])),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm' }],
      ['publish', { name: 'stop' }],
      ['publish', { name: 'stop' }],
      ['publish', { name: 'm' }],
      'open C',
    ],
  },
  {
    id: 'esp-09',
    source: 'StartEventProcessor.finalizeCompletion: the scope subscribes after its start event',
    files: main([begins(null, { out: { key: '="k" + id' } }), 'A', 'end'], noting()),
    steps: [['start', { id: '1' }], ['publish', { name: 'm', key: 'k1' }], 'open A, B'],
  },
  {
    id: 'esp-10',
    source: 'ProcessProcessor.onComplete: subscriptions last until the scope completes',
    files: main(line('A'), noting(), eventSub('F', message('stop'), ['C', 'end'])),
    steps: [
      ['start', { key: 'k' }],
      ['publish', { name: 'm' }],
      'do A',
      ['publish', { name: 'stop' }],
      'open C',
    ],
  },
  {
    id: 'esp-11',
    source: 'InterruptingEventSubprocessTest.shouldInterruptExecutionWaitingOnParallelGateway',
    files: main(
      ['start', 'and1', 'A', 'and2', 'end'],
      ['and1', 'and2'],
      eventSub('E', timer('PT1H'), ['B', 'end']),
    ),
    steps: ['start', 'fire E_start', 'open B', 'do B', 'ended'],
  },
  {
    id: 'esp-12',
    source: 'StartEventProcessor; MessageStartEventTest',
    files: main([begins(opens('first')), 'A', 'end'], noting()),
    steps: [['publish', { name: 'first', variables: { key: 'k' } }], ['publish', { name: 'm' }], 'open A, B'],
  },
];
