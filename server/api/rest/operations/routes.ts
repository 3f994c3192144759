/** The routes of operations on sets of instances. A caller sees an operation only if its scope covers all of it. */
import { EngineError } from '../../../../base/engine-error.ts';
import { newId } from '../../../../base/new-id.ts';
import * as lists from '../../../../base/operate/list-filters.ts';
import { requireTenant } from '../../../../engine/deployments/scope-checks.ts';
import { readKeptList } from '../../../../engine/intake/erasure/open-erasure.ts';
import type { Scope, ScopeEntry } from '../../../../engine/ports/scope.ts';
import { closeErasure } from '../../../../engine/store/erasure/erasures.ts';
import {
  countItemFailures,
  ITEM_OUTCOMES,
  listOperationItems,
  type ItemRow,
} from '../../../../engine/store/operations/items.ts';
import {
  insertOperation,
  listOperations,
  readOperation,
  resumeOperation,
  stopOperation,
  type OperationAccess,
  type OperationRow,
} from '../../../../engine/store/operations/operations.ts';
import { codeRegistry } from '../../errors/code-registry.ts';
import { holds } from '../../http/access.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Call } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { keptView } from '../../views/erasure-view.ts';
import { mayHaveSecrets } from '../../views/sensitive-data.ts';
import * as about from '../concerns.ts';
import { ADMIN_CODES } from '../openapi.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { rerunChoicesOf } from '../repair/rerun.ts';
import { object } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { checkInstanceSteps } from '../steps/instances-at.ts';
import { checkInstances } from './check.ts';
import {
  grantOf,
  MAX_CHECKED,
  operationBody,
  ownerOf,
  shownRequest,
  stopWhenFailing,
  type OperationRequest,
} from './request.ts';
import { FROM_START, refuseLinkedOriginals, selectInstances } from './selection.ts';

/** A dry run stops counting, and then checking, after these times, well before proxies and clients give up. */
const MAX_COUNT_MS = 15_000;
const MAX_CHECK_MS = 10_000;

const ofOne = {
  tag: 'operations',
  params: { id: uuidOf('an operation id') },
  checksScope: true,
  answers: { 200: jsonDoc('The operation.', 'Operation') },
  codes: ['SUTRA.OPERATION.NOT_FOUND'],
} as const;

/** These routes need only the grant for cancelling. The handler then checks the grant for the operation's action. */
const changing = { method: 'POST', grant: 'instances:write', isAudited: true } as const;
const steering = {
  ...ofOne,
  ...changing,
  codes: [...ofOne.codes, 'SUTRA.OPERATION.ENDED', 'SUTRA.TENANT.REMOVAL_FINAL', ...ADMIN_CODES],
};

