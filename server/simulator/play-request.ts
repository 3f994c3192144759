/** Makes the request of a scenario's `start` that has a `user`. The user needs no group. */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { StartStep } from '../../definitions/package/scenarios/scenario.ts';
import type { Intake } from '../../engine/intake/intake.ts';
import { onlyRequestStart, requestStartsOf } from '../../engine/intake/requests/request-starts.ts';
import { checkedFields } from '../api/requests/request-form.ts';

export async function playRequest(
  { requests }: Intake,
  model: PackageModel,
  step: StartStep,
  user: string,
): Promise<void> {
  const start = onlyRequestStart(requestStartsOf(model).filter(({ process }) => process.id === step.process));
  const form = {
    fields: checkedFields(start, step.variables),
    startedBy: user,
    owner: user,
    idempotencyKey: null,
  };
  await requests.make(start, form, { actor: null, trace: null });
}
