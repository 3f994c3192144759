/**
 * The `message` route, which correlates by Camunda 7's rules and not by those of our channels. A message's waits and start
 * events are on the channel of its name, with `-` for spaces, in any module.
 *
 * M1 Waits of live instances come first, filtered by instance id, business key and equal variables. Message start events
 *    are considered only if no wait matches.
 * M2 Without `all`, exactly one must match. Two waits in one instance count as two.
 * M3 The match is addressed by its id. If it has moved on since, the message is refused and goes nowhere else.
 * M4 The request needs the credentials of every receiver's channel that has `auth`, before anything is delivered.
 * M5 A message is refused if the caller's grants leave out every model that has its channel.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import { heapLimits } from '../../../../base/heap-limits.ts';
import { traceOf } from '../../../../base/http/trace-context.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { stringifyWithValues } from '../../../../definitions/data/values/value-codec.ts';
import type { Context } from '../../../../definitions/data/values/value.ts';
import { withSentTimes } from '../../../../definitions/model/time/sent-times.ts';
import { channelOfMessage } from '../../../../definitions/model/vendor-model.ts';
import {
  requireChannel,
  requireTenant,
  requireWholeTenant,
} from '../../../../engine/deployments/scope-checks.ts';
import { isInScope, theOnly, wholeTenants, type Scope } from '../../../../engine/ports/scope.ts';
import type { InboundDelivery } from '../../../../engine/ports/transport.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import { SUBMISSION_HEADER } from '../../../../engine/store/instances/submissions.ts';
import { tenantsOf } from '../../../../engine/store/queries/scope.ts';
import { confirmTenants } from '../../../../engine/store/removal/refusals.ts';
import { submissionIdOf } from '../../../../engine/turns/delivery-checks.ts';
import { jsonAnswer, noContent, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { tooWide, type CamundaCall } from '../shared/camunda-route.ts';
import { idempotencyHeaderOf } from '../shared/idempotency-header.ts';
import { clientIdOf } from '../shared/instance-ids.ts';
import { readInstanceState } from '../shared/instance-reading.ts';
import { BUSINESS_KEY, businessKeyOf, withBusinessKey } from './business-key.ts';
import { bodyFields, requestInvalid, type CamundaFields } from './camunda-request.ts';
import { NO_TENANT, tenantIdOf } from './engine-ids.ts';
import { liveInstanceView } from './engine-instances.ts';
import {
  findWaits,
  modelsOf,
  startsOn,
  type Correlation,
  type FoundWait,
  type LiveModel,
} from './engine-receivers.ts';
import { route } from './protocol.ts';
import { readVariables, writeVariables } from './variables.ts';

const FIELDS = [
  'messageName',
  'businessKey',
  'tenantId',
  'withoutTenantId',
  'processInstanceId',
  'correlationKeys',
  'localCorrelationKeys',
  'processVariables',
  'processVariablesLocal',
  'processVariablesToTriggeredScope',
  'all',
  'resultEnabled',
  'variablesInResultEnabled',
];

type Result = {
  readonly kind: 'Execution' | 'ProcessDefinition';
  readonly instanceId: string;
  readonly tenant: string;
};

export const messageRoute = route(
  'POST',
  'message',
  { grant: 'messages:send', body: bodyFields(FIELDS) },
  correlate,
);

async function correlate(
  services: Services,
  { body: fields, headers, caller, scope }: CamundaCall<CamundaFields>,
): Promise<Answer> {
  const wanted = { scope, trace: traceOf(headers), ...readCorrelation(fields, headers) };
  requireChannel(scope, wanted.channel);
  const isResultWanted = fields.flag('resultEnabled') === true;
  const { areVariablesWanted } = wanted;
  if (areVariablesWanted && !isResultWanted) {
    throw fields.refuse('variablesInResultEnabled', 'needs resultEnabled');
  }
  // Returning the receivers' variables needs the `read` grant, because they hold more than the sender sent.
  if (areVariablesWanted) caller.authorize('read');
  const shownIn = areVariablesWanted ? { scope: caller.scope('read') } : null;
  const results = await deliverAll(services, wanted, headers);
  if (!isResultWanted) return noContent;
  const views = [];
  for (const result of results) views.push(await afterCommit(resultView(services, result, shownIn)));
  return jsonAnswer(200, views);
}

function readCorrelation(
  fields: CamundaFields,
  headers: CamundaCall['headers'],
): Omit<Correlation, 'scope' | 'trace'> {
  const idempotencyKey = idempotencyHeaderOf(headers);
  const messageName = fields.text('messageName');
  if (messageName === null) throw requestInvalid('messageName', 'is required');
  for (const name of ['localCorrelationKeys', 'processVariablesLocal', 'processVariablesToTriggeredScope']) {
    const value = fields.raw(name) ?? {};
    if (typeof value === 'object' && Object.keys(value).length > 0) {
      throw fields.refuse(name, 'is not supported: variables of a message are those of the process');
    }
  }
  const tenantId = fields.text('tenantId');
  const isWithoutTenant = fields.flag('withoutTenantId') === true;
  if (tenantId !== null && isWithoutTenant)
    throw fields.refuse('withoutTenantId', 'cannot be given together with tenantId');
  return {
    messageName,
    channel: channelOfMessage(messageName),
    businessKey: businessKeyOf(fields),
    processInstanceId: fields.text('processInstanceId')?.toLowerCase() ?? null,
    tenant: isWithoutTenant ? NO_TENANT : tenantId,
    keys: readVariables(fields.raw('correlationKeys') ?? {}, 'correlationKeys'),
    variables: readVariables(fields.raw('processVariables') ?? {}, 'processVariables'),
    isForAll: fields.flag('all') === true,
    areVariablesWanted: fields.flag('variablesInResultEnabled') === true,
    idempotencyKey,
    submissionId: submissionIdOf(headers) ?? null,
  };
}

async function deliverAll(
  services: Services,
  wanted: Correlation,
  headers: CamundaCall['headers'],
): Promise<readonly Result[]> {
  const models = await modelsOf(services, wanted);
  services.deployments.holds.refuseUnaddressed(wanted.tenant, wanted.scope);
  if (models.length === 0) await refuseIfRemoved(services, wanted);
  // Without `all`, a message that no model in scope receives is refused below, as a mismatch.
  if (models.length === 0 && wanted.isForAll) await refuseIfOutOfScope(services, wanted);
  const waits = await findWaits(services, models, wanted);
  const starts =
    wanted.processInstanceId !== null ? [] : models.filter((live) => startsOn(live, wanted.channel));
  const receivers = [
    ...waits,
    ...(wanted.isForAll || waits.length === 0 ? starts.map(({ row }) => row) : []),
  ];
  for (const { tenant, module } of receivers)
    services.httpChannel.checkSender({ tenant, module, channel: wanted.channel }, headers);
  if (wanted.isForAll) refuseKeyForAll(services, waits, wanted);
  // The rate limit is applied before the first delivery, so that a message for all receivers is not refused half way.
  for (const tenant of new Set(receivers.map((receiver) => receiver.tenant))) services.rate?.take(tenant);
  if (wanted.isForAll) {
    if (wanted.areVariablesWanted) checkAnswerSize(waits, starts.length, wanted.variables);
    const results: Result[] = [];
    const deliveries = [
      ...waits.map((wait) => () => deliverToWait(services, wait, wanted)),
      ...starts.map((live) => () => deliverToStart(services, live, wanted)),
    ];
    for (const deliver of deliveries)
      results.push(...(await afterCommit(tryTo(deliver), results.length > 0)));
    return results;
  }
  const first = await firstResult(services, models, receivers, wanted, headers);
  if (first !== null) return [first];
  const found = waits.length > 0 ? waits.length : starts.length;
  if (found !== 1) throw mismatch(wanted, found, waits.length > 0 ? 'executions' : 'process definitions');
  const [wait] = waits;
  const [start] = starts;
  try {
    if (wait !== undefined) return [await deliverToWait(services, wait, wanted)];
    return start === undefined ? [] : [await deliverToStart(services, start, wanted)];
  } catch (error) {
    throw isNotThere(error) ? mismatch(wanted, 0, 'executions', error) : error;
  }
}

/**
 * A repeat may find no receiver, or one in another module, because the first message has ended its wait. Keys are read after
 * the waits, so that no commit falls between the two. The module of a single receiver checks its key in the delivery's commit.
 */