export const operationRoutes: readonly RestRoute[] = [
  defineRoute({
    ...changing,
    path: '/sutra/operations',
    concerns: about.operations,
    operationId: 'startOperation',
    tag: 'operations',
    summary:
      'Retries, cancels, migrates, moves or reruns all instances that a filter matches. It needs the same role as the action on one instance.',
    body: operationBody,
    answers: {
      200: jsonDoc('A dry run: how many instances match.', 'OperationDryRun'),
      202: jsonDoc('It has begun, and goes on in the engine.', 'Operation'),
    },
    codes: [
      'SUTRA.TENANT.NOT_FOUND',
      'SUTRA.RERUN.MAY_BE_LINKED',
      'SUTRA.RERUN.SEVERAL_PROCESSES',
      ...ADMIN_CODES,
    ],
    auditDetail: ({ body }) => {
      const { action, dryRun: isDryRun, limit, deploymentId, moves } = body;
      return {
        action,
        filter: shownRequest(body.json, false)['filter'],
        isDryRun,
        limit,
        deploymentId,
        moves,
        ...(body.abandon === true && { abandon: true }),
        ...rerunChoicesOf(body),
      };
    },
    handle: start,
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/operations',
    concerns: about.operations,
    grant: 'read',
    operationId: 'listOperations',
    tag: 'operations',
    summary: 'Operations, newest first.',
    query: { ...q.filters(lists.operations), ...q.paging() },
    answers: { 200: jsonDoc('A page of operations.', 'OperationPage') },
    handle: async (call, services) => {
      const { limit, cursor, ...filter } = call.query;
      const page = { limit, cursor };
      const { rows, nextCursor } = await listOperations(services.database, accessOf(call), filter, page);
      const hidesData = await mayHaveSecrets(services);
      return jsonAnswer(200, { operations: rows.map((row) => summaryOf(row, hidesData)), nextCursor });
    },
  }),
  defineRoute({
    ...ofOne,
    method: 'GET',
    path: '/sutra/operations/{id}',
    concerns: about.operations,
    grant: 'read',
    operationId: 'getOperation',
    summary: 'How far an operation has got, and why instances have failed or what an erasure keeps.',
    handle: (call, services) => answerWith(call, services, call.params.id),
  }),
  defineRoute({
    ...ofOne,
    method: 'GET',
    path: '/sutra/operations/{id}/items',
    concerns: about.operations,
    grant: 'read',
    operationId: 'listOperationItems',
    summary: 'What became of each instance of an operation.',
    query: { outcome: q.choice(ITEM_OUTCOMES, 'Only with this outcome.'), ...q.largePaging() },
    answers: { 200: jsonDoc('A page of items.', 'OperationItemPage') },
    codes: ofOne.codes,
    handle: async (call, services) => {
      const [{ outcome }, page] = q.splitPage(call.query);
      const { id } = await find(services, call, call.params.id);
      const { rows, nextCursor } = await listOperationItems(services.database, id, outcome, page);
      return jsonAnswer(200, { items: rows.map(itemView), nextCursor });
    },
  }),
  defineRoute({
    ...steering,
    path: '/sutra/operations/{id}/pause',
    concerns: about.operations,
    operationId: 'pauseOperation',
    summary: 'Pauses an operation. It changes no instance after the answer.',
    handle: (call, services) =>
      steer(call, services, ({ id }) => stopOperation(services.database, id, 'paused')),
  }),
  defineRoute({
    ...steering,
    path: '/sutra/operations/{id}/resume',
    concerns: about.operations,
    operationId: 'resumeOperation',
    summary: "Lets a paused operation go on, from then on with the caller's grants.",
    body: jsonBody(
      'ResumeOperationRequest',
      object({ stopWhenFailing: stopWhenFailing.optional() }),
      OPTIONAL,
    ),
    handle: (call, services) =>
      steer(call, services, async (operation) => {
        const stops = call.body.stopWhenFailing ?? operation.stopWhenFailing;
        await resumeOperation(services.database, operation.id, ownerOf(call.caller), stops);
        services.operations.wake();
      }),
  }),
  defineRoute({
    ...steering,
    path: '/sutra/operations/{id}/cancel',
    concerns: about.operations,
    operationId: 'cancelOperation',
    summary: 'Ends an operation. What it has done stays done. It closes an erasure, also one that is done.',
    handle: async (call, services) => {
      const { id, isOpenErasure } = await find(services, call, call.params.id);
      if (!isOpenErasure)
        return steer(call, services, () => stopOperation(services.database, id, 'cancelled'));
      await closeErasure(services.database, id);
      return answerWith(call, services, id);
    },
  }),
];

async function start(
  { caller, body, signal }: Call<unknown, unknown, OperationRequest>,
  services: Services,
): Promise<Answer> {
  const { action, json: request } = body;
  caller.authorize(grantOf(action));
  const granted = caller.scope(grantOf(action));
  const scope = reachOf(granted, body);
  if (action === 'rerun') {
    await services.reruns.catchUp();
    await refuseLinkedOriginals(services, scope, body);
  }
  if (body.dryRun) return dryRun(services, granted, body, signal);
  const first = await selectInstances(services, scope, body, FROM_START);
  const checked = await checkInstanceSteps(services, granted, body.filter, first.ids.length > 0);
  if (action === 'rerun' && body.filter.ids === null && first.ids.length > 0)
    await services.reruns.markTenants(scope);
  const id = newId();
  const operation = { id, action, request, scope, stopWhenFailing: body.stopWhenFailing, ...ownerOf(caller) };
  await insertOperation(services.database, operation, first);
  services.operations.wake();
  const begun = await viewOf({ caller, scope: null }, services, id);
  // A generated Java client reads this answer as that of a dry run, and throws without these fields.
  return jsonAnswer(202, { ...begun, ...checked, isDryRun: false, isCut: first.nextCursor !== null });
}

async function dryRun(
  services: Services,
  granted: Scope,
  request: OperationRequest,
  signal: AbortSignal,
): Promise<Answer> {
  const scope = reachOf(granted, request);
  // Only a dry turn can name the undo steps that a cancellation would leave, or the effects that a rerun would repeat.
  const { action, check = action === 'cancel' || action === 'rerun' ? MAX_CHECKED : 0 } = request;
  const timeLimit = (ms: number): (() => boolean) => {
    const until = performance.now() + ms;
    return () => performance.now() < until && !signal.aborted;
  };
  const hasTime = timeLimit(MAX_COUNT_MS);
  const sample: string[] = [];
  let counted = FROM_START;
  do {
    const { ids, nextCursor } = await selectInstances(services, scope, request, counted);
    sample.push(...ids.slice(0, check - sample.length));
    counted = { matched: counted.matched + ids.length, nextCursor };
  } while (counted.nextCursor !== null && hasTime());
  return jsonAnswer(200, {
    action,
    isDryRun: true,
    matched: counted.matched,
    isCut: counted.nextCursor !== null,
    ...(await checkInstanceSteps(services, granted, request.filter, counted.matched > 0)),
    ...(check > 0 && { check: await checkInstances(services, request, sample, timeLimit(MAX_CHECK_MS)) }),
  });
}

