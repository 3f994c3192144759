/** Jobs: their settings, failures and timeouts. */
import { main } from './support/bpmn.ts';
import { job, line } from './support/nodes.ts';

const working = (options) => main(line(job('A', options), 'Z'));

export const scenarios = [
  {
    id: 'job-01',
    source: 'JobWorkerElementTest.shouldCreateJobWithCustomHeaders',
    files: working({ headers: { url: 'https://example.org/?a=1&b', Mode: '=not evaluated' } }),
    steps: [
      'start',
      [
        'has A',
        {
          retries: 3,
          customHeaders: { url: 'https://example.org/?a=1&b', Mode: '=not evaluated' },
          elementId: 'A',
          processDefinitionId: 'p',
          processDefinitionVersion: 1,
        },
      ],
    ],
  },
  {
    id: 'job-02',
    source: 'JobWorkerElementTest.shouldCreateJobWithJobRetriesExpression, …JobTypeExpression',
    files: working({ type: '="ship-" + how', retries: '=n + 1' }),
    steps: [
      ['start', { how: 'air', n: 4 }],
      ['has ship-air', { retries: 5 }],
    ],
    types: ['ship-air'],
  },
  {
    id: 'job-04',
    source: 'FailJobTest.shouldFailJobAndRetryWithBackOff',
    files: working({}),
    steps: ['start', ['fail A', { retries: 1, retryBackOff: 500 }], 'open A', 'elapsed 500'],
  },
  {
    id: 'job-05',
    source: 'JobFailIncidentTest.shouldResolveIncidentIfJobRetriesIncreased',
    files: working({}),
    steps: [
      'start',
      ['fail A', { retries: 0, errorMessage: 'down' }],
      ['incident', { errorType: 'JOB_NO_RETRIES', errorMessage: 'down', elementId: 'A' }],
      'retry',
      'do A',
      'open Z',
    ],
  },
  {
    id: 'job-06',
    source: 'FailJobTest.shouldFailWithVariables',
    files: working({}),
    steps: [
      'start',
      ['fail A', { retries: 1, variables: { page: 3 } }],
      ['sees A', { page: 3 }],
      'do A',
      ['sees Z', { page: undefined }],
    ],
  },
  {
    id: 'job-07',
    source: 'JobTimeOutTest.shouldTimeOutJob',
    files: working({}),
    steps: ['start', ['grab A', { timeout: 1000 }], ['has A', { retries: 3 }]],
  },
  {
    id: 'job-09',
    source: 'CompleteJobTest.shouldRejectCompletionIfJobIsCompleted',
    files: working({}),
    steps: ['start', ['do A', { x: 1 }], ['again', { x: 2 }], 'status 4xx', ['sees Z', { x: 1 }]],
  },
  {
    id: 'job-10',
    source: 'CancelProcessInstanceTest',
    files: working({}),
    steps: ['start', ['grab A', { timeout: 60000 }], 'cancel', 'again', 'status 404'],
  },
  {
    id: 'job-11',
    source: 'JobFailIncidentTest.shouldRejectResolveIncidentIfJobRetriesStillZero',
    files: working({}),
    steps: ['start', ['fail A', { retries: 0 }], 'incident', 'resolve', 'status 4xx', 'incident'],
  },
  {
    id: 'job-12',
    source: 'JobWorkerElementTest: a type is any text',
    files: main(
      line(
        job('A', { type: 'io.camunda:http-json:1' }),
        job('B', { type: 'Send welcome mail' }),
        job('C', { type: 'billing/charge' }),
      ),
    ),
    steps: ['start', 'do io.camunda:http-json:1', 'do Send welcome mail', 'do billing/charge', 'ended'],
  },
  {
    id: 'job-14',
    source: 'ActivateJobsTest: a timeout has no ceiling',
    files: working({}),
    steps: ['start', ['grab A', { timeout: 604800000 }], 'again', 'open Z'],
    instead: { refusal: /exceeds sutra.external-task.max-lock-duration/ },
  },
  {
    id: 'job-15',
    source: 'FailJobTest: a back-off has no ceiling',
    files: working({}),
    steps: ['start', ['fail A', { retries: 1, retryBackOff: 259200000 }], 'open -', 'noIncident'],
    instead: { refusal: /exceeds sutra.external-task.max-retry-timeout/ },
  },
  {
    id: 'job-16',
    source: 'JobWorkerElementIncidentTest.shouldCreateIncidentIfJobTypeExpressionEvaluationFailed',
    files: working({ type: '=missing' }),
    steps: ['start', ['incident', { errorType: 'EXTRACT_VALUE_ERROR' }]],
  },
  {
    id: 'job-17',
    source: 'UpdateVariableDocumentTest; REST API, Update element instance variables',
    files: working({}),
    steps: ['start', ['set', { x: 2 }], ['holds', { x: 2 }]],
  },
  {
    id: 'job-18',
    source: 'TaskHeadersTransformer',
    files: working({ headers: { a: '1', empty: '' } }),
    steps: ['start', ['has A', { customHeaders: { a: '1' } }]],
  },
];
