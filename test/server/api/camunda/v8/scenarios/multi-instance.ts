/** Multi-instance activities. */
import { child, main } from './support/bpmn.ts';
import { callOf, eventSub, guard, job, line, message, receive, sub } from './support/nodes.ts';

const each = (options, ...after) => main(line(job('A', { each: '=items', ...options }), 'B'), ...after);

export const scenarios = [
  {
    id: 'mi-01',
    source: 'MultiInstanceActivityTest.shouldCollectOutputInVariable',
    files: each({ collect: '=r' }),
    steps: [
      ['start', { items: [1, 2, 3] }],
      'open A x3',
      ['do A #3', { r: 'c' }],
      ['do A #1', { r: 'a' }],
      'do A #2',
      ['sees B', { results: ['a', null, 'c'], r: undefined, item: undefined, loopCounter: undefined }],
    ],
  },
  {
    id: 'mi-02',
    source: 'MultiInstanceActivityTest.shouldSetLoopCounterVariable',
    files: each({ inTurn: true, collect: '=item * loopCounter' }),
    steps: [
      ['start', { items: [5, 6] }],
      'open A',
      ['sees A', { item: 5, loopCounter: 1 }],
      'do A',
      ['sees A', { item: 6, loopCounter: 2 }],
      'do A',
      ['sees B', { results: [5, 12] }],
    ],
  },
  {
    id: 'mi-04',
    source: 'MultiInstanceActivityTest.shouldCompleteBodyWhenCompleteConditionEvaluateTrue',
    files: each({ collect: '=r', until: '=r = "yes"' }),
    steps: [
      ['start', { items: [1, 2, 3] }],
      ['do A #2', { r: 'yes' }],
      'open B',
      ['sees B', { results: [null, 'yes', null] }],
    ],
  },
  {
    id: 'mi-05',
    source: 'MultiInstanceActivityTest.…AccessNumberOfActiveInstancesEvaluateTrue',
    files: each({ until: '=numberOfActiveInstances = 1' }),
    steps: [['start', { items: [1, 2, 3] }], 'do A', 'open A x2', 'do A', 'open B'],
  },
  {
    id: 'mi-07',
    source: 'MultiInstanceActivityTest.shouldNotPropagateInputElementVariable',
    files: each({}),
    steps: [
      ['start', { items: [1] }],
      ['do A', { item: 7, other: 8 }],
      ['sees B', { item: undefined, other: 8 }],
    ],
  },
  // Camunda 8.6 read the collection again for each item. Later versions store it, and these two rows follow them.
  {
    id: 'mi-09',
    source: 'MultiInstanceInputCollectionBehavior (later)',
    files: each({ inTurn: true }),
    steps: [['start', { items: [1] }], ['do A', { items: [1, 2] }], 'open B'],
  },
  {
    id: 'mi-10',
    source: 'MultiInstanceInputCollectionBehavior (later)',
    files: each({ inTurn: true }),
    steps: [
      ['start', { items: ['a', 'b'] }],
      ['do A', { items: ['a', 'changed'] }],
      ['sees A', { item: 'b' }],
    ],
  },
  {
    id: 'mi-11',
    source: 'MultiInstanceIncidentTest.shouldCreateIncidentIfInputVariableNotFound',
    files: each({}),
    steps: [
      'start',
      ['incident', { errorType: 'EXTRACT_VALUE_ERROR' }],
      ['set', { items: [1] }],
      'resolve',
      'open A',
    ],
  },
  {
    id: 'mi-12',
    source: 'MultiInstanceIncidentTest.shouldCreateIncidentIfInputVariableIsNotAnArray',
    files: each({}),
    steps: [['start', { items: 'one' }], 'incident', 'open -'],
  },
  {
    id: 'mi-14',
    source: 'BpmnVariableMappingBehavior.getVariableScopeKey',
    files: each({ in: { l: '=0' }, out: { l: '=item * 2' }, collect: '=l + 1' }),
    steps: [['start', { items: [1, 2] }], 'do A x2', ['sees B', { results: [3, 5], l: undefined }]],
  },
  {
    id: 'mi-15',
    source: 'MultiInstanceCallActivityTest.shouldCollectOutputFromChildInstance',
    files: [
      main(line(callOf('C', 'child', {}, { each: '=items', collect: '=r', out: { r: '=x' } }), 'B')),
      child(line('A')),
    ],
    steps: [
      ['start', { items: [1, 2] }],
      ['do A #2', { x: 'b' }],
      ['do A #1', { x: 'a' }],
      ['sees B', { results: ['a', 'b'], x: undefined }],
    ],
  },
  {
    id: 'mi-16',
    source: 'MultiInstanceReceiveTaskTest',
    files: main(line(receive('R', { message: message('m', '=item'), each: '=items', collect: '=r' }), 'B')),
    steps: [
      ['start', { items: ['a', 'b'] }],
      ['publish', { name: 'm', key: 'b', variables: { r: 2 } }],
      ['publish', { name: 'm', key: 'a', variables: { r: 1 } }],
      ['sees B', { results: [1, 2] }],
    ],
  },
  {
    id: 'mi-17',
    source: 'MultiInstanceBodyProcessor.beforeExecutionPathCompleted',
    files: each({ collect: '=r', until: '=count(results[item = "yes"]) >= 2' }),
    steps: [['start', { items: [1, 2, 3] }], ['do A #1', { r: 'yes' }], ['do A #2', { r: 'yes' }], 'open B'],
  },
  {
    id: 'mi-19',
    source: 'MultiInstanceSubProcessTest',
    files: main(
      line(
        sub('S', [line(job('A', { each: '=item', collect: '=item * 10 + loopCounter' }))], {
          each: '=items',
          collect: '=results',
          inTurn: true,
        }),
        'B',
      ),
    ),
    steps: [
      ['start', { items: [[1, 2], [3]] }],
      'do A x2',
      'do A',
      ['sees B', { results: [[11, 22], [31]] }],
    ],
  },
  {
    id: 'mi-20',
    source:
      'MultiInstanceSubProcessTest.shouldCorrelateMessagesToEventSubProcessForEachSubProcess; pull request 12877',
    files: main(
      line(sub('S', [line('A'), eventSub('E', message('m', '=item'), ['C', 'end'])], { each: '=items' })),
    ),
    steps: [
      ['start', { items: ['a', 'b'] }],
      ['publish', { name: 'm', key: 'b' }],
      'open A, C',
      ['sees C', { item: 'b' }],
      ['sees A', { item: 'a' }],
    ],
  },
  {
    id: 'mi-21',
    source: 'MultiInstanceActivityTransformer: a loop marker is not read',
    files: main(line(job('A', { raw: '<standardLoopCharacteristics/>' }), 'B')),
    steps: ['start', 'do A', 'open B'],
  },
  {
    id: 'mi-22',
    source: 'MultiInstanceActivityTest.shouldCollectNestedOutputElements',
    files: each({ collect: '=r.n' }),
    steps: [
      ['start', { items: [1, 2], r: 'outer' }],
      ['sees A #1', { r: null }],
      ['do A #1', { r: { n: 1 } }],
      ['do A #2', { r: { n: 2 } }],
      ['sees B', { results: [1, 2], r: 'outer' }],
    ],
  },
  {
    id: 'mi-24',
    source: 'MultiInstanceIncidentTest.shouldUseTheSameLoopVariablesWhenIncidentResolved; issue 6933',
    files: main(line(sub('S', [line('A')], { each: '=items', ...guard }))),
    steps: [
      ['start', { items: [1, 2, 3] }],
      'incident *',
      ['set', { x: 1 }],
      'resolve',
      'open A x3',
      ['sees A #1', { loopCounter: 1 }],
      ['sees A #3', { loopCounter: 3 }],
    ],
  },
];
