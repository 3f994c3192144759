/**
 * These test files of each release run against today's build. They cover the SDK, the client and the native API, and take
 * about two minutes together. A subject is taken from the first release that had it.
 */
export const SAMPLES: Readonly<Record<string, readonly string[]>> = {
  '0.1.0': [
    'worker/worker',
    'channels/pull/lock-calls',
    'intake/main-path',
    'intake/correlation',
    'intake/starts',
    'intake/instance-commands',
    'e2e/registered',
  ],
  '0.2.0': [
    'worker/client',
    'worker/contract-tasks',
    'contracts/receipts',
    'runs/replay',
    'api/user-tasks/forms',
  ],
  '0.3.0': [
    'worker/client',
    'testing/test-engine',
    'tasks/own-terms',
    'api/tenants/same-keys',
    'intake/history',
    'intake/incidents',
    'server/mount',
  ],
  '0.4.0': [
    'worker/send-batches',
    'testing/races',
    'testing/silent-values',
    'runs/debounce',
    'api/rest/history-order',
    'api/camunda/v7/application-queries',
  ],
  '0.5.0': [
    'events/sdk',
    'runs/single-jobs',
    'contracts/new-input',
    'contracts/failure-reports',
    'testing/flow-outcomes',
    'intake/deadlines-of-failures',
  ],
  '0.6.0': ['worker/context', 'intake/called-flows', 'runs/lists', 'contracts/overdue-reports'],
  '0.7.0': ['intake/stable-keys', 'services/http-channels', 'worker/ignored-errors'],
};

interface Difference {
  readonly version: string;
  readonly test: string;
  /** The test must fail with this error, so that the entry excuses nothing else. */
  readonly error: RegExp;
  /** This says why no program of the release is broken. */
  readonly reason: string;
}

export const ACCEPTED_DIFFERENCES: readonly Difference[] = [
  {
    version: '0.1.0',
    test: 'with a lockToken that is null',
    error: /SUTRA\.EXTERNAL_TASK\.NOT_FOUND/,
    reason: "Since 0.7.0, null counts as absent in a worker's request. A parameter may take more.",
  },
  ...[
    'answers a message that comes again as a duplicate of the first and runs nothing',
    'by id under one idempotency key start one instance',
  ].map((test) => ({
    version: '0.1.0',
    test,
    error: /duplicate: true,\n.*\n\+ +warnings: \[\n.*\n\+ +code: 'SUTRA\.INBOUND\.KEY_REUSED'/,
    reason:
      'Since 0.8.0, the answer to a known key with other content has a warning. An answer may gain fields.',
  })),
  {
    version: '0.1.0',
    test: 'carries keys like __proto__ as data',
    error: /\+ +'n'\n/,
    reason: 'It gets the task that the test of the duplicate has left, which stops at that warning.',
  },
  {
    version: '0.2.0',
    test: 'upgrades a step to a version that its input fits, and to no other',
    error: /\+ +'retry policy'/,
    reason:
      'Since 0.3.0, the list of what differs between two versions also names the retry policy and the replay safety. An answer may gain such values.',
  },
  {
    version: '0.6.0',
    test: 'lists of jobs and reports equal their items on postgresql',
    error: /\+ +asked_time: 'in \d+ for [\da-f]{64}'/,
    reason: "The test compares the engine's own rows, which have had another salted column since 0.8.0.",
  },
];
