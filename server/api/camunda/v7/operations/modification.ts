/** `POST process-instance/{id}/modification`. It can skip any step, so it needs the grant of a move. */
import type { ProcessDefinition } from '../../../../../definitions/model/model.ts';
import type { Modification } from '../../../../../engine/core/state/stimulus.ts';
import { LOOP_SUFFIX } from '../../shared/activity-types.ts';
import { notFound } from '../../shared/camunda-route.ts';
import { instructionsOf } from '../../shared/start-instructions.ts';
import { CamundaFields, requiredFields } from '../camunda-request.ts';
import { elementOf, warnOfListeners } from '../engine-definitions.ts';
import { requireLive } from '../engine-instances.ts';
import { command } from '../protocol.ts';
import { readVariables } from '../variables.ts';

const INSTRUCTION_FIELDS = [
  'type',
  'activityId',
  'transitionId',
  'variables',
  'activityInstanceId',
  'ancestorActivityInstanceId',
  'cancelCurrentActiveActivityInstances',
];

export const modificationRoute = command(
  'POST',
  'process-instance/{id}/modification',
  {
    grant: 'operate',
    body: requiredFields(['instructions', 'annotation', 'skipCustomListeners', 'skipIoMappings']),
  },
  async (services, { params: { id = '' }, body, caller }) => {
    const { process, ref, summary } = await requireLive(services, id);
    if (process === undefined) throw notFound(`the model of ${summary.id} cannot be read here`);
    const given = instructionsOf(body.raw('instructions'), (why) => body.refuse('instructions', why)).map(
      (entry, index) => new CamundaFields(entry, INSTRUCTION_FIELDS, `instructions[${index}].`),
    );
    // A cancelled element runs no listener and no mapping here, and a started one runs its mappings.
    const instructions = given.map((fields) => modificationOf(fields, process, summary.id, body));
    const hasStart = instructions.some(({ action }) => action === 'start');
    if (body.flag('skipIoMappings') === true && hasStart)
      throw body.refuse(
        'skipIoMappings',
        'is not supported for what is started: mappings are part of the model',
      );
    const asksToSkip = body.flag('skipCustomListeners') === true && hasStart;
    const variables = Object.fromEntries(
      given.flatMap((fields, index) =>
        Object.entries(readVariables(fields.raw('variables'), `instructions[${index}].variables`)),
      ),
    );
    if (instructions.length === 0) return;
    const reason =
      (body.raw('annotation') === '' ? null : body.text('annotation', 1_000)) ??
      'modified by a client of Camunda 7';
    await services.instances
      .by(caller.principal)
      .run(ref.instanceId, { kind: 'modify', callId: ref.callId, instructions, variables }, reason);
    if (asksToSkip) warnOfListeners(services, process, summary.id);
  },
);

function modificationOf(
  fields: CamundaFields,
  process: ProcessDefinition,
  instanceId: string,
  request: CamundaFields,
): Modification {
  const isCancel = fields.text('type') === 'cancel';
  const [name, misplaced] = isCancel
    ? ['activityInstanceId', 'ancestorActivityInstanceId']
    : ['ancestorActivityInstanceId', 'activityInstanceId'];
  if (fields.has(misplaced)) throw fields.refuse(misplaced, 'does not go with this type');
  const named = fields.text(name);
  // This is the form that `activityInstanceIdOf` writes.
  const [, elementId, ofInstance, token] = /^(.+):([-0-9a-f]{36}):([1-9]\d{0,9})$/.exec(named ?? '') ?? [];
  const isProcess = !isCancel && named === instanceId;
  if (named !== null && !isProcess && ofInstance !== instanceId)
    throw fields.refuse(
      name,
      'must be the id of an activity in the tree of process-instance/{id}/activity-instances',
    );
  const tokenId = named === null ? null : Number(token ?? 0);
  if (!isCancel)
    return {
      action: 'start',
      elementId: elementOf(fields, process, request).replace(LOOP_SUFFIX, ''),
      tokenId,
    };
  const cancelled = elementId ?? fields.text('activityId')?.replace(LOOP_SUFFIX, '');
  if (cancelled === undefined) throw fields.refuse('activityId', 'or activityInstanceId is required');
  return { action: 'cancel', elementId: cancelled, tokenId };
}
