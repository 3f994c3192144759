/** Routes that show deployed processes: their list, their diagrams, and where their instances are. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import type { PackageModel } from '../../../../definitions/model/package-model.ts';
import { labelOf } from '../../../../definitions/package/diagram/model-graph.ts';
import { diagramOf, type ProcessDiagram } from '../../../../definitions/package/diagram/process-diagram.ts';
import { stepWordsOf } from '../../../../definitions/package/diagram/step-words.ts';
import { listedEndsOf } from '../../../../definitions/package/ends.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import { listLiveDeployments } from '../../../../engine/store/deployments.ts';
import { countLiveInstances } from '../../../../engine/store/queries/statistics.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { elementCounts } from '../../views/element-counts.ts';
import { endCounts } from '../../views/end-counts.ts';
import { listedInstances } from '../../views/instance-tree.ts';
import { countWaitingCallers, listWaitingCallers } from '../../views/waiting-callers.ts';
import * as about from '../concerns.ts';
import { deploymentParams } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { processView } from './deployments.ts';

type ProcessDeps = Pick<Services, 'database' | 'deployments'>;

export const MAX_LISTED_PROCESSES = 2_000;

const params = { ...deploymentParams, processId: z.string() };
const codes = ['SUTRA.PROCESS.NOT_FOUND', 'SUTRA.DEPLOYMENT.NOT_FOUND'];

const diagrams = new WeakMap<ProcessDefinition, ProcessDiagram>();

export const processRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/processes',
    concerns: about.place,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'listProcesses',
    tag: 'deployments',
    summary: 'The processes of active and draining deployments, with the numbers of their live instances.',
    query: { tenant: q.text('Only of this tenant.'), module: q.text('Only of this module.') },
    answers: { 200: jsonDoc('The processes.', 'ProcessList') },
    handle: async ({ scope, query }, { database, deployments }) => {
      const live = (await listLiveDeployments(database)).filter(
        (row) => isInScope(scope, row) && isInScope([{ ...query, channels: null }], row),
      );
      const processIds = new Map<string, readonly string[]>();
      for (const { id } of live)
        processIds.set(id, [...((await deployments.model(id))?.processes.keys() ?? [])]);
      const counts = await countLiveInstances(database, [...processIds.keys()]);
      const countOf = new Map(counts.rows.map((row) => [`${row.deploymentId} ${row.processId}`, row]));
      const processes = [];
      for (const { id: deploymentId, tenant, module, version, state } of live) {
        for (const process of (await deployments.model(deploymentId))?.processes.values() ?? []) {
          const { running = 0, failed = 0 } = countOf.get(`${deploymentId} ${process.id}`) ?? {};
          processes.push({
            tenant,
            module,
            version,
            deploymentId,
            state,
            running,
            failed,
            ...processView(process),
          });
        }
      }
      return jsonAnswer(200, {
        processes: processes.slice(0, MAX_LISTED_PROCESSES),
        isCut: counts.isCut || processes.length > MAX_LISTED_PROCESSES,
      });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments/{id}/processes/{processId}/diagram',
    concerns: about.deployments,
    grant: 'deployments:read',
    operationId: 'getProcessDiagram',
    tag: 'deployments',
    summary: 'A process as BPMN with a diagram. Flows, and files without a diagram, are laid out.',
    params,
    answers: { 200: jsonDoc('The diagram and the elements.', 'ProcessDiagram') },
    codes,
    handle: async (call, services) => {
      const { model, process } = await requireProcess(services, call.params);
      const diagram = getOrAdd(diagrams, process, () => diagramOf(process, model.files));
      const elements = [...process.nodes.values()].map((node) => {
        const { id, kind, parentId, incoming, outgoing } = node;
        return {
          id,
          name: labelOf(node),
          kind,
          parentId,
          incoming,
          outgoing,
          ...stepWordsOf(process, model.files, node),
          isRecorded: node.isAudited === true && process.rules.auditsPackage,
        };
      });
      return jsonAnswer(200, {
        name: process.name,
        elements,
        ends: listedEndsOf(model, process).map(({ listedId }) => listedId),
        ...diagram,
      });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments/{id}/processes/{processId}/statistics',
    concerns: about.deployments,
    showsNoPayloads: true,
    grant: 'read',
    operationId: 'getElementStatistics',
    tag: 'statistics',
    summary:
      'For each element of a process: the instances that wait or have ended there, and the open incidents.',
    params,
    answers: { 200: jsonDoc('The counts.', 'ElementStatistics') },
    codes,
    handle: async (call, services) => {
      const { model, process } = await requireProcess(services, call.params);
      const { database } = services;
      const live = await elementCounts(database, model, process);
      const callers = await countWaitingCallers(database, call.scope, model, process);
      return jsonAnswer(200, { ...live, callers, ended: await endCounts(database, model, process) });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/deployments/{id}/processes/{processId}/callers',
    concerns: about.callers,
    grant: 'read',
    operationId: 'listWaitingCallers',
    tag: 'instances',
    summary:
      'The instances that have called a process and wait in it, newest first. A page may be short or empty before the last one.',
    params,
    query: {
      elementId: q.text('Only those with a token at this element of the called process.'),
      ...q.paging(),
    },
    answers: { 200: jsonDoc('A page of instances, with `waitsAt`.', 'InstancePage') },
    codes,
    handle: async ({ params: named, query, scope }, services) => {
      const { model, process } = await requireProcess(services, named);
      const { rows, nextCursor } = await listWaitingCallers(services.database, scope, model, process, query);
      return jsonAnswer(200, { instances: await listedInstances(services, rows, true), nextCursor });
    },
  }),
];

async function requireProcess(
  { deployments }: ProcessDeps,
  { id, processId }: { readonly id: string; readonly processId: string },
): Promise<{ model: PackageModel; process: ProcessDefinition }> {
  const model = await deployments.model(id);
  const process = model?.processes.get(processId);
  if (model !== null && process !== undefined) return { model, process };
  throw new EngineError(
    'SUTRA.PROCESS.NOT_FOUND',
    `there is no process ${JSON.stringify(processId.slice(0, 100))} in deployment ${id}`,
  );
}