/** Narrows the caller's scope by the filter, so that a tenant's operators can see an operation that affects only their tenant. */
function reachOf(scope: Scope, { filter: { tenant, module } }: OperationRequest): readonly ScopeEntry[] {
  const entries = scope ?? [{ tenant: null, module: null, channels: null }];
  const fits = (own: string | null, requested: string | null): boolean =>
    own === null || requested === null || own === requested;
  const narrowed = entries
    .filter((entry) => entry.channels === null && fits(entry.tenant, tenant) && fits(entry.module, module))
    .map((entry) => ({ tenant: entry.tenant ?? tenant, module: entry.module ?? module, channels: null }));
  if (narrowed.length > 0) return narrowed;
  if (tenant !== null) requireTenant(scope, tenant);
  throw new EngineError(
    'SUTRA.AUTH.FORBIDDEN',
    "the caller's grants cover no instance that the filter can match",
  );
}

type OperationCall = Pick<Call, 'caller' | 'scope'>;

/** Without authentication every scope is unlimited, and only the admin key tells an administrator from other callers. */
export function accessOf({ caller, scope }: OperationCall): OperationAccess {
  return { scope, administered: holds(caller, 'admin') ? caller.scope('admin') : [] };
}

async function find({ database }: Services, call: OperationCall, id: string): Promise<OperationRow> {
  const operation = await readOperation(database, accessOf(call), id);
  if (operation !== null) return operation;
  throw new EngineError('SUTRA.OPERATION.NOT_FOUND', `there is no operation ${id}`, {
    attributes: { operationId: id },
  });
}

async function steer(
  call: Call<{ readonly id: string }>,
  services: Services,
  change: (operation: OperationRow) => Promise<void>,
): Promise<Answer> {
  const { id } = call.params;
  const operation = await find(services, call, id);
  call.caller.authorize(grantOf(operation.action));
  const { state } = operation;
  if (state === 'done' || state === 'cancelled')
    throw new EngineError('SUTRA.OPERATION.ENDED', `operation ${id} is ${state}`, {
      attributes: { operationId: id, state },
    });
  if (operation.action === 'remove-tenant')
    throw new EngineError(
      'SUTRA.TENANT.REMOVAL_FINAL',
      `operation ${id} removes a tenant, and goes on to its end`,
      {
        attributes: { operationId: id },
      },
    );
  await change(operation);
  return answerWith(call, services, id);
}

const meaningOf = (code: string): string =>
  codeRegistry.get(code)?.meaning ?? 'The instance has failed with this code.';

function summaryOf(operation: OperationRow, hidesData: boolean): object {
  const { id, action, state, matched, succeeded, failed, stopCode, createdAt, updatedAt } = operation;
  return {
    id,
    action,
    state,
    matched,
    succeeded,
    failed,
    isSelecting: operation.nextCursor !== null,
    ...(action === 'erase' && { isOpen: operation.isOpenErasure }),
    pausedBy: stopCode === null ? null : { code: stopCode, meaning: meaningOf(stopCode) },
    ...shownRequest(operation.request, !hidesData),
    actor: operation.actorName,
    createdAt,
    updatedAt,
  };
}

async function answerWith(call: OperationCall, services: Services, id: string): Promise<Answer> {
  return jsonAnswer(200, await viewOf(call, services, id));
}

async function viewOf(call: OperationCall, services: Services, id: string): Promise<object> {
  const operation = await find(services, call, id);
  const list = operation.isOpenErasure
    ? await readKeptList(services.database, id, call.caller.scope('admin'))
    : null;
  const failures = operation.failed === 0 ? [] : await countItemFailures(services.database, operation.id);
  const reasons = failures.map(({ code, count }) => ({ code, count, meaning: meaningOf(code) }));
  return { ...summaryOf(operation, await mayHaveSecrets(services)), reasons, ...(list && keptView(list)) };
}

function itemView({ refusal, warnings, notes, ...item }: ItemRow): object {
  return {
    ...item,
    refusal: refusal === null ? null : (JSON.parse(refusal) as unknown),
    ...(warnings && { warnings }),
    ...(notes && { notes }),
  };
}
