/** A deployed module with a release and a worker, spoken to in the Weave worker protocol. Answers are parsed strictly. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { eventually } from '../../../support/eventually.ts';
import { CHANNEL, created, digestOf, order, shop } from '../../../support/releases.ts';

export const WEAVE = { SUTRA_COMPAT_WEAVE: 'true', SUTRA_ENVIRONMENT: 'staging' };

const instant = z.iso.datetime({ offset: true });
const Lease = z.strictObject({
  proof: z.strictObject({
    task_id: z.uuid(),
    generation: z.int().min(1),
    owner: z.uuid(),
    token: z.string().min(1).max(200),
  }),
  input: z.json(),
  operation_key: z.string(),
  deadline: instant,
  expires_at: instant,
  capability: z.string(),
  worker_release_id: z.uuid(),
});
const identity = { task_id: z.uuid(), generation: z.int(), completion_id: z.uuid(), accepted_at: instant };
const accepted = z.enum(['completed', 'failed', 'ignored']);
const Receipt = z.union([
  z.strictObject({ ...identity, status: accepted, accepted_output_hash: z.string() }),
  z.strictObject({
    ...identity,
    status: z.literal('rejected'),
    accepted_output_hash: z.null(),
    reason_code: z.enum(['WV-SCHEMA-SECRET_VALUE', 'WV-SCHEMA-CLASSIFICATION']),
  }),
  z.strictObject({
    ...identity,
    status: accepted,
    unavailable: z.literal(true),
    payload_match: z.literal('unavailable'),
    omissions: z.array(z.unknown()),
  }),
]);
const ANSWERS = {
  'tasks/claim': z.array(Lease),
  'tasks/heartbeat': Lease,
  'tasks/complete': Receipt,
  'tasks/fail': Receipt,
};
const WeaveError = z.strictObject({ code: z.string(), message: z.string() });

export const prefixOf = (module: string) => `/api/v1/tenants/test/projects/${module}/environments/staging`;

export function releaseOf(module: string, capability: object = {}, more: object = {}) {
  const declared = {
    taskType: 'record',
    taskVersion: '1.0.0',
    inputSchema: { type: 'object' },
    outputSchema: { type: 'object' },
    sideEffect: 'idempotency_key',
    timeoutSeconds: 180,
  };
  return { image_digest: digestOf(module), capabilities: [{ ...declared, ...capability }], ...more };
}

/** `409 WV-LEASE`, or `200 completed`. */
export const shown = ({ status, body }) => `${status} ${body.code ?? body.status}`;

export async function project(
  admin,
  worker,
  module,
  { capability = {}, release = {}, capacity = 10, ...parts } = {},
) {
  await admin.deploy(shop({ module, ...parts }));
  const post = async (path, body, as = worker) => {
    const answer = await as.post(`${prefixOf(module)}/${path}`, body);
    assert.equal(answer.headers.get('content-type'), 'application/json');
    (answer.status < 300 ? ANSWERS[path] : WeaveError)?.parse(answer.body);
    return answer;
  };
  const { id: releaseId } = await created(
    post('worker-releases', releaseOf(module, capability, release), admin),
  );
  const register = async (as = worker) =>
    (await created(post('workers', { release_id: releaseId, task_types: [CHANNEL], capacity }, as))).id;
  const workerId = await register();
  const claim = (limit = 1, id = workerId) => post('tasks/claim', { worker_id: id, limit });
  return {
    post,
    releaseId,
    workerId,
    register,
    claim,
    start: (body?) => order(admin, module, body),
    take: (id = workerId) => eventually(async () => (await claim(1, id)).body[0]),
    complete: ({ proof }, output = {}, id = randomUUID()) =>
      post('tasks/complete', { lease: proof, completion_id: id, output }),
    fail: ({ proof }, outcome, id = randomUUID()) =>
      post('tasks/fail', { lease: proof, error: { completion_id: id, code: 'HANDLER_FAILED', outcome } }),
    incidents: async (instanceId) =>
      (await admin.get(`/sutra/incidents?instanceId=${instanceId}`)).body.incidents.map(({ code }) => code),
  };
}
