/**
 * Publishes and correlates messages. A message goes to the channel of its name in the modules of its tenant.
 *
 * M1 Camunda 8 models get it by Camunda's rules, all in one commit (engine/commit/apply/publication.ts). Each other
 *    module gets it first, by the rules of its channel.
 * M2 A publication with a `timeToLive` is delivered, kept or refused. One without is dropped if nobody waits, as in Camunda.
 * M3 `messageId` is the dedup key while the message is buffered.
 * M4 The correlation key travels as a header beside the variables (definitions/vendors/messages.ts).
 * M5 The request needs the credentials of every receiver's channel that has `auth`, before anything is delivered.
 */
import { EngineError } from '../../../../base/engine-error.ts';
import { traceOf } from '../../../../base/http/trace-context.ts';
import { formatDuration } from '../../../../base/iso8601.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { channelsOfMessage } from '../../../../definitions/model/package-model.ts';
import { channelOfMessage } from '../../../../definitions/model/vendor-model.ts';
import { channelNameProblem } from '../../../../definitions/notations/bpmn/q-values.ts';
import { LABEL } from '../../../../definitions/package/identity.ts';
import { requireWholeTenant } from '../../../../engine/deployments/scope-checks.ts';
import { NAME_HEADER } from '../../../../engine/intake/publications.ts';
import type { BufferedOutcome, InboundOutcome } from '../../../../engine/ports/transport.ts';
import { readInstanceStanding } from '../../../../engine/store/camunda/jobs.ts';
import { listLiveDeployments } from '../../../../engine/store/deployments.ts';
import { afterCommit } from '../../../../engine/store/driver/connection-errors.ts';
import { confirmTenants } from '../../../../engine/store/removal/refusals.ts';
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import type { CamundaCall } from '../shared/camunda-route.ts';
import { clientIdOf } from '../shared/instance-ids.ts';
import { shownKeyOf } from './answers.ts';
import { route } from './protocol.ts';
import { requiredBody, type RequestBody } from './request-body.ts';
import { newKey } from './short-keys.ts';
import { tenantIdOf, tenantOfRequest } from './tenants.ts';

const NOT_CORRELATED = 'SUTRA.INBOUND.NOT_CORRELATED';

/** These errors mean that a message has no receiver: no such channel, no start event or wait on it, or no instance with that key. */
const UNCLAIMED: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.CHANNEL_UNKNOWN',
  'SUTRA.INBOUND.NO_SUBSCRIBER',
  NOT_CORRELATED,
]);

interface Message {
  readonly name: string;
  readonly channel: string;
  readonly correlationKey: string;
  readonly tenant: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** The request's headers carry its credentials. They do not become part of the message. */
  readonly requestHeaders: CamundaCall['headers'];
}

const grant = 'messages:send';
const FIELDS = ['name', 'correlationKey', 'variables', 'tenantId'];
const PUBLICATION_FIELDS = [...FIELDS, 'timeToLive', 'messageId'];

export const messageRoutes = [
  route('POST', 'messages/publication', { grant, body: requiredBody(PUBLICATION_FIELDS) }, publish),
  route('POST', 'messages/correlation', { grant, body: requiredBody(FIELDS) }, correlate),
];

async function publish(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const { body } = call;
  const timeToLiveMs = body.optionalInteger('timeToLive') ?? 0;
  if (timeToLiveMs < 0) throw body.refusal('timeToLive', `is ${timeToLiveMs}, but must not be negative`);
  const messageId = body.optionalText('messageId') ?? '';
  const message = messageOf(call, messageId);
  requireWholeTenant(call.scope, message.tenant, message.channel);
  const { maxDurationMs } = services.settings.buffer;
  if (timeToLiveMs > maxDurationMs) {
    const ceiling = `sutra.buffer.max-duration allows ${formatDuration(maxDurationMs)}`;
    throw body.refusal('timeToLive', `is ${timeToLiveMs} ms, but ${ceiling}`, {
      ceiling: 'sutra.buffer.max-duration',
      value: timeToLiveMs,
    });
  }
  const outcomes = await deliver(services, message, timeToLiveMs, 'deliverOrBuffer');
  if (outcomes.length === 0 && timeToLiveMs > 0) throw unclaimed(message, 'and its channel has no buffer');
  // A message is a duplicate only if every module has seen it, since an earlier attempt may have reached only some.
  const isKnown = outcomes.length > 0 && outcomes.every(({ isDuplicate }) => isDuplicate);
  if (isKnown) throw published(message, messageId);
  return answer(message, {});
}

async function correlate(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const message = messageOf(call, '');
  requireWholeTenant(call.scope, message.tenant, message.channel);
  const [first] = await deliver(services, message, 0, 'deliverNow');
  if (first === undefined || first.instanceId === null) throw unclaimed(message, 'so nothing was correlated');
  const { instanceId: rootId, callId = 0 } = first;
  const standing = await afterCommit(readInstanceStanding(services.database, rootId));
  const owner = { deploymentId: standing?.deploymentId ?? '', rootId };
  return answer(message, {
    processInstanceKey: await afterCommit(shownKeyOf(services, owner, clientIdOf(rootId, callId))),
  });
}

