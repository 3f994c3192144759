/** Process instances: find them, look into one, see what happened to it, cancel it, complete its user tasks. */
import { EngineError } from '../../../../base/engine-error.ts';
import { MAX_ALIAS_LENGTH } from '../../../../engine/core/data/aliases.ts';
import { withPublicKey } from '../../../../engine/core/keys/public-key.ts';
import { decodePart } from '../../../../engine/core/state/snapshot-codec.ts';
import type { Snapshot } from '../../../../engine/core/state/snapshot.ts';
import { tenantOf } from '../../../../engine/deployments/start-points.ts';
import type { CommandStimulus } from '../../../../engine/intake/instance-commands.ts';
import { processesOf } from '../../../../engine/intake/instance-secrets.ts';
import { isInScope, theOnly, type Scope } from '../../../../engine/ports/scope.ts';
import { readCallIncidents } from '../../../../engine/store/instances/call-incidents.ts';
import { MAX_PART_ID } from '../../../../engine/store/instances/parts.ts';
import { readFirstIncidents } from '../../../../engine/store/queries/incidents.ts';
import {
  countInstanceParts,
  findInstanceByKey,
  listInstanceParts,
  readInstance,
  readInstanceAliases,
  readInstanceDeliveries,
} from '../../../../engine/store/queries/instances.ts';
import { readInstanceTasks } from '../../../../engine/store/queries/tasks.ts';
import { wholeInstance } from '../../../../engine/store/queries/whole-instance.ts';
import { hasParts } from '../../../../engine/turns/instance-parts.ts';
import { notesIn, warningsIn } from '../../../../engine/turns/turn-preview.ts';
import type { InstanceAfterTurn } from '../../../../engine/turns/turn.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Call } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { completerOf, withPeople } from '../../user-tasks/acting.ts';
import { answerAtToken } from '../../user-tasks/submission.ts';
import { listedInstances } from '../../views/instance-tree.ts';
import { snapshotView, withCallIncidents, inputsToOmit, summaryView } from '../../views/instance-view.ts';
import { taskSummaryView } from '../../views/task-view.ts';
import * as about from '../concerns.ts';
import { findInstances, instanceFilter } from '../instance-list.ts';
import { instanceParams, tokenParams } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { cancelCommand, cancelFields, checkCancel } from '../repair/cancel.ts';
import { commandOnce } from '../repeated-commands.ts';
import { dryRun, object, reason, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { checkInstanceSteps } from '../steps/instances-at.ts';
import { decisionsRoute } from './decisions.ts';
import { historyRoute, instanceNotFound } from './history.ts';

type InstanceDeps = Pick<Services, 'database' | 'deployments' | 'instances'>;

/** One answer shows this many runs of parallel multi-instance activities. It is a guess at how many a person can read. */
const MAX_PARTS_SHOWN = 100;

interface PartsShown {
  readonly open: number;
  readonly listed: number;
  readonly next: number | null;
}

/** Adds one page of the instance's open parts to the snapshot, and counts all of them. */
export async function withParts(
  { database }: InstanceDeps,
  snapshot: Snapshot,
  after: number,
): Promise<{ readonly snapshot: Snapshot; readonly parts: PartsShown }> {
  if (!hasParts(snapshot)) return { snapshot, parts: { open: 0, listed: 0, next: null } };
  const { instanceId } = snapshot;
  const [rows, open] = await Promise.all([
    listInstanceParts(database, instanceId, after, MAX_PARTS_SHOWN + 1),
    countInstanceParts(database, instanceId),
  ]);
  const listed = rows.slice(0, MAX_PARTS_SHOWN);
  const last = listed.at(-1);
  const next = rows.length > listed.length && last !== undefined ? last.partId : null;
  const parts = listed.map((row) => decodePart(row.data, snapshot));
  return { snapshot: { ...snapshot, parts }, parts: { open, listed: listed.length, next } };
}

export const COMMAND_CODES = [
  'SUTRA.INSTANCE.NOT_FOUND',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.CORE.NOT_FAILED',
  'SUTRA.CORE.WAIT_GONE',
  'SUTRA.INBOUND.INSTANCE_FAILED',
  'SUTRA.INBOUND.INSTANCE_PAUSED',
  'SUTRA.INTAKE.INSTANCE_BUSY',
  'SUTRA.INTAKE.CAPACITY',
  'SUTRA.INTAKE.STOPPING',
  'SUTRA.INTAKE.TURN_FAILED',
] as const;

/** Returns null if there is no such instance. */
async function instanceDetail(services: Services, id: string, partsAfter: number): Promise<object | null> {
  const row = await readInstance(services.database, id);
  // Read after the instance's row, so that the answer does not list a task that the shown state has already withdrawn.
  const [aliases, openTasks, deliveries, incidents, callIncidents] = await Promise.all([
    readInstanceAliases(services.database, id),
    readInstanceTasks(services.database, id),
    readInstanceDeliveries(services.database, id),
    readFirstIncidents(services.database, [id]),
    readCallIncidents(services.database, id, null),
  ]);
  const found = row === null ? null : await wholeInstance(services.database, row);
  if (found === null) return null;
  const { snapshot, parts } = await withParts(services, found.snapshot, partsAfter);
  const processOf = await processesOf(services, snapshot);
  const view = snapshotView(snapshot, processOf, { omitted: inputsToOmit(snapshot) });
  return {
    ...summaryView(found.summary, incidents),
    version: (await services.deployments.model(found.summary.deploymentId))?.identity.version ?? null,
    ...withCallIncidents(view, callIncidents),
    ...(snapshot.isCancelling && found.summary.endedAt === null && { isCancelling: true }),
    ...(snapshot.pause && { pause: { reason: snapshot.pause.reason, actor: snapshot.pause.actor } }),
    parts,
    aliases,
    openTasks: openTasks.map(taskSummaryView),
    deliveries: (await services.policies.withHolds(deliveries)).map(({ tenant, module, ...row }) =>
      withPublicKey(row),
    ),
  };
}

/**
 * Tenants choose their keys independently, so a key is never looked up in several.
 * @throws EngineError SUTRA.TENANT.AMBIGUOUS
 */
function onlyTenant({ deployments }: Services, scope: Scope): string | null {
  const places = deployments.live().map(({ model }) => model.identity);
  const tenants = places.filter((place) => isInScope(scope, place)).map(({ tenant }) => tenant);
  return tenantOf(tenants, theOnly(scope, 'tenant'));
}

export const instanceRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/instances',
    concerns: about.instances,
    grant: 'read',
    operationId: 'listInstances',
    tag: 'instances',
    summary: 'Process instances, newest first.',
    query: { ...instanceFilter, waits: q.flag('Adds `waitsAt` to each instance.'), ...q.largePaging() },
    answers: { 200: jsonDoc('A page of instances.', 'InstancePage') },
    handle: async ({ query: { waits, ...query }, scope }, services) => {
      const [filter, paging] = q.splitPage(query);
      const { rows, ...rest } = await findInstances(services, scope, filter, paging);
      const instances = await listedInstances(services, rows, waits === true);
      const checked = await checkInstanceSteps(services, scope, filter, rows.length > 0);
      return jsonAnswer(200, { instances, ...rest, ...checked });
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/instances/{id}',
    concerns: about.instanceDetail,
    grant: 'read',
    operationId: 'getInstance',
    tag: 'instances',
    summary: 'One instance: state, variables, tokens, waits, failure, aliases, open tasks and deliveries.',
    params: instanceParams,
    query: {
      partsAfter: q.integer(
        { minimum: 0, maximum: MAX_PART_ID, default: 0 },
        '`parts.next` of the answer before: the open parts after this one.',
      ),
    },
    answers: { 200: jsonDoc('The instance.', 'InstanceDetail') },
    codes: ['SUTRA.INSTANCE.NOT_FOUND'],
    handle: async ({ params, query: { partsAfter } }, services) => {
      const detail = await instanceDetail(services, params.id, partsAfter);
      if (detail === null) throw instanceNotFound(params.id);
      return jsonAnswer(200, detail);
    },
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/instance-by-key',
    concerns: about.instanceByKey,
    grant: 'read',
    operationId: 'getInstanceByKey',
    tag: 'instances',
    summary: 'The instance with this business key that has started last, running or ended.',
    query: {
      key: q.requiredText('The business key.', MAX_ALIAS_LENGTH),
      tenant: q.text('Whose instance; needed when the caller may read several tenants that have packages.'),
      module: q.text('Only in this module.'),
      processId: q.text('Only of this process.'),
    },
    answers: { 200: jsonDoc('The instance.', 'InstanceDetail') },
    codes: ['SUTRA.INSTANCE.KEY_NOT_FOUND', 'SUTRA.TENANT.AMBIGUOUS'],
    handle: async ({ query, scope }, services) => {
      const tenant = query.tenant ?? onlyTenant(services, scope);
      const id =
        tenant === null ? null : await findInstanceByKey(services.database, { ...query, tenant }, scope);
      const detail = id === null ? null : await instanceDetail(services, id, 0);
      if (detail === null)
        throw new EngineError('SUTRA.INSTANCE.KEY_NOT_FOUND', 'no instance has this business key');
      return jsonAnswer(200, detail);
    },
  }),
  historyRoute,
  decisionsRoute,
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/cancel',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'cancelInstance',
    tag: 'instances',
    summary:
      'Stops the instance, runs its undo steps, and ends it when its calls are settled. With `abandon` it ends at once, and its tasks, timers and deliveries go with it.',
    params: instanceParams,
    body: jsonBody('CancelRequest', object({ reason, dryRun, ...cancelFields }).check(checkCancel), OPTIONAL),
    takesIdempotencyKey: true,
    answers: {
      200: jsonDoc('Cancelled, now or by the same request with its `Idempotency-Key`.', 'CommandAnswer'),
    },
    codes: [...COMMAND_CODES, 'SUTRA.CORE.BLOCKED'],
    auditDetail: ({ body }) => ({
      ...(body.dryRun && { isDryRun: true }),
      ...(body.abandon === true && { abandon: true }),
    }),
    handle: (call, services) => {
      const command = cancelCommand(call.body);
      return commandOnce('cancel', call, services, (instances) =>
        answerCommand(instances, call, command, { ...call.body, reason: command.reason }),
      );
    },
  }),
  defineRoute({
    method: 'POST',
    path: '/sutra/instances/{id}/user-tasks/{tokenId}/complete',
    concerns: about.instance,
    grant: 'instances:write',
    operationId: 'completeUserTask',
    tag: 'instances',
    summary: 'Completes the user task at which the token waits; `variables` go into its output or scope.',
    params: tokenParams,
    body: jsonBody('CompleteUserTaskRequest', object({ variables: variables.default({}) }), OPTIONAL),
    answers: { 200: jsonDoc('Completed.', 'CommandAnswer') },
    codes: [
      ...COMMAND_CODES,
      'SUTRA.USER_TASK.FORM_INVALID',
      'SUTRA.USER_TASK.USER_EXCLUDED',
      'SUTRA.USER_TASK.USER_REQUIRED',
    ],
    handle: async (call, services) => {
      const { database, instances, identity } = services;
      const { caller, params, body } = call;
      const { id: instanceId, tokenId } = params;
      const answer = await answerAtToken(services, { instanceId, tokenId }, body.variables);
      const completer = caller.principal && completerOf(caller.principal, null);
      const command = { kind: 'completeUserTask', tokenId, ...completer, ...answer } as const;
      const instance = completer && (await readInstance(database, params.id));
      return answerCommand(
        instances,
        call,
        instance ? await withPeople(identity.people, caller, instance.tenant, command) : command,
      );
    },
  }),
];

/** Runs the command, or in a dry run says what it would do. `more`: further fields of the answer. */
export async function answerCommand(
  instances: Services['instances'],
  { caller, params: { id } }: Call<{ readonly id: string }>,
  command: CommandStimulus,
  options: { readonly reason?: string | null; readonly dryRun?: boolean } = {},
  more: object = {},
): Promise<Answer> {
  if (options.dryRun === true) {
    const { instanceId, status, ...preview } = await instances.preview(id, command);
    return jsonAnswer(200, { instanceId, status, ...more, isDryRun: true, preview });
  }
  const { instanceId, status, warnings } = await instances
    .by(caller.principal)
    .run(id, command, options.reason);
  return jsonAnswer(200, {
    instanceId,
    status,
    ...more,
    ...warningsIn(warnings ?? []),
    ...notesIn(warnings ?? []),
  });
}

export function commandAnswer({ instanceId, status }: InstanceAfterTurn): Answer {
  return jsonAnswer(200, { instanceId, status });
}
