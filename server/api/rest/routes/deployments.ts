/** Routes that show deployments: their channels, their processes, and the work that keeps a draining one from retiring. */
import { stringify } from 'yaml';
import { EngineError, type Finding } from '../../../../base/engine-error.ts';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { startPointsOf, type ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../../../definitions/model/package-model.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import {
  listDeployments,
  readDeployment,
  readDeploymentLoad,
  type DeploymentRow,
} from '../../../../engine/store/queries/deployments.ts';
import { readStartTimers } from '../../../../engine/store/triggers/start-timers.ts';
import { bytesAnswer, jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { channelOpenApi } from '../channel-openapi.ts';
import * as about from '../concerns.ts';
import { deploymentParams } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

const YAML_TYPE = 'application/yaml';

const knownFindings = new WeakMap<PackageModel, readonly Finding[]>();

export const deploymentRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments',
    concerns: about.deployments,
    grant: 'deployments:read',
    operationId: 'listDeployments',
    tag: 'deployments',
    summary: 'Deployments, newest first.',
    query: { ...q.filters(lists.deployments), ...q.paging() },
    answers: { 200: jsonDoc('A page of deployments.', 'DeploymentPage') },
    handle: async ({ query: { limit, cursor, ...filter }, scope }, { database }) => {
      const page = await listDeployments(database, { scope, ...filter }, { limit, cursor });
      return jsonAnswer(200, { deployments: page.rows, nextCursor: page.nextCursor });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments/{id}',
    concerns: about.deployments,
    grant: 'deployments:read',
    operationId: 'getDeployment',
    tag: 'deployments',
    summary: 'One deployment with its channels, its processes and what still runs under it.',
    params: deploymentParams,
    answers: { 200: jsonDoc('The deployment.', 'DeploymentDetail') },
    codes: ['SUTRA.DEPLOYMENT.NOT_FOUND'],
    handle: async ({ params }, services) => {
      const deployment = await requireDeployment(services, params.id);
      const [load, startTimers, model] = await Promise.all([
        readDeploymentLoad(services.database, deployment.id),
        readStartTimers(services.database, deployment.id),
        services.deployments.model(deployment.id),
      ]);
      return jsonAnswer(200, { ...deployment, load, startTimers, ...modelView(model) });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments/{id}/findings',
    concerns: about.deployments,
    grant: 'deployments:read',
    operationId: 'listDeploymentFindings',
    tag: 'deployments',
    summary:
      'The warnings that this engine has about a deployed package, and its conflicts with running versions.',
    params: deploymentParams,
    answers: { 200: jsonDoc('The findings.', 'FindingList') },
    codes: ['SUTRA.DEPLOYMENT.NOT_FOUND'],
    handle: async ({ params: { id }, scope }, services) => {
      const model = await requireModel(services, id);
      const findings = getOrAdd(knownFindings, model, () => compilePackage(model.files).findings);
      return jsonAnswer(200, {
        findings: [...(await services.deployments.report(model, scope)), ...findings],
      });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments/{id}/openapi',
    concerns: about.deployments,
    grant: 'deployments:read',
    operationId: 'getDeploymentOpenApi',
    tag: 'deployments',
    summary: "The deployment's incoming HTTP channels, as an OpenAPI 3.1 document.",
    params: deploymentParams,
    query: {
      format: q.choice(['yaml', 'json'], 'With `json`, the answer is application/json. Default: `yaml`.'),
    },
    answers: { 200: { description: 'The document.', contentType: YAML_TYPE, schema: { type: 'object' } } },
    codes: ['SUTRA.DEPLOYMENT.NOT_FOUND'],
    handle: async ({ params: { id }, query: { format } }, services) => {
      const model = await requireModel(services, id);
      const document = channelOpenApi(model, services.settings.auth.mode === 'required');
      if (format === 'json') return jsonAnswer(200, document);
      // Version 1.1 quotes `no` and `on`, which many tools would read as booleans.
      const options = { aliasDuplicateObjects: false, version: '1.1' } as const;
      return bytesAnswer(200, YAML_TYPE, Buffer.from(stringify(document, options)));
    },
  }),
];

async function requireModel({ deployments }: Services, id: string): Promise<PackageModel> {
  const model = await deployments.modelToRun(id);
  if (model !== null) return model;
  throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `there is no readable deployment ${id}`);
}

/** @throws EngineError SUTRA.DEPLOYMENT.NOT_FOUND */
export async function requireDeployment(
  deps: Pick<Services, 'database'>,
  id: string,
): Promise<DeploymentRow> {
  const deployment = await readDeployment(deps.database, id);
  if (deployment !== null) return deployment;
  throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `there is no deployment ${id}`, {
    attributes: { deploymentId: id },
  });
}

/** Describes a package's channels and processes. Both are null if this replica cannot read the package. */
function modelView(model: PackageModel | null): {
  channels: unknown;
  processes: unknown;
} {
  if (model === null) return { channels: null, processes: null };
  return {
    channels: [...model.channels.values()].map(channelView),
    processes: [...model.processes.values()].map(processView),
  };
}

function channelView(channel: ChannelDefinition): Record<string, unknown> {
  return {
    name: channel.name,
    transport: channel.transport,
    direction: channel.direction,
    bind: publicBind(channel.bind),
    ackMode: channel.ackMode,
    codec: channel.codec,
    isBroadcast: channel.isBroadcast,
    payloadCapBytes: channel.payloadCapBytes,
  };
}

/** A URL without what may be a secret in it: user, password, query and fragment. */
function publicBind(bind: string): string {
  if (!/^https?:/i.test(bind) || !URL.canParse(bind)) return bind;
  const { origin, pathname } = new URL(bind);
  return `${origin}${pathname}`;
}

export function processView(process: ProcessDefinition): Record<string, unknown> {
  const starts = startPointsOf(process).flatMap(({ event }) =>
    event.kind === 'message' ? [event.source.channel] : [],
  );
  const { id, name, start } = process;
  return { id, name, startChannels: [...new Set(starts)], startsById: start.length > 0 };
}
