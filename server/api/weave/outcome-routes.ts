/** Completions and failures of the Weave worker protocol. Every outcome that is taken answers with a receipt. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { InexactJson } from '../../../definitions/data/values/exact-json.ts';
import type { TaskReceipt } from '../../../engine/ports/task-completion.ts';
import { taskRefusal } from '../../../engine/tasks/refusals.ts';
import { tasksFor } from '../caller-tasks.ts';
import { jsonAnswer, type Answer } from '../http/answer.ts';
import { canonicalJson } from './canonical-json.ts';
import { readProof } from './proof.ts';
import { weaveRoute } from './protocol.ts';
import { completeRequest, failRequest } from './requests.ts';

export const completeRoute = weaveRoute({
  path: 'tasks/complete',
  grant: 'tasks:work',
  body: completeRequest,
  handle: async (call, services) => {
    const { lease, completion_id: completionId, output } = call.body;
    const { lock } = await readProof(services, call, lease);
    // Output that cannot be kept exactly goes to the codec as it came, and gets the receipt of a bad result.
    const json = output instanceof InexactJson ? output.text : canonicalJson(output);
    const result = { contentType: 'application/json', body: Buffer.from(json) };
    const { receipt } = await tasksFor(services, call).complete({
      completionId,
      result,
      isStrict: true,
      ...lock,
    });
    return receiptAnswer(receipt, completionId);
  },
});

export const failRoute = weaveRoute({
  path: 'tasks/fail',
  grant: 'tasks:work',
  body: failRequest,
  handle: async (call, services) => {
    const { completion_id: completionId, code, outcome } = call.body.error;
    const { lock } = await readProof(services, call, call.body.lease);
    const { receipt } = await tasksFor(services, call).fail({
      completionId,
      code,
      outcome,
      message: code,
      details: null,
      retries: null,
      retryTimeoutMs: null,
      isStrict: true,
      ...lock,
    });
    return receiptAnswer(receipt, completionId);
  },
});

function receiptAnswer(receipt: TaskReceipt | undefined, completionId: string): Answer {
  if (receipt === undefined) throw new InvariantError('a strict outcome was taken without a receipt');
  // The native API accepts the same result under a new id as a duplicate. Here the lease is over.
  if (receipt.completionId !== completionId) throw taskRefusal('LOCK_LOST', receipt.taskId);
  return jsonAnswer(200, {
    task_id: receipt.taskId,
    generation: receipt.generation,
    completion_id: completionId,
    accepted_at: receipt.acceptedAt,
    status: receipt.status,
    ...evidenceOf(receipt),
  });
}

function evidenceOf({ status, reasonCode, isUnavailable, outputHash }: TaskReceipt): object {
  if (status === 'rejected') {
    const isSecret = reasonCode === 'SUTRA.EXTERNAL_TASK.SECRET_OUTPUT';
    return {
      accepted_output_hash: null,
      reason_code: isSecret ? 'WV-SCHEMA-SECRET_VALUE' : 'WV-SCHEMA-CLASSIFICATION',
    };
  }
  if (isUnavailable !== true) return { accepted_output_hash: outputHash };
  const omissions = [{ path: '/accepted_output_hash', reason: 'uncertain_derived' }];
  return { unavailable: true, payload_match: 'unavailable', omissions };
}
