/** JSON Schemas of the responses about starts and signals. */
import { EFFECT_KINDS } from '../../../../base/operate/rerun-words.ts';
import {
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  schemaRef,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const startFields: Readonly<Record<string, Schema>> = {
  tenant: text,
  module: text,
  deploymentId: text,
  processId: text,
  startEventId: text,
};

export const startSchemas: Readonly<Record<string, Schema>> = {
  StartAnswer: object({ instanceId: uuid, duplicate: flag }),
  StartAtAnswer: object({
    instanceId: orNull(uuid),
    duplicate: flag,
    'status?': { ...text, description: 'In a dry run: what it would be.' },
    'preview?': schemaRef('TurnPreview'),
  }),
  RerunAnswer: object({
    instanceId: { ...uuid, description: 'The original.' },
    rerunAs: { ...orNull(uuid), description: 'The copy. Null: a dry run has found none yet.' },
    duplicate: { ...flag, description: 'The copy was started earlier, and the optional fields are absent.' },
    isDryRun: flag,
    'status?': { ...text, description: 'Of the copy, after its first turn.' },
    'deploymentId?': text,
    'version?': text,
    'effects?': listOf(
      object(
        {
          kind: oneOf(EFFECT_KINDS),
          step: text,
          target: orNull(text),
          isOnce: flag,
          isRepeated: {
            ...orNull(flag),
            description: 'The original has done this too. Null: its history cannot tell.',
          },
          message: text,
        },
        'The copy can reach this effect.',
      ),
    ),
    'notes?': listOf(text),
    'warnings?': listOf(text),
  }),
  SignalAnswer: object({
    instances: { ...count, description: 'How many instances waited for it.' },
    starts: { ...count, description: 'How many start events it starts an instance at.' },
    duplicate: flag,
  }),
  ConditionsAnswer: object({
    started: listOf(object({ ...startFields, instanceId: uuid })),
    failed: {
      ...listOf(object({ ...startFields, message: text })),
      description: 'Conditions that have no answer over these variables.',
    },
    duplicate: { ...flag, description: 'The idempotency key was used before: nothing was started now.' },
  }),
  TimerStart: object({
    tenant: text,
    module: text,
    deploymentId: text,
    processId: text,
    elementId: text,
    cron: { ...orNull(text), description: 'Null: the timer is not written as a cron expression.' },
    overlap: oneOf(['allow', 'skip']),
    nextAt: { ...orNull(instant), description: 'Null: it is paused, or its last time has passed.' },
    pausedAt: { ...orNull(instant), description: 'Null: it is not paused.' },
    runningInstanceId: {
      ...orNull(uuid),
      description: 'With `skip`, no instance starts until this one has ended.',
    },
    skippedCount: { ...count, description: 'How many times that instance has blocked.' },
  }),
  SkippedTimerStart: object({
    skippedAt: {
      ...instant,
      description: 'The first time that was left out. Those between it and now are left out too.',
    },
    nextAt: { ...orNull(instant), description: 'Null: the timer has no later time.' },
  }),
  PausedTimes: object({
    pausedAt: {
      ...instant,
      description: 'No time from this one on runs by itself. An overdue time is included.',
    },
  }),
  ResumedTimes: object({
    wasPaused: flag,
    nextAt: { ...orNull(instant), description: 'Null: there is no later time.' },
    missed: {
      ...orNull(
        object({
          outcome: { ...oneOf(['skipped']), description: 'A missed time runs only if you run it by hand.' },
          from: instant,
          until: instant,
          times: {
            ...listOf(instant),
            description:
              'The first 100 times of each current timer, without those that have been run by hand.',
          },
          hasMore: flag,
        }),
      ),
      description: 'The last pause, also in a repeated answer. Null: there has been none.',
    },
  }),
  TimerStartPage: object({
    timerStarts: listOf(schemaRef('TimerStart')),
    nextCursor: orNull(text),
    'warnings?': {
      ...listOf(text),
      description: 'Those about `elementId`, and under the hold those of `GET /sutra/hold`.',
    },
  }),
};