function messageOf({ body, headers }: CamundaCall<RequestBody>, messageId: string): Message {
  const correlationKey = body.optionalText('correlationKey') ?? '';
  const name = body.text('name');
  return {
    name,
    channel: channelOfMessage(name),
    correlationKey,
    tenant: tenantOfRequest(body.optionalText('tenantId')),
    headers: {
      // Models without a Zeebe subscription correlate by business key, so the key is sent under both names.
      ...(correlationKey === '' ? {} : { 'correlation-key': correlationKey, 'business-key': correlationKey }),
      ...(messageId === '' ? {} : { 'idempotency-key': messageId }),
      ...traceOf(headers),
    },
    body: Buffer.from(toPlainJson(body.variables())),
    requestHeaders: headers,
  };
}

type Outcome = InboundOutcome | BufferedOutcome;

/** Returns the outcome for each receiver that took or buffered the message. @param toChannel the method for non-Camunda 8 modules */
async function deliver(
  services: Services,
  { name, tenant, channel, headers, body, requestHeaders }: Message,
  keepMs: number,
  toChannel: 'deliverOrBuffer' | 'deliverNow',
): Promise<readonly Outcome[]> {
  const delivery = { tenant, channel, headers, body, contentType: 'application/json' };
  const { modules, others, isCaught } = await receiversOf(services, tenant, channel);
  services.deployments.holds.refuseUnaddressed(tenant);
  for (const module of modules) services.httpChannel.checkSender({ tenant, module, channel }, requestHeaders);
  services.rate?.take(tenant);
  const results: (Outcome | string)[] = [];
  const isTaken = (): boolean => results.some((result) => typeof result !== 'string');
  for (const module of others)
    results.push(
      await afterCommit(orUnclaimed(services.inbound[toChannel]({ module, ...delivery })), isTaken()),
    );
  // A message whose name no model uses is buffered, because a model for it may be deployed later.
  const isUnknown = results.every((result) => typeof result === 'string' && result !== NOT_CORRELATED);
  if (isCaught || (keepMs > 0 && isUnknown && isPossible(tenant, channel))) {
    const named = { ...delivery, headers: { [NAME_HEADER]: name.trim(), ...headers } };
    results.push(await afterCommit(orUnclaimed(services.inbound.publish(named, keepMs, modules)), isTaken()));
  }
  return results.filter((result) => typeof result !== 'string');
}

function isPossible(tenant: string, channel: string): boolean {
  return LABEL.test(tenant) && channel.isWellFormed() && channelNameProblem(channel) === null;
}

/** The outcome, or the code that says why nobody took the message. */
async function orUnclaimed(outcome: Promise<Outcome>): Promise<Outcome | string> {
  try {
    return await outcome;
  } catch (error) {
    if (error instanceof EngineError && UNCLAIMED.has(error.code)) return error.code;
    throw error;
  }
}

/** Finds the modules that have the channel. `isCaught` says whether any is for Camunda 8, and `others` lists the rest. */
async function receiversOf(
  services: Services,
  tenant: string,
  channel: string,
): Promise<{
  readonly isCaught: boolean;
  readonly modules: readonly string[];
  readonly others: readonly string[];
}> {
  const live = (await listLiveDeployments(services.database)).filter(
    (row) => row.tenant === tenant && isPossible(tenant, channel),
  );
  // A removal retires the tenant's deployments, and this replica may not have heard of it yet.
  if (live.length === 0 && isPossible(tenant, channel)) await confirmTenants(services.database, [tenant]);
  await services.deployments.catchUp(live.map(({ id }) => id));
  const modules = new Map<string, boolean>();
  for (const { id, module } of live) {
    const found = channelsOfMessage(await services.deployments.lazyModel(id), channel);
    if (found.length > 0 && modules.get(module) !== true)
      modules.set(
        module,
        found.some(({ takesPublications }) => takesPublications === true),
      );
  }
  const others = [...modules].flatMap(([module, isCamunda8]) => (isCamunda8 ? [] : [module]));
  return { isCaught: others.length < modules.size, modules: [...modules.keys()], others };
}

function unclaimed({ name, correlationKey }: Message, so: string): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.MESSAGE_UNCLAIMED',
    `Nobody waits now for a message ${quoteText(name)} with correlation key ${quoteText(correlationKey)}, ${so}.`,
  );
}

function published({ name }: Message, messageId: string): EngineError {
  return new EngineError(
    'SUTRA.COMPAT.MESSAGE_EXISTS',
    `A message ${quoteText(name)} with id ${quoteText(messageId)} was published before; nothing was done again.`,
  );
}

/** Builds the response. Its `messageKey` is newly generated, and cannot be used to look the message up. */
function answer({ tenant }: Message, more: object): Answer {
  return jsonAnswer(200, { messageKey: newKey(), tenantId: tenantIdOf(tenant), ...more });
}
