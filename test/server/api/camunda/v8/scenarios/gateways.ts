/** Gateways and terminate events. */
import { main } from './support/bpmn.ts';
import {
  ends,
  error,
  eventSub,
  fork,
  keeps,
  line,
  message,
  node,
  on,
  sub,
  terminate,
  timer,
  waits,
} from './support/nodes.ts';

const choice = (kind, a, b) =>
  main(['start', kind, a, 'A', 'end1'], [kind, b, 'B', 'end2'], [kind, 'else', 'C', 'end3']);

export const scenarios = [
  {
    id: 'gw-01',
    source: 'ExclusiveGatewayTest.shouldSplitOnExclusiveGateway',
    files: choice('xor', '=x > 5', '=x > 0'),
    steps: [['start', { x: 3 }], 'open B', ['start', { x: -1 }], 'open B, C'],
  },
  {
    id: 'gw-02',
    source: 'ConditionIncidentTest.shouldResolveIncidentForExclusiveGatewayWithoutMatchingCondition',
    files: main(['start', 'xor', '=x = 1', 'A', 'end1'], ['xor', '=x = 2', 'B', 'end2']),
    steps: [
      ['start', { x: 0 }],
      ['incident', { errorType: 'CONDITION_ERROR' }],
      ['set', { x: 2 }],
      'resolve',
      'open B',
    ],
  },
  {
    id: 'gw-04',
    source: 'feel InterpreterNonExistingVariableExpressionTest',
    files: choice('xor', '=x = 5', '=y.z != null'),
    steps: ['start', 'open C'],
  },
  {
    id: 'gw-05',
    source: 'InclusiveGatewayTest.shouldJoinOnGatewayWhenMultiSatisfiedBranchesAreActivated',
    files: main(
      ['start', 'or1', '=a', 'A', 'or2', 'Z', 'end'],
      ['or1', '=b', 'B', 'or2'],
      ['or1', 'else', 'C', 'or2'],
    ),
    steps: [['start', { a: true, b: true }], 'do A', 'open B', 'do B', 'open Z'],
  },
  {
    id: 'gw-06',
    source: 'InclusiveGatewayTest.shouldCreateDeploymentInclusiveGatewayWithDefaultFlow',
    files: choice('or', '=false', '=false'),
    steps: ['start', 'open C'],
  },
  {
    id: 'gw-07',
    source: 'InclusiveGatewayTest.shouldJoinOnGatewayWhenAllSatisfiedBranchesAreActivatedWithBoundaryEvent',
    files: main(['start', 'and', 'A', 'or', 'Z', 'end'], ['and', 'B', 'end2'], [on('B', message('m')), 'or']),
    steps: [['start', { key: 'k' }], 'do A', 'open B', ['publish', { name: 'm' }], 'open Z'],
  },
  {
    id: 'gw-09',
    source: 'ParallelGatewayTest.shouldSplitWithUncontrolledFlow',
    files: main(['start', 'A', 'B', 'end1'], ['A', 'C', 'end2']),
    steps: ['start', 'do A', 'open B, C'],
  },
  {
    id: 'gw-10',
    source: 'BpmnStateTransitionBehavior.takeOutgoingSequenceFlows: conditions count only at gateways',
    files: main(['start', 'A', '=false', 'B', 'end1'], ['A', 'C', 'end2']),
    steps: ['start', 'do A', 'open B, C'],
  },
  {
    id: 'gw-11',
    source: 'EventbasedGatewayTest.shouldCloseProcessMessageSubscription',
    files: main(
      ['start', 'race', waits('W', message('m')), 'A', 'end1'],
      ['race', waits('X', timer('PT1H')), 'B', 'end2'],
    ),
    steps: [['start', { key: 'k' }], 'fire X', ['publish', { name: 'm' }], 'open B'],
  },
  {
    id: 'gw-12',
    source: 'InterruptingEventSubprocessTest.shouldInterruptExecutionWaitingOnParallelGateway',
    files: main(
      ['start', 'and1', 'A', 'and2', 'end'],
      ['and1', 'and2'],
      [on('A', error('x')), 'end2'],
      eventSub('E', message('m'), ['B', 'end']),
    ),
    steps: [['start', { key: 'k' }], 'throw A x', ['publish', { name: 'm' }], 'open B'],
  },
  {
    id: 'gw-14',
    source: 'TerminateEndEventTest.shouldCancelElementInstanceInEmbeddedSubprocess',
    files: main(
      ...fork(
        [
          sub('S', [
            ['start', 'and2', 'A', ends('end1', terminate)],
            ['and2', 'B', 'end2'],
          ]),
          'Z',
          'end1',
        ],
        ['C', 'end2'],
      ),
    ),
    steps: ['start', 'do A', 'open C, Z'],
  },
  {
    id: 'gw-15',
    source: 'TerminateEndEventTest.shouldCancelElementInstanceInEventSubprocess',
    files: main(
      line('A'),
      eventSub('E', keeps(message('m')), ['and', 'C', ends('end1', terminate)], {
        more: [['and', 'B', 'end2']],
      }),
    ),
    steps: [['start', { key: 'k' }], ['publish', { name: 'm' }], 'do C', 'open A'],
  },
  {
    id: 'gw-16',
    source: 'TerminateEndEventTest.shouldCancelElementInstanceInMultiInstance',
    files: main(
      line(
        sub(
          'S',
          [
            ['start', 'and', 'A', ends('end1', terminate)],
            ['and', 'B', 'end2'],
          ],
          { each: '=[1,2]' },
        ),
      ),
    ),
    steps: ['start', 'do A #1', 'open A, B'],
  },
  {
    id: 'gw-17',
    source: 'ExclusiveGatewayTest.shouldEndScopeIfGatewayHasNoOutgoingFlows',
    files: main(['start', node('manualTask')('M'), node('task')('N'), 'xor']),
    steps: ['start', 'ended'],
  },
  {
    id: 'gw-19',
    source:
      'InclusiveGatewayTest.shouldCreateIncidentIfInclusiveGatewayWithSingleSequenceFlowHasNoMatchingCondition; issue 13070',
    files: main(['start', 'or', '=x = 1', 'A', 'end']),
    steps: ['start', 'incident', 'resolve', 'incident', ['set', { x: 1 }], 'resolve', 'open A'],
  },
];