async function firstResult(
  { inbound, httpChannel }: Services,
  models: readonly LiveModel[],
  receivers: readonly Pick<FoundWait, 'tenant' | 'module'>[],
  wanted: Correlation,
  headers: CamundaCall['headers'],
): Promise<Result | null> {
  const seen = receivers.length === 1 ? [...receivers] : [];
  for (const { row } of models) {
    const { tenant, module } = row;
    if (seen.some((other) => other.tenant === tenant && other.module === module)) continue;
    seen.push(row);
    const hasOwnKey =
      (wanted.processInstanceId === null || receivers.length === 0) &&
      inbound.heedsKey(deliveryOf({ tenant, module, channel: wanted.channel }, {}, {}));
    if (!hasOwnKey && wanted.idempotencyKey === null) continue;
    const whole = wholeRequest(row, wanted);
    const holderId = hasOwnKey ? await inbound.contents.holderOfOwnKey(whole) : null;
    if (holderId !== null && holderId === (wanted.processInstanceId ?? holderId)) {
      httpChannel.checkSender(whole, headers);
      requireOneTenant(tenant, receivers);
      const hasRival = models.some((other) => other.row.tenant !== tenant || other.row.module !== module);
      if (wanted.processInstanceId === null && (hasRival || receivers.length > 0)) throw takenOwnKey(module);
      return { kind: 'Execution', tenant, instanceId: holderId };
    }
    const first = await inbound.contents.receiverOf(whole, () => httpChannel.checkSender(whole, headers));
    if (first === null) continue;
    requireOneTenant(tenant, receivers);
    return { kind: 'Execution', tenant, instanceId: first };
  }
  return null;
}

