/** Call activities. */
import { bpmn, child, main } from './support/bpmn.ts';
import { begins, callOf, ends, fork, line, message, on, opens, terminate } from './support/nodes.ts';

const calling = (flags, options, ...more) => [
  main(line(callOf('C', 'child', flags, options), 'Z'), ...more),
  child(line('A')),
];
const newer = { later: [[child(line('B'))]] };

export const scenarios = [
  {
    id: 'call-01',
    source: 'CallActivityTest.shouldCopyVariablesToChild, shouldPropagateVariablesToParent',
    files: calling({}),
    steps: [
      ['start', { x: 1 }],
      ['sees A', { x: 1 }],
      ['do A', { y: 2 }],
      ['sees Z', { x: 1, y: 2 }],
    ],
  },
  {
    id: 'call-02',
    source: 'CallActivityTest.shouldNotPropagateVariablesToParentIfDisabled',
    files: calling({ propagateAllChildVariables: false }),
    steps: [
      ['start', { x: 1 }],
      ['do A', { x: 2, y: 2 }],
      ['sees Z', { x: 1, y: undefined }],
    ],
  },
  {
    id: 'call-04',
    source: 'CallActivityTest.shouldOnlyPropagateVariablesDefinedViaInputMappings',
    files: calling({ propagateAllParentVariables: false }, { in: { y: '=x' } }),
    steps: [
      ['start', { x: 1 }],
      ['seesOnly A', { y: 1 }],
    ],
  },
  {
    id: 'call-05',
    source: 'CallActivityTest.shouldCreateInstanceOfLatestVersionOfCalledElement',
    files: calling({}),
    steps: ['deploy 1', 'start', 'open B'],
    ...newer,
  },
  {
    id: 'call-06',
    source: 'manual choosing-the-resource-binding-type',
    files: calling({ bindingType: 'deployment' }),
    steps: ['deploy 1', 'start', 'open A'],
    ...newer,
  },
  {
    id: 'call-07',
    source: 'manual choosing-the-resource-binding-type',
    files: [
      main(line(callOf('C', 'child', { bindingType: 'versionTag', versionTag: 'v1' }))),
      bpmn('child', [line('A')], { ext: '<zeebe:versionTag value="v1"/>' }),
    ],
    steps: ['deploy 1', 'start', 'open A'],
    ...newer,
  },
  {
    id: 'call-09',
    source: 'CallActivityIncidentTest.shouldResolveIncident',
    files: main(line(callOf('C', 'child'))),
    steps: ['start', ['incident', { errorType: 'CALLED_ELEMENT_ERROR' }], 'deploy 1', 'resolve', 'open B'],
    ...newer,
  },
  {
    id: 'call-10',
    source: 'CallActivityTest.shouldNotPropagateVariablesOnTermination',
    files: [main(line(callOf('C', 'child')), [on('C', message('m')), 'Z', 'end2']), child(line('A', 'B'))],
    steps: [
      ['start', { key: 'k' }],
      ['do A', { y: 1 }],
      ['publish', { name: 'm' }],
      'open Z',
      ['sees Z', { y: undefined }],
    ],
  },
  {
    id: 'call-11',
    source: 'CallActivityTest.shouldRejectCancelChildInstanceCommand',
    files: calling({}),
    steps: ['start', ['has A', { processDefinitionId: 'child' }], 'cancel A', 'status 4xx', 'open A'],
  },
  {
    id: 'call-12',
    source: 'ProcessInstanceElementCompletedApplier; VariableBehavior.mergeDocument',
    files: calling({}, { in: { l: '=1' } }),
    steps: ['start', ['do A', { l: 2 }], ['sees Z', { l: undefined }]],
  },
  {
    id: 'call-14',
    source: 'TerminateEndEventTest.shouldCancelChildProcessInstance',
    files: [
      main(line(callOf('C', 'child'), 'Z')),
      child(...fork(['A', ends('end1', terminate)], ['B', 'end2'])),
    ],
    steps: ['start', ['do A', { y: 1 }], 'open Z', ['sees Z', { y: 1 }]],
  },
  {
    id: 'call-15',
    source: 'CallActivityTest.shouldCreateInstanceOfCalledElementAtNoneStartEvent',
    files: [
      main(line(callOf('C', 'child'))),
      child(line('A'), [{ ...begins(opens('m')), id: 'start2' }, 'B', 'end2']),
    ],
    steps: ['start', 'open A'],
  },
  {
    id: 'call-16',
    source: 'CallActivityProcessor',
    files: main(
      [
        'start',
        'xor',
        '=n > 0',
        callOf('C', 'p', { propagateAllChildVariables: false }, { in: { n: '=n - 1' } }),
        'end1',
      ],
      ['xor', 'else', 'A', 'end2'],
    ),
    steps: [['start', { n: 3 }], ['sees A', { n: 0 }], 'do A', 'ended'],
  },
  {
    id: 'call-17',
    source: 'CallActivityTest.shouldApplyOutputMappings',
    files: calling(
      { propagateAllChildVariables: false, propagateAllParentVariables: false },
      { out: { sum: '=x + y' } },
    ),
    steps: [
      ['start', { x: 1 }],
      ['do A', { y: 2 }],
      ['sees Z', { sum: 3 }],
    ],
  },
];
