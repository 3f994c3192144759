/** Execution listeners and task listeners. */
import { bpmn, main } from './support/bpmn.ts';
import { ends, error, job, line, message, node, on, sub, user, waits } from './support/nodes.ts';

const heard = (options) => main(line(job('A', { listen: ['start L', 'end M'], ...options }), 'Z'));
const tasked = (taskListen, options) => main(line(user('U', { taskListen, ...options }), 'A'));

export const scenarios = [
  {
    id: 'lis-01',
    source: 'ExecutionListenerTaskElementsTest.shouldCompleteTaskWithMultipleExecutionListeners',
    files: heard({ listen: ['start K', 'start L', 'end M'] }),
    steps: ['start', 'open K', 'do K', 'open L', 'do L', 'open A', 'do A', 'open M', 'do M', 'open Z'],
  },
  {
    id: 'lis-02',
    source: 'manual execution-listeners, start listeners: variables are local',
    files: heard({}),
    steps: [
      ['start', { x: 1 }],
      ['do L', { x: 2, l: 1 }],
      ['sees A', { x: 2, l: 1 }],
      'do A',
      'do M',
      ['sees Z', { x: 1, l: undefined }],
    ],
    instead: {
      warning: /the variables that it returns are not local to the element/,
      steps: [['start', { x: 1 }], ['do L', { x: 2, l: 1 }], 'do A', 'do M', ['sees Z', { x: 2, l: 1 }]],
    },
  },
  {
    id: 'lis-04',
    source: 'ExecutionListenerTest.shouldCompleteProcessWithMultipleExecutionListeners',
    files: bpmn('p', [line('A')], { listen: ['start L', 'end M'] }),
    steps: ['start', ['do L', { x: 1 }], ['sees A', { x: 1 }], 'do A', 'running', 'do M', 'ended'],
  },
  {
    id: 'lis-05',
    source: 'ExecutionListenerTest.shouldAllowServiceTaskToAccessVariableFromProcessStartListener',
    files: bpmn('p', [line('A')], { listen: ['start L'] }),
    steps: ['start', 'open L', ['do L', { x: 1 }], ['sees A', { x: 1 }]],
  },
  {
    id: 'lis-06',
    source:
      'ExecutionListenerGatewayElementsTest.shouldSetVariableInStartListenerForExclusiveGatewayCondition',
    files: main(
      ['start', node('exclusiveGateway')('G', { listen: ['start L'] }), '=x = 1', 'A', 'end1'],
      ['G', 'else', 'B', 'end2'],
    ),
    steps: ['start', ['do L', { x: 1 }], 'open A'],
  },
  {
    id: 'lis-07',
    source: 'REST API, Activate jobs; BpmnJobBehavior',
    files: heard({}),
    steps: ['start', ['has L', { kind: 'EXECUTION_LISTENER', listenerEventType: 'START', elementId: 'A' }]],
  },
  {
    id: 'lis-09',
    source: 'ExecutionListenerTaskElementsTest.shouldCreateIncidentForStartElWhenNoRetriesLeft…',
    files: heard({}),
    steps: ['start', ['fail L', { retries: 0 }], 'incident', 'retry', 'do L', 'open A'],
  },
  {
    id: 'lis-10',
    source: 'JobWorkerTaskProcessor.onTerminate: no end listener',
    files: main(line(job('A', { listen: ['end M'] })), [on('A', error('x')), 'B', 'end2']),
    steps: ['start', 'throw A x', 'open B'],
  },
  {
    id: 'lis-11',
    source:
      'ExecutionListenerTest.shouldAccessVariableFromEmbeddedSubProcessStartListenerInSubProcessServiceTask',
    files: main(line(sub('S', [line('A')], { listen: ['start L', 'end M'] }), 'Z')),
    steps: ['start', ['do L', { x: 1 }], ['sees A', { x: 1 }], 'do A', 'do M', 'open Z'],
  },
  {
    id: 'lis-12',
    source: 'manual execution-listeners: a start listener may set the correlation key',
    files: main(line(waits('W', message('m'), { listen: ['start L'] }), 'A')),
    steps: ['start', ['do L', { key: 'k' }], ['publish', { name: 'm' }], 'open A'],
  },
  {
    id: 'lis-14',
    source: 'manual execution-listeners, Task headers',
    files: heard({ headers: { h: '1' } }),
    steps: ['start', ['has L', { customHeaders: { h: '1' } }]],
  },
  {
    id: 'lis-15',
    source: 'manual user-task-listeners, Correcting user task data',
    files: tasked(['creating L']),
    steps: [
      'start',
      ['has L', { kind: 'TASK_LISTENER', listenerEventType: 'CREATING' }],
      ['correct L', { corrections: { assignee: 'ada', priority: 80 } }],
      ['has U', { assignee: 'ada', priority: 80 }],
    ],
  },
  {
    id: 'lis-16',
    source: 'manual user-task-listeners, Denying the lifecycle transition',
    files: tasked(['completing L']),
    steps: [
      'start',
      ['do U', { x: 1 }],
      ['sees L', { x: 1 }],
      ['correct L', { denied: true }],
      'open U',
      ['holds', { x: undefined }],
    ],
  },
  {
    id: 'lis-17',
    source: 'manual user-task-listeners: assigning runs for the assignee of the model',
    files: tasked(['assigning L'], { assign: { assignee: 'ada' } }),
    steps: ['start', ['correct L', { corrections: { assignee: 'bob' } }], ['has U', { assignee: 'bob' }]],
  },
  {
    id: 'lis-19',
    source: 'manual user-task-listeners',
    files: tasked(['completing K', 'completing L']),
    steps: [
      'start',
      ['do U', { x: 1 }],
      'jobs K',
      ['correct K', {}],
      'jobs L',
      ['correct L', {}],
      ['sees A', { x: 1 }],
    ],
  },
  {
    id: 'lis-20',
    source: 'ExecutionListenerTest; BpmnJobBehavior',
    files: bpmn(
      'p',
      [['start', job('A', { listen: ['end L'], in: { y: '=1' } }), ends('end', null, { listen: ['end M'] })]],
      { listen: ['start K', 'end N'] },
    ),
    steps: [
      'start',
      ['has K', { kind: 'EXECUTION_LISTENER', elementId: 'p', listenerEventType: 'START' }],
      'do K',
      ['has A', { kind: 'BPMN_ELEMENT' }],
      'do A',
      ['has L', { elementId: 'A', listenerEventType: 'END' }],
      'do L',
      ['has M', { elementId: 'p_end', listenerEventType: 'END' }],
      'do M',
      ['has N', { elementId: 'p', listenerEventType: 'END' }],
    ],
  },
  {
    id: 'lis-21',
    source: 'JobFailProcessor (later)',
    files: heard({}),
    steps: [
      'start',
      ['fail L', { retries: 0 }],
      ['incident', { errorType: 'EXECUTION_LISTENER_NO_RETRIES' }],
    ],
  },
  {
    id: 'lis-22',
    source: 'JobFailProcessor (later)',
    files: tasked(['creating L']),
    steps: [
      'start',
      ['fail L', { retries: 0 }],
      ['incident', { errorType: 'TASK_LISTENER_NO_RETRIES', elementId: 'U' }],
      'retry',
      'do L',
      'open U',
    ],
  },
];