/** A dedup-key is not compared, so nothing tells a repeat from a message for another receiver. */
function takenOwnKey(module: string): EngineError {
  return new EngineError(
    'SUTRA.INBOUND.CONTENT_NOT_COMPARED',
    `The module ${module} has taken a message with this dedup-key, so this one has had no effect. If it is meant for another module, give a processInstanceId, or send it to that module's channel.`,
  );
}

function requireOneTenant(tenantOfKey: string, receivers: readonly Pick<FoundWait, 'tenant'>[]): void {
  if (receivers.some(({ tenant }) => tenant !== tenantOfKey))
    throw requestInvalid(
      'tenantId',
      `is needed, because tenant ${tenantOfKey} has taken a message with this key, and another tenant could take this one`,
    );
}

/** Each receiver has a commit of its own, and a repeat may find other receivers, so no key can make it safe. */
function refuseKeyForAll(
  { inbound }: Services,
  waits: readonly FoundWait[],
  { channel, idempotencyKey }: Correlation,
): void {
  const headers = idempotencyKey === null ? {} : { 'idempotency-key': idempotencyKey };
  if (
    waits.some(({ tenant, module }) => inbound.heedsKey(deliveryOf({ tenant, module, channel }, {}, headers)))
  )
    throw requestInvalid(
      'all',
      'cannot be used with an Idempotency-Key or a dedup-key, because a repeat would reach waiting instances again; send one message for each instance, under a key of its own',
    );
}

/** A removal retires the tenant's deployments, and this replica may not have heard of it yet. Other callers' tenants are not revealed. */
async function refuseIfRemoved({ database }: Services, { scope, tenant }: Correlation): Promise<void> {
  const meant = tenant ?? theOnly(scope, 'tenant');
  if (meant !== null && (tenantsOf(scope)?.includes(meant) ?? true)) await confirmTenants(database, [meant]);
}

/** Refuses a message whose receivers are all out of scope (M5). Other tenants are not searched, so nothing of them leaks. */
async function refuseIfOutOfScope(services: Services, wanted: Correlation): Promise<void> {
  const { scope, tenant, channel } = wanted;
  if (scope === null) return;
  if (tenant !== null) requireTenant(scope, tenant);
  for (const { row } of await modelsOf(services, { ...wanted, scope: wholeTenants(scope) }))
    requireWholeTenant(scope, row.tenant, channel);
}

/** The answer holds the variables of all receivers at once, so its size is checked before anything is delivered. */
function checkAnswerSize(waits: readonly FoundWait[], startCount: number, variables: Context): void {
  const count = waits.length + startCount;
  const bytes = waits.reduce(
    (sum, { shownBytes }) => sum + shownBytes,
    count * toPlainJson(variables).length,
  );
  if (count <= 1 || bytes <= heapLimits.instanceBytes) return;
  throw tooWide(
    `the variables of the ${count} receivers would take ${bytes} bytes, and the limit is ${heapLimits.instanceBytes}; send the message without variablesInResultEnabled`,
  );
}

async function deliverToWait(
  services: Services,
  { instanceId, callId, tenant, module }: FoundWait,
  wanted: Correlation,
): Promise<Result> {
  const { channel, variables, trace } = wanted;
  const delivery = deliveryOf({ tenant, module, channel }, variables, { ...trace });
  const outcome = await services.inbound.deliverTo(
    instanceId,
    delivery,
    callId,
    wholeRequest(delivery, wanted),
  );
  // A dedup-key is not compared, but a message that names another instance is no repeat.
  if (outcome.isDuplicate && wanted.processInstanceId !== null && outcome.instanceId !== instanceId)
    throw new EngineError(
      'SUTRA.INBOUND.KEY_REUSED',
      'Another instance has taken a message with this key, so this one has had no effect.',
    );
  const receiverId = outcome.instanceId === instanceId ? clientIdOf(instanceId, callId) : outcome.instanceId;
  return { kind: 'Execution', instanceId: receiverId, tenant };
}

