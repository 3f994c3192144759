/** Creates and checks lease proofs, by which a Weave worker shows that it holds a task's lock. */
import { workerError } from '../../../channels/pull/workers/codes.ts';
import type { LockProof } from '../../../engine/ports/task-completion.ts';
import type { Registration } from '../../../engine/store/workers/workers.ts';
import { taskRefusal } from '../../../engine/tasks/refusals.ts';
import { callerOf } from '../caller-tasks.ts';
import type { Services } from '../services.ts';
import type { WeaveCall } from './protocol.ts';
import type { Proof } from './requests.ts';

/** The token carries its generation, so that a proof with another generation is refused without a query. */
export function proofOf(taskId: string, generation: number, owner: string, lockToken: string): Proof {
  return { task_id: taskId, generation, owner, token: `${generation}.${lockToken}` };
}

/** @throws EngineError unless the caller registered this worker for the path's tenant and project */
export async function workerOf(
  { workers }: Pick<Services, 'workers'>,
  call: WeaveCall<unknown>,
  workerId: string,
): Promise<Registration> {
  const worker = await workers.identify(workerId, callerOf(call));
  if (worker.tenant === call.params.tenant && worker.module === call.params.module) return worker;
  throw workerError(
    'SUTRA.WORKER.FORBIDDEN',
    `Worker ${workerId} is not registered for this tenant and project.`,
  );
}

/** Checks the proof's worker, and converts the proof to a lock. The task service checks whether that lock is still held. */
export async function readProof(
  services: Pick<Services, 'workers'>,
  call: WeaveCall<unknown>,
  { task_id: taskId, generation, owner, token }: Proof,
): Promise<{ readonly worker: Registration; readonly lock: LockProof }> {
  const worker = await workerOf(services, call, owner);
  const prefix = `${generation}.`;
  if (!token.startsWith(prefix)) throw taskRefusal('LOCK_LOST', taskId);
  return { worker, lock: { taskId, workerId: owner, lockToken: token.slice(prefix.length) } };
}
