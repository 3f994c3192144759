/** JSON Schemas of the responses about searches, processes, queues, throughput and settings. */
import {
  count,
  flag,
  instant,
  largeCount,
  listOf,
  object,
  oneOf,
  orNull,
  schemaRef,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const label = { ...text, description: 'The words that the picture has for the element, or else its id.' };

const isCut: Schema = {
  ...flag,
  description: 'There were too many rows to count. The real numbers are higher.',
};
const series: Schema = { ...listOf(count), description: 'A count for each interval, oldest first.' };
const amount = orNull(text);
const spread = orNull(
  object({ count, p50: amount, p95: amount, max: amount }, 'ISO-8601 durations; null without calls.'),
);
const percentiles = {
  count: { ...count, description: 'Visits that ended. An estimate if `isSampled`.' },
  measuredCount: { ...count, description: 'The visits that the percentiles come from.' },
  p50Ms: largeCount,
  p95Ms: largeCount,
};
const timing = (description: string): Schema => ({ ...orNull(schemaRef('Timing')), description });

export const statisticsSchemas: Readonly<Record<string, Schema>> = {
  ProcessList: object({
    processes: listOf(
      object({
        id: text,
        name: orNull(text),
        tenant: text,
        module: text,
        version: text,
        deploymentId: text,
        state: oneOf(['active', 'draining']),
        startChannels: listOf(text),
        startsById: flag,
        running: count,
        failed: count,
      }),
    ),
    isCut,
  }),
  ProcessDiagram: object({
    name: orNull(text),
    xml: {
      ...orNull(text),
      description: 'BPMN with a diagram, which can be deployed. Null: none could be laid out.',
    },
    isLaidOut: { ...flag, description: 'The engine made the layout, because the file has none.' },
    picture: orNull(
      object(
        {
          xml: {
            ...text,
            description: 'BPMN for a viewer, with one shape for one step. It cannot be deployed.',
          },
          shapes: listOf(
            object({
              id: { ...text, description: 'The id of a shape or an arrow in the picture.' },
              elementIds: {
                ...listOf(text),
                description: 'The element that it draws, and then those that it hides.',
              },
              detail: { ...orNull(text), description: 'The step or the expression in full.' },
            }),
          ),
        },
        'What the console draws for a process that is laid out.',
      ),
    ),
    elements: listOf(
      object({
        id: text,
        name: orNull(text),
        kind: text,
        parentId: text,
        incoming: listOf(text),
        outgoing: listOf(text),
        label,
        isStep: {
          ...flag,
          description: 'Its author wrote it, and it is more than a frame, a join, or a plain start or end.',
        },
        isUndo: { ...flag, description: 'It is an undo step, or stands in one.' },
        isRecorded: { ...flag, description: "The package's `audit: true` covers it." },
        outgoingLabels: {
          ...listOf(text),
          description: 'The words on each of `outgoing`, which may be empty.',
        },
        calledProcessIds: { ...listOf(text), description: 'The processes that it calls by name.' },
      }),
    ),
    ends: {
      ...listOf(text),
      description: 'The ids that an instance can have in its `ends`.',
    },
  }),
  ElementStatistics: object({
    elements: listOf(object({ elementId: text, instances: count, incidents: count })),
    uncounted: {
      ...count,
      description:
        'Instances that release 0.1.0 wrote last, until the engine has read them in the background.',
    },
    callers: {
      ...orNull(
        object({
          instances: count,
          elements: listOf(object({ elementId: text, instances: count, incidents: count })),
          isCut,
        }),
      ),
      description: 'The instances that have called the process and wait in it. Null: nothing calls it.',
    },
    ended: {
      ...orNull(
        object({
          ends: listOf(
            object({
              elementId: text,
              instances: count,
              countsCallers: { ...flag, description: 'Instances that have called the process count too.' },
              isCut,
            }),
          ),
          unknown: object({ instances: count, isCut }, 'The ended instances whose ends are not known.'),
        }),
      ),
      description: 'The retained instances that have ended, by end. Null: the index is still being built.',
    },
    isCut,
  }),
  ValueSearch: object(
    {
      variable: orNull(text),
      value: { ...orNull(text), description: 'Null: the search is for a range.' },
      indexedPaths: { ...listOf(text), description: 'The searchable paths whose index was read.' },
      isHidden: {
        ...flag,
        description:
          'A live package hides this variable, or some variable if none was named. A hidden value never matches.',
      },
      scannedCount: {
        ...count,
        description: 'The rows that this request read one by one, without an index.',
      },
      reachedAt: {
        ...orNull(instant),
        description: 'When the last of them was created. Null: the scan has ended, or not begun.',
      },
      isComplete: { ...flag, description: 'False: more may match. Ask again with `nextCursor`.' },
    },
    'What a search by value has covered.',
  ),
  Retention: object({
    instanceMs: orNull(largeCount),
    runMs: largeCount,
    idleRunMs: largeCount,
    operationMs: largeCount,
    workerMs: largeCount,
    auditMs: largeCount,
  }),
  QueueList: object({
    queues: listOf(
      object({
        tenant: text,
        module: text,
        channel: text,
        ready: { ...count, description: 'Tasks that wait for a worker.' },
        locked: count,
        delayed: { ...count, description: 'Tasks that wait for the time of their next attempt.' },
        held: { ...count, description: 'Tasks of failed or paused instances.' },
        failed: { ...count, description: 'Terminal tasks.' },
        oldestReadyAt: orNull(instant),
      }),
    ),
    isCut,
  }),
  Throughput: object({
    from: instant,
    intervalMs: largeCount,
    started: series,
    ended: series,
    channels: listOf(object({ tenant: text, module: text, channel: text, completed: series })),
    isCut,
  }),
  TenantList: object({
    tenants: listOf(
      object({
        tenant: text,
        instances: { ...count, description: 'Running and failed instances.' },
        tasks: { ...count, description: 'Tasks and jobs that are ready, locked or delayed.' },
        deliveries: { ...count, description: 'Outgoing messages that have not been delivered.' },
        schedules: count,
        started: { ...count, description: 'Instances that were started in the period.' },
        completed: { ...count, description: 'Tasks and jobs that were completed in the period.' },
        share: {
          type: 'number',
          description: "Its part of all starts and completions in the caller's scope, from 0 to 1.",
        },
      }),
    ),
    since: {
      ...instant,
      description: 'The start of the period. A busy engine counts a shorter one than was asked for.',
    },
    removed: listOf(
      object({
        tenant: text,
        operationId: uuid,
        isEmpty: { ...flag, description: 'False while the operation still deletes its rows.' },
      }),
    ),
    completedWithoutTenant: {
      ...count,
      description: 'Completed tasks whose instance or run is deleted, so that their tenant is unknown.',
    },
    isCut,
  }),
  CeilingList: object({
    ceilings: listOf(
      object({
        key: text,
        value: text,
        asked: spread,
        used: spread,
        exceeded: {
          ...listOf(
            object({
              source: text,
              tenant: text,
              module: orNull(text),
              mostAsked: amount,
              count: orNull(count),
              lastAt: orNull(instant),
            }),
          ),
          description:
            'What exceeds the ceiling and was not refused. An active package has no count and no time.',
        },
        refusedCount: count,
        refused: listOf(
          object({
            workerId: orNull(text),
            principalId: orNull(text),
            principal: orNull(text),
            tenant: orNull(text),
            mostAsked: amount,
            count,
            lastAt: instant,
          }),
        ),
      }),
    ),
    lastReload: orNull(
      object({
        at: instant,
        errors: listOf(text),
        changed: listOf(object({ key: text, value: text })),
        needRestart: listOf(text),
      }),
    ),
  }),
  Timing: object({
    ...percentiles,
    trend: {
      ...listOf(object({ interval: count, ...percentiles })),
      description: 'The intervals in which a visit ended, counted from 0.',
    },
  }),
  Timings: object({
    from: instant,
    to: instant,
    intervalMs: largeCount,
    instanceCount: { ...count, description: 'The instances that were active in the period.' },
    sampledCount: { ...count, description: 'Those whose history was read.' },
    isSampled: flag,
    isCut,
    duration: timing('Of whole instances, from start to end.'),
    elements: listOf(
      object({
        elementId: text,
        name: orNull(text),
        label,
        isStep: { ...flag, description: 'Its author wrote it, and its time is not that of another element.' },
        kind: text,
        duration: timing('From the arrival of a token until it left.'),
        waiting: timing(
          'From the creation of a task until a worker locked it, for tasks that ended at their first attempt.',
        ),
        working: timing('From the last lock of a task until its result.'),
      }),
    ),
  }),
  SettingList: object({
    settings: {
      ...orNull(
        listOf(object({ key: text, value: orNull(text), source: oneOf(['default', 'file', 'environment']) })),
      ),
      description: 'Null: the program that embeds the engine built the settings itself.',
    },
  }),
};
