/** JSON Schemas of the responses about releases, workers and credentials. */
import { WORKER_STATUSES } from '../../../../engine/store/queries/workers.ts';
import { EFFECTS } from '../../../../engine/store/workers/releases.ts';
import {
  count,
  flag,
  instant,
  listOf,
  object,
  oneOf,
  orNull,
  schemaRef,
  stringMap,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const anyIfNull: Schema = { ...orNull(text), description: 'Null: any.' };

export const releaseSchemas: Readonly<Record<string, Schema>> = {
  Release: object({
    id: uuid,
    digest: text,
    tenant: anyIfNull,
    module: anyIfNull,
    capabilities: listOf(
      object({ channel: text, effect: orNull(oneOf(EFFECTS)), credentials: flag, 'timeoutMs?': count }),
    ),
    metadata: stringMap,
    admittedAt: instant,
    withdrawnAt: orNull(instant),
  }),
  ReleasePage: object({ releases: listOf(schemaRef('Release')), nextCursor: orNull(text) }),
  Worker: object({
    id: text,
    kind: oneOf(['registered']),
    name: orNull(text),
    principalId: orNull(text),
    releaseId: uuid,
    releaseDigest: text,
    tenant: anyIfNull,
    module: anyIfNull,
    channels: listOf(text),
    capacity: count,
    activeLocks: count,
    status: oneOf(WORKER_STATUSES),
    registeredAt: instant,
    lastContactAt: { ...instant, description: 'Exact to ten seconds.' },
    revokedAt: orNull(instant),
  }),
  WorkerPage: object({ workers: listOf(schemaRef('Worker')), nextCursor: orNull(text) }),
  CredentialLease: object({ value: text, expiresAt: { ...instant, description: 'The end of the lock.' } }),
};
