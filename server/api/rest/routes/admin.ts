/** The admin routes that deploy and drain packages and repair stuck work. */
import { DEPLOYMENT_CODES } from '../../../../base/operate/acceptable.ts';
import { discardDelivery } from '../../../../engine/store/outbox/repair.ts';
import { readDeliveryState } from '../../../../engine/store/queries/deliveries.ts';
import { undecidedDelivery } from '../../errors/undecided-delivery.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import {
  callRefusal,
  deliveryCodes,
  addressWarning,
  expiryWarning,
  hasteRefusal,
  readHeld,
  refuse,
} from '../delivery-refusals.ts';
import { retryDelivery, retryRoute } from '../instance-retry.ts';
import { acceptQuery, packageBody, packageOf } from '../package-upload.ts';
import { deploymentParams, uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { renewDeliveryRoute } from '../renew-delivery.ts';
import { deploymentFileRoutes } from '../repair/deployment-files.ts';
import { migrateRoute } from '../repair/migrate.ts';
import { moveRoute } from '../repair/move.ts';
import { rerunRoute } from '../repair/rerun.ts';
import { object, orNull } from '../request-fields.ts';
import { resolveDeliveryRoute } from '../resolve-delivery.ts';
import { defineRoute, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';
import { count, taskBody, taskId } from '../tasks/task-requests.ts';
import { contractRoutes, keepTaskDoubt } from './contracts.ts';
import { requireDeployment } from './deployments.ts';

const deployRoute = defineRoute({
  method: 'POST',
  path: '/admin/deployments',
  concerns: about.deployments,
  grant: 'deploy',
  operationId: 'deploy',
  tag: 'admin',
  summary: 'Deploys a package, as a zip archive or as JSON. The same bytes twice are a no-op.',
  query: {
    folderName: q.text('`tenant--module--version`, for a zip without labels in its package.yaml.'),
    dryRun: q.flag(
      'Nothing is stored; the answer has the refusal or the warnings that the deployment would have.',
    ),
    strict: q.flag('This has no effect: every deployment is refused if it may do harm.'),
    accept: acceptQuery(DEPLOYMENT_CODES),
  },
  body: packageBody,
  answers: {
    200: jsonDoc(
      'This very package was there already; it is active now. Or this was a dry run.',
      'DeployAnswer',
    ),
    201: jsonDoc('Deployed and active.', 'DeployAnswer'),
  },
  codes: [
    'SUTRA.PACKAGE.ARCHIVE_INVALID',
    'SUTRA.PACKAGE.TOO_LARGE',
    'SUTRA.PACKAGE.PATH_UNSAFE',
    'SUTRA.PACKAGE.PATH_DUPLICATE',
    'SUTRA.DEPLOYMENT.INVALID',
    'SUTRA.DEPLOYMENT.BIND_CONFLICT',
    'SUTRA.DEPLOYMENT.HEAP_FULL',
    'SUTRA.DEPLOYMENT.CONTRACT_CHANGED',
    'SUTRA.DEPLOYMENT.NOT_ACCEPTED',
    'SUTRA.DEPLOYMENT.TRANSPORT_UNKNOWN',
    'SUTRA.DEPLOYMENT.REGISTERED_UNKNOWN',
    'SUTRA.STORE.OLD_REPLICA_RUNNING',
  ],
  auditDetail: ({ query }) => (query.dryRun === true ? { isDryRun: true } : {}),
  handle: async (call, { deployments }) => {
    const isDryRun = call.query.dryRun === true;
    const uploaded = packageOf(call.body, call.query.folderName);
    call.releaseBody();
    const { isNew, ...outcome } = await deployments.deploy(
      uploaded.files,
      uploaded.folderName,
      null,
      call.scope,
      { isDryRun, accepted: call.query.accept ?? [] },
    );
    if (isDryRun) return jsonAnswer(200, { ...outcome, isNew, isDryRun });
    return jsonAnswer(isNew ? 201 : 200, { ...outcome, isNew });
  },
});

const drainRoute = defineRoute({
  method: 'DELETE',
  path: '/admin/deployments/{id}',
  concerns: about.deployments,
  grant: 'deploy',
  operationId: 'drainDeployment',
  tag: 'admin',
  summary: 'Drains a deployment: it starts no more instances and retires when nothing of it is left.',
  params: deploymentParams,
  answers: { 200: jsonDoc('It drains, or has retired.', 'Deployment') },
  codes: ['SUTRA.DEPLOYMENT.NOT_FOUND'],
  handle: async ({ params }, services) => {
    const before = await requireDeployment(services, params.id);
    // A deployment that drains or has retired is already in the state that the caller wants.
    if (before.state !== 'active') return jsonAnswer(200, before);
    await services.deployments.drain(before.id);
    return jsonAnswer(200, await requireDeployment(services, before.id));
  },
});

const deliveryRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'POST',
    path: '/admin/deliveries/{id}/requeue',
    concerns: about.deliveries,
    grant: 'operate',
    operationId: 'requeueDelivery',
    tag: 'admin',
    summary:
      'Tries a delivery now, under the same idempotency key: one that is out of attempts, or has failed and waits for its next attempt.',
    params: { id: uuidOf('a delivery id') },
    query: {
      keepDoubt: q.flag(
        'Sends no request that could do its work twice. One in doubt with `effect: once` or an expired key is refused, and one with a changed address raises its incident again. Use it for retries of many.',
      ),
    },
    refusedInBody: ['keepDoubt'],
    answers: { 200: jsonDoc('On its way again.', 'RequeueDeliveryAnswer') },
    codes: [...deliveryCodes, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN'],
    handle: async ({ params, query }, services) => {
      const before = await readDeliveryState(services.database, params.id);
      const isOpen = before?.state === 'open';
      if (isOpen && before.effect === 'once' && query.keepDoubt !== true) throw hasteRefusal(params.id);
      if (!isOpen && before?.needsDecision === true && query.keepDoubt === true)
        throw undecidedDelivery(params.id);
      const { id, ...rest } =
        (await retryDelivery(services, params.id, isOpen || query.keepDoubt === true)) ??
        (await refuse(services, params.id, true));
      const { heldBy, isKeyExpired = false } = (await readHeld(services, id)) ?? {};
      const warnings = [
        ...(before?.isKeyExpired === true ? [expiryWarning(!isKeyExpired)] : []),
        ...(before?.isAddressChanged === true ? [addressWarning(query.keepDoubt !== true)] : []),
      ];
      return jsonAnswer(200, {
        deliveryId: id,
        ...rest,
        status: 'OPEN',
        ...(heldBy && { heldBy }),
        ...(warnings.length > 0 && { warnings }),
      });
    },
  }),
  defineRoute({
    method: 'DELETE',
    path: '/admin/deliveries/{id}',
    concerns: about.deliveries,
    grant: 'operate',
    operationId: 'discardDelivery',
    tag: 'admin',
    summary: 'Removes a send that is out of attempts. The request of a call is refused: retry or resolve it.',
    params: { id: uuidOf('a delivery id') },
    answers: { 200: jsonDoc('Removed.', 'DiscardDeliveryAnswer') },
    codes: [...deliveryCodes, 'SUTRA.DELIVERY.CALL_WAITS'],
    handle: async ({ params }, services) => {
      const { database, log } = services;
      if ((await readDeliveryState(database, params.id))?.expectsAnswer === true)
        throw callRefusal(params.id);
      const { id, ...rest } =
        (await discardDelivery(database, params.id)) ?? (await refuse(services, params.id));
      log.info('outbox.delivery-discarded', { deliveryId: id, transport: rest.transport });
      return jsonAnswer(200, { deliveryId: id, ...rest, status: 'DISCARDED' });
    },
  }),
];

