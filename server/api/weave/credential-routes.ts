/** Credentials in the Weave worker protocol. A channel's `task.credentials` is shown as the connection of its tasks. */
import { sha256 } from '../../../base/sha256.ts';
import { workerError } from '../../../channels/pull/workers/codes.ts';
import type { HeldTask } from '../../../engine/store/workers/held-task.ts';
import { tasksFor } from '../caller-tasks.ts';
import { jsonAnswer, NO_STORE } from '../http/answer.ts';
import { readProof } from './proof.ts';
import { weaveRoute } from './protocol.ts';
import { credentialRequest, proof } from './requests.ts';

export const contextRoute = weaveRoute({
  path: 'tasks/context',
  grant: 'tasks:work',
  body: proof,
  handle: async (call, services) => {
    const { lock } = await readProof(services, call, call.body);
    const task = await tasksFor(services, call).readHeld(lock);
    const slots = [...services.credentials.slotsOf(task).keys()];
    const connection = {
      revision_id: revisionOf(task),
      connector: task.channel,
      config: {},
      allowed_destinations: [],
      secret_slots: slots,
    };
    const body = { expires_at: task.lockExpiresAt, connection: slots.length === 0 ? null : connection };
    return jsonAnswer(200, body, NO_STORE);
  },
});

export const credentialsRoute = weaveRoute({
  path: 'tasks/credentials',
  grant: 'tasks:work',
  body: credentialRequest,
  handle: async (call, services) => {
    const { lease, connection_revision_id: revisionId, slot } = call.body;
    const { lock } = await readProof(services, call, lease);
    const tasks = tasksFor(services, call);
    if (revisionOf(await tasks.readHeld(lock)) !== revisionId) {
      const message = `Connection ${revisionId} is not the one that tasks/context names for this task.`;
      throw workerError('SUTRA.CREDENTIAL.DENIED', message);
    }
    const { value, expiresAt } = await tasks.credential(lock, slot);
    return jsonAnswer(200, { value, provider_version: null, expires_at: expiresAt }, NO_STORE);
  },
});

/** Derives the revision of a channel's connection, as a version 8 UUID. It is constant, because a deployment never changes. */
function revisionOf({ deploymentId, channel }: HeldTask): string {
  const hex = sha256(`${deploymentId}/${channel}`).toString('hex');
  return hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*$/, '$1-$2-8$3-8$4-$5');
}
