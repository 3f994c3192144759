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
  {
    version: '0.2.0',
    test: 'upgrades a step to a version that its input fits, and to no other',
    error: /\+ +'retry policy'/,
    reason:
      'Since 0.3.0, the list of what differs between two versions also names the retry policy and the replay safety. An answer may gain such values.',
  },
];