export function adminRoutes({ tasks }: Pick<Services, 'tasks'>): readonly RestRoute[] {
  return [
    deployRoute,
    drainRoute,
    ...deploymentFileRoutes,
    ...taskRoutes(tasks),
    ...deliveryRoutes,
    renewDeliveryRoute,
    resolveDeliveryRoute,
    ...contractRoutes,
    retryRoute,
    moveRoute,
    rerunRoute,
    migrateRoute,
  ];
}

function taskRoutes(tasks: Services['tasks']): readonly RestRoute[] {
  const retries = orNull(count(tasks.limits.attempts));
  // The body `null` counts as an empty one here.
  const rearm = taskBody('RearmRequest', object({ retries }), OPTIONAL);
  const codes = [
    'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
    'SUTRA.EXTERNAL_TASK.NOT_FOUND',
    'SUTRA.EXTERNAL_TASK.WITHDRAWN',
    'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
    'SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN',
    'SUTRA.EXTERNAL_TASK.BLOCKED',
    'SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS',
  ];
  return [
    defineRoute({
      method: 'POST',
      path: '/admin/external-tasks/{id}/retries',
      concerns: about.tasks,
      grant: 'operate',
      operationId: 'rearmTask',
      tag: 'admin',
      summary: 'Gives new attempts to a task that is out of attempts, so that workers fetch it again.',
      params: { id: taskId },
      query: { keepDoubt: keepTaskDoubt },
      refusedInBody: ['keepDoubt'],
      body: { ...rearm, parse: (decoded) => rearm.parse(decoded ?? {}) },
      answers: { 200: jsonDoc('Fetchable again.', 'RearmAnswer') },
      codes: [...codes, 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN'],
      handle: async ({ params: { id }, query, body }) => {
        const place = await tasks.rearm(id, body.retries, query.keepDoubt === true);
        return jsonAnswer(200, { taskId: id, ...place, status: 'PENDING' });
      },
    }),
    defineRoute({
      method: 'DELETE',
      path: '/admin/external-tasks/{id}',
      concerns: about.tasks,
      grant: 'operate',
      operationId: 'discardTask',
      tag: 'admin',
      summary: 'Removes a task; its instance keeps waiting. The task of a guarded call is refused.',
      params: { id: taskId },
      answers: { 200: jsonDoc('Removed.', 'DiscardAnswer') },
      codes,
      handle: async ({ params: { id } }) =>
        jsonAnswer(200, { taskId: id, ...(await tasks.discard(id)), status: 'DISCARDED' }),
    }),
  ];
}
