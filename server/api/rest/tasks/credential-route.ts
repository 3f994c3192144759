/** The route by which the holder of a task's lock leases a credential. See docs/reference/task-options.md. */
import { tasksFor } from '../../caller-tasks.ts';
import { jsonAnswer, NO_STORE } from '../../http/answer.ts';
import { object } from '../request-fields.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';
import { LOCK_CODES, workerCall } from './lock-routes.ts';
import { name, taskBody, taskId, workerId } from './task-requests.ts';

export const credentialRoute = defineRoute({
  ...workerCall('{id}/credentials', 'leaseCredential'),
  summary: "Gives the holder of the lock the secret of one of the channel's credential slots.",
  params: { id: taskId },
  body: taskBody('CredentialRequest', object({ workerId, lockToken: name, slot: name })),
  answers: { 200: jsonDoc('The secret. It must not be cached.', 'CredentialLease') },
  codes: [...LOCK_CODES, 'SUTRA.CREDENTIAL.DENIED', 'SUTRA.CREDENTIAL.UNAVAILABLE'],
  handle: async (call, services) => {
    const { slot, ...proof } = call.body;
    const lease = await tasksFor(services, call).credential({ taskId: call.params.id, ...proof }, slot);
    return jsonAnswer(200, lease, NO_STORE);
  },
});
