/** JSON Schemas of the responses about releases, workers and credentials. */
import { UNSERVED_REASONS } from '../../../../channels/pull/monitoring/backlog.ts';
import { WORKER_KINDS, WORKER_STATUSES } from '../../../../engine/store/queries/workers.ts';
import { EFFECTS } from '../../../../engine/store/workers/releases.ts';
import {
  count,
  flag,
  instant,
  largeCount,
  listOf,
  object,
  oneOf,
  orNull,
  page,
  stringMap,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const anyIfNull: Schema = { ...orNull(text), description: 'Null: any.' };

const backlog = {
  ready: count,
  locked: count,
  paused: { ...count, description: 'The ready tasks whose service is paused.' },
  oldestAgeSeconds: { type: 'number', minimum: 0 },
};

export const releaseSchemas: Readonly<Record<string, Schema>> = {
  Release: object({
    id: uuid,
    digest: text,
    tenant: anyIfNull,
    module: anyIfNull,
    capabilities: listOf(
      object({ channel: text, effect: orNull(oneOf(EFFECTS)), credentials: flag, 'timeoutMs?': largeCount }),
    ),
    metadata: stringMap,
    admittedAt: instant,
    withdrawnAt: orNull(instant),
  }),
  ReleasePage: page('releases', 'Release'),
  Worker: object(
    {
      id: text,
      kind: oneOf(WORKER_KINDS),
      name: orNull(text),
      principalId: orNull(text),
      releaseId: orNull(uuid),
      releaseDigest: orNull(text),
      tenant: anyIfNull,
      module: anyIfNull,
      channels: listOf(text),
      slots: { ...count, description: 'Its capacity, or else the most tasks that it asked for at once.' },
      capacity: orNull(count),
      activeLocks: orNull(count),
      isPresent: flag,
      status: oneOf(WORKER_STATUSES),
      registeredAt: orNull(instant),
      lastContactAt: { ...instant, description: 'Exact to ten seconds.' },
      revokedAt: orNull(instant),
    },
    'What only a registration knows is null for a worker of the kind `polling` or `streaming`.',
  ),
  WorkerPage: page('workers', 'Worker'),
  Backlog: object({
    total: { ...count, description: 'Ready and locked tasks.' },
    workable: { ...count, description: 'The total without the paused tasks.' },
    runnable: {
      ...count,
      description: 'The locked tasks, and the ready ones that all limits would let through now.',
    },
    ...backlog,
    queues: listOf(
      object({
        tenant: text,
        module: text,
        channel: text,
        ...backlog,
        unserved: orNull(oneOf(UNSERVED_REASONS)),
      }),
    ),
  }),
  CredentialLease: object({ value: text, expiresAt: { ...instant, description: 'The end of the lock.' } }),
};
