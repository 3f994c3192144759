/** Admits, lists and withdraws releases. See docs/reference/task-options.md. */
import { z } from 'zod';
import { isUuid } from '../../../../base/new-id.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { readRelease } from '../../../../channels/pull/workers/releases.ts';
import { DIGEST_FORM, isReleaseDigest } from '../../../../definitions/model/release-digest.ts';
import { listReleases } from '../../../../engine/store/queries/workers.ts';
import { EFFECTS } from '../../../../engine/store/workers/releases.ts';
import { jsonAnswer } from '../../http/answer.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { list, object, orNull } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from '../rest-route.ts';
import { name } from '../tasks/task-requests.ts';

export const MAX_CAPABILITIES = 100;
export const MAX_METADATA_BYTES = 4_096;

export const releaseReference = z
  .string()
  .refine((given) => isUuid(given) || isReleaseDigest(given), `must be a release's id, or ${DIGEST_FORM}`);

const capability = object({
  channel: name,
  effect: orNull(z.enum(EFFECTS)),
  credentials: z.boolean().default(false).describe("The release may ask for the channel's credentials."),
}).meta({ id: 'Capability' });

const admission = object({
  digest: z.string().refine(isReleaseDigest, `must be ${DIGEST_FORM}`),
  capabilities: list(z.union([name, capability]), MAX_CAPABILITIES)
    .transform((given) =>
      given.map((one) =>
        typeof one === 'string' ? { channel: one, effect: null, credentials: false } : one,
      ),
    )
    .refine((all) => new Set(all.map(({ channel }) => channel)).size === all.length, 'names a channel twice'),
  tenant: orNull(name).describe('Default: every tenant.'),
  module: orNull(name).describe('Default: every module.'),
  metadata: z
    .record(name, z.string())
    .refine(
      (given) => Buffer.byteLength(JSON.stringify(given)) <= MAX_METADATA_BYTES,
      `has more than ${MAX_METADATA_BYTES} bytes of JSON`,
    )
    .default({})
    .describe('Notes for people, such as the commit.'),
});

const tag = 'releases and workers';
const params = { id: uuidOf("a release's id") };
const BY_ID = ['SUTRA.RELEASE.NOT_FOUND'];

const common = { method: 'GET', grant: 'deployments:read', tag } as const;

export const releaseRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/admin/releases',
    concerns: about.workers,
    grant: 'deploy',
    operationId: 'admitRelease',
    tag,
    summary: 'Admits a build of a worker, with the channels that it can serve. A release never changes.',
    body: jsonBody('AdmitReleaseRequest', admission),
    answers: { 200: jsonDoc('Admitted before.', 'Release'), 201: jsonDoc('Admitted.', 'Release') },
    codes: ['SUTRA.RELEASE.CONFLICT', 'SUTRA.WORKER.FORBIDDEN'],
    auditDetail: ({ body: { digest } }) => ({ digest }),
    handle: async ({ body, scope }, { workers }) => {
      const { release, isNew } = await workers.admit(body, scope);
      return jsonAnswer(isNew ? 201 : 200, release);
    },
  }),
  defineRoute({
    method: 'DELETE',
    path: '/admin/releases/{id}',
    concerns: about.workers,
    grant: 'deploy',
    operationId: 'withdrawRelease',
    tag,
    summary: 'Withdraws a release: its workers are revoked, and no new one can register.',
    params,
    checksScope: true,
    answers: { 200: jsonDoc('Withdrawn.', 'Release') },
    codes: BY_ID,
    handle: async ({ params: { id }, scope }, { workers }) =>
      jsonAnswer(200, await workers.withdraw(id, scope)),
  }),
  defineRoute({
    ...common,
    path: '/sutra/releases',
    concerns: about.workers,
    operationId: 'listReleases',
    summary: 'Lists the releases, newest first.',
    query: { ...q.filters(lists.releases), ...q.paging() },
    answers: { 200: jsonDoc('A page of releases.', 'ReleasePage') },
    handle: async ({ query: { limit, cursor, ...filter }, scope }, { database }) => {
      const { rows, nextCursor } = await listReleases(database, { scope, ...filter }, { limit, cursor });
      return jsonAnswer(200, { releases: rows, nextCursor });
    },
  }),
  defineRoute({
    ...common,
    path: '/sutra/releases/{id}',
    concerns: about.workers,
    operationId: 'getRelease',
    summary: 'Shows one release.',
    params,
    checksScope: true,
    answers: { 200: jsonDoc('The release.', 'Release') },
    codes: BY_ID,
    handle: async ({ params: { id }, scope }, { database }) =>
      jsonAnswer(200, await readRelease(database, id, scope)),
  }),
];
