/** The commands for a running engine, by noun and verb, in the order of the help. */

interface Noun {
  readonly description: string;
  readonly verbs: readonly string[];
}

export const nouns: Readonly<Record<string, Noun>> = {
  incident: { description: 'Failures that wait for a person.', verbs: ['list'] },
  instance: {
    description: 'Find, repair and end the instances of processes.',
    verbs: [
      'list',
      'show',
      'attempts',
      'timings',
      'explain',
      'reveal',
      'set',
      'retry',
      'fire-timer',
      'set-timer',
      'resolve',
      'move',
      'migrate',
      'rerun',
      'pause',
      'resume',
      'cancel',
      'block',
      'erase',
    ],
  },
  operation: {
    description: 'Follow and steer changes to many instances at once, and erasures.',
    verbs: ['list', 'show', 'pause', 'resume', 'cancel'],
  },
  task: {
    description: 'Find and repair the tasks that workers fetch.',
    verbs: ['list', 'show', 'retry', 'resolve', 'replay', 'discard'],
  },
  'user-task': {
    description: 'Find and do the tasks that wait for people.',
    verbs: ['list', 'show', 'claim', 'unclaim', 'assign', 'complete'],
  },
  job: {
    description: 'Enqueue and follow jobs, which need no process. A job is named by the id of its run.',
    verbs: ['list', 'show', 'enqueue', 'finish', 'retry', 'cancel', 'discard', 'erase'],
  },
  schedule: {
    description: 'Jobs that are added at the times of a cron expression.',
    verbs: ['list', 'set', 'pause', 'resume', 'run', 'delete'],
  },
  'timer-start': {
    description: 'The timers that start processes.',
    verbs: ['list', 'run', 'skip', 'pause', 'resume'],
  },
  message: {
    description: 'Messages that came early, and wait for their instance.',
    verbs: ['list', 'discard'],
  },
  delivery: {
    description: 'Outgoing messages that have not been delivered.',
    verbs: ['list', 'retry', 'resolve', 'discard'],
  },
  'dead-letter': {
    description: 'Inputs that the engine could not process.',
    verbs: ['list', 'show', 'retry', 'discard'],
  },
  deployment: { description: 'The stored versions of packages.', verbs: ['list', 'download', 'repair'] },
  hold: {
    description: 'The work that an engine with --hold would do at once, or twice.',
    verbs: ['show'],
  },
  service: {
    description: 'Limit and pause the work that goes to another system.',
    verbs: ['list', 'policy', 'pause', 'resume'],
  },
  contract: {
    description: 'The schemas and task options of channels.',
    verbs: ['list', 'publish', 'test'],
  },
  worker: {
    description: 'The programs that fetch tasks.',
    verbs: ['list', 'revoke', 'ceilings'],
  },
  release: {
    description: 'The builds of workers that may register.',
    verbs: ['list', 'admit', 'withdraw'],
  },
  tenant: {
    description: 'The customers or teams that share the database.',
    verbs: ['list', 'remove', 'admit'],
  },
  principal: {
    description: 'People and programs, with their roles and keys.',
    verbs: ['list', 'show', 'create', 'update', 'delete', 'create-key', 'revoke-key'],
  },
};