async function deliverToStart(services: Services, { row }: LiveModel, wanted: Correlation): Promise<Result> {
  // This refuses a second business key among the values, which only a wait allows.
  withBusinessKey({ ...wanted.keys, ...wanted.variables }, wanted.businessKey);
  const { instanceId } = await services.inbound.deliverNow(wholeRequest(row, wanted));
  return { kind: 'ProcessDefinition', instanceId, tenant: row.tenant };
}

/** The values by which the message is correlated go to the instance that it starts, and count as content under its key. */
function wholeRequest(
  { tenant, module }: Pick<InboundDelivery, 'tenant' | 'module'>,
  {
    channel,
    keys,
    variables,
    businessKey,
    processInstanceId,
    idempotencyKey,
    submissionId,
    trace,
  }: Correlation,
): InboundDelivery {
  const address = processInstanceId === null ? {} : { '(processInstanceId)': processInstanceId };
  const values: Context = { ...keys, ...variables, ...address };
  // At a wait, the variables may have another business key than the one that finds the instance. Both count as content.
  const hasOther = Object.hasOwn(values, BUSINESS_KEY) && values[BUSINESS_KEY] !== businessKey;
  const all =
    businessKey === null ? values : { ...values, [hasOther ? '(businessKey)' : BUSINESS_KEY]: businessKey };
  const headers = {
    ...(idempotencyKey !== null && { 'idempotency-key': idempotencyKey }),
    ...(submissionId !== null && { [SUBMISSION_HEADER]: submissionId }),
    ...trace,
  };
  // A correlation key chooses the receiver, even if a variable of its name replaces it in the body.
  const replaced = Object.entries(keys).filter(([name]) => Object.hasOwn(variables, name));
  return {
    ...deliveryOf({ tenant, module, channel }, all, headers),
    hasSendersKey: true,
    ...(replaced.length > 0 && { furtherContent: stringifyWithValues(Object.fromEntries(replaced)) }),
  };
}

function deliveryOf(
  address: Pick<InboundDelivery, 'tenant' | 'module' | 'channel'>,
  payload: Context,
  headers: InboundDelivery['headers'],
): InboundDelivery {
  return {
    ...address,
    headers,
    contentType: 'application/json',
    body: Buffer.from(toPlainJson(payload)),
  };
}

/** A message for all receivers skips a receiver that has gone meanwhile. */
async function tryTo(deliver: () => Promise<Result>): Promise<readonly Result[]> {
  try {
    return [await deliver()];
  } catch (error) {
    if (isNotThere(error)) return [];
    throw error;
  }
}

const NOT_THERE: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.NOT_CORRELATED',
  'SUTRA.INBOUND.NO_SUBSCRIBER',
  'SUTRA.INBOUND.CHANNEL_UNKNOWN',
  'SUTRA.INBOUND.INSTANCE_PAUSED',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.CORE.WAIT_GONE',
]);

function isNotThere(error: unknown): error is EngineError {
  return error instanceof EngineError && NOT_THERE.has(error.code);
}

function mismatch({ messageName }: Correlation, found: number, what: string, cause?: unknown): EngineError {
  const reason =
    found === 0
      ? 'No process definition or execution matches the parameters'
      : `${String(found)} ${what} match the parameters`;
  return new EngineError(
    'SUTRA.COMPAT.MESSAGE_MISMATCH',
    `Cannot correlate message ${quoteText(messageName.slice(0, 200))}: ${reason}`,
    {
      attributes: { found },
      ...(cause === undefined ? {} : { cause }),
    },
  );
}

async function resultView(
  services: Services,
  { kind, instanceId, tenant }: Result,
  shownIn: { readonly scope: Scope } | null,
): Promise<Record<string, unknown>> {
  const reading = await readInstanceState(services, instanceId);
  const isEnded = reading === undefined || reading.summary.endedAt !== null;
  const isShown = reading !== undefined && shownIn !== null && isInScope(shownIn.scope, reading.summary);
  // Whoever has started the instance gets a reply. Any other sender reads the variables of somebody else's instance.
  const variables = kind === 'ProcessDefinition' ? reading?.realVariables : reading?.variables;
  const shown = isShown ? (variables ?? {}) : {};
  const instance =
    kind === 'Execution' || reading === undefined ? null : await liveInstanceView(services, reading.summary);
  return {
    resultType: kind,
    execution:
      kind === 'ProcessDefinition'
        ? null
        : { id: instanceId, processInstanceId: instanceId, ended: isEnded, tenantId: tenantIdOf(tenant) },
    processInstance: instance === null ? null : { ...instance, ended: isEnded },
    ...(shownIn === null ? {} : { variables: writeVariables(withSentTimes(reading?.process?.rules, shown)) }),
  };
}
