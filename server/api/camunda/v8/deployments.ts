/** `POST /v2/deployments`: the uploaded models become a package. */
import { EngineError } from '../../../../base/engine-error.ts';
import { decodeField, type FormPart } from '../../../../base/http/multipart.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { decisionsIn } from '../../../../definitions/package/calls.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import type { Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { formParts, type CamundaCall } from '../shared/camunda-route.ts';
import { deployUpload, differencesOf } from '../shared/deploy-upload.ts';
import { packagePathOf, type UploadedFile, type PackageRequest } from '../shared/package-of-files.ts';
import { answerOf } from './answers.ts';
import { commonVersionOf, definitionsIn, formVersionOf, resourcesOf } from './definitions.ts';
import { deploymentKeyOf } from './keys.ts';
import { route } from './protocol.ts';
import { invalidRequest } from './request-body.ts';
import { tenantIdOf, tenantOfRequest } from './tenants.ts';
import { numberUpload } from './versions.ts';

/** Each entry of the answer has one of these fields. */
const NO_RESOURCE = {
  processDefinition: undefined,
  decisionDefinition: undefined,
  decisionRequirements: undefined,
  form: undefined,
  resource: undefined,
};

export const deploymentsRoute = route('POST', 'deployments', { grant: 'deploy', body: formParts }, deploy);

async function deploy(services: Services, call: CamundaCall<readonly FormPart[]>): Promise<Answer> {
  const request = readUpload(call.body);
  call.releaseBody();
  const { files, tenant } = request;
  const upload = await deployUpload(services, request, call.scope, (...models) =>
    numberUpload(services, ...models),
  );
  const { deployed, model } = upload;
  const version = await afterCommit(commonVersionOf(services, model));
  const byPath = new Map(files.map(({ fileName }) => [packagePathOf(fileName), fileName]));
  const processes = definitionsIn(model, version).flatMap((definition) => {
    const resourceName = byPath.get(model.processes.get(definition.processDefinitionId)?.place.file ?? '');
    return resourceName === undefined ? [] : [{ processDefinition: { ...definition, resourceName } }];
  });
  const resources = [
    ...processes,
    ...decisionViews(model, byPath, version),
    ...formViews(model, byPath, version),
  ];
  const deployments = resources.map((resource) => ({ ...NO_RESOURCE, ...resource }));
  const { deploymentId } = deployed;
  const answer = { deploymentKey: deploymentKeyOf(deploymentId), tenantId: tenantIdOf(tenant), deployments };
  const warnings = [...upload.warnings, ...differencesOf(deployed)];
  // Camunda 8 refuses models without an executable process. Storing them does no harm, so this is only a warning.
  if (processes.length === 0 && [...byPath.keys()].some((path) => path?.endsWith('.bpmn')))
    warnings.push('The upload has no executable process, so none can be started; set isExecutable="true".');
  const view = warnings.length === 0 ? answer : { ...answer, warnings };
  return afterCommit(answerOf(services, call, { deploymentId, rootId: null }, view));
}

function formViews(
  model: PackageModel,
  byPath: ReadonlyMap<string | null, string>,
  commonVersion: number,
): readonly object[] {
  const tenantId = tenantIdOf(model.identity.tenant);
  return [...model.forms.values()].flatMap(({ id, path }) => {
    const resourceName = byPath.get(path);
    const { key, version } = formVersionOf(model, id, commonVersion);
    return resourceName === undefined
      ? []
      : [{ form: { formId: id, formKey: key, version, resourceName, tenantId } }];
  });
}

/** Describes the decisions of the uploaded files. */
function decisionViews(
  model: PackageModel,
  byPath: ReadonlyMap<string | null, string>,
  commonVersion: number,
): readonly object[] {
  const resources = resourcesOf(model, commonVersion);
  const names = new Map(decisionsIn(model).map(({ id, decision }) => [id, decision.name]));
  return resources.flatMap(({ kind, id, path, key, version }) => {
    const resourceName = byPath.get(path);
    if (kind !== 'decisionRequirements' || resourceName === undefined) return [];
    const common = {
      decisionRequirementsId: id,
      decisionRequirementsKey: key,
      tenantId: tenantIdOf(model.identity.tenant),
    };
    const views = resources
      .filter((each) => each.kind === 'decision' && each.path === path)
      .map((each) => ({
        decisionDefinition: {
          decisionDefinitionId: each.id,
          decisionDefinitionKey: each.key,
          name: names.get(each.id),
          version: each.version,
          ...common,
        },
      }));
    const decisionRequirementsName = model.decisions.models.find(({ file }) => file === path)?.name;
    return [
      ...views,
      { decisionRequirements: { decisionRequirementsName, resourceName, version, ...common } },
    ];
  });
}

/** @throws SUTRA.COMPAT.REQUEST_INVALID, UPLOAD_REFUSED */
function readUpload(parts: readonly FormPart[]): PackageRequest {
  const files: UploadedFile[] = [];
  let tenantId: string | null = null;
  for (const part of parts) {
    if (part.name === 'tenantId' && tenantId === null) {
      tenantId = decodeField(part);
    } else if (part.name === 'resources') {
      files.push({ fileName: fileNameOf(part.fileName), content: part.content });
    } else {
      const name = quoteText(part.name);
      throw invalidRequest(
        'body',
        `The part ${name} is unknown or comes twice; known are resources and one tenantId.`,
      );
    }
  }
  if (files.length === 0) throw invalidRequest('resources', 'At least one part resources is required.');
  return { files, tenant: tenantOfRequest(tenantId), deploymentName: null, dialect: 'camunda8' };
}

/** Checks an uploaded file's name. A file that no package can hold is refused instead of being left out. */
function fileNameOf(fileName: string | null): string {
  if (fileName === null || fileName === '') {
    throw invalidRequest('resources', 'A part resources has no file name.');
  }
  if (packagePathOf(fileName) === null) {
    throw new EngineError(
      'SUTRA.COMPAT.UPLOAD_REFUSED',
      `The file ${quoteText(fileName)} is no model of BPMN or DMN, and no form.`,
    );
  }
  return fileName;
}
