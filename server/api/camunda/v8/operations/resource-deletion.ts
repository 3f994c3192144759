/**
 * `POST /v2/resources/{resourceKey}/deletion`. A package never changes, so the active one is deployed again without the file, or
 * drained if nothing else is in it. A version that is no longer active needs no change, because it starts nothing.
 */
import { EngineError } from '../../../../../base/engine-error.ts';
import type { PackageModel } from '../../../../../definitions/model/package-model.ts';
import { isInScope } from '../../../../../engine/ports/scope.ts';
import type { Answer } from '../../../http/answer.ts';
import type { Services } from '../../../services.ts';
import { notFound, type CamundaCall } from '../../shared/camunda-route.ts';
import { removeFile } from '../../shared/deploy-upload.ts';
import { exists, findOne, instances, isIn } from '../../shared/lists/listing.ts';
import { answerOf } from '../answers.ts';
import { resourcesOf } from '../definitions.ts';
import { definitionPlaceOf } from '../keys.ts';
import { route } from '../protocol.ts';
import { optionalBody, type RequestBody } from '../request-body.ts';
import { longKeyOf } from '../short-keys.ts';

export const deletionRoute = route(
  'POST',
  'resources/{resourceKey}/deletion',
  { grant: 'deploy', checksScope: true, body: optionalBody(['operationReference']) },
  deleteResource,
);

async function deleteResource(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const { resourceKey = '' } = call.params;
  call.body.optionalReference('operationReference');
  const place = definitionPlaceOf(await longKeyOf(services.database, resourceKey));
  const model = place && (await services.deployments.model(place.deploymentId));
  const resource =
    model && isInScope(call.scope, model.identity) ? resourcesOf(model)[place.index - 1] : undefined;
  if (model === null || resource === undefined || resource.kind === 'decision')
    throw notFound(
      `Expected to find a process, decision requirements or a form with key ${resourceKey.slice(0, 50)}, but none was found.`,
    );
  if (resource.kind === 'process') await refuseIfNeeded(services, model, resource.id, resource.path);
  await removeFile(services, model, resource.path, call.scope);
  return answerOf(services, call, null, { resourceKey, batchOperation: undefined });
}

async function refuseIfNeeded(
  services: Services,
  model: PackageModel,
  processId: string,
  path: string,
): Promise<void> {
  const other = [...model.processes.values()].find(
    ({ id, place }) => id !== processId && place.file === path,
  );
  if (other !== undefined)
    throw new EngineError(
      'SUTRA.COMPAT.RESOURCE_IN_USE',
      `The file of ${processId} also has the process ${other.id}; upload it again without ${processId}.`,
    );
  const running = [isIn('definition', `${model.deploymentId} ${processId}`), exists('endedAt', false)];
  if ((await findOne(instances, services, null, ...running)) !== null)
    throw new EngineError(
      'SUTRA.COMPAT.RESOURCE_IN_USE',
      `This version of ${processId} still has running instances; cancel or migrate them first.`,
    );
}
