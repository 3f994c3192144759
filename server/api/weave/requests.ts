/** The request bodies of the Weave worker protocol. */
import { z } from 'zod';
import { isUuid } from '../../../base/new-id.ts';
import { DIGEST_FORM, isReleaseDigest } from '../../../definitions/model/release-digest.ts';
import { isJsonObject } from '../http/parse-request.ts';

const MAX_ITEMS = 100;
/** The longest timeout is a century, which the database can still add to the current time. */
const MAX_TIMEOUT_SECONDS = 36_500 * 86_400;

const uuid = z.string().refine(isUuid, 'must be a UUID').toLowerCase();
const upTo100 = z.int().min(1).max(MAX_ITEMS);
const anyObject = z.custom(isJsonObject, 'must be an object');
const schema = z.custom(
  (given) => typeof given === 'boolean' || isJsonObject(given),
  'must be a JSON Schema',
);
const exactType = z
  .string()
  .max(255)
  .regex(/^[^@]+@[^@]+$/, 'must be type@version');

const capability = z.strictObject({
  taskType: z.string().regex(/^[^@\s]{1,180}$/, 'must have 1 to 180 characters, without @ or spaces'),
  taskVersion: z
    .string()
    .max(64)
    .regex(/^\d+\.\d+\.\d+(?:-[0-9A-Za-z.-]+)?(?:\+[0-9A-Za-z.-]+)?$/, 'must be a semantic version'),
  inputSchema: schema,
  outputSchema: schema,
  sideEffect: z.enum(['read_only', 'idempotent', 'idempotency_key', 'non_idempotent']),
  timeoutSeconds: z.int().min(1).max(MAX_TIMEOUT_SECONDS),
});

export function channelOf({ taskType, taskVersion }: z.output<typeof capability>): string {
  return `${taskType}@${taskVersion}`;
}

export const releaseRequest = z
  .strictObject({
    image_digest: z.string().refine(isReleaseDigest, `must be ${DIGEST_FORM}`),
    capabilities: z
      .array(capability)
      .min(1)
      .max(MAX_ITEMS)
      .refine((all) => new Set(all.map(channelOf)).size === all.length, 'names a type and version twice'),
    credential_capabilities: z.array(exactType).max(MAX_ITEMS).optional(),
    connector_bindings: z.array(z.unknown()).max(MAX_ITEMS).optional(),
  })
  .refine(
    ({ capabilities, credential_capabilities: names = [] }) =>
      names.every((name) => capabilities.some((one) => channelOf(one) === name)),
    { path: ['credential_capabilities'], error: 'must be among the capabilities' },
  );

export const workerRequest = z.strictObject({
  release_id: uuid,
  task_types: z.array(exactType).min(1).max(MAX_ITEMS),
  capacity: upTo100,
  identity: anyObject.nullish(),
});

export const claimRequest = z.strictObject({ worker_id: uuid, limit: upTo100, worker: anyObject.nullish() });

export const proof = z.strictObject({
  task_id: uuid,
  generation: z.int().min(1),
  owner: uuid,
  token: z.string().min(1).max(200),
});

export type Proof = z.output<typeof proof>;

export const completeRequest = z.strictObject({
  lease: proof,
  completion_id: uuid,
  output: z.custom((given) => given !== undefined, 'is required'),
});

export const failRequest = z.strictObject({
  lease: proof,
  error: z.strictObject({
    completion_id: uuid,
    code: z.string().regex(/^[A-Z][A-Z0-9_-]{0,63}$/, 'must be a capital and up to 63 of A-Z, 0-9, _ and -'),
    outcome: z.enum(['not_started', 'failed', 'unknown']).default('unknown'),
    effect: z.enum(['none', 'unknown']).optional(),
  }),
});

export const credentialRequest = z.strictObject({
  lease: proof,
  connection_revision_id: uuid,
  slot: z.string().min(1).max(100),
});
