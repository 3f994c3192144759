/** Incidents, and what goes on beside them. */
import { child, main } from './support/bpmn.ts';
import {
  callOf,
  eventSub,
  fork,
  guard,
  job,
  line,
  message,
  on,
  script,
  sub,
  timer,
  waits,
} from './support/nodes.ts';

const broken = (...branch) => main(...fork([job('X', guard), 'end1'], [...branch, 'end2']));

export const scenarios = [
  {
    id: 'inc-01',
    source: 'BpmnIncidentBehavior: an incident belongs to one element instance',
    files: broken('A', 'B'),
    steps: ['start', 'incident', 'do A', 'open B'],
    instead: { warning: /all branches of the instance stand still/, steps: ['start', 'incident', 'open -'] },
  },
  {
    id: 'inc-02',
    source: 'BpmnIncidentBehavior; MessageCorrelationTest',
    files: broken(waits('W', message('m')), 'B'),
    steps: [['start', { key: 'k' }], 'incident', ['publish', { name: 'm' }], 'open B'],
    instead: { refusal: /must be repaired first/ },
  },
  {
    id: 'inc-04',
    source: 'MultiInstanceIncidentTest',
    files: main(line(job('A', { each: '=items', in: { y: '=assert(item, item > 0)' } }))),
    steps: [['start', { items: [1, 0, 2] }], 'incident', 'open A x2'],
    instead: {
      warning: /all branches of the instance stand still/,
      steps: [['start', { items: [1, 0, 2] }], 'incident', 'open -'],
    },
  },
  {
    id: 'inc-05',
    source: 'ExclusiveGatewayTest.shouldResolveIncidentsWhenTerminating',
    files: main(line(sub('S', [['start', 'xor', '=x > 1', 'end']])), [on('S', timer('PT0.5S')), 'B', 'end2']),
    steps: ['start', 'open B', 'noIncident'],
  },
  {
    id: 'inc-06',
    source: 'InterruptingEventSubprocessTest.shouldTerminateXorWithIncident',
    files: main(['start', 'xor', '=x > 1', 'end'], eventSub('E', message('m'), ['B', 'end'])),
    steps: [['start', { key: 'k' }], 'incident', ['publish', { name: 'm' }], 'open B', 'noIncident'],
  },
  {
    id: 'inc-07',
    source: 'CallActivityTest.shouldTriggerBoundaryEventOnChildInstanceTermination',
    files: [
      main(line(callOf('C', 'child')), [on('C', timer('PT0.5S')), 'B', 'end2']),
      child(line(job('X', guard))),
    ],
    steps: ['start', 'open B'],
  },
  {
    id: 'inc-09',
    source: 'JobFailIncidentTest',
    files: main(...fork(['A', 'end1'], ['B', 'C', 'end2'])),
    steps: ['start', ['fail A', { retries: 0 }], 'incident', 'do B', 'open C'],
  },
  {
    id: 'inc-10',
    source: 'ScriptTaskExpressionTest.shouldResolveIncidentIfScriptExpressionEvaluationFailed',
    files: main(line(script('F', '=assert(x, x != null)', 'r'), 'A')),
    steps: [
      'start',
      ['incident', { errorType: 'EXTRACT_VALUE_ERROR' }],
      ['set', { x: 1 }],
      'resolve',
      ['sees A', { r: 1 }],
    ],
  },
];
