/**
 * The commands for a running engine, by noun and verb. Beside each verb stands the single word that named the command up to
 * release 0.2.0, or null. Scripts use those words, so they work for ever, but no help lists them.
 */

interface Noun {
  readonly description: string;
  readonly verbs: Readonly<Record<string, string | null>>;
  /** These verbs are further spellings of other commands, each of which is named by its noun and verb. */
  readonly synonyms?: Readonly<Record<string, string>>;
}

export const nouns: Readonly<Record<string, Noun>> = {
  incident: { description: 'Failures that wait for a person.', verbs: { list: 'incidents' } },
  instance: {
    description: 'Find, repair and end the instances of processes.',
    verbs: {
      list: 'instances',
      show: 'instance',
      attempts: 'attempts',
      timings: null,
      explain: null,
      set: null,
      retry: 'retry',
      'fire-timer': null,
      resolve: null,
      move: 'move',
      migrate: 'migrate',
      rerun: null,
      cancel: 'cancel',
      block: 'block',
      erase: null,
    },
  },
  operation: {
    description: 'Follow and steer changes to many instances at once, and erasures.',
    verbs: { list: null, show: null, pause: null, resume: null, cancel: null },
    synonyms: { close: 'operation cancel' },
  },
  task: {
    description: 'Find and repair the tasks that workers fetch.',
    verbs: {
      list: 'tasks',
      show: 'task',
      retry: 'retry-task',
      resolve: 'resolve-task',
      replay: 'replay-task',
      discard: 'discard-task',
    },
  },
  'user-task': {
    description: 'Find and do the tasks that wait for people.',
    verbs: {
      list: 'user-tasks',
      show: 'user-task',
      claim: 'claim',
      unclaim: 'unclaim',
      assign: 'assign',
      complete: 'complete',
    },
  },
  job: {
    description: 'Enqueue and follow jobs, which need no process. A job is named by the id of its run.',
    verbs: {},
    synonyms: {
      list: 'run list',
      show: 'run show',
      enqueue: 'run enqueue',
      retry: 'run retry',
      cancel: 'run cancel',
      erase: 'run erase',
    },
  },
  run: {
    description: 'Groups of jobs, which can wait for each other.',
    verbs: {
      list: 'runs',
      show: 'run',
      enqueue: 'enqueue',
      finish: 'finish-run',
      retry: null,
      cancel: 'cancel-run',
      erase: null,
    },
  },
  schedule: {
    description: 'Jobs that are added at the times of a cron expression.',
    verbs: { list: null, set: null, pause: null, resume: null, run: null, delete: null },
  },
  'timer-start': {
    description: 'The timers that start processes.',
    verbs: { list: null, run: null, skip: null, pause: null, resume: null },
  },
  message: {
    description: 'Messages that came early, and wait for their instance.',
    verbs: { list: 'messages', discard: 'discard-message' },
  },
  delivery: {
    description: 'Outgoing messages that have not been delivered.',
    verbs: { list: 'deliveries', requeue: 'requeue-delivery', resolve: null, discard: 'discard-delivery' },
    synonyms: { retry: 'delivery requeue' },
  },
  'dead-letter': {
    description: 'Inputs that the engine could not process.',
    verbs: { list: 'dead-letters', show: 'dead-letter', replay: 'replay', discard: 'discard-dead-letter' },
    synonyms: { retry: 'dead-letter replay' },
  },
  deployment: { description: 'The stored versions of packages.', verbs: { list: null } },
  hold: {
    description: 'The work that an engine with --hold would do at once, or twice.',
    verbs: { show: null },
  },
  service: {
    description: 'Limit and pause the work that goes to another system.',
    verbs: { list: 'services', policy: 'service-policy', pause: 'pause', resume: 'resume' },
  },
  contract: {
    description: 'The schemas and task options of channels.',
    verbs: { list: 'contracts', publish: 'publish-contract', test: 'test-contract' },
  },
  worker: {
    description: 'The programs that fetch tasks.',
    verbs: { list: 'workers', revoke: 'revoke-worker', ceilings: null },
  },
  release: {
    description: 'The builds of workers that may register.',
    verbs: { list: 'releases', admit: 'admit-release', withdraw: 'withdraw-release' },
  },
  tenant: {
    description: 'The customers or teams that share the database.',
    verbs: { list: null, remove: null, admit: null, 'withhold-old-texts': null },
  },
  principal: {
    description: 'People and programs, with their roles and keys.',
    verbs: {
      list: 'principals',
      show: 'principal',
      create: 'create-principal',
      update: 'update-principal',
      delete: 'delete-principal',
      'create-key': 'create-key',
      'revoke-key': 'revoke-key',
    },
  },
};
