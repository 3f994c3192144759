/**
 * `POST /v2/resources/{resourceKey}/deletion`. A package never changes, so the active one is deployed again without the file, or
 * drained if nothing else is in it. A recorded version is also marked as deleted, because an earlier one can be started.
 */
import { EngineError } from '../../../../../base/engine-error.ts';
import type { PackageModel } from '../../../../../definitions/model/package-model.ts';
import { isInScope } from '../../../../../engine/ports/scope.ts';
import { markVersionDeleted } from '../../../../../engine/store/camunda/versions.ts';
import type { Answer } from '../../../http/answer.ts';
import type { Services } from '../../../services.ts';
import { notFound, type CamundaCall } from '../../shared/camunda-route.ts';
import { removeFile } from '../../shared/deploy-upload.ts';
import { exists, findOne, instances, isIn } from '../../shared/lists/listing.ts';
import { answerOf } from '../answers.ts';
import { holdersOf, resourcesOf, type KeyedResource } from '../definitions.ts';
import { definitionPlaceOf } from '../keys.ts';
import { route } from '../protocol.ts';
import { optionalBody, type RequestBody } from '../request-body.ts';
import { longKeyOf } from '../short-keys.ts';
import { numberingOf } from '../versions.ts';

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
  const first = place && (await services.deployments.model(place.deploymentId));
  const found = first && resourcesOf(first)[place.index - 1];
  const holders = found && (await holdersOf(services, first, found.name, found.key));
  if (
    !holders ||
    holders.stored?.isDeleted ||
    found.kind === 'decision' ||
    !isInScope(call.scope, holders.model.identity)
  )
    throw notFound(
      `Expected to find a process, decision requirements or a form with key ${resourceKey.slice(0, 50)}, but none was found.`,
    );
  const { model, deploymentIds } = holders;
  // The file can have another path in the package that carried it over.
  const resource = resourcesOf(model).find(({ key }) => key === found.key) ?? found;
  if (resource.kind === 'process') await refuseIfNeeded(services, model, resource, deploymentIds);
  await removeFile(services, model, resource.path, call.scope, await numberingOf(services, [model]));
  await markVersionDeleted(services.database, deploymentIds, resource.name);
  return answerOf(services, call, null, { resourceKey, batchOperation: undefined });
}

async function refuseIfNeeded(
  services: Services,
  model: PackageModel,
  { id: processId, path }: KeyedResource,
  deploymentIds: readonly string[],
): Promise<void> {
  const other = [...model.processes.values()].find(
    ({ id, place }) => id !== processId && place.file === path,
  );
  if (other !== undefined)
    throw new EngineError(
      'SUTRA.COMPAT.RESOURCE_IN_USE',
      `The file of ${processId} also has the process ${other.id}; upload it again without ${processId}.`,
    );
  const running = [
    isIn('definition', ...deploymentIds.map((id) => `${id} ${processId}`)),
    exists('endedAt', false),
  ];
  if ((await findOne(instances, services, null, ...running)) !== null)
    throw new EngineError(
      'SUTRA.COMPAT.RESOURCE_IN_USE',
      `This version of ${processId} still has running instances; cancel or migrate them first.`,
    );
}
